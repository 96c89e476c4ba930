package simcmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/sim"
	"zeph/internal/sim/scenario"
)

func simShrinkCommand(a *app.App) *cobra.Command {
	var f simFlags
	var seed uint64
	var jobs int
	var out string
	cmd := &cobra.Command{
		Use:   "shrink --seed N",
		Short: "Minimize a failing run while preserving its violation",
		Args:  cmdline.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := cmdline.Require(cmd, "seed"); err != nil {
				return err
			}
			o, err := simOptions(a, &f, cmd, seed)
			if err != nil {
				return err
			}
			if o.Scenario != nil && o.Scenario.Map != nil {
				return cmdline.Usagef(cmd,
					"a cluster from a map cannot be made smaller; to drop steps, use zeph sim run --steps")
			}
			return simShrink(cmd.Context(), a, o, &f, max(1, jobs), out)
		},
	}
	f.add(a, cmd)
	cmd.Flags().Uint64Var(&seed, "seed", 0, "`number` that determines all random choices")
	cmd.Flags().IntVarP(&jobs, "jobs", "j", runtime.GOMAXPROCS(0), "`number` of concurrent runs; does not affect the result")
	cmd.Flags().StringVar(&out, "out", "", "also write the smallest run to `FILE` as a scenario, if its steps alone reproduce it")
	return cmd
}

// simShrink minimizes a failing simulation. If interrupted, it prints the smallest failing run found so far.
func simShrink(ctx context.Context, a *app.App, o sim.Options, f *simFlags, jobs int, out string) error {
	began := time.Now()
	show := a.ProgressLine().Show
	s, err := sim.Shrink(o, jobs, tryAll, func(s *sim.Shrinking) bool {
		show(fmt.Sprintf("%s: steps %d, strikes %d, operations %d, PGs %d, OSDs %d, runs %d", s.Step, len(s.Best.Steps), len(s.Best.Strikes), len(s.Best.Ops),
			s.Best.PGs, s.Best.OSDs, s.Runs))
		return ctx.Err() == nil
	})
	show("")
	if err != nil {
		return fmt.Errorf("seed %d: %w", o.Seed, err)
	}
	r := shrinkResult{Seed: o.Seed, What: s.What, Events: s.Events(), Runs: s.Runs, Wall: time.Since(began), Replay: f.withOptions(&s.Best).replay(o.Seed),
		Strikes: s.Last.Strikes, Mons: s.Best.Mons, OSDs: s.Best.OSDs, PGs: s.Best.PGs, Hash: s.Last.TraceHash}
	for _, v := range s.Last.Violations {
		if v.What == s.What {
			r.Text = v.Text
			if v.PG != "" {
				_, d := sim.Explain(s.Best, &v, 1)
				r.Diagram = string(d.Text())
			}
			break
		}
	}
	for _, n := range s.Best.Steps {
		r.Steps = append(r.Steps, fmt.Sprintf("%d: %s", n, s.Last.Scenario.Steps[n-1].String()))
	}
	for _, op := range s.Last.BegunOps {
		r.Ops = append(r.Ops, op.Describe())
	}
	if out == "" {
		return a.Print(&r)
	}
	text, err := s.ScenarioFile()
	if err == nil {
		err = a.WriteFile(out, text)
	}
	if err != nil {
		return errors.Join(a.Print(&r), fmt.Errorf("%s was not written: %w", out, err))
	}
	r.Replay = (&simFlags{scenario: out, plan: simPlan{luck: s.Best.Luck}}).replay(o.Seed)
	return a.Print(&r)
}

// tryAll executes several runs concurrently.
func tryAll(all []sim.Options) []*sim.Report {
	reports := make([]*sim.Report, len(all))
	var wg sync.WaitGroup
	for i := range all {
		wg.Go(func() { reports[i] = sim.Try(all[i]) })
	}
	wg.Wait()
	return reports
}

// shrinkResult describes the smallest failing run that shrinking found.
type shrinkResult struct {
	Seed    uint64        `json:"seed"`
	What    string        `json:"what"`
	Text    string        `json:"text"`
	Mons    int           `json:"mons"`
	OSDs    int           `json:"osds"`
	PGs     int           `json:"pgs"`
	Steps   []string      `json:"steps,omitempty"` // scenario steps that remain
	Strikes []*sim.Strike `json:"strikes"`
	Ops     []string      `json:"operations"`
	Events  int           `json:"events"`
	Runs    int           `json:"runs"`
	Wall    time.Duration `json:"wall"`
	Hash    string        `json:"trace_hash"`
	Replay  string        `json:"replay"`
	Diagram string        `json:"diagram,omitempty"` // what led to the violation, as text
}

func (r *shrinkResult) WriteText(w *bufio.Writer) {
	fmt.Fprintf(w, "events left %d, monitors %d, OSDs %d, PGs %d; %s in %s\n",
		r.Events, r.Mons, r.OSDs, r.PGs, render.Plural(r.Runs, "run"), render.Took(r.Wall))
	for _, s := range r.Steps {
		fmt.Fprintf(w, "  step %s\n", s)
	}
	for _, s := range r.Strikes {
		fmt.Fprintf(w, "  %-10v %s/%d\n", s.At, scenario.KindLabel(s.Kind), s.Number)
		for _, did := range s.Did {
			fmt.Fprintf(w, "  %-10s   %s\n", "", did)
		}
	}
	for _, op := range r.Ops {
		fmt.Fprintf(w, "  %s\n", op)
	}
	w.WriteString(r.Diagram)
	fmt.Fprintf(w, "VIOLATION   %s: %s\n", r.What, r.Text)
	fmt.Fprintf(w, "reproduce   %s\n", r.Replay)
}
