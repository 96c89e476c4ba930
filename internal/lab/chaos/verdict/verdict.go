package verdict

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/workload"
	"zeph/internal/sim/history"
	"zeph/internal/sim/scenario"
)

// Result is the outcome of a run.
type Result string

// The results of a run.
const (
	Pass Result = "pass"
	Fail Result = "fail"
	// Void means that the run is inconclusive: it had too few operations or faults, or the checkers timed out.
	Void Result = "does not count"
)

// checkExpected is the name of the checker for the scenario's expectations. Most expectations are time limits, which a
// run on a busy machine may exceed.
const checkExpected = "expected"

// Late reports whether the run failed only because expectations of its scenario were not met.
func (v *Verdict) Late() bool {
	return v.Result == Fail && !slices.ContainsFunc(v.Problems, func(p Problem) bool { return p.Judge != checkExpected })
}

const lowRate = "operations per second completed"

// Verdict is the checkers' result for a run.
type Verdict struct {
	Result   Result    `json:"result"`
	Problems []Problem `json:"problems"` // reasons why the run failed
	Void     []string  `json:"void"`     // reasons why the run is inconclusive
	// The kind of each reason in Void. Reports of release 0.8 and older have none.
	VoidKinds []string `json:"void_kinds,omitempty"`

	Operations int     `json:"operations"` // number of operations completed during the fault phase
	Rate       float64 `json:"operations_per_second"`
	Acked      int     `json:"acknowledged_writes"`
	Unknown    int     `json:"unknown"`
	Unchanged  int     `json:"failed"` // operations that failed without changing anything
	Objects    int     `json:"objects"`

	// Fraction of the fault phase in which no client waited for an operation that took over 250 ms.
	Availability float64       `json:"availability"`
	ClientGap    time.Duration `json:"longest_gap_ns"` // longest period that counts against Availability
	// Fraction of the fault phase in which the monitors reported every PG active.
	Active      float64       `json:"active"`
	InactiveGap time.Duration `json:"inactive_gap_ns"`
	Heal        Wait          `json:"heal_ns"` // time from when all faults were undone until every PG was active+clean
	// Serving decides the scenario's expectations on availability and gaps. Reports of release 0.10 and older have none.
	Serving *Serving `json:"serving,omitempty"`

	Faults []FaultEffect `json:"faults"`
	Downs  []FalseDown   `json:"false_downs"` // OSDs that were marked down without a fault
}

// Serving measures whether PGs served clients. An active PG does not while it is laggy, stale, or waiting for a lease.
type Serving struct {
	Share float64       `json:"share"`  // fraction of the fault phase in which every PG served
	Gap   time.Duration `json:"gap_ns"` // longest period in which some PG did not
}

// Problem is a violation, along with the checker that found it.
type Problem struct {
	// Judge names the checker: "linearizable", "lost", "returned", "read back", "copies", "expected", "steps",
	// "failure reports" or "your objects".
	Judge string `json:"judge"`
	Text  string `json:"text"`
	Kind  string `json:"kind,omitempty"` // such as "wrong data"; empty in reports of release 0.8 and older
}

// FaultEffect records how long a fault affected the cluster and its clients. Each Wait field is the time until an
// event, or `never` if that event did not happen within the period attributed to the fault.
type FaultEffect struct {
	What string        `json:"what"`
	At   time.Duration `json:"at_ns"`
	// Detect is the time from the fault until the osdmap marks the OSD down or, if the fault hit the leader monitor,
	// until a new leader is elected.
	Detect Wait `json:"detect_ns"`
	// Serve is the time from the fault until the last operation that it delayed got a reply. It is 0 if no operation
	// was delayed, and `never` if all delayed operations timed out.
	Serve Wait `json:"serve_ns"`
	Heal  Wait `json:"heal_ns"` // time from undoing the fault until every PG is active+clean
}

