package verdict

import (
	"strings"
	"testing"
	"time"

	"zeph/internal/lab/chaos/record"
	"zeph/internal/sim/scenario"
)

func TestSummaryOfPass(t *testing.T) {
	t.Parallel()
	report, err := Verify(recorded)
	if err != nil {
		t.Fatal(err)
	}
	const want = `PASS
  Nothing was lost.
  osd.1 was killed. The cluster noticed after 0.1 s, and was healthy 0.6 s after the restart.
  352 writes were acknowledged, and every read was correct. The longest wait was 1.0 s.
  The replicas of 8 PGs were compared, and are identical.
`
	if report.Summary() != want || !strings.HasPrefix(report.Text(), want) {
		t.Error(report.Text())
	}
}

// A summary tells the kinds of failure apart, and says that nothing was lost only if the run has shown it.
func TestSummary(t *testing.T) {
	t.Parallel()
	own := func(o *record.Objects) func(*record.Record) {
		return func(r *record.Record) { r.Facts.Cluster = &record.Cluster{OSDs: 6, Objects: o} }
	}
	fails := func(text string) func(*record.Record) {
		return func(r *record.Record) { r.Facts.Failures = []string{text} }
	}
	for _, c := range []struct {
		want   string // parts that the summary contains, separated by |
		intact bool
		edit   func(*record.Record)
	}{
		{"FAIL\n  WRONG DATA|some reads were wrong|\n✗ lost: |report it", false, func(r *record.Record) { lastRead(t, r.Ops).Value = "x;" }},
		{"FAIL\n  WRONG DATA|\n✗ copies: ", false, func(r *record.Record) { r.Facts.Inconsistent = []string{"pg 1.3: reg.1"} }},
		{"FAIL\n  WRONG DATA|1 object did not", false, own(&record.Objects{Same: 3, Wrong: 1})},
		{"FAIL\n  WRONG DATA|health detail", false, fails("after the run: pg 1.0 of pool demo has corrupt or missing objects")},
		{"FAIL\n  TOO SLOW|idle machine", true, fails("step 2, wait: not within 5s: condition")},
		{"FAIL\n  NOT AS EXPECTED", true, fails("step 2, check: the condition does not hold: epoch 3")},
		{"FAIL\n  BROKEN|logs", false, fails("after the run: osd.1 is down")},
		{"FAIL\n  BROKEN|not be fully checked", false, func(r *record.Record) { r.Facts.Unfinished = "while x: y" }},
		{"FAIL\n  TOO SLOW|\n✗ expected: |stalled for 2.0 s", true, func(r *record.Record) {
			r.Scenario.Expect[0].Span = time.Millisecond
			r.Facts.Stalls = []record.Stall{{From: time.Second, To: 3 * time.Second}}
		}},
		{"DOES NOT COUNT\n  TOO BUSY|\n– only |stop other", true, func(r *record.Record) { r.Facts.FaultsEnd *= 10 }},
		{"DOES NOT COUNT\n  INCONCLUSIVE|removed", false, own(&record.Objects{Same: 3, Missing: 1, MissingNames: []string{"a/b"}})},
		{"PASS|Your 1,175 objects read back unchanged.|replicas were not compared", true, own(&record.Objects{Same: 1175})},
		{"PASS\n  Nothing was lost among|a sample, because it is big", false, own(&record.Objects{Same: 9, Sample: "it is big"})},
		{`PASS|"no gap over 5s" limits how long a PG`, true, func(r *record.Record) {
			r.Scenario.Expect[0] = scenario.Claim{Kind: scenario.NoGapOver, Span: 5 * time.Second}
			r.Ops[0].Begin -= 7 * time.Second
		}},
	} {
		rec, err := record.Read(recorded)
		if err != nil {
			t.Fatal(err)
		}
		c.edit(rec)
		text := newReport(rec).Summary()
		for part := range strings.SplitSeq(c.want, "|") {
			if !strings.Contains(text, part) {
				t.Errorf("%q is not in\n%s", part, text)
			}
		}
		if strings.Contains(text, "Nothing was lost.") != c.intact {
			t.Errorf("intact: %v, but\n%s", c.intact, text)
		}
	}
}

func TestFaultSentences(t *testing.T) {
	t.Parallel()
	for verb := range faultWords {
		text, _ := describeFault(&faultGroup{verb: verb, daemons: []string{"osd.2", "osd.1"}}, FaultEffect{})
		if strings.Contains(text, "%") || !strings.Contains(text, "osd.1 and osd.2") {
			t.Errorf("%s: %s", verb, text)
		}
	}
}

func TestStoryWithoutDetection(t *testing.T) {
	t.Parallel()
	v := &Verdict{Heal: Wait(time.Second), Faults: []FaultEffect{{Detect: never, Heal: Wait(8 * time.Second)}}}
	for want, sample := range map[string]record.Sample{
		"not seen to report":       {},
		"marked 1 PG inconsistent": {PGs: map[string]string{"1.0": "active+clean+inconsistent"}},
		"found corruption":         {Health: []string{"OSD_TOO_MANY_REPAIRS"}},
	} {
		r := &run{Scenario: &scenario.Scenario{}, Samples: []record.Sample{sample}}
		text := strings.Join(r.describeFaults([]faultGroup{{verb: "rot", daemons: []string{"osd.1"}}}, v), " ")
		if !strings.Contains(text, want) || !strings.Contains(text, "up to 8.0 s") {
			t.Errorf("want %q and the fault's healing time: %s", want, text)
		}
	}
}
