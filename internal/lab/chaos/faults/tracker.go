package faults

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/chaos/cause"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/deployment"
)

// tracker injects faults into the daemons of a target, and undoes them. It tracks which faults are active, so that
// random faults hit only healthy daemons and do not break too many at once.
type tracker struct {
	target  targets.Target
	journal *Journal
	counter movedCounter // nil if nothing counts moved bytes

	mu     sync.Mutex
	active map[string][]record.Mark // faults that have been injected and not yet undone, keyed by daemon name
	// Random faults skip a daemon while its reference count in excluded is nonzero. Each call to exclude holds a
	// reference, and so does each undo in progress on the daemon.
	excluded map[string]int
	// The daemons that random faults have taken. Each channel is closed when its fault releases the daemon.
	reserved map[string]chan struct{}
	// The numbers of the faults that could not be injected. They stay active, because they may have had some effect.
	notInjected map[int]bool
}

func newTracker(t targets.Target, j *Journal) *tracker {
	return &tracker{
		target: t, journal: j, active: map[string][]record.Mark{}, excluded: map[string]int{},
		reserved: map[string]chan struct{}{}, notInjected: map[int]bool{},
	}
}

// undoFunc undoes a fault or a step.
type undoFunc = func(context.Context) error

// inject injects faults in parallel. It returns a function that undoes the ones that are still active.
func (tr *tracker) inject(ctx context.Context, faults []fault.Fault) undoFunc {
	var names []string
	for _, f := range faults {
		names = append(names, f.Daemon())
		defer tr.exclude(f.Daemon())() // no random fault may pick the daemon while it is being counted
	}
	tr.countMoved(ctx, names)
	defer tr.keepCounting(ctx, names)()
	var done []record.Mark
	for _, f := range faults {
		done = append(done, tr.journal.mark(record.Mark{What: "do", Fault: &f}))
	}
	tr.mu.Lock()
	for _, m := range done {
		tr.active[m.Fault.Daemon()] = append(tr.active[m.Fault.Daemon()], m)
	}
	tr.mu.Unlock()
	var wg sync.WaitGroup
	for _, m := range done {
		wg.Go(func() {
			wasEnded := tr.isEndedByAnother(m)
			err := tr.target.Inject(ctx, *m.Fault)
			if notice := targets.Notice(""); errors.As(err, &notice) {
				tr.journal.Log("%s", notice)
			} else if err != nil && ctx.Err() == nil {
				tr.recordFailure(m, err, wasEnded)
			}
		})
	}
	wg.Wait()
	return func(ctx context.Context) error { return tr.undoFaults(ctx, done) }
}

// injectFor injects a fault into the named daemons for a limited time. It skips those that another fault has taken
// since they were picked.
func (tr *tracker) injectFor(ctx context.Context, f fault.Fault, names []string, duration time.Duration) {
	names, release := tr.reserve(names...)
	defer release()
	tr.injectReserved(ctx, f, names, duration)
}

// injectReserved is like injectFor, for daemons that the caller has reserved.
func (tr *tracker) injectReserved(ctx context.Context, f fault.Fault, names []string, duration time.Duration) {
	if len(names) == 0 {
		return
	}
	var faults []fault.Fault
	for _, name := range names {
		faults = append(faults, f.On(name))
	}
	tr.journal.Log("%s %v for %v", f.Verb, names, duration)
	undo := tr.inject(ctx, faults)
	if lab.Sleep(ctx, duration) != nil {
		return
	}
	if err := undo(ctx); err != nil && ctx.Err() == nil {
		tr.journal.Fail("undo %s %v: %v", f.Verb, names, err)
	}
}

// undoFaults undoes the given faults in parallel, skipping any that are no longer active.
func (tr *tracker) undoFaults(ctx context.Context, done []record.Mark) error {
	return targets.InParallel(done, func(m record.Mark) error {
		tr.mu.Lock()
		on := slices.ContainsFunc(tr.active[m.Fault.Daemon()], func(o record.Mark) bool { return o.N == m.N })
		tr.active[m.Fault.Daemon()] = slices.DeleteFunc(tr.active[m.Fault.Daemon()], func(o record.Mark) bool { return o.N == m.N })
		if on {
			tr.excluded[m.Fault.Daemon()]++
		}
		tr.mu.Unlock()
		if !on {
			return nil
		}
		names := []string{m.Fault.Daemon()}
		if isUndoneByRestart(m) {
			tr.countMoved(ctx, names)
		}
		defer tr.keepCounting(ctx, names)()
		tr.journal.mark(record.Mark{What: "undo", N: m.N, Fault: m.Fault})
		err := tr.target.Undo(ctx, *m.Fault)
		tr.mu.Lock()
		tr.excluded[m.Fault.Daemon()]--
		if tr.notInjected[m.N] {
			err = nil // there may have been nothing to undo, and undoAll reports whatever remains
		}
		tr.mu.Unlock()
		tr.journal.mark(record.Mark{What: "undone", N: m.N})
		return err
	})
}

// isUntouched reports whether a fault may be injected into a daemon, which requires that none of its faults is active
// or being undone. Otherwise the new fault would race with an earlier one that is still being injected or undone. The
// caller holds mu.
func (tr *tracker) isUntouched(name string) bool { return len(tr.active[name])+tr.excluded[name] == 0 }

// exclude prevents other random faults from picking a daemon until the returned function is called.
func (tr *tracker) exclude(name string) (include func()) {
	add := func(n int) {
		tr.mu.Lock()
		defer tr.mu.Unlock()
		tr.excluded[name] += n
	}
	add(1)
	return func() { add(-1) }
}