// FalseDown is an OSD that was marked down although no fault had been injected into it.
type FalseDown struct {
	OSD int           `json:"osd"`
	At  time.Duration `json:"at_ns"`
}

func (v *Verdict) addProblem(checker, kind, format string, args ...any) {
	v.Problems = append(v.Problems, Problem{checker, fmt.Sprintf(format, args...), kind})
}

func (v *Verdict) addDoubt(kind, format string, args ...any) {
	v.Void = append(v.Void, fmt.Sprintf(format, args...))
	v.VoidKinds = append(v.VoidKinds, kind)
}

// run is the record of a run, with the methods that the checkers need.
type run record.Record

// Judge returns the verdict on a run.
func Judge(recorded *record.Record) *Verdict {
	r := (*run)(recorded)
	v := &Verdict{Problems: []Problem{}, Void: []string{}, Faults: []FaultEffect{}, Downs: []FalseDown{}}
	v.countOperations(r)
	v.checkLinearizable(r)
	if r.Facts.Unfinished == "" {
		v.checkReadBack(r)
	} else { // skip checkReadBack, which needs the final reads; checkLinearizable covers the earlier reads
		v.addProblem("steps", kindOfFailure(unfinishedKind(&r.Facts)), "the run did not finish: %s", r.Facts.Unfinished)
	}
	for _, text := range r.Facts.Inconsistent {
		v.addProblem("copies", wrongData, "%s", text)
	}
	// A run that has not healed or finished says why, which is more useful than the number of PGs.
	isExplained := r.Facts.Clean == 0 && (len(r.Facts.Failures) > 0 || r.Facts.Unfinished != "")
	if want := r.Scenario.FinalPGs(); r.Facts.Scrubbed < want && !isExplained {
		v.addProblem("copies", notCompared, "%d of %d PGs were compared", r.Facts.Scrubbed, want)
	}
	for i, text := range r.Facts.Failures {
		v.addProblem("steps", kindOfFailure(failureKind(&r.Facts, i)), "%s", text)
	}
	v.checkUserObjects(r)
	v.measureFaults(r)
	v.checkClaims(r)
	v.findFalseDowns(r)
	v.doubtMissingFaults(r)
	switch {
	case len(v.Problems) > 0:
		v.Result = Fail
	case len(v.Void) > 0:
		v.Result = Void
	default:
		v.Result = Pass
	}
	return v
}

// doubtMissingFaults turns the faults that the run failed to inject from problems into doubts. If the cluster has
// healed, it does the same with the later conditions and expectations that may have depended on such a fault.
func (v *Verdict) doubtMissingFaults(r *run) {
	problems, isFaultMissing := []Problem{}, false
	for _, p := range v.Problems { // failed steps are in the order of time, and precede the expectations
		mayNeedFault := p.Kind == unmetClaim || p.Kind == unmetStep || p.Kind == lateStep
		switch {
		case p.Kind == notInjected:
			isFaultMissing = true
			v.addDoubt(notInjected, "a fault was not injected: %s", p.Text)
		case isFaultMissing && mayNeedFault && r.Facts.Clean > 0:
			v.addDoubt(noEffect, "perhaps because of that, %s: %s", p.Judge, p.Text)
		default:
			problems = append(problems, p)
		}
	}
	v.Problems = problems
}

// checkUserObjects fails a run on the user's cluster unless the objects that no client changed are still the same.
// The run is inconclusive if an object is gone and a client may have removed it.
func (v *Verdict) checkUserObjects(r *run) {
	const checker = "your objects"
	if r.Facts.Cluster == nil {
		return
	}
	objects := r.Facts.Cluster.Objects
	if objects == nil {
		v.addProblem(checker, notCompared, "they were not compared")
		return
	}
	for _, text := range objects.Problems {
		v.addProblem(checker, wrongUserData, "%s", text)
	}
	if more := objects.Wrong - len(objects.Problems); more > 0 {
		v.addProblem(checker, wrongUserData, "%d more are not the same", more)
	}
	for _, name := range objects.MissingNames {
		v.addDoubt(missingUserData, "%s: %s is missing; unless a client removed it, it was lost", checker, name)
	}
	if more := objects.Missing - len(objects.MissingNames); more > 0 {
		v.addDoubt(missingUserData, "%s: %d more are missing", checker, more)
	}
}

