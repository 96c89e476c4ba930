package sim

import (
	"errors"
	"time"

	"zeph/internal/sim/scenario"
)

// Live is an interactive run, as used by the web UI: it can be inspected at any moment and accepts steps on the fly.
// Inspecting it has no side effects. Done returns the steps taken so far as a scenario, which reproduces the same trace
// when it is run from the start.
type Live struct {
	*viewer
	run     *Running
	first   scenario.Scenario // the scenario as it was before any step changed the pools
	length  int               // the duration that the scenario specifies, in seconds
	changed bool              // the user has taken a step, so the scenario's expectations no longer apply
	report  *Report           // the result of Finish; nil while the run is in progress
	whole   scenario.Scenario // what Done returns once the run has finished
}

// LongestLive is the maximum duration of a live run, in virtual time.
const LongestLive = 10 * time.Minute

// NewLive prepares a live run.
//
// Random faults are planned for the maximum duration, because the end of the run is not known yet. NewLive also gives
// the scenario at least one step: health is polled only in scenarios with steps, and those polls appear in the trace,
// so a run that gained its first step later would differ from its replay. Finally, NewLive lets conditional steps wait
// until the end of the run, because the user's steps may delay their conditions.
func NewLive(o Options) *Live {
	s := o.settings().Scenario
	l := &Live{length: s.Seconds}
	s.Seconds = int(LongestLive / time.Second)
	if len(s.Steps) == 0 {
		s.Steps = []scenario.Step{{Do: "wait"}}
	}
	steps := make([]scenario.Step, len(s.Steps))
	for i, step := range s.Steps {
		if step.When != nil {
			step.Within = LongestLive
		}
		steps[i] = step
	}
	s.Steps = steps
	o.Scenario, o.Seconds = &s, 0
	l.run = NewRunning(o)
	l.first = l.run.Scenario()
	return l
}

// Begin starts the cluster, and then the workload and the faults.
func (l *Live) Begin() error {
	if !l.run.begin() {
		return errors.New(l.run.findings.violations[0].Text)
	}
	l.viewer = newViewer(l.run)
	return nil
}

// Now returns the time since the workload and the faults started.
func (l *Live) Now() time.Duration { return l.run.c.w.now - l.run.c.began }

// Advance runs the simulation until Now reaches the given time or LongestLive, whichever is earlier.
func (l *Live) Advance(to time.Duration) {
	if l.report == nil {
		l.run.c.w.Run(l.run.c.began + min(to, LongestLive))
	}
}

// Finish ends the faults at the next whole second and checks the run.
func (l *Live) Finish() *Report {
	if l.report != nil {
		return l.report
	}
	done, c := l.Done(), l.run.c
	c.w.follower = nil
	if l.isCut(done.Seconds) { // cancel the pending steps
		l.run.timeline.plan++
		l.run.timeline.taken = len(done.Steps)
	}
	c.cfg.Steps, c.cfg.Seconds, c.cfg.Expect = done.Steps, done.Seconds, done.Expect
	l.Advance(time.Duration(done.Seconds) * time.Second)
	l.whole, l.report = done, l.run.conclude()
	return l.report
}