// excludeIfHealthy is like exclude, but does nothing and returns false if the daemon has a fault that is active or
// being undone.
func (tr *tracker) excludeIfHealthy(name string) (include func(), ok bool) {
	reserved, release := tr.reserve(name)
	return release, len(reserved) > 0
}

// reserve returns the named daemons that no other fault has taken, and excludes them until release is called. Random
// faults run concurrently and may pick the same daemon, so each must reserve its victims before it harms them.
func (tr *tracker) reserve(names ...string) (reserved []string, release func()) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	for _, name := range names {
		if tr.isUntouched(name) {
			tr.excluded[name]++
			tr.reserved[name] = make(chan struct{})
			reserved = append(reserved, name)
		}
	}
	return reserved, func() {
		tr.mu.Lock()
		defer tr.mu.Unlock()
		for _, name := range reserved {
			tr.excluded[name]--
			close(tr.reserved[name])
			delete(tr.reserved, name)
		}
	}
}

// maxReservation limits how long a step waits for a random fault, which may itself be waiting for a later step to
// restart the monitors.
const maxReservation = time.Minute

// injectStep injects a step's faults, as soon as no random fault has any of their daemons.
func (tr *tracker) injectStep(ctx context.Context, faults []fault.Fault) (undoFunc, error) {
	for _, f := range faults {
		defer tr.exclude(f.Daemon())()
	}
	limited, cancel := context.WithTimeout(ctx, maxReservation)
	defer cancel()
	for _, f := range faults {
		tr.mu.Lock()
		released := tr.reserved[f.Daemon()]
		tr.mu.Unlock()
		if released == nil {
			continue
		}
		tr.journal.Log("the step waits for a random fault on %s to end", f.Daemon())
		select {
		case <-released:
		case <-limited.Done():
			return nil, cause.Errorf(record.NotInjected, "a random fault on %s did not end within %v",
				f.Daemon(), maxReservation)
		}
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return tr.inject(ctx, faults), nil
}

// undoVerbs undoes the steps' active faults with the given verbs on the given daemons. Random faults undo themselves.
func (tr *tracker) undoVerbs(ctx context.Context, names []string, verbs ...string) error {
	var done []record.Mark
	tr.mu.Lock()
	for _, name := range names {
		for _, m := range tr.active[name] {
			if slices.Contains(verbs, m.Fault.Verb) && tr.reserved[name] == nil {
				done = append(done, m)
			}
		}
	}
	tr.mu.Unlock()
	return tr.undoFaults(ctx, done)
}

// hasStepFault reports whether a step's fault with one of the given verbs is active on a daemon.
func (tr *tracker) hasStepFault(name string, verbs ...string) bool {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	hasVerb := func(m record.Mark) bool { return slices.Contains(verbs, m.Fault.Verb) }
	return tr.reserved[name] == nil && slices.ContainsFunc(tr.active[name], hasVerb)
}

// undoAll undoes all faults, including those that were not injected through this tracker. Afterwards, every daemon
// counts as healthy.
func (tr *tracker) undoAll(ctx context.Context) error {
	var restarting []string
	tr.mu.Lock()
	for name, marks := range tr.active {
		if slices.ContainsFunc(marks, isUndoneByRestart) {
			restarting = append(restarting, name)
		}
	}
	tr.mu.Unlock()
	tr.countMoved(ctx, restarting)
	defer tr.keepCounting(ctx, restarting)()
	err := tr.target.Mend(ctx)
	tr.mu.Lock()
	defer tr.mu.Unlock()
	clear(tr.active)
	return err
}

// maxBroken is the maximum number of OSDs that random faults may affect at once. With three replicas and min_size 2,
// losing two OSDs blocks I/O on some PGs, but must never make a PG return a wrong result.
const maxBroken = 2

// pickHealthy returns up to n running, fault-free daemons, preferring those in wanted. It picks OSDs if osds is set.
// Otherwise it picks monitors, but never so many that faults on them would break the quorum.
func (tr *tracker) pickHealthy(r *rand.Rand, n int, osds bool, wanted ...string) []string {
	daemons, err := tr.target.Daemons(context.Background())
	if err != nil {
		return nil
	}
	tr.mu.Lock()
	defer tr.mu.Unlock()
	var names []string
	broken, total := 0, 0
	for i := range daemons {
		d := &daemons[i]
		switch {
		case d.IsOSD() != osds:
			continue
		case d.State == deployment.Running && tr.isUntouched(d.Name):
			names = append(names, d.Name)
		default:
			broken++
		}
		total++
	}
	allowed := maxBroken
	if !osds {
		allowed = (total - 1) / 2
	}
	r.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	slices.SortStableFunc(names, func(a, b string) int { return slices.Index(wanted, b) - slices.Index(wanted, a) })
	return names[:max(0, min(n, allowed-broken, len(names)))]
}

// untouchedOSDs returns all OSDs that a fault may be injected into, regardless of how many are already broken.
func (tr *tracker) untouchedOSDs() []string {
	osds := tr.otherDaemons("", "osd.")
	tr.mu.Lock()
	defer tr.mu.Unlock()
	return slices.DeleteFunc(osds, func(name string) bool { return !tr.isUntouched(name) })
}

// daemonNames returns the names of all daemons.
func (tr *tracker) daemonNames() []string {
	daemons, err := tr.target.Daemons(context.Background())
	if err != nil {
		return nil
	}
	return deployment.NamesOf(daemons)
}

// otherDaemons returns the names of all daemons that start with the prefix begin, such as "mon.", excluding the named
// daemon.
func (tr *tracker) otherDaemons(name, begin string) []string {
	return slices.DeleteFunc(tr.daemonNames(), func(other string) bool { return other == name || !strings.HasPrefix(other, begin) })
}
