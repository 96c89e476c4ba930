package targets

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/pkg/scenario"
)

// Fault is something bad that is done to a daemon, and can be undone. It is written to the run's folder before it is
// injected, so that it can be undone even if this program is killed.
type Fault struct {
	Verb   string           `json:"verb"`            // one of scenario.Verbs (kill, stop, pause, cut, refuse, delay, slow, stick, fill, rot), or block, choke, eio, leave, point, repeat, replace, shrink, twin, wall
	Daemon string           `json:"of"`              // the daemon's name
	From   []string         `json:"from,omitempty"`  // cut, refuse, delay, choke: daemons on the other side; empty: all daemons and clients
	Way    string           `json:"way,omitempty"`   // cut, delay, choke: "" both directions, out (what the daemon sends), in (what it receives)
	By     time.Duration    `json:"by,omitempty"`    // slow: added to each commit; delay: added to each message; wall: offset of the clock
	Rate   int              `json:"rate,omitempty"`  // choke: shared bandwidth in bytes a second
	To     scenario.Percent `json:"to,omitempty"`    // fill: share of the disk that is used
	Power  bool             `json:"power,omitempty"` // kill: the machine loses power, so that no connection is refused
	Text   string           `json:"text,omitempty"`  // rot: text in the block to damage; point: state of a PG at which to crash; block: name of the port
}

// String describes the fault for people.
func (f Fault) String() string {
	text := f.Verb + " " + f.Daemon
	if f.Power {
		text = "cut the power of " + f.Daemon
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

// NetworkVerbs are the faults that also affect clients in the daemon's network.
var NetworkVerbs = []string{"cut", "refuse", "delay", "shrink", "block"}

// Notice is what a target reports about a fault that it did inject. It is returned as an error.
type Notice string

func (t Notice) Error() string { return string(t) }

// ErrCannot means that the target does not support a fault. Nothing was done.
var ErrCannot = errors.New("this target does not support that")

// unsupported has the verbs of faults that a kind of target cannot inject on any machine.
var unsupported = map[string][]string{
	scenario.Netns:   {"repeat"},
	scenario.Compose: {"block", "choke", "eio", "leave", "point", "repeat", "replace", "shrink", "twin", "wall"}, // these need processes that this program starts itself
}

// Supports reports whether a kind of target can inject the faults with a verb, on a machine that has all tools.
func Supports(target, verb string) bool { return !slices.Contains(unsupported[target], verb) }
