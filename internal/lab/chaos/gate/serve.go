package gate

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"zeph/internal/net/cutgate"
)

// request is a call of a method of Rules.
type request struct {
	Do       string          `json:"do"`
	Faults   []cutgate.Fault `json:"faults,omitempty"`
	Duration time.Duration   `json:"duration_ns,omitempty"`
	Daemons  []string        `json:"daemons,omitempty"`
}

type reply struct {
	Faults  []cutgate.Fault `json:"faults,omitempty"`
	Daemons []string        `json:"daemons,omitempty"`
	Now     time.Time       `json:"now"` // the engine may run in a virtual machine, with a clock of its own
	Error   string          `json:"error,omitempty"`
}

// Serve executes the requests of a Remote until in ends. If the Remote has renewed faults, Serve then ends them, since
// their run is gone.
func Serve(dir cutgate.Dir, in io.Reader, out io.Writer) (err error) {
	hasRenewed := false
	defer func() {
		if hasRenewed {
			err = errors.Join(err, dir.Renew(nil, 0))
		}
	}()
	requests, replies := json.NewDecoder(in), json.NewEncoder(out)
	requests.DisallowUnknownFields()
	for {
		var r request
		if err := requests.Decode(&r); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("read a request: %w", err)
		}
		hasRenewed = hasRenewed || r.Do == "renew"
		if err := replies.Encode(execute(dir, &r)); err != nil {
			return err
		}
	}
}

func execute(dir cutgate.Dir, r *request) (result reply) {
	var err error
	switch r.Do {
	case "list":
		result.Faults, err = dir.List()
	case "start":
		err = dir.Start(r.Faults, r.Duration)
	case "renew":
		err = dir.Renew(r.Faults, r.Duration)
	case "heal":
		result.Faults, err = dir.Heal(r.Daemons...)
	case "ungated":
		result.Daemons, err = dir.Ungated(r.Daemons)
	default:
		err = fmt.Errorf("unknown request %q; %s", r.Do, UpdateCompose)
	}
	if err != nil {
		result.Error = err.Error()
	}
	result.Now = time.Now()
	return result
}
