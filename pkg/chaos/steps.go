package chaos

import (
	"context"
	"fmt"
	"slices"
	"time"

	"zeph/pkg/chaos/record"
	"zeph/pkg/chaos/targets"
	"zeph/pkg/chaos/workload"
	"zeph/pkg/lab"
	"zeph/pkg/scenario"
)

// takeSteps takes a scenario's steps in order, each when its time has come.
func (b *breaker) takeSteps(ctx context.Context) {
	last := b.clients.Now()
	for i := range b.scenario.Steps {
		step := &b.scenario.Steps[i]
		if err := b.awaitStep(ctx, step, last); err != nil {
			if ctx.Err() == nil {
				b.fail("step %d, %v: %v", i+1, step, err)
				continue
			}
			return
		}
		last = b.clients.Now()
		text := step.String()
		if step.When != nil {
			text = step.When.String() + ": " + text
		}
		b.mark(record.Mark{What: "say", Text: text, Step: i + 1})
		b.progress("%s", text)
		undo, err := b.takeStep(ctx, step)
		if err != nil && ctx.Err() == nil {
			b.fail("step %d, %v: %v", i+1, step, err)
		}
		if undo != nil && (step.For > 0 || step.Until != nil) {
			b.background.Go(func() { b.undoLater(ctx, step, undo) })
		}
	}
}

// awaitStep waits until a step is due: at its time, some time after the last step, or when its condition holds.
func (b *breaker) awaitStep(ctx context.Context, step *scenario.Step, last time.Duration) error {
	switch {
	case step.When != nil:
		within := step.Patience()
		ctx, cancel := context.WithTimeoutCause(ctx, within, fmt.Errorf("not within %v", within))
		defer cancel()
		return b.watch.AwaitCondition(ctx, step.When)
	case step.At > 0:
		return lab.Sleep(ctx, step.At-b.clients.Now())
	}
	return lab.Sleep(ctx, last+step.After-b.clients.Now())
}

// undoLater undoes a step after its `for` duration, or when its `until` condition holds.
func (b *breaker) undoLater(ctx context.Context, step *scenario.Step, undo func(context.Context) error) {
	var err error
	if step.For > 0 {
		err = lab.Sleep(ctx, step.For)
	} else {
		err = b.watch.AwaitCondition(ctx, step.Until)
	}
	if err != nil {
		return // the run is ending, and undoes everything
	}
	b.log("undo: %v", step)
	if err := undo(ctx); err != nil && ctx.Err() == nil {
		b.fail("undo %v: %v", step, err)
	}
}

// undoFunc undoes a fault or a step.
type undoFunc = func(context.Context) error

// takeStep carries out a step, and returns a function that undoes it; nil if there is nothing to undo.
func (b *breaker) takeStep(ctx context.Context, s *scenario.Step) (undoFunc, error) {
	l, err := awaitVictims(ctx, s, b.layout)
	if err != nil {
		return nil, err
	}
	if scenario.VerbNamed(s.Do).ByCommand {
		return b.operate(ctx, s, l)
	}
	return stepFuncs[s.Do](b, ctx, s, l)
}

// stepFuncs has a function for each verb of scenario.Verbs that real processes support, and that is not an operator's
// command.
var stepFuncs = map[string]func(*breaker, context.Context, *scenario.Step, *scenario.Layout) (undoFunc, error){
	"add":    (*breaker).addOSDs,
	"check":  (*breaker).check,
	"cut":    (*breaker).breakLinks,
	"delay":  (*breaker).breakLinks,
	"fill":   (*breaker).breakDaemons,
	"heal":   (*breaker).heal,
	"kill":   (*breaker).breakDaemons,
	"pause":  (*breaker).breakDaemons,
	"refuse": (*breaker).breakLinks,
	"resume": (*breaker).resume,
	"rot":    (*breaker).rot,
	"slow":   (*breaker).breakDaemons,
	"start":  (*breaker).start,
	"stick":  (*breaker).breakDaemons,
	"stop":   (*breaker).breakDaemons,
	"wait":   func(*breaker, context.Context, *scenario.Step, *scenario.Layout) (undoFunc, error) { return nil, nil },
}

// breakDaemons injects the fault with the step's verb into each daemon that it selects.
func (b *breaker) breakDaemons(ctx context.Context, s *scenario.Step, l *scenario.Layout) (undoFunc, error) {
	if s.Selectors().Has(scenario.Clients) {
		return b.killClients(ctx), nil
	}
	return b.inject(ctx, faultsOf(s, l.Select(s.Selectors()...))), nil
}

func (b *breaker) breakLinks(ctx context.Context, s *scenario.Step, l *scenario.Layout) (undoFunc, error) {
	all, err := linkFaultsOf(s, l, l.Select(s.Selectors()...))
	if err != nil {
		return nil, err
	}
	return b.inject(ctx, all), nil
}

