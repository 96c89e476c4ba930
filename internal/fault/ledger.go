package fault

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

// Ended is a fault that has ended for the daemons of its Side. It may have continued for others.
type Ended struct {
	Fault Fault     `json:"fault"`
	At    time.Time `json:"at"`
}

const (
	maxEvents = 200 // how many events wait for the monitors, which cannot log any while they have no quorum
	maxEnded  = 250 // how many ends an export can replay
)

// ledger is the content of a Dir at one moment. Its methods keep the history in step with the faults.
type ledger struct {
	now    time.Time
	active []Fault
	// exited holds the faults whose process is gone. Readers do not know since when, so the next writer logs their end.
	exited    []Fault
	events    []Event
	ended     []Ended
	isChanged bool // a fault has started or ended since the files were written
}

const healed = "healed"

// prepare validates a fault that is about to start, and sets its times.
func (l *ledger) prepare(f *Fault, duration time.Duration) error {
	if duration <= 0 {
		return fmt.Errorf("duration %v: expected a positive duration", duration)
	}
	if err := f.check(); err != nil {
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

// endPart takes the daemons of part.Side out of the fault that it was copied from. If part has never been listed, that
// is the oldest fault like it.
func (l *ledger) endPart(part *Fault) {
	i := slices.IndexFunc(l.active, func(f Fault) bool {
		sharesDaemons := len(Without(f.Side, part.Side...)) < len(f.Side)
		return (part.IsPartOf(&f) && sharesDaemons) || (part.Since.IsZero() && part.IsLike(&f))
	})
	if i < 0 {
		return
	}
	f, ended := &l.active[i], l.active[i]
	f.Side = Without(f.Side, part.Side...)
	ended.Side = Without(ended.Side, f.Side...)
	l.noteEnd(&ended, l.now, healed)
	if len(f.Side) == 0 {
		l.active = slices.Delete(l.active, i, i+1)
	}
}

// endLapsed ends the faults that have expired, or whose effect is gone. Every reader derives the same events.
func (l *ledger) endLapsed(d Dir) {
	l.active = slices.DeleteFunc(l.active, func(f Fault) bool {
		if f.hasExpired(l.now) {
			l.noteEnd(&f, f.Until, "expired")
			return true
		}
		if f.IsNetwork() {
			return false
		}
		current, err := d.stamp(started, f.Daemon())
		switch {
		case err != nil:
		case current != 0 && current != f.Incarnation:
			l.noteEnd(&f, timeOf(current, l.now), "the daemon started again")
			return true
		case current == 0 && f.Incarnation != 0 && !f.EndsProcess():
			l.exited, l.isChanged = append(l.exited, f), true
			return true
		case f.Verb == Pause:
			if at, hasWoken := d.wakeOf(&f, l.now); hasWoken {
				l.noteEnd(&f, at, "the daemon was resumed")
				return true
			}
		}
		return false
	})
}

func (l *ledger) noteExits() {
	for i := range l.exited {
		l.noteEnd(&l.exited[i], l.now, "the daemon exited")
	}
}

func (l *ledger) noteStart(f *Fault) {
	l.note(f.Since, fmt.Sprintf("fault injected at %s: %v, %s", clock(f.Since), f, f.Ending(f.Since)))
}

func (l *ledger) noteEnd(f *Fault, at time.Time, how string) {
	if f.Hidden {
		l.noteStart(f)
	}
	l.note(at, fmt.Sprintf("fault ended at %s (%s): %v", clock(at), how, f))
	l.ended, l.isChanged = append(l.ended[max(0, len(l.ended)+1-maxEnded):], Ended{*f, at}), true
}

func (l *ledger) note(at time.Time, text string) {
	if !slices.ContainsFunc(l.events, func(e Event) bool { return e.Text == text }) {
		l.events = append(l.events[max(0, len(l.events)+1-maxEvents):], Event{at, text})
	}
}

// clock formats the time of an event. It uses UTC, because processes in different time zones must get the same text.
func clock(t time.Time) string { return t.UTC().Format("15:04:05.000 UTC") }