// countOperations counts operations by outcome, and marks the run as inconclusive if too little happened.
func (v *Verdict) countOperations(r *run) {
	objects := map[string]bool{}
	for i := range r.Ops {
		op := &r.Ops[i]
		objects[op.Object] = true
		if op.IsAnswered() && op.End <= r.Facts.FaultsEnd {
			v.Operations++
		}
		switch {
		case op.Outcome == "unknown":
			v.Unknown++
		case op.Outcome == record.Unchanged:
			v.Unchanged++
		case op.Outcome == "done" && op.Changes():
			v.Acked++
		}
	}
	v.Objects = len(objects)
	if r.Facts.FaultsEnd > 0 {
		v.Rate = float64(v.Operations) / r.Facts.FaultsEnd.Seconds()
	}
	if v.Rate < workload.MinRate {
		v.addDoubt(fewOperations, "only %d %s, and a conclusive run needs at least %d",
			int(v.Rate), lowRate, workload.MinRate)
	}
	// Ignore random faults of the kinds "ask" and "scrub", because they leave no entry in the faults file.
	breaks := func(f scenario.Fault) bool { return scenario.KindName(f.Kind) != "ask" && f.Kind != "scrub" }
	if slices.ContainsFunc(r.Scenario.Faults, breaks) && !r.hadFault() {
		v.addDoubt(noFault, "no random fault was injected: the scenario is too short for their intervals, or no daemon was eligible")
	}
}

// hadFault reports whether any fault was injected. A logged message that does not belong to a step counts as a fault,
// because some random faults record nothing but a message. Steps that could not be executed are reported separately.
func (r *run) hadFault() bool {
	for _, m := range r.Marks {
		if m.Ended {
			break
		}
		if m.What == "do" || (m.What == "say" && m.Step == 0 && m.Idle == 0 && m.Down == "") {
			return true
		}
	}
	return false
}

// checkLinearizable uses porcupine to check that each object's history is linearizable.
func (v *Verdict) checkLinearizable(r *run) {
	found := history.Check(r.operations(), history.DefaultSteps)
	for i := range found.Violations {
		v.addProblem("linearizable", wrongData, "%v", &found.Violations[i])
	}
	for _, object := range found.Undecided {
		v.addDoubt(undecided, "object %s: its history could not be checked within %d steps", object, history.DefaultSteps)
	}
}

// operations returns the client operations that belong in a history.
func (r *run) operations() []history.Operation {
	var all []history.Operation
	for i := range r.Ops {
		if op, ok := r.Ops[i].ToOperation(); ok {
			all = append(all, op)
		}
	}
	return all
}

// Verify checks the run in a directory again, ignoring the stored verdict.
func Verify(dir string) (*Report, error) {
	r, err := record.Read(dir)
	if err != nil {
		return nil, err
	}
	return newReport(r), nil
}

// Conclude checks a just-finished run from the files in its directory, as Verify would, and writes the reports and the
// history visualization to that directory.
func Conclude(dir string, facts record.Facts) (*Report, error) {
	if err := record.WriteReport(dir, Report{Facts: facts}); err != nil {
		return nil, err
	}
	r, err := record.Read(dir)
	if err != nil {
		return nil, err
	}
	report := newReport(r)
	if err := record.WriteReport(dir, report); err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(dir, record.TextFile), []byte(report.Text()), 0o644); err != nil {
		return nil, err
	}
	return report, (*run)(r).drawPicture(filepath.Join(dir, record.PictureFile))
}
