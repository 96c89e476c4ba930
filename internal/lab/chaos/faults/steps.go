package faults

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/cause"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/chaos/workload"
	"zeph/internal/sim/scenario"
)

// script executes the steps of a scenario.
type script struct {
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
func (sc *script) takeSteps(ctx context.Context) {
	last := sc.clients.Now()
	for i := range sc.scenario.Steps {
		step := &sc.scenario.Steps[i]
		if err := sc.awaitStep(ctx, step, last); err != nil {
			if ctx.Err() == nil {
				sc.journal.FailIn(record.InStep, "step %d, %v: %v", i+1, step, err)
				continue
			}
			return
		}
		if ctx.Err() != nil { // a step that is already due does not wait, and so may not have noticed
			return
		}
		last = sc.clients.Now()
		text := step.String()
		if step.When != nil {
			text = step.When.String() + ": " + text
		}
		sc.journal.logMark(record.Mark{Text: text, Step: i + 1})
		err := sc.takeStep(ctx, step, cmp.Or(step.At, last))
		if ctx.Err() == nil {
			sc.checkOutcome(i+1, step, err)
		}
	}
}

// awaitStep waits until a step is due: at a fixed time, after a delay from the previous step, or when its condition
// holds.
func (sc *script) awaitStep(ctx context.Context, step *scenario.Step, last time.Duration) error {
	switch {
	case step.When != nil:
		within := step.Patience()
		ctx, cancel := cause.WithLimit(ctx, within)
		defer cancel()
		return sc.watch.AwaitCondition(ctx, step.When)
	case step.At > 0:
		return lab.Sleep(ctx, step.At-sc.clients.Now())
	}
	return lab.Sleep(ctx, last+step.After-sc.clients.Now())
}

// undoLater undoes a step after its `for` duration, or when its `until` condition holds.
func (sc *script) undoLater(ctx context.Context, step *scenario.Step, undo func(context.Context) error) {
	var err error
	if step.For > 0 {
		err = lab.Sleep(ctx, step.For)
	} else {
		err = sc.watch.AwaitCondition(ctx, step.Until)
	}
	if err != nil {
		return // the run is ending and will undo everything anyway
	}
	sc.journal.Log("undo: %v", step)
	if err := undo(ctx); err != nil && ctx.Err() == nil {
		sc.journal.Fail("undo %v: %v", step, err)
	}
}

// takeStep executes a step that is due at the given time, and schedules its undo if the step asks for one.
func (sc *script) takeStep(ctx context.Context, s *scenario.Step, due time.Duration) error {
	l, err := awaitVictims(ctx, s, func() (*scenario.Layout, error) { return sc.layout(sc.rand) })
	if err != nil {
		return err
	}
	daemons := candidates(s, l)
	sc.awaitUndos(daemons, due)
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := sc.obstacleTo(s, daemons); err != nil {
		return err
	}
	var undo undoFunc
	if scenario.VerbNamed(s.Do).ByCommand {
		undo, err = sc.operator.takeStep(ctx, s, l)
	} else {
		undo, err = stepFuncs[s.Do](sc, ctx, s, l)
	}
	if undo != nil && (s.For > 0 || s.Until != nil) {
		done := make(chan struct{})
		if s.For > 0 {
			sc.timed = append(sc.timed, timedUndo{daemons, due + s.For, done})
		}
		sc.background.Go(func() { sc.undoLater(ctx, s, undo); close(done) })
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
func (sc *script) awaitUndos(daemons []string, due time.Duration) {
	sc.timed = slices.DeleteFunc(sc.timed, func(u timedUndo) bool {
		if u.due > due || !slices.ContainsFunc(u.daemons, func(name string) bool { return slices.Contains(daemons, name) }) {
			return false
		}
		<-u.done // an undo also ends when the run does
		return true
	})
}

// stepFuncs maps each verb in scenario.Verbs that works on real processes to its implementation. Operator commands are
// handled separately.
var stepFuncs = map[string]func(*script, context.Context, *scenario.Step, *scenario.Layout) (undoFunc, error){
	"add":    (*script).addOSDs,
	"check":  (*script).check,
	"cut":    (*script).breakLinks,
	"delay":  (*script).breakLinks,
	"drop":   (*script).breakLinks,
	"fill":   (*script).breakDaemons,
	"heal":   (*script).heal,
	"kill":   (*script).breakDaemons,
	"pause":  (*script).breakDaemons,
	"refuse": (*script).breakLinks,
	"resume": (*script).resume,
	"rot":    (*script).rot,
	"slow":   (*script).breakDaemons,
	"start":  (*script).start,
	"stick":  (*script).breakDaemons,
	"stop":   (*script).breakDaemons,
	"wait":   func(*script, context.Context, *scenario.Step, *scenario.Layout) (undoFunc, error) { return nil, nil },
}

// breakDaemons injects the fault named by the step's verb into each daemon that the step selects.
func (sc *script) breakDaemons(ctx context.Context, s *scenario.Step, l *scenario.Layout) (undoFunc, error) {
	undo, err := sc.tracker.injectStep(ctx, daemonFaultsOf(s, l))
	if err != nil || !s.Selectors().Has(scenario.Clients) {
		return undo, err
	}
	restartClients := sc.killClients(ctx)
	return func(ctx context.Context) error { return errors.Join(undo(ctx), restartClients(ctx)) }, nil
}

func (sc *script) start(ctx context.Context, s *scenario.Step, l *scenario.Layout) (undoFunc, error) {
	return nil, sc.tracker.undoVerbs(ctx, l.Select(s.Selectors()...), "kill", "stop")
}

func (sc *script) resume(ctx context.Context, s *scenario.Step, l *scenario.Layout) (undoFunc, error) {
	return nil, sc.tracker.undoVerbs(ctx, l.Select(s.Selectors()...), "pause")
}

func (sc *script) check(ctx context.Context, s *scenario.Step, _ *scenario.Layout) (undoFunc, error) {
	sample, err := sc.watch.NextSample(ctx)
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
func (sc *script) addOSDs(ctx context.Context, s *scenario.Step, _ *scenario.Layout) (undoFunc, error) {
	host := ""
	for _, t := range s.Selectors() {
		host = fmt.Sprint("h", t.N)
	}
	if t, ok := sc.target.(batchAdder); ok {
		names, err := t.AddTogether(ctx, host, s.Count)
		for _, name := range names {
			sc.journal.Log("%s has joined", name)
		}
		return nil, err
	}
	return nil, targets.InParallel(make([]struct{}, s.Count), func(struct{}) error {
		name, err := sc.target.Add(ctx, host)
		if err == nil {
			sc.journal.Log("%s has joined", name)
		}
		return err
	})
}

// killClients closes all clients. They restart after a second, or when the returned function is called.
func (sc *script) killClients(ctx context.Context) func(context.Context) error {
	for _, u := range sc.clients.Clients() {
		u.Kill()
	}
	undo := func(ctx context.Context) error {
		return targets.InParallel(sc.clients.Clients(), func(u *workload.Client) error { return u.Restart(ctx) })
	}
	sc.background.Go(func() {
		if lab.Sleep(ctx, time.Second) == nil {
			_ = undo(ctx)
		}
	})
	return undo
}
