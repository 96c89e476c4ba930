package experiment

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"zeph/internal/cli/render"
	"zeph/internal/lab/loadgen"
	"zeph/internal/sim/policyproc"
	"zeph/internal/sim/scenario"
)

// Shard selects every Nth run of a study. The zero value selects all runs.
type Shard struct{ index, count int }

// ParseShard parses I/N. Shard N is the same as shard 0, because some schedulers count their jobs from 0 and others
// from 1.
func ParseShard(text string) (Shard, error) {
	a, b, _ := strings.Cut(text, "/")
	index, errA := strconv.Atoi(a)
	count, errB := strconv.Atoi(b)
	if errA != nil || errB != nil || count < 1 || index < 0 || index > count {
		return Shard{}, fmt.Errorf("%q: expected I/N with I from 1 to N, or from 0 to N-1, such as 2/8", text)
	}
	return Shard{index % count, count}, nil
}

// has reports whether the shard has the run at an index of Study.runs.
func (s Shard) has(index int) bool { return s.count == 0 || (index+1)%s.count == s.index }

// job is a run that is about to be executed.
type job struct {
	scenario *scenario.Scenario
	text     []byte // of the scenario
	seed     uint64
	dir      string       // of the study
	status   func(string) // says what the run is doing

	policy *policyproc.Run // nil if the run has none
}

// runner executes a run. An error means that the run could not be attempted or was interrupted, and stops the study. A
// run that went wrong has a Result instead.
type runner func(context.Context, *job) (*Result, error)

// Options says how to run a study. They do not affect the results.
type Options struct {
	Jobs     int // number of concurrent runs; see Plan.Jobs
	Shard    Shard
	Progress func(line string) // called about once a second, by one goroutine at a time

	Policies *Policies // from Study.AddPolicies
}

// Run executes the runs that have no result yet, until all have one or ctx is done.
func (d *Dir) Run(ctx context.Context, o Options) error {
	if d.Target == scenario.Lab {
		return d.runWith(ctx, runLab, o)
	}
	return d.runWith(ctx, runSim, o)
}

func (d *Dir) runWith(ctx context.Context, execute runner, o Options) error {
	p := &progress{began: time.Now()}
	var todo []run
	for i, r := range d.asked.runs() {
		if !o.Shard.has(i) {
			continue
		}
		result, err := d.result(r)
		switch {
		case err != nil:
			return err
		case result == nil:
			todo = append(todo, r)
		default:
			p.earlier++
		}
	}
	if p.todo = len(todo); p.todo == 0 {
		return nil
	}
	// Finish one seed before the next, so that an interrupted study has every point, and the estimate of the remaining
	// time is based on all of them.
	slices.SortStableFunc(todo, func(a, b run) int { return cmp.Compare(a.seed, b.seed) })
	defer p.show(o.Progress)()
	return loadgen.Each(ctx, o.Jobs, len(todo), func(ctx context.Context, i int) error {
		r := todo[i]
		j := &job{seed: r.seed, dir: d.path, status: func(text string) { p.setStatus(i, text) }}
		var err error
		if j.text, err = os.ReadFile(d.join(pointFile(r.point))); err != nil {
			return err
		}
		if j.scenario, err = load(scenario.ParseStored, d.join(pointFile(r.point)), j.text); err != nil {
			return err
		}
		result, err := o.Policies.execute(ctx, d, r, j, execute)
		if err != nil {
			return fmt.Errorf("%s, seed %d: %w", d.label(r.point), r.seed, err)
		}
		if r.seed != d.FirstSeed && result.Measured != nil {
			result.Measured.Timeline, result.Measured.Marks = nil, nil
		}
		p.finish(i, result)
		result.Build = d.asked.build()
		return d.addResult(r, result)
	})
}

// progress counts the runs of one call of Run.
type progress struct {
	began         time.Time
	earlier, todo int // runs that had a result at the start, and runs that did not

	mu           sync.Mutex
	done, failed int
	lastDone     time.Time
	status       string // of one of the runs in progress
	statusOf     int
}

// setStatus records the status of the run with an index, unless that of an earlier run is being shown.
func (p *progress) setStatus(index int, text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.status == "" || index <= p.statusOf {
		p.status, p.statusOf = text, index
	}
}

func (p *progress) finish(index int, r *Result) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.done, p.lastDone = p.done+1, time.Now()
	if r.Verdict == verdictFailed {
		p.failed++
	}
	if index == p.statusOf {
		p.status = ""
	}
}

func (p *progress) line() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	text := fmt.Sprintf("%d of %s", p.earlier+p.done, render.Plural(p.earlier+p.todo, "run"))
	if p.failed > 0 {
		text += fmt.Sprintf(", %d failed", p.failed)
	}
	if p.done > 0 {
		all := p.lastDone.Sub(p.began) / time.Duration(p.done) * time.Duration(p.todo)
		text += fmt.Sprintf("; about %v left", max(time.Second, all-time.Since(p.began)).Round(time.Second))
	}
	if p.status != "" {
		text += "; " + p.status
	}
	return text
}

// show passes the progress to print every second, until the returned function is called.
func (p *progress) show(print func(string)) (stop func()) {
	done := make(chan struct{})
	print(p.line())
	go func() {
		for {
			select {
			case <-time.After(time.Second):
				print(p.line())
			case done <- struct{}{}:
				return
			}
		}
	}()
	return func() { <-done }
}
