package fault

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

// The groups that Fault.From can name besides daemons.
const (
	Clients = "clients" // all clients
	Others  = "others"  // all daemons outside Side, including those that join the cluster or are healed later
)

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

// The verbs of the faults that a Dir lists. Most are also verbs of scenario steps.
const (
	Cut    = "cut"
	Delay  = "delay"
	Refuse = "refuse"
	Drop   = "drop"   // loses a share of the packets
	Shrink = "shrink" // loses packets over 1,000 bytes, like an MTU mismatch
	Block  = "block"  // loses the packets for one port
	Choke  = "choke"  // limits the bandwidth

	Kill  = "kill"
	Stop  = "stop"
	Pause = "pause"
	Slow  = "slow"
	Stick = "stick"
)

var (
	networkVerbs = []string{Cut, Delay, Refuse, Drop, Shrink, Block, Choke}
	processVerbs = []string{Kill, Stop, Pause, Slow, Stick}
)

// Fault is something that is broken on purpose: the links between two groups of daemons, or the process or disk of a
// daemon.
type Fault struct {
	// Verb is one of the constants. It may also be rot, or a fault that reconfigures a daemon of a chaos run's own
	// cluster: eio, fill, leave, point, repeat, replace, twin or wall. Nobody can heal these by hand, so they are not
	// listed.
	Verb string   `json:"verb,omitempty"`
	Side []string `json:"side"` // daemon names, such as osd.3
	// From is the other side of a network fault: daemon names, Others or Clients. If empty, it is Others and Clients.
	From []string `json:"from,omitempty"`
	Way  string   `json:"way,omitempty"`  // Out, In, or empty for both directions
	Port string   `json:"port,omitempty"` // limits a network fault to one of a daemon's listeners, such as cluster.data
	// Delay is added to each message, or by Slow to each commit. For wall, it is the offset of the clock.
	Delay time.Duration `json:"delay_ns,omitempty"`
	Rate  int           `json:"rate,omitempty"` // for Choke, the bytes per second of all its links together
	// Share is in hundredths of a percent: the packets that Drop loses, or how full fill makes the disk.
	Share int `json:"share,omitempty"`
	// Power makes Kill a power loss, after which connections to the daemon hang instead of being refused.
	Power bool `json:"power,omitempty"`
	// Text is the start of the object that rot corrupts, or the PG state in which point crashes an OSD.
	Text string `json:"text,omitempty"`
	Data []byte `json:"-"` // the block that rot looks for on the disk; if nil, it looks for Text
	// InFilter has the packet filter make a partition or delay instead of the gates. Other network faults always need
	// it.
	InFilter bool `json:"in_filter,omitempty"`

	Since time.Time `json:"since,omitzero"`   // by the daemons' clock; set when the fault is listed
	Until time.Time `json:"until,omitzero"`   // when the fault expires; zero if it lasts until it is healed
	OfRun bool      `json:"of_run,omitempty"` // a chaos run has injected the fault, and heals it

	// As maps the words with which the user has named Side, such as "the leader", to the daemons that they meant then.
	As     map[string][]string `json:"as,omitempty"`
	Hidden bool                `json:"hidden,omitempty"` // observers do not show the fault while it lasts

	// Incarnation identifies the process that was hit, by its lock. It is 0 if that process had exited.
	Incarnation uint32 `json:"incarnation,omitempty"`
	// Container is the id and the start time of the container that was hit. It is empty in a lab.
	Container string  `json:"container,omitempty"`
	Queue     int     `json:"queue,omitempty"` // the netfilter queue that holds the packets of Delay or Choke; 0 if none
	Strace    Process `json:"strace,omitzero"` // holds the disk of a container
}

// Process identifies a process on this machine.
type Process struct {
	Pid   int
	Began string // its start time, to detect a reused pid
}

// On returns the fault with one daemon as its side.
func (f Fault) On(daemon string) Fault {
	f.Side = []string{daemon}
	return f
}

// Daemon returns the side of a fault that has only one daemon.
func (f *Fault) Daemon() string { return f.Side[0] }

