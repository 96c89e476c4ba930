package fault

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// never stands for a zero Fault.Until in the lists of release 0.13.
var never = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

// UnmarshalJSON also understands the lists, journals and chaos records of releases up to 0.13.
func (f *Fault) UnmarshalJSON(text []byte) error {
	type current Fault
	var stored struct {
		current
		Of       string
		By       time.Duration
		To, Loss string // such as "97 %"
		Filter   string // described the packet filter's rule
	}
	if err := json.Unmarshal(text, &stored); err != nil {
		return err
	}
	*f = Fault(stored.current)
	if stored.Of != "" {
		f.Side = []string{stored.Of}
	}
	if len(f.Side) == 0 {
		return errors.New("a fault needs at least one daemon")
	}
	if share := cmp.Or(stored.To, stored.Loss); share != "" {
		percent, err := strconv.ParseFloat(strings.TrimSuffix(share, " %"), 64)
		if err != nil {
			return fmt.Errorf("share %q: expected a percentage", share)
		}
		f.Share = int(math.Round(100 * percent))
	}
	f.Delay, f.InFilter = cmp.Or(f.Delay, stored.By), f.InFilter || stored.Filter != ""
	switch {
	case f.Verb == Block && f.Port == "":
		f.Port, f.Text = f.Text, ""
	case f.Verb == "" && f.Delay > 0:
		f.Verb = Delay
	case f.Verb == "":
		f.Verb = Cut
	}
	if f.Until.Equal(never) {
		f.Until = time.Time{}
	}
	return nil
}
