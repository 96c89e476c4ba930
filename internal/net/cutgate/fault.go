package cutgate

import (
	"cmp"
	"errors"
	"fmt"
	"math"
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

const (
	// DefaultDuration is how long a partition or delay lasts if the user does not say.
	DefaultDuration = 10 * time.Minute
	// UntilHealed is the duration of a fault that does not expire.
	UntilHealed time.Duration = math.MaxInt64
)

// HealCommand ends faults.
const HealCommand = "zeph chaos heal"

// The verbs of faults, which are also verbs of scenario steps.
const (
	Cut    = "cut"
	Delay  = "delay"
	Refuse = "refuse"
	Drop   = "drop"
	Kill   = "kill"
	Stop   = "stop"
	Pause  = "pause"
	Slow   = "slow"
	Stick  = "stick"
)

// Fault is something that has been broken on purpose: the links between two groups of daemons, or the process or disk
// of one daemon.
type Fault struct {
	Verb string   `json:"verb,omitempty"` // if empty, a Dir sets it to Cut or Delay
	Side []string `json:"side"`           // daemon names, such as osd.3
	// From is the other side of a network fault: daemon names or Clients. If empty, it is all daemons outside Side, and
	// all clients.
	From  []string      `json:"from,omitempty"`
	Way   string        `json:"way,omitempty"`      // Out, In, or empty for both directions
	Delay time.Duration `json:"delay_ns,omitempty"` // added to each message, or by Slow to each commit
	// Filter describes the rule of the packet filter that makes a network fault. It is empty if the gates make it.
	Filter string `json:"filter,omitempty"`

	Since time.Time `json:"since,omitzero"`   // by the daemons' clock; zero if release 0.12 injected the fault
	Until time.Time `json:"until,omitzero"`   // when the fault expires; zero if it lasts until it is healed
	OfRun bool      `json:"of_run,omitempty"` // a chaos run has injected the fault, and heals it

	// As maps the words with which the user has named Side, such as "the leader", to the daemons that they meant then.
	As     map[string][]string `json:"as,omitempty"`
	Hidden bool                `json:"hidden,omitempty"` // observers do not show the fault while it lasts

	// Incarnation identifies the process that was hit, by its lock. It is 0 if that process has exited.
	Incarnation uint32 `json:"incarnation,omitempty"`
	// Container is the id and the start time of the container that was hit. It is empty in a lab.
	Container string `json:"container,omitempty"`
}

// IsNetwork reports whether the fault is in links, rather than in a process or disk.
func (f *Fault) IsNetwork() bool {
	return !slices.Contains([]string{Kill, Stop, Pause, Slow, Stick}, f.Verb)
}

// IsGated reports whether the gates make the fault.
func (f *Fault) IsGated() bool { return f.IsNetwork() && f.Filter == "" }

// IsPartition reports whether the fault lets no message pass between its sides, in at least one direction.
func (f *Fault) IsPartition() bool { return f.Verb == Cut || f.Verb == Refuse }

// EndsProcess reports whether the fault has made its daemon exit.
func (f *Fault) EndsProcess() bool { return f.Verb == Kill || f.Verb == Stop }

// Affects reports whether a network fault applies to the messages from a sender to a receiver, each of which is a
// daemon's name or Clients.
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

// OtherSide returns the far side of a network fault, in a cluster with the given daemons.
func (f *Fault) OtherSide(daemons []string) []string {
	if len(f.From) > 0 {
		return f.From
	}
	others := slices.DeleteFunc(slices.Clone(daemons), func(name string) bool { return slices.Contains(f.Side, name) })
	return append(others, Clients)
}

// String describes the fault, such as "osd.0, osd.1 partitioned from mon.a".
func (f Fault) String() string { return strings.Join(f.Side, ", ") + " " + f.Effect() }

// Effect is String without the side.
func (f *Fault) Effect() string {
	switch {
	case f.Filter != "":
		return f.Filter + ", in the packet filter"
	case f.Verb == Kill:
		return "killed"
	case f.Verb == Stop:
		return "stopped"
	case f.Verb == Pause:
		return "paused"
	case f.Verb == Slow:
		return fmt.Sprintf("slowed by %v for each commit to its disk", f.Delay)
	case f.Verb == Stick:
		return "stuck on a hung disk"
	}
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

// Ending says when the fault ends, as of now.
func (f *Fault) Ending(now time.Time) string {
	switch {
	case f.OfRun:
		return "by a chaos run"
	case !f.Until.IsZero():
		return fmt.Sprint("for ", max(f.Until.Sub(now).Round(time.Second), time.Second))
	case f.IsNetwork():
		return "until it is healed"
	}
	return "until it is healed or restarts"
}

func (f *Fault) hasExpired(now time.Time) bool { return !f.Until.IsZero() && !f.Until.After(now) }

// Rebase converts the expiry of faults to this machine's clock. theirNow is the present time on the daemons' clock.
func Rebase(faults []Fault, theirNow time.Time) {
	for i := range faults {
		if f := &faults[i]; !f.Until.IsZero() {
			f.Until = time.Now().Add(f.Until.Sub(theirNow))
		}
	}
}

// Visible returns the faults that observers may show.
func Visible(faults []Fault) []Fault {
	return slices.DeleteFunc(slices.Clone(faults), func(f Fault) bool { return f.Hidden })
}

// normalize validates the fault, and supplies a missing verb.
func (f *Fault) normalize() error {
	if f.Delay > 0 {
		f.Verb = cmp.Or(f.Verb, Delay)
	}
	f.Verb = cmp.Or(f.Verb, Cut)
	switch {
	case len(f.Side) == 0:
		return errors.New("a fault needs at least one daemon")
	case len(f.Side) > 1 && !f.IsNetwork():
		return fmt.Errorf("%s of %d daemons: expected one fault for each", f.Verb, len(f.Side))
	case f.Way != "" && f.Way != Out && f.Way != In:
		return fmt.Errorf("direction %q: expected in or out", f.Way)
	case f.Delay < 0:
		return fmt.Errorf("delay %v: expected a positive duration", f.Delay)
	}
	return nil
}

// IsLike reports whether two faults have the same effect and the same owner.
func (f *Fault) IsLike(g *Fault) bool { return slices.Equal(f.Side, g.Side) && f.actsLike(g) }

// actsLike is IsLike without regard to Side.
func (f *Fault) actsLike(g *Fault) bool {
	hasSameLinks := slices.Equal(f.From, g.From) && f.Way == g.Way
	return hasSameLinks && f.Verb == g.Verb && f.Delay == g.Delay && f.Filter == g.Filter && f.OfRun == g.OfRun
}

// Replaces reports whether starting f ends an older fault. A partition or delay replaces one between the same sides, in
// the directions that it covers. A kill or stop replaces whatever was wrong with that process.
func (f *Fault) Replaces(old *Fault) bool {
	switch {
	case f.EndsProcess():
		return !old.IsNetwork() && slices.Equal(f.Side, old.Side)
	case !f.IsGated() || !old.IsGated() || f.OfRun || old.OfRun:
		return f.IsLike(old)
	case f.Verb != old.Verb:
		return false
	case slices.Equal(f.Side, old.Side) && slices.Equal(f.From, old.From):
		return f.Way == "" || f.Way == old.Way
	}
	isMirrored := slices.Equal(f.Side, old.From) && slices.Equal(f.From, old.Side)
	isOpposite := old.Way != "" && old.Way != f.Way
	return isMirrored && (f.Way == "" || isOpposite)
}