// IsNetwork reports whether the fault is in links, rather than in a process or disk.
func (f *Fault) IsNetwork() bool { return slices.Contains(networkVerbs, f.Verb) }

// GatesMake reports whether the daemons' gates can make the faults of a verb.
func GatesMake(verb string) bool { return verb == Cut || verb == Delay }

// IsGated reports whether the gates make the fault.
func (f *Fault) IsGated() bool { return GatesMake(f.Verb) && !f.InFilter }

// IsFiltered reports whether the packet filter makes the fault.
func (f *Fault) IsFiltered() bool { return f.IsNetwork() && !f.IsGated() }

// IsPartition reports whether the fault lets no message pass between its sides, in at least one direction.
func (f *Fault) IsPartition() bool { return (f.Verb == Cut || f.Verb == Refuse) && f.Port == "" }

// EndsProcess reports whether the fault makes its daemon exit.
func (f *Fault) EndsProcess() bool { return f.Verb == Kill || f.Verb == Stop }

// PowerCut returns the partition that hides the kill of a power loss from the daemon's peers.
func (f *Fault) PowerCut() Fault {
	return Fault{Verb: Cut, Side: f.Side, InFilter: true, OfRun: f.OfRun}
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

// Matching returns the faults for which keep is true.
func Matching(faults []Fault, keep func(*Fault) bool) []Fault {
	return slices.DeleteFunc(slices.Clone(faults), func(f Fault) bool { return !keep(&f) })
}

// Visible returns the faults that observers may show.
func Visible(faults []Fault) []Fault {
	return Matching(faults, func(f *Fault) bool { return !f.Hidden })
}

// check returns an error if the fault cannot be listed.
func (f *Fault) check() error {
	switch {
	case !f.IsNetwork() && !slices.Contains(processVerbs, f.Verb):
		return fmt.Errorf("verb %q: expected one of: %s", f.Verb, strings.Join(slices.Concat(networkVerbs, processVerbs), ", "))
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

// IsPartOf reports whether two faults are copies of one entry of a list, whose Side may have been narrowed.
func (f *Fault) IsPartOf(g *Fault) bool {
	return f.actsLike(g) && f.Since.Equal(g.Since) && (f.IsNetwork() || slices.Equal(f.Side, g.Side))
}

// actsLike is IsLike without regard to Side.
func (f *Fault) actsLike(g *Fault) bool {
	hasSameLinks := slices.Equal(f.From, g.From) && f.Way == g.Way && f.Port == g.Port
	hasSameSize := f.Delay == g.Delay && f.Rate == g.Rate && f.Share == g.Share
	return hasSameLinks && hasSameSize && f.Verb == g.Verb && f.IsGated() == g.IsGated() && f.OfRun == g.OfRun
}

// Replaces reports whether starting f ends an older fault. A partition or delay replaces one between the same sides, in
// the directions that it covers, except in a chaos run, which ends each of its faults separately. A kill or stop
// replaces whatever was wrong with that process.
func (f *Fault) Replaces(old *Fault) bool {
	switch {
	case f.EndsProcess():
		return !old.IsNetwork() && slices.Equal(f.Side, old.Side)
	case f.IsNetwork() && (f.OfRun || old.OfRun):
		return false
	case !f.IsGated() || !old.IsGated():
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

// CompareNames orders the names of daemons: monitors before OSDs, and OSDs by number.
func CompareNames(a, b string) int {
	kindA, _, _ := strings.Cut(a, ".")
	kindB, _, _ := strings.Cut(b, ".")
	return cmp.Or(strings.Compare(kindA, kindB), len(a)-len(b), strings.Compare(a, b))
}

// SortedSet returns the names in the order of CompareNames, without duplicates.
func SortedSet(names []string) []string {
	return slices.Compact(slices.SortedFunc(slices.Values(names), CompareNames))
}

// Unrecorded returns the result of injecting a fault, given the result of listing it afterwards. A run has a journal of
// its own, so it continues even if the disk is full.
func (f *Fault) Unrecorded(errList error) error {
	if errList == nil || f.OfRun {
		return nil
	}
	return fmt.Errorf("%v, but %s will not undo that, because it cannot be recorded: %w", f, HealCommand, errList)
}
