package targets

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/sim/scenario"
)

// Fault is a reversible failure that is injected into a daemon. It is written to the run's directory before it is
// injected, so that it can be undone even if this process is killed.
type Fault struct {
	// Verb is one of scenario.Verbs (kill, stop, pause, cut, refuse, delay, drop, slow, stick, fill, rot), or block,
	// choke, eio, leave, point, repeat, replace, shrink, twin or wall.
	Verb   string `json:"verb"`
	Daemon string `json:"of"` // the daemon's name
	// From lists the daemons on the other side of a network fault. Empty means all daemons and clients.
	From []string `json:"from,omitempty"`
	// Way is the traffic direction that a network fault affects: "out" (what the daemon sends), "in"
	// (what it receives), or empty for both.
	Way string `json:"way,omitempty"`
	// By is the latency that a "slow" fault adds to each commit or a "delay" fault to each message, or the clock offset
	// of a "wall" fault.
	By time.Duration `json:"by,omitempty"`
	// for "choke", the total bandwidth of the throttled links in bytes per second
	Rate int              `json:"rate,omitempty"`
	To   scenario.Percent `json:"to,omitempty"`   // for "fill", the target disk utilization
	Loss scenario.Percent `json:"loss,omitempty"` // for "drop", the share of packets that are lost
	// Power makes a "kill" fault simulate a power loss, so that connections to the daemon hang instead of being
	// refused.
	Power bool `json:"power,omitempty"`
	// Text depends on the verb: the text with which the object to corrupt starts (rot), the PG state in which to crash
	// (point), or the name of the port (block).
	Text string `json:"text,omitempty"`
	// Block holds the bytes that a "rot" fault looks for on the OSD's disk. If it is nil, the fault looks for Text.
	Block []byte `json:"-"`
}

// String describes the fault in human-readable form.
func (f Fault) String() string {
	text := f.Verb + " " + f.Daemon
	if f.Power {
		text = "cut the power of " + f.Daemon
	}
	if f.Verb == "drop" {
		text = fmt.Sprintf("drop %v of the packets of %s", f.Loss, f.Daemon)
	}
	if f.Verb == "block" {
		text += " at " + f.Text
	}
	if len(f.From) > 0 {
		text += " from " + strings.Join(f.From, ", ")
	}
	if f.Way != "" {
		text += " (" + f.Way + ")"
	}
	if f.By != 0 {
		text += fmt.Sprint(" by ", f.By)
	}
	if f.Rate > 0 {
		text += fmt.Sprintf(" to %d kB/s", f.Rate/1000)
	}
	if f.To > 0 {
		text += fmt.Sprint(" to ", f.To)
	}
	return text
}

// NetworkVerbs lists the fault verbs that also affect clients sharing the daemon's network namespace.
var NetworkVerbs = []string{"cut", "refuse", "delay", "drop", "shrink", "block"}

// Notice is an informational message about a fault that was injected successfully. It is returned as an error value.
type Notice string

func (t Notice) Error() string { return string(t) }

// ErrCannot means that the target does not support a fault. Nothing was done.
var ErrCannot = errors.New("this target does not support that")

// unsupported lists the verbs of faults that a kind of target cannot inject on any machine.
var unsupported = map[string][]string{
	scenario.Netns: {"repeat"},
	// These faults require the daemon to be a process that this binary started, so they do not work on containers.
	scenario.Compose: {"block", "choke", "eio", "leave", "point", "repeat", "replace", "shrink", "twin", "wall"},
}

// Supports reports whether a kind of target can inject faults with the given verb, assuming that the required tools are
// installed.
func Supports(target, verb string) bool { return !slices.Contains(unsupported[target], verb) }
