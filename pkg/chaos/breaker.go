package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"

	"zeph/pkg/chaos/record"
	"zeph/pkg/chaos/targets"
	"zeph/pkg/chaos/workload"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/scenario"
)

// observer is what faults need of a watch.Watcher.
type observer interface {
	PGs() []osdmap.PGID
	NewestMap() *osdmap.Map
	LastSample() record.Sample
	NextSample(context.Context) (record.Sample, error)
	AwaitCondition(context.Context, *scenario.Condition) error
	DiskEmptied(osd string)
}

// breaker injects the faults of a run into its cluster: it takes the scenario's steps, carries out random strikes, and
// undoes everything in the end.
type breaker struct {
	target   targets.Target
	scenario *scenario.Scenario
	operator *client.Client
	watch    observer
	clients  *workload.Workload
	file     *record.Lines
	progress func(format string, args ...any)

	mu         sync.Mutex
	rand       *rand.Rand // random numbers for the steps; each random strike has a generator of its own
	marks      []record.Mark
	lastFault  int
	active     map[string][]record.Mark // by daemon: faults that have been injected and not undone yet
	excluded   map[string]int           // by daemon: above 0, no random strike may choose it, because a fault of it is being undone or exclude was called
	toRestore  []string                 // operators' settings to restore in the end: "flag noout", "in 3", "reweight 3"
	failures   []string
	background sync.WaitGroup // goroutines that strike, or that undo steps with `for` or `until`

	replacing  sync.Mutex // held while an OSD's disk is replaced
	recreating sync.Mutex // held while a pool is made and removed
	crowding   sync.Mutex // held while strikeLoad runs extra clients
}

// mark sets the time of m, numbers it if it begins a fault, and appends it to the run's faults file.
func (b *breaker) mark(m record.Mark) record.Mark {
	b.mu.Lock()
	defer b.mu.Unlock()
	m.At = b.clients.Now()
	if m.What == "do" {
		b.lastFault++
		m.N = b.lastFault
	}
	b.marks = append(b.marks, m)
	b.file.Write(m)
	return m
}

// log records a message in the faults file, and prints it.
func (b *breaker) log(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	b.mark(record.Mark{What: "say", Text: text})
	b.progress("%s", text)
}

// fail logs that a step, a condition or an undo failed, which fails the run.
func (b *breaker) fail(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	b.log("FAILED: %s", text)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.failures = append(b.failures, text)
}

// inject carries out faults in parallel. It returns a function that undoes those of them that are still active.
func (b *breaker) inject(ctx context.Context, faults []targets.Fault) (undo func(context.Context) error) {
	var done []record.Mark
	for _, f := range faults {
		done = append(done, b.mark(record.Mark{What: "do", Fault: &f}))
	}
	b.mu.Lock()
	for _, m := range done {
		b.active[m.Fault.Daemon] = append(b.active[m.Fault.Daemon], m)
	}
	b.mu.Unlock()
	failed := targets.InParallel(done, func(m record.Mark) error {
		err := b.target.Do(ctx, *m.Fault)
		if notice := targets.Notice(""); errors.As(err, &notice) {
			b.log("%s", notice)
			return nil
		}
		if err != nil && ctx.Err() == nil {
			return fmt.Errorf("%v: %w", *m.Fault, err)
		}
		return nil
	})
	if failed != nil {
		b.fail("%v", failed)
	}
	return func(ctx context.Context) error { return b.undoFaults(ctx, done) }
}

// undoFaults undoes those of the given faults that are still active, in parallel.
func (b *breaker) undoFaults(ctx context.Context, done []record.Mark) error {
	return targets.InParallel(done, func(m record.Mark) error {
		b.mu.Lock()
		on := slices.ContainsFunc(b.active[m.Fault.Daemon], func(o record.Mark) bool { return o.N == m.N })
		b.active[m.Fault.Daemon] = slices.DeleteFunc(b.active[m.Fault.Daemon], func(o record.Mark) bool { return o.N == m.N })
		if on {
			b.excluded[m.Fault.Daemon]++
		}
		b.mu.Unlock()
		if !on {
			return nil
		}
		b.mark(record.Mark{What: "undo", N: m.N, Fault: m.Fault})
		err := b.target.Undo(ctx, *m.Fault)
		b.mu.Lock()
		b.excluded[m.Fault.Daemon]--
		b.mu.Unlock()
		b.mark(record.Mark{What: "undone", N: m.N})
		return err
	})
}

// isUntouched reports whether a daemon may be struck: no fault of it is active or being undone. Otherwise the second
// fault would find what the first one, or its undo, has half done. The caller holds mu.
func (b *breaker) isUntouched(name string) bool { return len(b.active[name])+b.excluded[name] == 0 }

// exclude keeps other random strikes away from a daemon until the returned function is called. A strike needs that if
// it injects several faults with pauses between them.
func (b *breaker) exclude(name string) (include func()) {
	add := func(n int) {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.excluded[name] += n
	}
	add(1)
	return func() { add(-1) }
}

// excludeIfHealthy calls exclude unless a fault of the daemon is active or being undone, and reports whether it did.
func (b *breaker) excludeIfHealthy(name string) (include func(), ok bool) {
	include = b.exclude(name)
	b.mu.Lock()
	ok = len(b.active[name]) == 0 && b.excluded[name] == 1
	b.mu.Unlock()
	if !ok {
		include()
	}
	return include, ok
}

// isHealthy reports whether every PG is active+clean, a monitor leads, and all OSDs are up. The OSD lost, if not empty,
// may be down.
func (b *breaker) isHealthy(s *record.Sample, lost string) bool {
	daemons := 0
	for _, name := range b.daemonNames() {
		if strings.HasPrefix(name, "osd.") && name != lost {
			daemons++
		}
	}
	return s.IsClean() && len(s.PGs) == len(b.watch.PGs()) && s.Leader != "" && len(s.Up) == daemons
}

// undoVerbs undoes the active faults of some daemons whose verbs are given.
func (b *breaker) undoVerbs(ctx context.Context, names []string, verbs ...string) error {
	var done []record.Mark
	b.mu.Lock()
	for _, name := range names {
		for _, m := range b.active[name] {
			if slices.Contains(verbs, m.Fault.Verb) {
				done = append(done, m)
			}
		}
	}
	b.mu.Unlock()
	return b.undoFaults(ctx, done)
}
