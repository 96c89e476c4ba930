package simcmd

import (
	"bufio"
	"strings"
	"testing"

	"zeph/internal/sim"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/scenario"
	"zeph/internal/sim/summary"
)

// TestFailureTellsAFewOfEachKind checks that many violations of one kind do not crowd other kinds out of the report.
func TestFailureTellsAFewOfEachKind(t *testing.T) {
	t.Parallel()
	r := simResult{Report: &sim.Report{}}
	for range 100 {
		r.Violations = append(r.Violations, sim.Violation{What: "a map went back", Text: "again"})
	}
	r.Violations = append(r.Violations, sim.Violation{What: "not clean", Text: "1.0"})
	var out strings.Builder
	w := bufio.NewWriter(&out)
	r.failure(w)
	w.Flush()
	for want, n := range map[string]int{"a map went back: again\n": 5, "not clean: 1.0\n": 1, "and 95 more of: a map went back\n": 1} {
		if got := strings.Count(out.String(), want); got != n {
			t.Errorf("%q: %d times, want %d\n%s", want, got, n, out.String())
		}
	}
}

// TestVerdictNamesLostObjects checks that a run without violations is not called ok if it lost writes.
func TestVerdictNamesLostObjects(t *testing.T) {
	t.Parallel()
	lost := []sim.LostWrite{{Object: "reg.3"}, {Object: "log.0"}, {Object: "log.1", Snapshot: 7}}
	r := simResult{Report: &sim.Report{OK: true, BeyondBudget: "two disks", Lost: lost}}
	var out strings.Builder
	w := bufio.NewWriter(&out)
	r.WriteText(w)
	w.Flush()
	if want := "verdict     acknowledged writes were lost beyond the fault budget: log.0, log.1 (in snapshots), reg.3\n"; !strings.Contains(out.String(), want) {
		t.Errorf("the report does not contain %q:\n%s", want, out.String())
	}
	if !strings.Contains(out.String(), "WERE LOST") || strings.Contains(out.String(), "Nothing was lost") {
		t.Errorf("the summary hides the loss:\n%s", out.String())
	}
}

// TestSummaryTellsFailuresApart checks that only unmet expectations leave the data's integrity established.
func TestSummaryTellsFailuresApart(t *testing.T) {
	t.Parallel()
	for want, v := range map[string]sim.Violation{
		"WRONG DATA: something was lost, corrupted or read incorrectly.\n": {Kind: sim.WrongData},
		"in the run. The data could not be fully checked.\n":               {Kind: sim.BrokenRule},
		"TOO SLOW: a time limit was missed. Nothing was lost.\n":           {Kind: sim.Unexpected, Claim: scenario.NoGapOver},
		"the scenario predicts. Nothing was lost.\n":                       {Kind: sim.Unexpected, Claim: scenario.GapOver},
	} {
		r := simResult{Report: &sim.Report{Violations: []sim.Violation{v}}}
		if text := r.summary().String(); !strings.HasPrefix(text, "FAIL\n") || !strings.Contains(text, want) {
			t.Errorf("%q is not in\n%s", want, text)
		}
	}
}

func TestSummaryNamesShortPGs(t *testing.T) {
	t.Parallel()
	for _, state := range shortStates {
		m := &measure.Map{ShortAtEnd: []measure.Shortfall{{State: state, PGs: []string{"1.0", "1.1"}}}}
		r := simResult{Report: &sim.Report{Began: 1, Measured: &sim.Measured{Map: m}, Shares: []sim.Share{{Fault: "change", Times: 1}}}}
		text := r.summary().String()
		claimsTooMuch := strings.Contains(text, summary.Healed(0)) || (state == measure.Unreadable && strings.Contains(text, "Nothing was lost"))
		if !strings.Contains(text, "2 PGs stayed "+state) || claimsTooMuch {
			t.Errorf("%s: %s", state, text)
		}
	}
}
