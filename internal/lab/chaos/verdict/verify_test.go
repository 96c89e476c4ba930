package verdict

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/chaos/workload"
	"zeph/internal/sim/scenario"
)

// recorded is the directory of a recorded chaos run in which one OSD of a lab cluster was killed.
const recorded = "../testdata/kill-one"

// checkEdited runs the checkers on a copy of the recorded run, after edit has modified its operation history.
func checkEdited(t *testing.T, edit func([]record.Op) []record.Op) *Verdict {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(recorded)); err != nil {
		t.Fatal(err)
	}
	ops, err := record.ReadLines[record.Op](filepath.Join(dir, record.HistoryFile))
	if err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	for _, op := range edit(ops) {
		line, err := json.Marshal(op)
		if err != nil {
			t.Fatal(err)
		}
		text.Write(append(line, '\n'))
	}
	if err := os.WriteFile(filepath.Join(dir, record.HistoryFile), []byte(text.String()), 0o644); err != nil {
		t.Fatal(err)
	}
	report, err := Verify(dir)
	if err != nil {
		t.Fatal(err)
	}
	return report.Verdict
}

// expectProblem fails the test unless a checker reports a problem that contains text.
func expectProblem(t *testing.T, v *Verdict, checker, text string) {
	t.Helper()
	if v.Result != Fail || !slices.ContainsFunc(v.Problems, func(p Problem) bool { return p.Judge == checker && strings.Contains(p.Text, text) }) {
		t.Errorf("%s: %+v: expected %s: … %s …", v.Result, v.Problems, checker, text)
	}
}

// findOp returns the last operation for which ok returns true.
func findOp(t *testing.T, ops []record.Op, ok func(*record.Op) bool) *record.Op {
	t.Helper()
	for i := len(ops) - 1; i >= 0; i-- {
		if ok(&ops[i]) {
			return &ops[i]
		}
	}
	t.Fatal("the recorded run has no such operation")
	return nil
}

// lastRead returns the last successful read of a register.
func lastRead(t *testing.T, ops []record.Op) *record.Op {
	return findOp(t, ops, func(o *record.Op) bool {
		return strings.HasPrefix(o.Object, "reg.") && o.Kind == "read" && o.Outcome == "done"
	})
}

func TestHonestRunPasses(t *testing.T) {
	t.Parallel()
	v := checkEdited(t, func(ops []record.Op) []record.Op { return ops })
	report, err := ReadReport(recorded)
	if err != nil {
		t.Fatal(err)
	}
	before := report.Verdict
	if v.Result != Pass || v.Acked != before.Acked || v.Operations != before.Operations || len(v.Faults) != 1 {
		t.Errorf("%+v, but the run's own verdict was %+v", v, before)
	}
	f := v.Faults[0]
	if f.What != "kill osd.1" || f.Detect <= 0 || f.Detect > Wait(time.Second) || f.Serve <= 0 || f.Heal <= 0 {
		t.Errorf("%+v", f)
	}
}

