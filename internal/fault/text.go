package fault

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// String describes the state in which the fault leaves its daemons, such as "osd.0, osd.1 partitioned from mon.a".
func (f Fault) String() string { return strings.Join(f.Side, ", ") + " " + f.Effect() }

// Effect is String without the side.
func (f *Fault) Effect() string {
	switch {
	case f.IsGated():
		return f.effectOnLinks()
	case f.IsNetwork():
		return f.effectOnLinks() + ", in the packet filter"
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
	return "hit by " + f.Verb
}

func (f *Fault) effectOnLinks() string {
	peers := "all other daemons and clients"
	if len(f.From) > 0 {
		names := slices.Clone(f.From)
		if i := slices.Index(names, Others); i >= 0 {
			names[i] = "all other daemons"
		}
		peers = strings.Join(names, ", ")
	}
	text := "blocked"
	switch f.Verb {
	case Delay:
		text = fmt.Sprint("delayed by ", f.Delay)
	case Refuse:
		text = "refusing connections"
	case Drop:
		text = "losing " + f.percent() + " of the packets"
	case Shrink:
		text = "losing large packets"
	case Choke:
		text = fmt.Sprintf("throttled to %d kB/s", f.Rate/1000)
	}
	switch {
	case f.Port != "":
		return text + " at " + f.Port
	case f.Way == Out:
		return text + " when sending to " + peers
	case f.Way == In:
		return text + " when receiving from " + peers
	case f.Verb == Cut:
		return "partitioned from " + peers
	}
	return text + " to and from " + peers
}

func (f *Fault) percent() string { return fmt.Sprintf("%g %%", float64(f.Share)/100) }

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

// Action describes the injection of the fault for the report of a chaos run, such as "cut osd.0 from mon.a".
func (f *Fault) Action() string {
	side := strings.Join(f.Side, ", ")
	text := f.Verb + " " + side
	switch {
	case f.Power:
		text = "cut the power of " + side
	case f.Verb == Drop:
		text = "drop " + f.percent() + " of the packets of " + side
	case f.Port != "":
		text += " at " + f.Port
	}
	if len(f.From) > 0 {
		text += " from " + strings.Join(f.From, ", ")
	}
	if f.Way != "" {
		text += " (" + f.Way + ")"
	}
	switch {
	case f.Delay != 0:
		text += fmt.Sprint(" by ", f.Delay)
	case f.Rate > 0:
		text += fmt.Sprintf(" to %d kB/s", f.Rate/1000)
	case f.Share > 0 && f.Verb != Drop:
		text += " to " + f.percent()
	}
	return text
}
