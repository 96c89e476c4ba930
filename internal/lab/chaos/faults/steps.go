package faults

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/cause"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/chaos/workload"
	"zeph/internal/sim/scenario"
)

// stepper executes the steps of a scenario.
type stepper struct {
	*cluster
	rand *rand.Rand // used only by the takeSteps goroutine

	partitions []*partition
	rotten     []string // the static objects that a step has corrupted
	timed      []timedUndo
}

// timedUndo is the undo of a step with a `for` duration.
type timedUndo struct {
	daemons []string
	due     time.Duration   // when the scenario has it happen, however long the target takes for each action
	done    <-chan struct{} // closed when the undo has finished
}

// takeSteps executes a scenario's steps in order, each when it is due.
func (st *stepper) takeSteps(ctx context.Context) {
	last := st.clients.Now()
	for i := range st.scenario.Steps {
		step := &st.scenario.Steps[i]
		if err := st.awaitStep(ctx, step, last); err != nil {
			if ctx.Err() == nil {
				st.journal.FailIn(record.InStep, "step %d, %v: %v", i+1, step, err)
				continue
			}
			return
		}
		if ctx.Err() != nil { // a step that is already due does not wait, and so may not have noticed
			return
		}
		last = st.clients.Now()
		text := step.String()
		if step.When != nil {
			text = step.When.String() + ": " + text
		}
		st.journal.logMark(record.Mark{Text: text, Step: i + 1})
		err := st.takeStep(ctx, step, cmp.Or(step.At, last))
		if ctx.Err() == nil {
			st.checkOutcome(i+1, step, err)
		}
	}
}

// awaitStep waits until a step is due: at a fixed time, after a delay from the previous step, or when its condition
// holds.
func (st *stepper) awaitStep(ctx context.Context, step *scenario.Step, last time.Duration) error {
	switch {
	case step.When != nil:
		within := step.Patience()
		ctx, cancel := cause.WithLimit(ctx, within)
		defer cancel()
		return st.watch.AwaitCondition(ctx, step.When)
	case step.At > 0:
		return lab.Sleep(ctx, step.At-st.clients.Now())
	}
	return lab.Sleep(ctx, last+step.After-st.clients.Now())
}

// undoLater undoes a step after its `for` duration, or when its `until` condition holds.
func (st *stepper) undoLater(ctx context.Context, step *scenario.Step, undo func(context.Context) error) {
	var err error
	if step.For > 0 {
		err = lab.Sleep(ctx, step.For)
	} else {
		err = st.watch.AwaitCondition(ctx, step.Until)
	}
	if err != nil {
		return // the run is ending and will undo everything anyway
	}
	st.journal.Log("undo: %v", step)
	if err := undo(ctx); err != nil && ctx.Err() == nil {
		st.journal.Fail("undo %v: %v", step, err)
	}
}

// takeStep executes a step that is due at the given time, and schedules its undo if the step asks for one.
func (st *stepper) takeStep(ctx context.Context, s *scenario.Step, due time.Duration) error {
	l, err := awaitVictims(ctx, s, func() (*scenario.Layout, error) { return st.layout(st.rand) })
	if err != nil {
		return err
	}
	daemons := candidates(s, l)
	st.awaitUndos(daemons, due)
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := st.obstacleTo(s, daemons); err != nil {
		return err
	}
	var undo undoFunc
	if scenario.VerbNamed(s.Do).ByCommand {
		undo, err = st.operator.takeStep(ctx, s, l)
	} else {
		undo, err = stepFuncs[s.Do](st, ctx, s, l)
	}
	if undo != nil && (s.For > 0 || s.Until != nil) {
		done := make(chan struct{})
		if s.For > 0 {
			st.timed = append(st.timed, timedUndo{daemons, due + s.For, done})
		}
		st.background.Go(func() { st.undoLater(ctx, s, undo); close(done) })
	}
	return err
}

// candidates returns the daemons that a step may affect. It does not resolve "any osd", because each selection picks
// another OSD.
func candidates(s *scenario.Step, l *scenario.Layout) []string {
	selectors := s.Selectors()
	for i := range selectors {
		if selectors[i].Kind == scenario.AnyOSD {
			selectors[i].Kind = scenario.AllOSDs
		}
	}
	return l.Select(selectors...)
}

// awaitUndos waits for the undos that the scenario has happen to any of the daemons by the given time. A target can take
// seconds to stop and start a daemon, so a step could otherwise kill one that an earlier step has not restarted yet.
func (st *stepper) awaitUndos(daemons []string, due time.Duration) {
	st.timed = slices.DeleteFunc(st.timed, func(u timedUndo) bool {
		if u.due > due || !slices.ContainsFunc(u.daemons, func(name string) bool { return slices.Contains(daemons, name) }) {
			return false
		}
		<-u.done // an undo also ends when the run does
		return true
	})
}

// stepFuncs maps each verb in scenario.Verbs that works on real processes to its implementation. Operator commands are
// handled separately.
var stepFuncs = map[string]func(*stepper, context.Context, *scenario.Step, *scenario.Layout) (undoFunc, error){
	"add":    (*stepper).addOSDs,
	"check":  (*stepper).check,
	"cut":    (*stepper).breakLinks,
	"delay":  (*stepper).breakLinks,
	"drop":   (*stepper).dropPackets,
	"fill":   (*stepper).breakDaemons,
	"heal":   (*stepper).heal,
	"kill":   (*stepper).breakDaemons,
	"pause":  (*stepper).breakDaemons,
	"refuse": (*stepper).breakLinks,
	"resume": (*stepper).resume,
	"rot":    (*stepper).rot,
	"slow":   (*stepper).breakDaemons,
	"start":  (*stepper).start,
	"stick":  (*stepper).breakDaemons,
	"stop":   (*stepper).breakDaemons,
	"wait":   func(*stepper, context.Context, *scenario.Step, *scenario.Layout) (undoFunc, error) { return nil, nil },
}