func TestEditedHistoriesFail(t *testing.T) {
	t.Parallel()
	t.Run("an acknowledged write is dropped", func(t *testing.T) {
		t.Parallel()
		v := checkEdited(t, func(ops []record.Op) []record.Op {
			read := lastRead(t, ops)
			return slices.DeleteFunc(ops, func(o record.Op) bool { return o.Kind != "read" && o.Value == read.Value })
		})
		expectProblem(t, v, "lost", "was never written")
		expectProblem(t, v, "linearizable", "never written")
	})
	t.Run("two reads are swapped", func(t *testing.T) {
		t.Parallel()
		expectProblem(t, checkEdited(t, func(ops []record.Op) []record.Op {
			last := lastRead(t, ops)
			// Find a read that returned a different value and that finished before the final value began to be written.
			write := findOp(t, ops, func(o *record.Op) bool { return o.Object == last.Object && o.Kind != "read" && o.Value == last.Value })
			first := findOp(t, ops, func(o *record.Op) bool {
				return o.Object == last.Object && o.Kind == "read" && o.Outcome == "done" && o.End < write.Begin && o.Value != last.Value
			})
			first.Value, last.Value = last.Value, first.Value
			return ops
		}), "linearizable", "object reg.")
	})
	t.Run("an append is lost", func(t *testing.T) {
		t.Parallel()
		v := checkEdited(t, func(ops []record.Op) []record.Op {
			last := findOp(t, ops, func(o *record.Op) bool { return o.Object == "log.0" && o.Kind == "read" })
			lost := workload.SplitValues(last.Value)[2]
			for i := range ops {
				if ops[i].Object == last.Object && ops[i].Kind == "read" {
					ops[i].Value = strings.Replace(ops[i].Value, lost, "", 1)
				}
			}
			return ops
		})
		expectProblem(t, v, "lost", "does not contain it")
		expectProblem(t, v, "linearizable", "log.0")
	})
	t.Run("an append happened twice", func(t *testing.T) {
		t.Parallel()
		expectProblem(t, checkEdited(t, func(ops []record.Op) []record.Op {
			last := findOp(t, ops, func(o *record.Op) bool { return o.Object == "log.0" && o.Kind == "read" })
			last.Value += workload.SplitValues(last.Value)[0]
			return ops
		}), "lost", "twice")
	})
	t.Run("what was deleted is there again", func(t *testing.T) {
		t.Parallel()
		expectProblem(t, checkEdited(t, func(ops []record.Op) []record.Op {
			// Drop all operations after the object's removal, then add a read that returns the value it had before the
			// removal.
			gone := findOp(t, ops, func(o *record.Op) bool { return o.Kind == "remove" && o.Outcome == "done" && o.Begin > 2*time.Second })
			was := findOp(t, ops, func(o *record.Op) bool {
				return o.Object == gone.Object && o.Kind == "write" && o.Outcome == "done" && o.End < gone.Begin
			})
			object, end, value := gone.Object, gone.End, was.Value
			ops = slices.DeleteFunc(ops, func(o record.Op) bool { return o.Object == object && o.End > end })
			return append(ops, record.Op{Client: "x", Object: object, Kind: "read", Outcome: "done", Value: value, Begin: end + time.Second, End: end + 2*time.Second})
		}), "returned", "has returned")
	})
	t.Run("nothing is there", func(t *testing.T) {
		t.Parallel()
		expectProblem(t, checkEdited(t, func(ops []record.Op) []record.Op {
			last := findOp(t, ops, func(o *record.Op) bool { return o.Object == "still.3" && o.Kind == "read" })
			last.Outcome, last.Value = "missing", ""
			return ops
		}), "lost", "does not exist")
	})
	t.Run("bytes changed", func(t *testing.T) {
		t.Parallel()
		data := workload.ValueBody("s.1;")
		data[len(data)-2] ^= 1
		expectProblem(t, checkEdited(t, func(ops []record.Op) []record.Op {
			lastRead(t, ops).Value = workload.ReadValue("reg.0", data)
			return ops
		}), "linearizable", "GARBLED")
	})
	t.Run("the last read fails", func(t *testing.T) {
		t.Parallel()
		expectProblem(t, checkEdited(t, func(ops []record.Op) []record.Op {
			last := findOp(t, ops, func(o *record.Op) bool { return o.Object == "still.3" && o.Kind == "read" })
			last.Outcome, last.Value, last.Error = record.Unchanged, "", "damaged"
			return ops
		}), "read back", "damaged")
	})
}

// A run with too few operations is inconclusive, regardless of its other results.
func TestTooFewOperationsDoNotCount(t *testing.T) {
	t.Parallel()
	rec, err := record.Read(recorded)
	if err != nil {
		t.Fatal(err)
	}
	rec.Facts.FaultsEnd *= 10
	if v := Judge(rec); v.Result != Void || len(v.Void) != 1 {
		t.Errorf("%s: %+v %+v", v.Result, v.Void, v.Problems)
	}
}

