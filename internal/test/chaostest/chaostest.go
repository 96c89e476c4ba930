// Package chaostest tells a test what the records of a chaos run on real processes mean for it.
//
// A scenario has time limits, which a busy machine misses, so a run's result alone cannot decide a test. The test fails
// on wrong data, on a cluster that does not heal, and on a fault that never happened. Everything that a slow machine
// explains is lateness, which goes to [testenv.Deadline]. A finding of an unknown kind is a failure.
package chaostest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/verdict"
	"zeph/internal/sim/scenario"
	"zeph/internal/test/testenv"
)

// Check checks the run in a directory, including its deadlines, and returns its report.
func Check(t testing.TB, dir string) *verdict.Report {
	t.Helper()
	report, late := CheckData(t, dir)
	testenv.Deadline(t, len(late) == 0, "%s: %s", report.Facts.Scenario, strings.Join(late, "; "))
	return report
}

// CheckData is like Check, but returns the lateness instead of reporting it.
func CheckData(t testing.TB, dir string) (report *verdict.Report, late []string) {
	t.Helper()
	report, err := verdict.ReadReport(dir)
	if err != nil {
		t.Fatal(err)
	}
	if report.Verdict == nil {
		t.Fatalf("%s: the report has no verdict", dir)
	}
	run, err := record.Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	failures, late := classify(run, report.Verdict)
	for _, text := range failures {
		t.Errorf("%s: %s", report.Facts.Scenario, text)
	}
	return report, late
}

// ExitCode returns the code with which "zeph chaos run" must have exited after writing this report.
func ExitCode(report *verdict.Report) int {
	switch report.Verdict.Result {
	case verdict.Pass:
		return 0
	case verdict.Void:
		return 5
	}
	return 1
}

// classify sorts a run's findings into those that are wrong on any machine, and those that a slow machine explains.
func classify(run *record.Record, v *verdict.Verdict) (failures, late []string) {
	failures = missingFaults(run, v)
	if v.Acked == 0 {
		failures = append(failures, "no write was acknowledged")
	}
	// In a test, no other client removes objects, so a missing one was lost.
	if c := run.Facts.Cluster; c != nil && c.Objects != nil && c.Objects.Missing > 0 {
		failures = append(failures, fmt.Sprintf("the user's objects are missing: %v", c.Objects.MissingNames))
	}
	late = slices.Clone(v.Void)
	var unseen []string
	for _, p := range v.Problems {
		text := p.Judge + ": " + p.Text
		switch {
		case p.Judge == "expected" && isAboutEffect(run.Scenario, p.Text):
			unseen = append(unseen, text)
		case p.Judge == "expected", p.Judge == "failure reports":
			late = append(late, text)
		case p.Judge == "steps" && isTimedStep(run.Scenario, p.Text):
			late = append(late, text)
		default:
			failures = append(failures, text)
		}
	}
	// A fault's effect is seen by polling, so it can be missed, but only in a run that was slow in some other way too.
	if len(late) == 0 && len(run.Facts.Stalls) == 0 {
		return append(failures, unseen...), nil
	}
	return failures, append(late, unseen...)
}

// missingFaults describes the faults that the scenario asks for, but the run did not inject.
func missingFaults(run *record.Record, v *verdict.Verdict) []string {
	var missing []string
	if len(v.Faults) == 0 {
		missing = append(missing, "no fault was injected")
	}
	for i, kind := range run.Facts.FailureKinds {
		if kind.Cause == record.NotInjected {
			missing = append(missing, run.Facts.Failures[i])
		}
	}
	for i := range run.Scenario.Steps {
		step := &run.Scenario.Steps[i]
		wasTaken := slices.ContainsFunc(run.Marks, func(m record.Mark) bool { return m.Step == i+1 })
		if !wasTaken && !onlyObserves(step) {
			missing = append(missing, fmt.Sprintf("step %d, %v, never happened", i+1, step))
		}
	}
	return missing
}

func onlyObserves(step *scenario.Step) bool { return step.Do == "wait" || step.Do == "check" }

// generous is the shortest "within" that is not a deadline: a condition that gets this long must hold on any machine.
const generous = 2 * time.Minute

// isTimedStep reports whether a failure is about a step that only expects a state at, or by, a certain time.
func isTimedStep(s *scenario.Scenario, failure string) bool {
	var n int
	if _, err := fmt.Sscanf(failure, "step %d,", &n); err != nil || n < 1 || n > len(s.Steps) {
		return false
	}
	step := &s.Steps[n-1]
	return onlyObserves(step) && step.Patience() < generous
}

// effects are the kinds of expectations which show that a fault had an effect. The other kinds are time limits.
var effects = []scenario.ClaimKind{scenario.HealthSays, scenario.GapOver, scenario.AtMost}

// isAboutEffect reports whether a problem is about an expectation of one of the kinds in effects.
func isAboutEffect(s *scenario.Scenario, problem string) bool {
	return slices.ContainsFunc(s.Expect, func(c scenario.Claim) bool {
		return slices.Contains(effects, c.Kind) && strings.HasPrefix(problem, c.String())
	})
}
