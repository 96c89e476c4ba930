package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"time"
)

// trial tests mutants, several at a time, against their script tests and the simulator.
type trial struct {
	root     string
	jobs     int
	known    bool // try each mutant's recorded seed before searching from seed 1
	noScript bool
	noSim    bool
	verbose  bool
	out      io.Writer

	shared *build          // contains most mutants; with none active, it behaves like the unmodified code
	merged map[string]bool // the mutants in shared
}

// outcome holds the results for one mutant.
type outcome struct {
	script result
	sim    simulated
}

// run tests the chosen mutants and prints a table of results. It first checks that their script tests pass on the
// unmodified code, and afterwards stores the simulator's findings in each mutant.
func (t *trial) run(ctx context.Context, chosen []mutant) error {
	dir, err := os.MkdirTemp("", "mutants")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	var files map[string]string
	files, t.merged = merge(os.DirFS(t.root), chosen)
	if t.shared, err = newBuild(t.root, dir, files); err != nil {
		return err
	}
	plain := variant{build: t.shared}
	if !t.noScript {
		if err := checkScripts(ctx, plain, chosen); err != nil {
			return err
		}
	}
	if t.noSim {
		for i := range chosen {
			chosen[i].sim = simRecord{}
		}
	}
	begin := time.Now()
	outcomes := t.start(ctx, chosen)
	const columns = "%-30s %-7s %-50s %-9s %-7s %s\n"
	fmt.Fprintf(t.out, columns, "MUTANT", "HAZARD", "SCRIPT", "VERDICT", "TIME", "SIMULATED")
	bad := 0
	for i := range chosen {
		m := &chosen[i]
		o := <-outcomes[i]
		if o.sim.err == nil && m.sim.scenario != "" {
			o.sim.err = checkUnmodified(ctx, plain, m.sim.scenario, o.sim.Seed)
		}
		fmt.Fprintf(t.out, columns, m.name, strings.Join(m.hazards, " "), m.pkg+" "+m.script, o.script.verdict, o.script.took.Round(100*time.Millisecond), o.sim.text(m))
		if o.script.verdict == broken || t.verbose {
			fmt.Fprintln(t.out, o.script.output)
		}
		if v := o.script.verdict; v == survived || v == broken || v == timedOut || o.sim.err != nil {
			bad++
		} else if m.sim.scenario != "" {
			if !t.known || o.sim.Seed != m.sim.seed {
				// Update the time only after a full search, because running just the recorded seed does not measure it.
				m.sim.took = o.sim.took.Round(100 * time.Millisecond)
			}
			m.sim.seed, m.sim.checker = o.sim.Seed, o.sim.Judge
		}
	}
	fmt.Fprintf(t.out, "%d mutants, %d not caught, in %v\n", len(chosen), bad, time.Since(begin).Round(time.Second))
	if bad > 0 {
		return fmt.Errorf("%d of %d mutants were not caught", bad, len(chosen))
	}
	return ctx.Err()
}

// start starts t.jobs workers, and returns a channel for the outcome of each mutant.
func (t *trial) start(ctx context.Context, chosen []mutant) []chan outcome {
	outcomes := make([]chan outcome, len(chosen))
	for i := range outcomes {
		outcomes[i] = make(chan outcome, 1)
	}
	work := make(chan int)
	for range max(1, t.jobs) {
		go func() {
			for i := range work {
				outcomes[i] <- t.try(ctx, &chosen[i])
			}
		}()
	}
	go func() {
		for i := range chosen {
			work <- i
		}
		close(work)
	}()
	return outcomes
}

// try runs one mutant against its script and, if requested, the simulator.
func (t *trial) try(ctx context.Context, m *mutant) (o outcome) {
	v := variant{t.shared, m.name}
	if !t.merged[m.name] {
		files, err := m.editedFiles(os.DirFS(t.root))
		if err == nil {
			v.build, err = newBuild(t.root, t.shared.dir, files)
		}
		if err != nil {
			return outcome{result{verdict: broken, output: err.Error()}, simulated{err: err}}
		}
		defer os.RemoveAll(v.dir)
	}
	o.script.verdict = notTried
	if !t.noScript {
		o.script = m.try(ctx, v)
	}
	if m.sim.scenario != "" {
		o.sim = m.simulate(ctx, v, t.known)
	}
	return o
}

// checkUnmodified checks that a seed shows no violation without the mutant.
func checkUnmodified(ctx context.Context, plain variant, mix string, seed uint64) error {
	f, err := plain.search(ctx, mix, seed, seed)
	if err == nil && f.Judge != "" {
		err = fmt.Errorf("also without the mutant: %s: %s", f.Judge, f.Text)
	}
	return err
}

// text formats the result for the table.
func (s *simulated) text(m *mutant) string {
	switch {
	case s.err != nil:
		return "NOT CAUGHT: " + s.err.Error()
	case m.sim.scenario == "":
		return "-"
	}
	return fmt.Sprintf("%s, seed %d: %s; %v", m.sim.scenario, s.Seed, s.Judge, s.took.Round(100*time.Millisecond))
}
