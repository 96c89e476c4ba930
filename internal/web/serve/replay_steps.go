package serve

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"zeph/internal/fault"
	"zeph/internal/sim/scenario"
)

// longestQuiet is how long nothing may happen and nothing be broken before a replay leaves out all that came earlier. A
// cluster may be used for weeks, and the simulator would have to sit through them.
const longestQuiet = time.Hour

// replay turns a cluster's history into the steps of a scenario. It follows which faults those steps leave active in
// the simulator, and adds whichever step makes the next change.
type replay struct {
	steps   []scenario.Step
	leftOut []string // the faults that the simulator cannot inject
	initial *shape   // before the first step that changes the layout; nil if there is none

	began  time.Time
	active []replayed
}

// replayed is a fault that is active in the replay.
type replayed struct {
	fault.Fault     // its Side is what is left
	step        int // the index of the step that has injected it
}

// moment is an instant of the history. Only one of the fields after at is set.
type moment struct {
	at      time.Time
	ended   []fault.Fault
	started *fault.Fault
	taken   *takenStep
}

// newReplay leaves out the hidden faults that are still active, even for some of their daemons.
func newReplay(active []fault.Fault, ended []fault.Ended, taken []takenStep) *replay {
	r := &replay{}
	var last time.Time
	for _, m := range momentsOf(active, ended, taken) {
		if len(r.active) == 0 && m.ended == nil && m.at.Sub(last) > longestQuiet {
			*r = replay{began: m.at}
		}
		last = m.at
		switch {
		case m.started != nil:
			r.start(m.started)
		case m.taken != nil:
			r.initial = cmp.Or(r.initial, m.taken.Before)
			r.add(m.at, m.taken.Step)
		default:
			r.end(m.at, m.ended)
		}
	}
	for _, f := range r.active {
		if !f.Until.IsZero() && !f.OfRun {
			r.endWithFor(f.Until, &f)
		}
	}
	return r
}

// momentsOf returns the history in order. The list keeps only what is left of a fault, and the parts that have ended,
// so its whole side is their sum.
func momentsOf(active []fault.Fault, ended []fault.Ended, taken []takenStep) (all []moment) {
	parts := slices.Clone(active)
	for _, e := range ended {
		parts = append(parts, e.Fault)
		if n := len(all); n == 0 || !all[n-1].at.Equal(e.At) {
			all = append(all, moment{at: e.At})
		}
		all[len(all)-1].ended = append(all[len(all)-1].ended, e.Fault)
	}
	var started []fault.Fault
	for _, part := range parts {
		isSecret := part.Hidden && len(fault.Matching(active, part.IsPartOf)) > 0
		switch i := slices.IndexFunc(started, func(f fault.Fault) bool { return f.IsPartOf(&part) }); {
		case isSecret || part.Since.IsZero():
		case i < 0:
			started = append(started, part)
		default:
			started[i].Side = fault.SortedSet(slices.Concat(started[i].Side, part.Side))
		}
	}
	for i := range started {
		all = append(all, moment{at: started[i].Since, started: &started[i]})
	}
	for i := range taken {
		all = append(all, moment{at: taken[i].At, taken: &taken[i]})
	}
	slices.SortStableFunc(all, func(a, b moment) int { return a.at.Compare(b.at) }) // a fault ends before its successor starts
	return all
}

func (r *replay) offset(at time.Time) time.Duration {
	return firstStep + at.Sub(r.began).Truncate(time.Millisecond)
}

func (r *replay) add(at time.Time, step scenario.Step) {
	step.At = r.offset(at)
	r.steps = append(r.steps, step)
}

func (r *replay) start(f *fault.Fault) {
	step := scenario.Step{Do: f.Verb, On: selectorsOf(f.Side), Way: f.Way, By: f.Delay}
	if f.IsNetwork() && !slices.Equal(f.From, []string{fault.Others}) {
		step.From = selectorsOf(f.Peers())
	}
	if f.Verb == fault.Drop {
		step.Loss = new(scenario.Percent(f.Share))
	}
	if f.Port != "" || step.Validate() != nil {
		r.leftOut = append(r.leftOut, f.String())
		return
	}
	r.active = append(r.active, replayed{*f, len(r.steps)})
	r.add(f.Since, step)
}

// end adds the steps that end parts of faults. It prefers the steps that a user would take, and otherwise gives the
// fault's own step a duration, which ends nothing else.
func (r *replay) end(at time.Time, parts []fault.Fault) {
	var healed, narrowed []string // the daemons of all network faults that end, and of the ones that end only in part
	for i := range r.active {
		f := &r.active[i]
		gone := endedOf(&f.Fault, parts)
		switch {
		case len(gone) == 0:
		case f.EndsProcess():
			r.add(at, scenario.Step{Do: "start", On: selectorsOf(gone)})
			f.Side = nil
		case f.Verb == fault.Pause:
			r.add(at, scenario.Step{Do: "resume", On: selectorsOf(gone)})
			f.Side = nil
		case !f.IsNetwork() || at.Equal(f.Until):
			r.endWithFor(at, f)
		case len(gone) < len(f.Side):
			healed, narrowed = append(healed, gone...), append(narrowed, gone...)
		default:
			healed = append(healed, gone...)
		}
	}
	if r.healsMore(healed, parts) {
		healed = narrowed // only a heal of these daemons can have narrowed a fault
	}
	if len(healed) > 0 {
		r.add(at, scenario.Step{Do: "heal", On: selectorsOf(fault.SortedSet(healed))})
	}
	for i := range r.active {
		f := &r.active[i]
		f.Side = fault.Without(f.Side, healedOf(&f.Fault, healed)...)
		if len(endedOf(&f.Fault, parts)) > 0 {
			r.endWithFor(at, f)
		}
	}
	r.active = slices.DeleteFunc(r.active, func(f replayed) bool { return len(f.Side) == 0 })
}

// healsMore reports whether healing the daemons would end more than the given parts.
func (r *replay) healsMore(daemons []string, parts []fault.Fault) bool {
	return slices.ContainsFunc(r.active, func(f replayed) bool {
		return len(fault.Without(healedOf(&f.Fault, daemons), endedOf(&f.Fault, parts)...)) > 0
	})
}

func (r *replay) endWithFor(at time.Time, f *replayed) {
	step := &r.steps[f.step]
	step.For, f.Side = max(r.offset(at)-step.At, time.Millisecond), nil
}

// endedOf returns the daemons of a fault's side that are in one of its parts.
func endedOf(f *fault.Fault, parts []fault.Fault) []string {
	left := f.Side
	for _, part := range fault.Matching(parts, f.IsPartOf) {
		left = fault.Without(left, part.Side...)
	}
	return fault.Without(f.Side, left...)
}

// healedOf returns the daemons that a step "heal" on some daemons takes out of a fault's side.
func healedOf(f *fault.Fault, daemons []string) []string {
	if len(daemons) == 0 || !f.IsNetwork() {
		return nil
	}
	return endedOf(f, fault.Concerning([]fault.Fault{*f}, daemons))
}

func selectorsOf(names []string) (all scenario.Selectors) {
	_ = all.UnmarshalText([]byte(strings.Join(names, ","))) // the names of daemons and groups are all selectors
	return all
}