func (b *breaker) rot(ctx context.Context, s *scenario.Step, l *scenario.Layout) (undoFunc, error) {
	all := faultsOf(s, l.Select(s.Selectors()...))
	for i := range all {
		all[i].Text = b.clients.TextOnDisk(b.watch.NewestMap(), all[i].Daemon, b.rand)
	}
	return b.inject(ctx, all), nil
}

func (b *breaker) start(ctx context.Context, s *scenario.Step, l *scenario.Layout) (undoFunc, error) {
	return nil, b.undoVerbs(ctx, l.Select(s.Selectors()...), "kill", "stop")
}

func (b *breaker) resume(ctx context.Context, s *scenario.Step, l *scenario.Layout) (undoFunc, error) {
	return nil, b.undoVerbs(ctx, l.Select(s.Selectors()...), "pause")
}

func (b *breaker) heal(ctx context.Context, _ *scenario.Step, _ *scenario.Layout) (undoFunc, error) {
	return nil, b.undoVerbs(ctx, b.daemonNames(), targets.NetworkVerbs...)
}

func (b *breaker) check(ctx context.Context, s *scenario.Step, _ *scenario.Layout) (undoFunc, error) {
	sample, err := b.watch.NextSample(ctx)
	if err == nil && !s.That.Holds(&sample) {
		err = fmt.Errorf("the condition does not hold: %s", sample.Summary())
	}
	return nil, err
}

// faultsOf returns a step's faults, one for each daemon.
func faultsOf(s *scenario.Step, daemons []string) []targets.Fault {
	var all []targets.Fault
	for _, name := range daemons {
		all = append(all, targets.Fault{Verb: s.Do, Daemon: name, By: s.By, Power: s.Power, To: s.Share()})
	}
	return all
}

// linkFaultsOf returns the faults of a step on the links of some daemons, and on those of the clients if it selects them.
func linkFaultsOf(s *scenario.Step, l *scenario.Layout, daemons []string) ([]targets.Fault, error) {
	var all []targets.Fault
	for _, f := range faultsOf(s, daemons) {
		if s.Way != "both" {
			f.Way = s.Way
		}
		if f.From = otherSide(s, l, daemons, f.Daemon); f.From != nil && len(f.From) == 0 {
			continue // the daemon is on both sides of the cut, and stays connected
		}
		all = append(all, f)
	}
	if s.Selectors().Has(scenario.Clients) { // each is a fault of the daemon on the other side, with the direction reversed
		way := map[string]string{"in": "out", "out": "in"}[s.Way]
		for _, name := range sortedSet(l.OtherSide(s, nil)) {
			all = append(all, targets.Fault{Verb: s.Do, Daemon: name, From: []string{lab.Clients}, Way: way, By: s.By})
		}
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("no daemon is on the other side: %v", s.From)
	}
	return all, nil
}

// otherSide returns the names on the other side of a daemon's cut, lab.Clients among them. Nil means everything,
// clients included.
func otherSide(s *scenario.Step, l *scenario.Layout, daemons []string, name string) []string {
	clients := s.From.Has(scenario.Clients)
	if clients && s.IsFromOthers() {
		return nil
	}
	from := []string{}
	for _, other := range sortedSet(l.OtherSide(s, daemons)) {
		if other != name {
			from = append(from, other)
		}
	}
	if clients {
		from = append(from, lab.Clients)
	}
	return from
}

// sortedSet returns the names of daemons, each once, monitors first.
func sortedSet(names []string) []string {
	slices.SortFunc(names, targets.CompareNames)
	return slices.Compact(names)
}

// addOSDs adds OSDs in parallel where the target can. One after the other, each would make its PGs peer again.
func (b *breaker) addOSDs(ctx context.Context, s *scenario.Step, _ *scenario.Layout) (undoFunc, error) {
	host := ""
	for _, t := range s.Selectors() {
		host = fmt.Sprint("h", t.N)
	}
	return nil, targets.InParallel(make([]struct{}, s.Count), func(struct{}) error {
		name, err := b.target.Add(ctx, host)
		if err == nil {
			b.log("%s has joined", name)
		}
		return err
	})
}

// killClients closes all clients. They restart after a second, or when the returned function is called.
func (b *breaker) killClients(ctx context.Context) func(context.Context) error {
	for _, u := range b.clients.Clients() {
		u.Kill()
	}
	undo := func(ctx context.Context) error {
		return targets.InParallel(b.clients.Clients(), func(u *workload.Client) error { return u.Restart(ctx) })
	}
	b.background.Go(func() {
		if lab.Sleep(ctx, time.Second) == nil {
			_ = undo(ctx)
		}
	})
	return undo
}
