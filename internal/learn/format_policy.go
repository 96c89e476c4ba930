package learn

import (
	"context"
	"os/exec"
	"strings"

	"zeph/internal/sim"
	"zeph/internal/sim/policyproc"
	"zeph/internal/sim/scenario"
)

// policyFile holds the command of an answer's policy. It is part of the answer, so a lab never names a program itself.
const policyFile = "policy.txt"

// policyActions is the only measurement of a policy that a claim can use, because a student controls the others.
const policyActions = "policy_" + policyproc.Actions

// measure runs a scenario with every seed, and with the answer's policy if the lab asks for one. It then also
// returns the number of actions in each run.
func (j *grading) measure(d *definition, s *scenario.Scenario) (reports []*sim.Report, actions []float64, err error) {
	options := func(i int) sim.Options { return sim.Options{Seed: j.Seeds[i], Scenario: s, Measure: true} }
	if !d.Policy {
		reports, err = j.each(len(j.Seeds), options)
		return reports, nil, err
	}
	p, err := newProgram(j.answer, policyFile)
	if err != nil {
		return nil, nil, err
	}
	defer p.close()
	policy, err := policyproc.New(j, j.answer.tempDir(), p.words, func(words []string) *exec.Cmd {
		resolved := *p
		resolved.words = words
		return resolved.command(context.Background()) // the run stops its process itself
	})
	if err != nil {
		return nil, nil, err
	}
	defer policy.Close()
	reports, actions = make([]*sim.Report, len(j.Seeds)), make([]float64, len(j.Seeds))
	step := j.steps(len(j.Seeds))
	err = j.parallel(len(j.Seeds), func(i int) (err error) {
		defer step()
		r := policy.NewRun(j, j.Seeds[i], nil)
		defer r.Close()
		r.WillRepeat = i == 0
		o := options(i)
		o.Policy, o.Progress = r, func(sim.Progress) bool { return j.Err() == nil }
		if reports[i], err = run(o); err != nil {
			return err
		}
		switch outcome := r.Outcome(); {
		case outcome == nil: // the cluster did not start, which the guarantees report
		case outcome.Failure != "":
			if err := p.withheld(strings.Join(outcome.Output, "\n")); err != nil {
				return err
			}
			return p.problemf("%s", strings.Join(append([]string{outcome.Failure}, outcome.Output...), "\n    "))
		default:
			actions[i] = outcome.Values[policyproc.Actions]
		}
		if err := r.Repeat(); err != nil {
			return p.problemf("%v", err)
		}
		return nil
	})
	return reports, actions, err
}