// Rejected operations do not count as served, however fast they are.
func TestRefusalsDoNotCount(t *testing.T) {
	t.Parallel()
	r := &run{Scenario: &scenario.Scenario{}, Facts: record.Facts{FaultsEnd: time.Second}}
	for range 2 * workload.MinRate {
		r.Ops = append(r.Ops, record.Op{Kind: "write", Outcome: record.Unchanged}, record.Op{Kind: "write", Outcome: "unknown"})
	}
	v := &Verdict{}
	if v.countOperations(r); v.Operations != 0 || len(v.Void) != 1 {
		t.Errorf("%+v", v)
	}
	for range workload.MinRate {
		r.Ops = append(r.Ops, record.Op{Kind: "read", Outcome: "missing"})
	}
	v = &Verdict{}
	if v.countOperations(r); v.Operations != workload.MinRate || len(v.Void) != 0 {
		t.Errorf("%+v", v)
	}
}

// A run is inconclusive if its scenario specifies random faults but none was injected.
func TestNoFaultsDoNotCount(t *testing.T) {
	t.Parallel()
	end := record.Mark{What: "say", Ended: true}
	for _, c := range []struct {
		marks []record.Mark
		void  int
	}{
		{[]record.Mark{{What: "say", Step: 1}, end, {What: "say"}}, 1},
		{[]record.Mark{{What: "say"}, end}, 0}, // the fault was an operator command, such as marking an OSD out
		{[]record.Mark{{What: "do"}, end}, 0},
	} {
		r := &run{Scenario: &scenario.Scenario{Faults: []scenario.Fault{{Kind: "out"}}}, Marks: c.marks}
		r.Facts.FaultsEnd = time.Second
		r.Ops = slices.Repeat([]record.Op{{Outcome: "done"}}, workload.MinRate)
		v := &Verdict{}
		if v.countOperations(r); len(v.Void) != c.void {
			t.Errorf("%+v: %q", c.marks, v.Void)
		}
	}
}

// Problems that appear only in the run's recorded Facts or status samples, and not in the operation history, also fail
// the run.
func TestFactsFailRun(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, checker, text string
		edit                func(*run)
	}{
		{"copies differ", "copies", "reg.1", func(r *run) { r.Facts.Inconsistent = []string{"pg 1.3: reg.1, osd.2: checksum"} }},
		{"not all were compared", "copies", "7 of 8", func(r *run) { r.Facts.Scrubbed = 7 }},
		{"a step failed", "steps", "not within", func(r *run) { r.Facts.Failures = []string{"step 1: not within 5s"} }},
		{"too slow", "expected", "healthy within 30s", func(r *run) { r.Facts.Clean = r.Facts.Undone + time.Minute }},
		{"never clean", "expected", "never", func(r *run) { r.Facts.Clean = 0 }},
		{"nobody touched osd.2", "failure reports", "osd.2 was marked down", func(r *run) {
			last := r.Samples[len(r.Samples)-1]
			last.At, last.Up = last.At+10*time.Second, []int{0, 1}
			r.Samples = append(r.Samples, last)
		}},
	} {
		rec, err := record.Read(recorded)
		if err != nil {
			t.Fatal(err)
		}
		c.edit((*run)(rec))
		t.Run(c.name, func(t *testing.T) { expectProblem(t, Judge(rec), c.checker, c.text) })
	}
}

// The chart drawn for a run shows the injected faults.
func TestPicture(t *testing.T) {
	t.Parallel()
	rec, err := record.Read(recorded)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), record.PictureFile)
	if err := (*run)(rec).drawPicture(path); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`"Tag":"osd.1"`, `"Description":"kill"`, "reg.0 read"} {
		if !strings.Contains(string(text), want) {
			t.Errorf("%d bytes without %s", len(text), want)
		}
	}
}

