package sim

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"zeph/internal/sim/scenario"
)

// stepDelay is how far in the future an interactive step is scheduled.
const stepDelay = time.Millisecond

// Do executes a step immediately, ahead of the scenario's pending steps.
//
// Simultaneous events run in the order in which they were scheduled, and that order differs between this run and its
// replay. To keep the replay identical, the step is scheduled for an instant at which nothing else happens. Whole
// seconds are avoided too, because runs end on a whole second and the step must come before the end.
func (l *Live) Do(s scenario.Step) error { return l.doAfter(stepDelay, s) }

// DoNow is like Do, but takes the step before any message that is in flight can arrive. If the step had no effect, the
// setback result explains why.
func (l *Live) DoNow(s scenario.Step) (setback string, err error) {
	l.run.operator.setback = ""
	err = l.doAfter(time.Nanosecond, s)
	return l.run.operator.setback, err
}

func (l *Live) doAfter(delay time.Duration, s scenario.Step) error {
	c, t := l.run.c, l.run.timeline
	if err := l.checkStep(s); err != nil {
		return err
	}
	at := c.w.now + delay
	for c.w.Run(at - 1); !c.w.queue.isFree(at) || (at-c.began)%time.Second == 0; c.w.Run(at - 1) {
		at++
	}
	s.At, s.After, s.When, s.Within = at-c.began, 0, nil, 0
	waiting := slices.Clone(c.cfg.Steps[t.taken:])
	// If the next pending step is timed relative to its predecessor, keep its absolute start time unchanged.
	if len(waiting) > 0 && waiting[0].When == nil && waiting[0].At == 0 {
		waiting[0].At, waiting[0].After = t.lastTaken+waiting[0].After-c.began, 0
	}
	for i := range waiting {
		if waiting[i].At < s.At {
			// This step is overdue because an earlier one waited for a condition, so run it right after its
			// predecessor.
			waiting[i].At = 0
		}
	}
	c.cfg.Steps = slices.Concat(c.cfg.Steps[:t.taken], []scenario.Step{s}, waiting)
	l.changed = true
	t.plan++
	t.next = t.taken
	t.scheduleNext()
	c.w.Run(at)
	return nil
}

// checkStep returns an error unless the step can be taken now.
func (l *Live) checkStep(s scenario.Step) error {
	switch {
	case l.report != nil:
		return errors.New("the run has ended: start it again to take more steps")
	case l.Now() >= LongestLive-time.Second:
		return fmt.Errorf("the run has reached the limit of %v: start it again to take more steps", LongestLive)
	}
	alone := l.first
	alone.Expect = nil
	s.At, s.After, s.When, s.Within = 0, 0, nil, 0
	// Include the steps already executed, because they may have added OSDs or pools that s refers to.
	alone.Steps = append(slices.Clone(l.run.c.cfg.Steps[:l.run.timeline.taken]), s)
	return alone.Validate()
}

// isCut reports whether a run that ends after the given number of seconds deviates from its scenario, either because it
// ends early or because the user has added steps.
func (l *Live) isCut(seconds int) bool { return l.changed || seconds < l.length }

// Done returns the run so far as a scenario, consisting of the initial cluster and the steps taken. The original
// scenario's expectations are omitted if the run has deviated from that scenario, because they hold only for the
// scenario as a whole. For the same reason, its steps need not have had an effect then.
func (l *Live) Done() scenario.Scenario {
	if l.report != nil {
		return l.whole
	}
	s, t := l.first, l.run.timeline
	s.Seconds = max(1, int((l.Now()+time.Second-1)/time.Second))
	s.Steps = slices.Clone(l.run.c.cfg.Steps)
	if !l.isCut(s.Seconds) {
		return s
	}
	s.Steps, s.Expect = scenario.Excusing(s.Steps[:t.taken], t.withoutEffect()), nil
	if t.taken == 0 {
		s.Steps = []scenario.Step{{Do: "wait"}} // a scenario without steps would produce a different trace; see NewLive
	}
	for i := range s.Steps {
		if s.Steps[i].At == time.Duration(s.Seconds)*time.Second {
			s.Seconds++ // extend the run, because every step must come before its end
		}
	}
	return s
}
