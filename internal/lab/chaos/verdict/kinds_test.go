package verdict

import (
	"fmt"
	"strings"
	"testing"

	"zeph/internal/lab/chaos/record"
)

// editedReport returns the report of the recorded run after an edit.
func editedReport(t *testing.T, edit func(*record.Record)) *Report {
	rec, err := record.Read(recorded)
	if err != nil {
		t.Fatal(err)
	}
	edit(rec)
	return newReport(rec)
}

// Names change nothing but themselves, in this release's records, in older ones, and in older reports.
func TestNamesChangeNoVerdict(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		cause      record.Cause
		text, want string
	}{
		{record.NoReply, "get NAME/NAME: timed out: waits for pg 1.0 of NAME on host NAME", "BROKEN"},
		{record.OtherCause, "get NAME/a: pool 'NAME' does not exist", "BROKEN"},
		{record.Corrupt, "get NAME/a: damaged: no intact replica", "WRONG DATA"},
	} {
		for _, cause := range []record.Cause{c.cause, ""} {
			for _, name := range []string{"corrupt", "corruption-test", "damaged", "timeout", "Safe", "a;b"} {
				r := editedReport(t, func(r *record.Record) {
					op := lastRead(t, r.Ops)
					op.Outcome, op.Value = record.Unchanged, ""
					op.Error, op.Cause = strings.ReplaceAll(c.text, "NAME", name), cause
				})
				got := r.Summary()
				if !strings.HasPrefix(got, "FAIL\n  "+c.want) || r.Verdict.Problems[0].Kind != kindOfLastRead(c.cause) {
					t.Errorf("cause %q: %+v:\n%s", cause, r.Verdict.Problems, got)
				}
				r.Verdict.Problems[0].Kind = ""
				if old := r.Summary(); old != got {
					t.Errorf("without its kind:\n%s\nwith it:\n%s", old, got)
				}
			}
		}
	}
}

func TestRecordedCauseOutranksText(t *testing.T) {
	t.Parallel()
	for kind, want := range map[record.FailureKind]string{
		{Cause: record.Late, Stage: record.InStep}:      "TOO SLOW: a time limit was missed. Nothing was lost.",
		{Cause: record.Unmet, Stage: record.InStep}:     "NOT AS EXPECTED",
		{Cause: record.NoReply, Stage: record.AfterRun}: "could not be fully checked",
		{Cause: "of a later release"}:                   "could not be fully checked",
	} {
		got := editedReport(t, func(r *record.Record) {
			r.Facts.Failures = []string{fmt.Sprintf("object %q", "has corrupt or missing objects")}
			r.Facts.FailureKinds = []record.FailureKind{kind}
		}).Summary()
		if !strings.Contains(got, want) {
			t.Errorf("%+v: %q is not in\n%s", kind, want, got)
		}
	}
}

// A failed injection never passes, and excuses only what may have needed the fault.
func TestFailedInjection(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		causes []record.Cause
		want   Result
	}{
		{[]record.Cause{record.NotInjected}, Void},
		{[]record.Cause{record.NotInjected, record.Unmet, record.Late}, Void},
		{[]record.Cause{record.Unmet, record.NotInjected}, Fail},
		{[]record.Cause{record.NotInjected, record.Exited}, Fail},
		{[]record.Cause{record.NotInjected, record.Corrupt}, Fail},
	} {
		r := editedReport(t, func(r *record.Record) {
			for _, cause := range c.causes {
				kind := record.FailureKind{Cause: cause, Stage: record.InStep}
				r.Facts.Failures = append(r.Facts.Failures, "a step has failed")
				r.Facts.FailureKinds = append(r.Facts.FailureKinds, kind)
			}
		})
		if got := r.Summary(); r.Verdict.Result != c.want || !strings.Contains(got, "was not injected") {
			t.Errorf("%q: want %s:\n%s", c.causes, c.want, got)
		}
	}
}
