package simcmd

import (
	"bufio"
	"strings"
	"testing"

	"zeph/pkg/sim"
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
	r := simResult{Report: &sim.Report{OK: true, BeyondBudget: "two disks", Lost: []sim.LostWrite{{Object: "reg.3"}, {Object: "log.0"}}}}
	var out strings.Builder
	w := bufio.NewWriter(&out)
	r.WriteText(w)
	w.Flush()
	if want := "verdict     acknowledged writes were lost beyond the fault budget: log.0, reg.3\n"; !strings.HasSuffix(out.String(), want) {
		t.Errorf("the report does not end with %q:\n%s", want, out.String())
	}
}
