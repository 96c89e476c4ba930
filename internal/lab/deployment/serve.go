package deployment

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"zeph/internal/fault"
)

// request is a call of a method of List.
type request struct {
	Do       string        `json:"do"`
	Faults   []fault.Fault `json:"faults,omitempty"`
	Duration time.Duration `json:"duration_ns,omitempty"`
	Daemons  []string      `json:"daemons,omitempty"`
}

// version is 0 in the replies of release 0.12, which lists only partitions and delays, and 1 in those of release 0.13,
// whose gates do not know fault.Others.
const version = 2

// leastVersion returns the oldest helper whose reply counts. Every new fault of the gates is preceded by "ungated".
func leastVersion(r request) int {
	if r.Do == "ungated" {
		return version
	}
	return 1
}

type reply struct {
	Version   int           `json:"version"`
	IsCorrupt bool          `json:"corrupt,omitempty"` // Error is fault.ErrCorrupt
	Faults    []fault.Fault `json:"faults,omitempty"`
	Daemons   []string      `json:"daemons,omitempty"`
	Now       time.Time     `json:"now"` // the engine may run in a virtual machine, with a clock of its own
	Error     string        `json:"error,omitempty"`
}

// Serve executes the requests of a Remote until in ends. If the Remote has renewed faults, Serve then ends them, since
// their run is gone.
func Serve(dir fault.Dir, in io.Reader, out io.Writer) (err error) {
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

func execute(dir fault.Dir, r *request) (result reply) {
	var err error
	switch r.Do {
	case "list":
		result.Faults, err = dir.List()
	case "start":
		err = dir.Start(r.Faults, r.Duration)
	case "renew":
		err = dir.Renew(r.Faults, r.Duration)
	case "end":
		err = dir.End(r.Faults)
	case "clear":
		err = dir.Clear()
	case "ungated":
		result.Daemons, err = dir.Ungated(r.Daemons)
	default:
		err = fmt.Errorf("unknown request %q: the host and the containers must have the same release", r.Do)
	}
	if err != nil {
		result.Error, result.IsCorrupt = err.Error(), errors.Is(err, fault.ErrCorrupt)
	}
	result.Version, result.Now = version, time.Now()
	return result
}
