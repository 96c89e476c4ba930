package learn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/learn/harness"
)

// checkServers checks a lab whose answer is a program that runs as the servers of a cluster.
func checkServers(j *grading) error {
	p, err := j.answer.buildServer(j)
	if err != nil {
		return err
	}
	defer p.close()
	lab := j.lab.harness()
	report, err := harness.Check(j, harness.Suite{Lab: lab, Seeds: j.Seeds, Command: p.serverCommand, Jobs: j.Jobs, Progress: j.Progress})
	if err != nil {
		return err
	}
	var failures []*harness.Result
	runs, passed := 0, 0
	for _, g := range report.Groups {
		runs, passed = runs+g.Runs, passed+g.Passed
		failures = append(failures, g.Failed...)
	}
	for _, r := range failures {
		if err := p.withheld(strings.Join(r.Failure.Output, "\n")); err != nil {
			return err
		}
	}
	// While a step of the task is unfinished, the examples come from its group, because the others need later steps too.
	failed := byKind(failures)
	examples := byKind(failures)
	step, group := report.NextStep()
	if group != nil {
		examples = byKind(group.Failed)
	}
	j.provisional = len(failed[harness.Misbehaved]) > 0
	// Shrinking can take as long as all seeds together, so only the first claim that has an example gets a diagram.
	var shrunk *harness.Result
	if first := slices.IndexFunc(lab.Claims, func(c harness.Claim) bool { return len(examples[c.Kind]) > 0 }); first >= 0 {
		switch r, err := j.shrink(slices.MinFunc(examples[lab.Claims[first].Kind], harness.Simpler), runs); {
		case err == nil:
			shrunk = r
			if len(failed[r.Failure.Kind]) == 0 { // the repeated run has failed in another way
				failed[r.Failure.Kind], j.provisional = []*harness.Result{r}, true
			}
			examples[r.Failure.Kind] = []*harness.Result{r}
			if r.IsCostly() {
				j.aborted = r.Failure.WithCause()
			}
		case errors.Is(context.Cause(j), context.DeadlineExceeded): // the groups are decided, so only the diagram is lost
			j.provisional = true
		default:
			return err
		}
	}
	for _, claim := range lab.Claims {
		kind := claim.Kind
		c := Claim{File: j.lab.runFile(), Text: claim.Text, Result: Holds, Runs: runs}
		if len(failed[kind]) == 0 {
			// A run stops at its first failure, so only the runs that passed are evidence for the other claims.
			if passed < runs {
				c.Value = fmt.Sprintf("but only %d of %d runs tested it, because the others stopped at a failure", passed, runs)
			}
			if passed > 0 {
				j.add(c)
			}
			continue
		}
		example := slices.MinFunc(failed[kind], harness.Simpler)
		switch {
		case len(examples[kind]) > 0:
			example = slices.MinFunc(examples[kind], harness.Simpler)
			c = j.answer.refutedBy(example)
			c.Step = step
		case kind == harness.Misbehaved: // a crash is worth knowing about at any step
			c = j.answer.refutedBy(example)
		default:
			c.Result, c.Why = DoesNotHold, fmt.Sprintf("Those runs belong to other groups, so finish step %d first.", step)
		}
		if example == shrunk {
			c.Diagram = shrunk.ShortDiagram()
		}
		if kind == harness.Misbehaved {
			j.cause = example.Failure.WithCause()
		}
		c.Runs, c.Seeds = runs, []uint64{example.Seed}
		for _, r := range failed[kind] {
			if r.Seed != example.Seed {
				c.Seeds = append(c.Seeds, r.Seed)
			}
		}
		j.add(c)
	}
	j.addGroups(report)
	return nil
}

// byKind returns failed runs by the kind of their failure.
func byKind(failures []*harness.Result) map[harness.Kind][]*harness.Result {
	kinds := map[harness.Kind][]*harness.Result{}
	for _, r := range failures {
		kinds[r.Failure.Kind] = append(kinds[r.Failure.Kind], r)
	}
	return kinds
}

// shrink returns a small version of a failing run, and reports its progress as a continuation of earlier runs.
func (j *grading) shrink(r *harness.Result, earlier int) (*harness.Result, error) {
	return harness.Shrink(j, r, func(done, total int) {
		if j.Progress != nil {
			j.Progress(earlier+done, earlier+total)
		}
	})
}

// refutedBy returns the claim that a failed run refutes.
func (a *Answer) refutedBy(r *harness.Result) Claim {
	f := r.Failure
	replay := ""
	if r.CanReplay() {
		replay = fmt.Sprint("zeph learn replay --seed ", r.Seed)
	}
	if r.Steps != nil && replay != "" {
		var steps []string
		for _, n := range r.Steps {
			steps = append(steps, strconv.Itoa(n))
		}
		replay += " --steps " + cmp.Or(strings.Join(steps, ","), "none")
	}
	claim := r.Lab.Claims[slices.IndexFunc(r.Lab.Claims, func(c harness.Claim) bool { return c.Kind == f.Kind })]
	return Claim{Lab: a.Lab.Number, File: a.Lab.runFile(), Text: claim.Text, Result: DoesNotHold, Why: f.Why, Try: f.Try, Output: f.Output, Replay: replay}
}

// Replay is the complete account of one run of a student's servers.
type Replay struct {
	Events  []harness.Line `json:"events"`
	Diagram string         `json:"-"`                // the events as a sequence diagram
	Failed  *Claim         `json:"failed,omitempty"` // nil if the run passed
}

// Replay repeats one run of an answer that is a server. steps lists the numbers of the requests and faults to include; nil
// means all.
func (a *Answer) Replay(ctx context.Context, seed uint64, steps []int) (*Replay, error) {
	if a.Lab.harness() == nil {
		return nil, &Problem{File: a.Path, Text: "only labs 8 to 10 and 13 to 15 can be replayed. To watch a run of a scenario: zeph sim run --seed N --scenario FILE"}
	}
	p, err := a.buildServer(ctx)
	if err != nil {
		return nil, err
	}
	defer p.close()
	r, err := harness.Run(ctx, harness.Options{Lab: a.Lab.harness(), Seed: seed, Steps: steps, Command: p.serverCommand})
	if errors.As(err, new(harness.StepError)) {
		return nil, &Problem{Text: err.Error()}
	}
	if err != nil {
		return nil, err
	}
	replay := &Replay{Events: r.Lines, Diagram: r.Diagram()}
	if r.Failure != nil {
		c := a.refutedBy(r)
		c.Replay, replay.Failed = "", &c
	}
	return replay, nil
}