func TestTable(t *testing.T) {
	t.Parallel()
	run := func(name string, result Result, problem string, detect Wait) *Report {
		v := &Verdict{Result: result, Operations: 100, Heal: 3000, Faults: []FaultEffect{{Detect: detect, Serve: 1000}}}
		if problem != "" {
			v.Problems = []Problem{{Judge: problem}}
		}
		return &Report{Facts: record.Facts{Scenario: name, Moved: 20, LeastMoved: 10}, Verdict: v}
	}
	rows := Table([]*Report{
		run("b", Pass, "", 1), run("a", Fail, "lost", never), run("a", Pass, "", 5), run("a", Fail, "expected", 7), run("a", Void, "", 9),
	})
	got := fmt.Sprint(rows)
	if want := "[{a 4 1 1 1 1 400 7 1000 3000 80 40} {b 1 1 0 0 0 100 1 1000 3000 20 10}]"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// An osdmap change is attributed to the most recent fault injected into the affected daemon, not to an earlier fault.
func TestDetectionCountsForLastFault(t *testing.T) {
	t.Parallel()
	s := time.Second
	r := &run{
		Marks: []record.Mark{
			{What: "do", N: 1, At: 1 * s, Fault: &fault.Fault{Verb: "delay", Side: []string{"osd.1"}}}, {What: "undo", N: 1, At: 2 * s},
			{What: "do", N: 2, At: 4 * s, Fault: &fault.Fault{Verb: "kill", Side: []string{"osd.1"}}}, {What: "undo", N: 2, At: 6 * s},
		},
		Samples: []record.Sample{{Up: []int{0, 1}}, {At: 5 * s, Up: []int{0}}, {At: 7 * s, Up: []int{0, 1}}},
	}
	v := &Verdict{}
	v.measureFaults(r)
	if len(v.Faults) != 2 || v.Faults[0].Detect != never || v.Faults[1].Detect != Wait(s) {
		t.Errorf("%+v", v.Faults)
	}
}

// Stalls of clients that are partitioned off together with a daemon do not count against the cluster's availability.
func TestCutOffClientsDoNotCount(t *testing.T) {
	t.Parallel()
	s := time.Second
	r := &run{
		Facts: record.Facts{FaultsEnd: 20 * s, Beside: map[string]string{"r0": "osd.1"}},
		Marks: []record.Mark{{What: "do", N: 1, At: 4 * s, Fault: &fault.Fault{Verb: "cut", Side: []string{"osd.1"}}}, {What: "undo", N: 1, At: 12 * s}},
		Ops: []record.Op{
			// Only the first of these operations overlaps the partition.
			{Client: "r0.1.0", Begin: 5 * s, End: 13 * s}, {Client: "r0.1.1", Begin: 14 * s, End: 16 * s},
			// This client is not partitioned. Its second operation is just fast enough.
			{Client: "w0.1.0", Begin: 4*s + s/2, End: 7*s + s/2}, {Client: "w0.1.0", Begin: 10 * s, End: 10*s + delayThreshold},
		},
	}
	v := &Verdict{}
	v.measureFaults(r)
	if v.ClientGap != 3*s+s/2 || v.Availability != 0.725 || v.Faults[0].Serve != Wait(3*s+s/2) {
		t.Errorf("%+v", v)
	}
}

// An operation that times out does not count as served, because its end time reflects only the client's timeout, not a
// reply from the cluster.
func TestTimeoutIsNoAnswer(t *testing.T) {
	t.Parallel()
	s := time.Second
	for _, c := range []struct {
		outcomes []string
		want     Wait
		json     string
	}{
		{[]string{"unknown", record.Unchanged}, never, `"serve_ns":null`},
		{[]string{"unknown", "missing"}, Wait(3 * s), `"serve_ns":3000000000`},
		{nil, 0, `"serve_ns":0`},
	} {
		r := &run{Marks: []record.Mark{{What: "do", N: 1, At: 4 * s, Fault: &fault.Fault{Verb: "kill", Side: []string{"osd.1"}}}, {What: "undo", N: 1, At: 12 * s}}}
		for i, outcome := range c.outcomes {
			r.Ops = append(r.Ops, record.Op{Begin: 4 * s, End: time.Duration(14-7*i) * s, Outcome: outcome})
		}
		v := &Verdict{}
		v.measureFaults(r)
		text, err := json.Marshal(v.Faults[0])
		if err != nil || v.Faults[0].Serve != c.want || !strings.Contains(string(text), c.json) {
			t.Errorf("%q: %s, %v", c.outcomes, text, err)
		}
		var again FaultEffect
		if err := json.Unmarshal(text, &again); err != nil || again != v.Faults[0] {
			t.Errorf("%s is read as %+v, %v", text, again, err)
		}
	}
}

// An active PG that blocks its clients breaks the claims, while the figures about active PGs keep their meaning.
func TestClaimsNeedServingPGs(t *testing.T) {
	t.Parallel()
	s := time.Second
	claims := []scenario.Claim{{Kind: scenario.NoGapOver, Span: 3 * s}, {Kind: scenario.AtLeast, Share: 99_00}}
	blocked := Serving{Share: 0.5, Gap: 5 * s}
	for _, c := range []struct {
		state    string
		want     Serving
		problems int
	}{
		{"active+clean+laggy", blocked, 2},
		{"active+wait", blocked, 2},
		{"stale+active+clean", blocked, 2},
		{"active+recovery_wait+degraded", Serving{Share: 1}, 0},
	} {
		r := &run{Scenario: &scenario.Scenario{Expect: claims}, Facts: record.Facts{FaultsEnd: 10 * s, WorkloadEnd: 10 * s}}
		r.Samples = []record.Sample{
			{At: 2 * s, PGs: map[string]string{"1.0": c.state, "1.1": "active"}},
			{At: 7 * s, PGs: map[string]string{"1.0": "active", "1.1": "active"}},
		}
		v := &Verdict{}
		v.measureFaults(r)
		v.checkClaims(r)
		if *v.Serving != c.want || len(v.Problems) != c.problems || v.Active != 1 || v.InactiveGap != 0 {
			t.Errorf("%s: serving %+v in %+v", c.state, *v.Serving, v)
		}
	}
}

// A scenario's availability expectations are checked against PG states, not against client wait times. If the states
// were polled too rarely to check an expectation, the run is inconclusive.
func TestClaimsUsePGStates(t *testing.T) {
	t.Parallel()
	s := time.Second
	for _, c := range []struct {
		claim  string
		gap    time.Duration // how long a PG stays inactive; the clients always stall for 4 s
		apart  time.Duration // interval between polls of the PG states
		result string
	}{
		{"no gap over 3s", 2 * s, s, ""},
		{"no gap over 3s", 5 * s, s, "5.00 s according to PG states; 4.00 s according to client waits"},
		{"no gap over 3s", 0, 4 * s, "too long to check this"},
		{"a gap over 3s", 2 * s, s, "2.00 s according to"},
		{"a gap over 3s", 5 * s, s, ""},
		{"available at least 70 %", 5 * s, s, "50 % according to PG states; 60 % according to client waits"},
		{"available at least 70 %", 2 * s, s, ""},
		{"available at most 70 %", 2 * s, s, "80 % according to"},
	} {
		r := &run{Scenario: &scenario.Scenario{Expect: make([]scenario.Claim, 1)}, Facts: record.Facts{FaultsEnd: 10 * s, WorkloadEnd: 10 * s, SampleGap: c.apart}}
		if err := r.Scenario.Expect[0].UnmarshalText([]byte(c.claim)); err != nil {
			t.Fatal(err)
		}
		r.Ops = []record.Op{{Begin: 2 * s, End: 6 * s}}
		for at, state := range map[time.Duration]string{1 * s: "active+clean", 2 * s: "peering", 2*s + c.gap: "active"} {
			r.Samples = append(r.Samples, record.Sample{At: at, PGs: map[string]string{"1.0": state}})
		}
		slices.SortFunc(r.Samples, func(a, b record.Sample) int { return int(a.At - b.At) })
		v := &Verdict{}
		v.measureFaults(r)
		v.checkClaims(r)
		problems := fmt.Sprint(v.Problems, v.Void)
		if c.result == "" && problems != "[] []" || !strings.Contains(problems, c.result) {
			t.Errorf("%s, a gap of %v: %s, want %q", c.claim, c.gap, problems, c.result)
		}
	}
}

// The report names the container image, and warns if the image was built from different sources than this binary.
func TestReportNamesImage(t *testing.T) {
	for _, c := range []struct{ revision, source, doubt string }{
		{"abc", "abc, modified", ""},
		{"abc", "def", "built from abc, but this binary from def"},
		{"unknown", "def", "has no label"},
		{"", "def", "has no label"},
	} {
		i := &targets.Image{Name: "zeph:latest", ID: "sha256:1", Revision: c.revision}
		r := Report{Facts: record.Facts{Image: i, Source: c.source}, Verdict: &Verdict{}}
		if text := r.Text(); !strings.Contains(text, "zeph:latest is sha256:1\n") || !strings.Contains(text, c.doubt) || (r.Facts.ImageWarning() == "") != (c.doubt == "") {
			t.Errorf("%+v: %s", c, text)
		}
	}
}

// A client's wait counts against availability whenever it starts, and for no longer than it lasted.
func TestEveryWaitCounts(t *testing.T) {
	t.Parallel()
	const s, wait = time.Second, 870 * time.Millisecond
	kill := []record.Mark{{What: "do", N: 1, At: 4 * s, Fault: &fault.Fault{Verb: "kill", Side: []string{"osd.1"}}}, {What: "undo", N: 1, At: 30 * s}}
	for _, c := range []struct {
		name    string
		marks   []record.Mark
		begin   time.Duration
		outcome string
		serve   Wait
	}{
		{"the fault takes effect late", kill, 5200 * time.Millisecond, "done", Wait(1200*time.Millisecond + wait)},
		{"the operation fails", kill, 6 * s, record.Unchanged, never},
		{"long after the fault", kill, 25 * s, "done", 0},
		{"after the undo", kill, 31 * s, "done", 0},
		{"in flight at the undo", []record.Mark{kill[0], {What: "undo", N: 1, At: 8 * s}}, 8*s - time.Millisecond, "done", 0},
		{"before the fault", kill, s, "done", 0},
		{"after an operator's command", []record.Mark{{What: "say", Step: 1, At: 4 * s, Text: "out osd.1"}}, 4 * s, "done", 0},
	} {
		// At this length, the wait would be rounded away.
		r := &run{Facts: record.Facts{FaultsEnd: 10 * time.Hour}, Marks: c.marks}
		r.Ops = []record.Op{{Begin: c.begin, End: c.begin + wait, Outcome: c.outcome}}
		v := &Verdict{}
		v.measureFaults(r)
		if text := (&Report{Verdict: v}).Text(); !strings.Contains(text, "for 99.99 % of the time; delays went on for up to 0.87 s") {
			t.Errorf("%s: %s", c.name, text)
		}
		if len(v.Faults) > 0 && v.Faults[0].Serve != c.serve {
			t.Errorf("%s: served after %s, want %s", c.name, seconds(v.Faults[0].Serve), seconds(c.serve))
		}
	}
}

// A stall of the machine makes a run inconclusive only if an OSD was marked down during it or right after it.
func TestStallExplainsDown(t *testing.T) {
	t.Parallel()
	for ago, want := range map[time.Duration]Result{-4 * time.Second: Fail, -time.Second: Void, blameTime: Void, blameTime + 1: Fail} {
		rec, err := record.Read(recorded)
		if err != nil {
			t.Fatal(err)
		}
		last := rec.Samples[len(rec.Samples)-1]
		last.At, last.Up = last.At+10*time.Second, []int{0, 1}
		rec.Samples = append(rec.Samples, last)
		rec.Facts.Stalls = []record.Stall{{From: last.At - ago - 3*time.Second, To: last.At - ago}}
		if v := Judge(rec); v.Result != want {
			t.Errorf("a stall that ended %v before: %s %v %v, want %s", ago, v.Result, v.Problems, v.Void, want)
		}
	}
}

func TestDownCommandExcusesOnlyItsTarget(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		marks      []record.Mark
		falseDowns int
	}{
		{[]record.Mark{{What: "say", Text: "down any osd"}, {Down: "osd.1"}}, 0},
		{[]record.Mark{{What: "say", Text: "down any osd"}, {Down: "osd.0"}}, 1},
		{[]record.Mark{{What: "say", Text: "down any osd"}}, 0}, // the rest are old records
		{[]record.Mark{{What: "say", Text: "down osd.1"}}, 0},
		{[]record.Mark{{What: "say", Text: "down osd.10"}}, 1},
	} {
		samples := []record.Sample{{Up: []int{0, 1}}, {At: time.Second, Up: []int{0}}}
		var v Verdict
		v.findFalseDowns(&run{Marks: c.marks, Samples: samples})
		if len(v.Downs) != c.falseDowns {
			t.Errorf("%v: false downs %v, want %d", c.marks, v.Downs, c.falseDowns)
		}
	}
}
