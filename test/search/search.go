package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"sync"
	"time"

	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
)

// kind is a kind of run. All kinds go through the same seeds.
type kind struct {
	flags   string // what zeph sim run needs besides the seed
	options sim.Options
	share   float64 // of the search's time

	runs  uint64 // how many have started
	spent time.Duration
}

// allKinds returns the kinds of runs. The scenarios, which aim at rare states, at planted bugs and at the protocol's
// assumptions, share 39% of the time.
func allKinds(source fs.FS) ([]*kind, error) {
	codes := []scenario.Code{{K: 2, M: 1}, {K: 2, M: 2}, {K: 4, M: 2}}
	kinds := []*kind{
		{flags: "--mixed", options: sim.Options{Mixed: true}, share: 0.38},
		{flags: "--operator", options: sim.Options{Operator: true}, share: 0.18},
		// Only these runs have the clients fetch the shards of small objects.
		{flags: "--erasure 2+1,2+2,4+2", options: sim.Options{Erasure: codes}, share: 0.05},
	}
	for _, dir := range []string{"internal/sim/testdata/rare", "internal/sim/testdata/mutants", "internal/sim/testdata/aimed"} {
		files, err := fs.Glob(source, dir+"/*.yaml")
		if err != nil || len(files) == 0 {
			return nil, fmt.Errorf("%s has no scenarios; run the search from the root of the repository", dir)
		}
		for _, file := range files {
			k, err := scenarioKind(source, file)
			if err != nil {
				return nil, err
			}
			k.share = 0.13 / float64(len(files))
			kinds = append(kinds, k)
		}
	}
	return kinds, nil
}

// scenarioKind returns the kind for a scenario. One for a rare state is mixed too, if it leaves its settings to the seed.
func scenarioKind(source fs.FS, file string) (*kind, error) {
	text, err := fs.ReadFile(source, file)
	if err != nil {
		return nil, err
	}
	s, err := scenario.Parse(file, text)
	if err != nil {
		return nil, err
	}
	k := &kind{flags: "--scenario " + file, options: sim.Options{Scenario: s}}
	if s.Swarm && path.Base(path.Dir(file)) == "rare" {
		k.flags, k.options.Mixed = k.flags+" --mixed", true
	}
	return k, nil
}

// search runs simulations, and collects their results.
type search struct {
	first uint64 // the first seed of each kind
	try   func(sim.Options) *sim.Report

	mu     sync.Mutex // guards the fields below
	kinds  []*kind
	out    io.Writer
	hits   map[string]int // by probe
	failed int
}

// run keeps some runs going for as long as goOn says so, and waits for the last ones.
func (s *search) run(jobs int, goOn func() bool) {
	var workers sync.WaitGroup
	for range jobs {
		workers.Go(func() {
			for goOn() {
				k, options := s.next()
				started := time.Now()
				report := s.try(options)
				s.record(k, report, time.Since(started))
			}
		})
	}
	workers.Wait()
}

// next returns the next run of the kind that has had the least of its share.
func (s *search) next() (*kind, sim.Options) {
	s.mu.Lock()
	defer s.mu.Unlock()
	k := slices.MinFunc(s.kinds, func(a, b *kind) int {
		return cmp.Or(cmp.Compare(a.spent.Seconds()/a.share, b.spent.Seconds()/b.share), cmp.Compare(a.runs, b.runs))
	})
	options := k.options
	options.Seed, options.Quiet = s.first+k.runs, true
	k.runs++
	return k, options
}

// record counts a run's probes, and prints the run if it has failed.
func (s *search) record(k *kind, r *sim.Report, took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	k.spent += took
	for probe, n := range r.Reached {
		s.hits[probe] += n
	}
	if !r.OK {
		s.failed++
		v := r.Violations[0]
		fmt.Fprintf(s.out, "FAILED: zeph sim run --seed %d %s\n  at %v: %s: %s\n", r.Seed, k.flags, v.At, v.What, v.Text)
	}
}

// conclude prints how often each probe was hit, and returns an error unless the search has passed.
func (s *search) conclude(probes []string, excuses map[string]string) error {
	missed := 0
	for _, probe := range probes {
		var note string
		switch excuse, isExcused := excuses[probe]; {
		case s.hits[probe] > 0:
		case isExcused:
			note = " (excused: " + excuse + ")"
		default:
			note = " (NEVER HIT)"
			missed++
		}
		fmt.Fprintf(s.out, "%9d  %s%s\n", s.hits[probe], probe, note)
	}
	var runs uint64
	for _, k := range s.kinds {
		runs += k.runs
	}
	summary := fmt.Sprintf("%d of %d runs failed, and %d of %d probes were neither hit nor excused", s.failed, runs, missed,
		len(probes))
	if s.failed > 0 || missed > 0 {
		return errors.New(summary + "; docs/internals/checkers.md says what to do")
	}
	fmt.Fprintln(s.out, summary)
	return nil
}
