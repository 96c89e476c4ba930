package sim

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"zeph/internal/sim/scenario"
)

// timeline executes a scenario's steps in order.
type timeline struct {
	c          *Cluster
	injector   *injector
	narrator   *narrator
	story      *story
	conditions *conditions
	meter      *phaseMeter
	gauge      *gauge
	settling   *settling

	lastTaken time.Duration // when the most recent step was executed
	busyUntil time.Duration // when the last of the steps so far was executed or undone, or will be undone by its For
	untils    int           // number of steps that wait for their Until
	next      int           // index of the next step to schedule
	taken     int           // number of steps executed so far
	effects   []*effect     // of the steps executed so far
	// generation of the step list; a live run increments it when it edits the pending steps, which cancels the
	// scheduled step
	plan int
}

// startSteps schedules the first step, if the scenario has steps.
func (r *Running) startSteps() {
	if r.c.cfg.Steps != nil {
		r.timeline = &timeline{c: r.c, injector: r.injector, narrator: r.narrator, story: r.story, conditions: r.conditions,
			meter: r.meter, gauge: r.gauge, settling: r.settling, lastTaken: r.c.w.now}
		r.timeline.scheduleNext()
	}
}

// checkUntaken reports a violation if a step was never executed, because the run ended before the step was due or
// before its condition became true.
func (t *timeline) checkUntaken() {
	if t != nil && t.taken < len(t.c.cfg.Steps) {
		s := &t.c.cfg.Steps[t.taken]
		t.injector.violationOf(Unexpected, "a step is not taken", fmt.Sprintf("%s, which is due %s: the run ended after %d s", s, s.StartText(), t.c.cfg.Seconds))
	}
}

// scheduleNext schedules the next step to run at its start time, or as soon as its condition is true.
func (t *timeline) scheduleNext() {
	if t.next == len(t.c.cfg.Steps) || t.c.faultsEnded {
		return
	}
	s := &t.c.cfg.Steps[t.next]
	t.next++
	take := t.unlessReplanned(func() { t.takeStep(s) })
	switch {
	case s.When != nil:
		t.await(func() bool { return t.isDue(s) }, s.Patience(), take, t.unlessReplanned(func() {
			// mark all steps as taken, so that checkUntaken does not report a second violation
			t.taken = len(t.c.cfg.Steps)
			text := "step " + s.String() + ": its condition did not hold within " + s.Patience().String() + ": " + s.When.String()
			t.injector.unexpected(Violation{LateStep: true, Text: text})
		}))
	case s.At > 0:
		t.c.w.After(t.c.began+s.At-t.c.w.now, take)
	default:
		t.c.w.After(t.lastTaken+s.After-t.c.w.now, take)
	}
}

// isDue reports whether the condition of a step holds. If a real map keeps PGs from ever being clean, a step that waits
// for that is due once nothing more can move.
func (t *timeline) isDue(s *scenario.Step) bool {
	c := t.c
	if t.conditions.holds(s.When) {
		return true
	}
	awaitsClean := *s.When == scenario.Condition{Of: "pgs", Is: "clean"}
	mayChange := c.w.now <= t.busyUntil || t.untils > 0 || c.opt.Policy != nil
	if c.real == nil || !awaitsClean || mayChange || t.gauge.unclean > 0 || !c.allSettled() {
		return false
	}
	if slices.ContainsFunc(c.downOSDs(), c.state().Map().IsIn) { // the monitors will mark it out
		return false
	}
	t.story.narrate("sim", "step "+s.String()+" waited only until nothing more could move, because some PGs cannot be clean")
	return true
}

// unlessReplanned returns a function that calls do unless the pending steps have changed in the meantime.
func (t *timeline) unlessReplanned(do func()) func() {
	plan := t.plan
	return func() {
		if t.plan == plan {
			do()
		}
	}
}

// await polls cond and calls the function then as soon as it is true. If the timeout expires first, await calls late
// instead. With a timeout of 0, polling continues until fault injection ends.
func (t *timeline) await(cond func() bool, timeout time.Duration, then, late func()) {
	c := t.c
	end := c.w.now + timeout
	var poll func()
	poll = func() {
		switch {
		case t.c.faultsEnded:
		case cond():
			then()
		case timeout > 0 && c.w.now >= end:
			late()
		default:
			c.w.After(pollInterval, poll)
		}
	}
	poll()
}

// takeStep executes a step, then schedules its undo and the next step.
func (t *timeline) takeStep(s *scenario.Step) {
	if t.c.faultsEnded {
		return
	}
	t.taken++
	c, verb := t.c, scenario.VerbNamed(s.Do)
	e := &effect{wanted: 1, achieved: 1}
	t.effects = append(t.effects, e)
	st := &stepRun{t.injector.newFault("step/"+strconv.Itoa(t.next), nil), t.story, t.conditions, t.gauge, e}
	t.lastTaken, t.busyUntil = c.w.now, max(t.busyUntil, c.w.now+s.For)
	nodes := c.nodesNamed(st.layout().Targets(s)) // select only once, because `any osd` is random
	selected := describeSelected(s, nodes)
	if s.Do != "wait" {
		t.story.narrate("step", s.String()+selected)
	}
	if !verb.NoFault {
		t.injector.count++
	}
	if !slices.Contains([]string{"check", "get", "put", "wait"}, s.Do) {
		t.meter.next(s.String())
	}
	t.settling.noteStep(s)
	back := st.takeStep(s, nodes)
	mayTakeEffect := e.isPending && s.Outcome != scenario.Rejected
	e.isCounted = !verb.NoFault && (!e.isNone() || mayTakeEffect)
	if e.isCounted {
		t.narrator.countFault(s.Do)
	}
	undo := func() {
		if back != nil && !t.c.faultsEnded {
			what := s.Selectors().String() + s.Flag
			if s.Do == "balancer" || s.Do == "load" {
				what = s.String()
			}
			t.story.narrate("step", verb.Undo+": "+what+selected)
			t.meter.next(verb.Undo + ": " + what)
			back()
		}
	}
	if s.For > 0 {
		c.w.After(s.For, undo)
	}
	if s.Until != nil {
		// Wait briefly before checking the Until condition, because the step's effect is not visible immediately.
		t.untils++
		c.w.After(2*pollInterval, func() {
			t.await(func() bool { return t.conditions.holds(s.Until) }, 0, func() {
				t.untils, t.busyUntil = t.untils-1, max(t.busyUntil, c.w.now)
				undo()
			}, nil)
		})
	}
	t.scheduleNext()
}

// endSteps cleans up after a scenario's steps: it releases held nodes, resumes the workload, unsets flags and turns the
// balancer off.
func (r *Running) endSteps() {
	r.timeline.checkUntaken()
	if r.timeline != nil {
		r.stepsWithoutEffect = r.timeline.withoutEffect()
		r.timeline.checkEffects()
	}
	r.c.held = nil
	r.clients.setIdle(false)
	for i := range r.c.cfg.Steps {
		if s := &r.c.cfg.Steps[i]; s.Flag != "" {
			r.operator.commandUntilDone("flag unset", "flag", s.Flag)
		}
	}
	if r.c.cfg.UsesBalancer() {
		r.operator.commandUntilDone("balancer off")
	}
}