// breakDaemons injects the fault named by the step's verb into each daemon that the step selects.
func (st *stepper) breakDaemons(ctx context.Context, s *scenario.Step, l *scenario.Layout) (undoFunc, error) {
	undo, err := st.injector.injectStep(ctx, faultsOf(s, l.Select(s.Selectors()...)))
	if err != nil || !s.Selectors().Has(scenario.Clients) {
		return undo, err
	}
	restartClients := st.killClients(ctx)
	return func(ctx context.Context) error { return errors.Join(undo(ctx), restartClients(ctx)) }, nil
}

func (st *stepper) breakLinks(ctx context.Context, s *scenario.Step, l *scenario.Layout) (undoFunc, error) {
	daemons := candidates(s, l)
	all, err := linkFaultsOf(s, l, daemons)
	if err != nil {
		return nil, err
	}
	undo, err := st.injector.injectStep(ctx, all)
	if err != nil {
		return nil, err
	}
	return st.trackPartition(sideOf(s, daemons), undo), nil
}

// partition is a network fault that a step has injected.
type partition struct {
	side    string // see sideOf
	undo    undoFunc
	isEnded atomic.Bool
}

// trackPartition lets a later step heal a network fault, and returns a function that ends it.
func (st *stepper) trackPartition(side string, undo undoFunc) undoFunc {
	p := &partition{side: side}
	p.undo = func(ctx context.Context) error {
		p.isEnded.Store(true)
		return undo(ctx)
	}
	st.partitions = append(st.partitions, p)
	return p.undo
}

func (st *stepper) dropPackets(ctx context.Context, s *scenario.Step, l *scenario.Layout) (undoFunc, error) {
	if s.LostShare() == 0 { // the baseline of a study; a lab.Cut without a share would lose every packet
		return st.trackPartition(sideOf(s, candidates(s, l)), func(context.Context) error { return nil }), nil
	}
	return st.breakLinks(ctx, s, l)
}

func (st *stepper) start(ctx context.Context, s *scenario.Step, l *scenario.Layout) (undoFunc, error) {
	return nil, st.injector.undoVerbs(ctx, l.Select(s.Selectors()...), "kill", "stop")
}

func (st *stepper) resume(ctx context.Context, s *scenario.Step, l *scenario.Layout) (undoFunc, error) {
	return nil, st.injector.undoVerbs(ctx, l.Select(s.Selectors()...), "pause")
}

func (st *stepper) heal(ctx context.Context, s *scenario.Step, l *scenario.Layout) (undoFunc, error) {
	healsAll, side := len(s.Selectors()) == 0, sideOf(s, l.Select(s.Selectors()...))
	var undos []undoFunc
	for _, p := range st.partitions {
		if !p.isEnded.Load() && (healsAll || p.side == side) {
			undos = append(undos, p.undo)
		}
	}
	switch {
	case undos != nil:
	case !healsAll:
		return nil, noEffect("no partition has %v as its side", s.Selectors())
	case !st.scenario.HasRandomFaults():
		return nil, noEffect("no link is broken")
	}
	return nil, targets.InParallel(undos, func(undo undoFunc) error { return undo(ctx) })
}

// sideOf returns a map key for one side of a partition. The side consists of the given daemons, plus the clients if the
// step selects them.
func sideOf(s *scenario.Step, daemons []string) string {
	return fmt.Sprint(sortedSet(slices.Clone(daemons)), s.Selectors().Has(scenario.Clients))
}

func (st *stepper) check(ctx context.Context, s *scenario.Step, _ *scenario.Layout) (undoFunc, error) {
	sample, err := st.watch.NextSample(ctx)
	if err == nil && !s.That.Holds(&sample) {
		err = cause.Errorf(record.Unmet, "the condition does not hold: %s", sample.Summary())
	}
	return nil, err
}

// batchAdder is a target that cannot run several calls of Add in parallel.
type batchAdder interface {
	AddTogether(ctx context.Context, host string, count int) (names []string, err error)
}

// addOSDs adds OSDs in parallel. Adding them one at a time would trigger another round of peering for each.
func (st *stepper) addOSDs(ctx context.Context, s *scenario.Step, _ *scenario.Layout) (undoFunc, error) {
	host := ""
	for _, t := range s.Selectors() {
		host = fmt.Sprint("h", t.N)
	}
	if t, ok := st.target.(batchAdder); ok {
		names, err := t.AddTogether(ctx, host, s.Count)
		for _, name := range names {
			st.journal.Log("%s has joined", name)
		}
		return nil, err
	}
	return nil, targets.InParallel(make([]struct{}, s.Count), func(struct{}) error {
		name, err := st.target.Add(ctx, host)
		if err == nil {
			st.journal.Log("%s has joined", name)
		}
		return err
	})
}

// killClients closes all clients. They restart after a second, or when the returned function is called.
func (st *stepper) killClients(ctx context.Context) func(context.Context) error {
	for _, u := range st.clients.Clients() {
		u.Kill()
	}
	undo := func(ctx context.Context) error {
		return targets.InParallel(st.clients.Clients(), func(u *workload.Client) error { return u.Restart(ctx) })
	}
	st.background.Go(func() {
		if lab.Sleep(ctx, time.Second) == nil {
			_ = undo(ctx)
		}
	})
	return undo
}
