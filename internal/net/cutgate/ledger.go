package cutgate

import (
	"fmt"
	"slices"
	"time"
)

// Event is the start or the end of a fault.
type Event struct {
	At   time.Time `json:"at"`
	Text string    `json:"text"` // a line for the cluster log, which includes the time, and therefore is unique
}

// maxEvents is how many events wait for the monitors, which cannot log any while they have no quorum.
const maxEvents = 200

// Events returns the latest starts and ends of faults, oldest first. A hidden fault has both only once it has ended.
func (d Dir) Events() ([]Event, error) {
	l, err := d.read()
	return l.events, err
}

// ledger is the content of a Dir at one moment. Its methods keep the events in step with the faults.
type ledger struct {
	now       time.Time
	active    []Fault
	events    []Event
	isChanged bool // a fault has started or ended since the files were written
}

const healed = "healed"

// prepare validates a fault that is about to start, and sets its times.
func (l *ledger) prepare(f *Fault, duration time.Duration) error {
	if duration <= 0 {
		return fmt.Errorf("duration %v: expected a positive duration", duration)
	}
	if err := f.normalize(); err != nil {
		return err
	}
	f.Since, f.Until = l.now, time.Time{}
	if duration == UntilHealed {
		return nil
	}
	if !f.IsGated() {
		return fmt.Errorf("%s: only the partitions and delays of the gates can expire", f.Verb)
	}
	f.Until = l.now.Add(duration)
	return nil
}

func (l *ledger) start(f Fault) {
	l.active, l.isChanged = append(l.active, f), true
	if !f.Hidden {
		l.noteStart(&f)
	}
}

// endAll ends the faults that match.
func (l *ledger) endAll(matches func(*Fault) bool, how string) {
	l.active = slices.DeleteFunc(l.active, func(f Fault) bool {
		if !matches(&f) {
			return false
		}
		l.noteEnd(&f, l.now, how)
		return true
	})
}

// endPart takes the daemons of part.Side out of the fault that it was copied from.
func (l *ledger) endPart(part *Fault) {
	for i := range l.active {
		f := &l.active[i]
		if !f.actsLike(part) || !f.Since.Equal(part.Since) {
			continue
		}
		ended := *f
		ended.Side = slices.DeleteFunc(slices.Clone(f.Side), func(name string) bool { return !slices.Contains(part.Side, name) })
		if len(ended.Side) > 0 {
			l.noteEnd(&ended, l.now, healed)
			f.Side = slices.DeleteFunc(f.Side, func(name string) bool { return slices.Contains(part.Side, name) })
		}
	}
	l.active = slices.DeleteFunc(l.active, func(f Fault) bool { return len(f.Side) == 0 })
}

// endLapsed ends the faults that have expired, or whose daemon has restarted. Every reader derives the same events.
func (l *ledger) endLapsed(incarnationOf func(daemon string) uint32) {
	l.active = slices.DeleteFunc(l.active, func(f Fault) bool {
		if f.hasExpired(l.now) {
			l.noteEnd(&f, f.Until, "expired")
			return true
		}
		if f.IsNetwork() {
			return false
		}
		current := incarnationOf(f.Side[0])
		hasRestarted := current != 0 && current != f.Incarnation
		if hasRestarted {
			l.noteEnd(&f, startOf(current, l.now), "the daemon started again")
		}
		return hasRestarted
	})
}

func (l *ledger) noteStart(f *Fault) {
	l.note(f.Since, fmt.Sprintf("fault injected at %s: %v, %s", clock(f.Since), f, f.Ending(f.Since)))
}

func (l *ledger) noteEnd(f *Fault, at time.Time, how string) {
	if f.Hidden {
		l.noteStart(f)
	}
	l.note(at, fmt.Sprintf("fault ended at %s (%s): %v", clock(at), how, f))
	l.isChanged = true
}

func (l *ledger) note(at time.Time, text string) {
	if !slices.ContainsFunc(l.events, func(e Event) bool { return e.Text == text }) {
		l.events = append(l.events[max(0, len(l.events)+1-maxEvents):], Event{at, text})
	}
}

// clock formats the time of an event. It uses UTC, because processes in different time zones must get the same text.
func clock(t time.Time) string { return t.UTC().Format("15:04:05.000 UTC") }

// incarnationAt returns the incarnation of a process that started at t: the low bits of its Unix milliseconds.
func incarnationAt(t time.Time) uint32 { return max(1, uint32(t.UnixMilli())) }

// startOf returns when an incarnation started, provided that it was in the 49 days before now.
func startOf(incarnation uint32, now time.Time) time.Time {
	const slack = time.Minute // it may have started after now was read
	latest := now.Add(slack).UnixMilli()
	return time.UnixMilli(latest - int64(uint32(latest)-incarnation))
}
