package chaostest

import (
	"slices"
	"testing"
	"time"

	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/verdict"
	"zeph/internal/sim/scenario"
)

// TestClassify edits the record of a good run, and passes it through the real checkers.
func TestClassify(t *testing.T) {
	fail := func(text string) func(*record.Record) {
		return func(r *record.Record) { r.Facts.Failures = append(r.Facts.Failures, text) }
	}
	expect := func(claim string) func(*record.Record) {
		return func(r *record.Record) {
			var c scenario.Claim
			if err := c.UnmarshalText([]byte(claim)); err != nil {
				t.Fatal(err)
			}
			r.Scenario.Expect = append(r.Scenario.Expect, c)
		}
	}
	drop := func(unwanted func(record.Mark) bool) func(*record.Record) {
		return func(r *record.Record) { r.Marks = slices.DeleteFunc(r.Marks, unwanted) }
	}
	type edits []func(*record.Record)
	const neverFull = "health says OSD_FULL while osd.1 up"
	for name, c := range map[string]struct {
		edits          edits
		fails, wasLate bool
	}{
		"unchanged":        {},
		"missed a limit":   {edits: edits{expect("healthy within 1ms")}, wasLate: true},
		"short wait":       {edits: edits{fail("step 2, wait: not within 5s")}, wasLate: true},
		"low throughput":   {edits: edits{func(r *record.Record) { r.Facts.FaultsEnd = time.Hour }}, wasLate: true},
		"no effect, slow":  {edits: edits{expect(neverFull), expect("healthy within 1ms")}, wasLate: true},
		"no effect":        {edits: edits{expect(neverFull)}, fails: true},
		"fault failed":     {edits: edits{fail("step 1, kill osd.1: no such process")}, fails: true},
		"step not taken":   {edits: edits{drop(func(m record.Mark) bool { return m.Step == 1 })}, fails: true},
		"never healed":     {edits: edits{fail("wait for a healthy cluster: not within 30s")}, fails: true},
		"did not finish":   {edits: edits{func(r *record.Record) { r.Facts.Unfinished = "hung" }}, fails: true},
		"replicas differ":  {edits: edits{func(r *record.Record) { r.Facts.Inconsistent = []string{"pg 1.0"} }}, fails: true},
		"nothing injected": {edits: edits{drop(func(m record.Mark) bool { return m.What == "do" })}, fails: true, wasLate: true},
		"generous wait": {
			edits: edits{func(r *record.Record) { r.Scenario.Steps[1].Within = generous }, fail("step 2, wait: not within 2m")},
			fails: true,
		},
		"user's object gone": {
			edits: edits{func(r *record.Record) { r.Facts.Cluster = &record.Cluster{Objects: &record.Objects{Missing: 1}} }},
			fails: true, wasLate: true,
		},
	} {
		run, err := record.Read("../../lab/chaos/testdata/kill-one")
		if err != nil {
			t.Fatal(err)
		}
		run.Marks[0].Step, run.Marks[2].Step = 1, 2 // the record is older than this field
		for _, edit := range c.edits {
			edit(run)
		}
		failures, late := classify(run, verdict.Judge(run))
		if (failures != nil) != c.fails || (len(late) > 0) != c.wasLate {
			t.Errorf("%s: failures %q, late %q", name, failures, late)
		}
	}
}
