package cutgate

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Clients stands for all clients in Fault.From.
const Clients = "clients"

// The directions of a one-way fault, as seen from Fault.Side.
const (
	Out = "out"
	In  = "in"
)

// DefaultDuration is how long a fault lasts if the user does not say.
const DefaultDuration = 10 * time.Minute

// Fault is a partition or a delay between two groups of daemons.
type Fault struct {
	Side []string `json:"side"` // daemon names, such as osd.3
	// From is the other side: daemon names or Clients. If empty, it is all daemons outside Side, and all clients.
	From  []string      `json:"from,omitempty"`
	Way   string        `json:"way,omitempty"`      // Out, In, or empty for both directions
	Delay time.Duration `json:"delay_ns,omitempty"` // added to each message; 0 for a partition
	Until time.Time     `json:"until"`              // when the fault expires, by the daemons' clock
	OfRun bool          `json:"of_run,omitempty"`   // a chaos run keeps renewing the fault, and heals it
}

// Affects reports whether the fault applies to the messages from a sender to a receiver, each of which is a daemon's
// name or Clients.
func (f *Fault) Affects(sender, receiver string) bool {
	isOutbound := f.Way != In && f.separates(sender, receiver)
	isInbound := f.Way != Out && f.separates(receiver, sender)
	return isOutbound || isInbound
}

func (f *Fault) separates(near, far string) bool {
	if near == far || !slices.Contains(f.Side, near) {
		return false
	}
	if len(f.From) == 0 {
		return !slices.Contains(f.Side, far)
	}
	return slices.Contains(f.From, far)
}

// String describes the fault, such as "osd.0, osd.1 partitioned from mon.a".
func (f Fault) String() string { return strings.Join(f.Side, ", ") + " " + f.Effect() }

// Effect is String without the side.
func (f *Fault) Effect() string {
	peers := "all other daemons and clients"
	if len(f.From) > 0 {
		peers = strings.Join(f.From, ", ")
	}
	if f.Delay == 0 && f.Way == "" {
		return "partitioned from " + peers
	}
	text := "blocked"
	if f.Delay > 0 {
		text = fmt.Sprint("delayed by ", f.Delay)
	}
	switch f.Way {
	case Out:
		return text + " when sending to " + peers
	case In:
		return text + " when receiving from " + peers
	}
	return text + " to and from " + peers
}

func (f *Fault) validate() error {
	switch {
	case len(f.Side) == 0:
		return errors.New("a fault needs at least one daemon")
	case f.Way != "" && f.Way != Out && f.Way != In:
		return fmt.Errorf("direction %q: expected in or out", f.Way)
	case f.Delay < 0:
		return fmt.Errorf("delay %v: expected a positive duration", f.Delay)
	}
	return nil
}

// isLike reports whether two faults differ at most in when they expire.
func (f *Fault) isLike(g *Fault) bool {
	hasSameSides := slices.Equal(f.Side, g.Side) && slices.Equal(f.From, g.From)
	return hasSameSides && f.Way == g.Way && f.Delay == g.Delay && f.OfRun == g.OfRun
}
