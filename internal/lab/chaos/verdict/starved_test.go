package verdict

import (
	"strings"
	"testing"
	"time"

	"zeph/internal/lab/chaos/record"
)

func TestSummaryOnABadDay(t *testing.T) {
	t.Parallel()
	hang := func(r *record.Record) {
		for i := range r.Ops {
			if op := &r.Ops[i]; op.Kind == "read" && op.Begin > r.Facts.Clean {
				op.Outcome, op.Value, op.Error = record.Unchanged, "", "timed out"
			}
		}
		r.Facts.Clean = 0
		r.Facts.Failures = []string{"wait for a healthy cluster after all faults were undone: not within 1m0s"}
	}
	starve := func(r *record.Record) {
		hang(r)
		silent := r.Samples[len(r.Samples)-1]
		back := silent
		silent.Leader, back.At = "", back.At+time.Minute
		r.Samples = append(r.Samples, silent, back)
	}
	for name, c := range map[string]struct {
		edit      func(*record.Record)
		want, not string // parts of the summary, separated by |
	}{
		"starved": {starve, "FAIL\n  No wrong data was found|too busy|did not reply|more like this", "BROKEN|was healthy"},
		"hung":    {hang, "FAIL\n  BROKEN|not seen healthy", "too busy|was healthy"},
		"starved, with wrong data": {func(r *record.Record) {
			starve(r)
			lastRead(t, r.Ops).Value = "x;"
		}, "FAIL\n  WRONG DATA", "too busy|No wrong data"},
		"starved, with a crash": {func(r *record.Record) {
			starve(r)
			r.Facts.Failures = append(r.Facts.Failures, "after the run: osd.2 is not running")
		}, "FAIL\n  BROKEN", "TOO SLOW"},
		"just too few operations": {func(r *record.Record) {
			r.Facts.FaultsEnd = time.Hour
			r.Facts.FaultsEnd = time.Duration(Judge(r).Operations)*time.Second/50 + time.Millisecond
		}, "only 49 operations|at least 50", "does not count"},
		"healed slowly, but before the limit started": {func(r *record.Record) {
			r.Scenario.Expect[0].Span, r.Facts.Undone = 100*time.Millisecond, r.Facts.Clean
		}, "PASS|counts from the end of the fault phase", "was healthy 0.6 s"},
	} {
		rec, err := record.Read(recorded)
		if err != nil {
			t.Fatal(err)
		}
		c.edit(rec)
		report := newReport(rec)
		text := report.Summary()
		for part := range strings.SplitSeq(c.want, "|") {
			if !strings.Contains(text, part) {
				t.Errorf("%s: %q is not in\n%s", name, part, text)
			}
		}
		for part := range strings.SplitSeq(c.not, "|") {
			if strings.Contains(text, part) {
				t.Errorf("%s: %q is in\n%s", name, part, text)
			}
		}
		if got := strings.Count(report.Text(), "\n✗ "); got != len(report.Verdict.Problems) {
			t.Errorf("%s: the full report has %d of %d problems", name, got, len(report.Verdict.Problems))
		}
	}
}
