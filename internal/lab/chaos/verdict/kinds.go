package verdict

import (
	"zeph/internal/lab/chaos/record"
	"zeph/internal/sim/scenario"
	"zeph/internal/sim/summary"
)

// The kinds of problem, which fail a run, and of doubt, which make it inconclusive. report.json has these values.
const (
	wrongData      = "wrong data"
	wrongUserData  = "wrong user data"
	corruptRead    = "corrupt read"
	corruptPG      = "corrupt pg"
	fewReaders     = "few readers"
	noLastRead     = "no last read"
	lastReadLate   = "last read timed out"
	lastReadFailed = "last read failed"
	notCompared    = "not compared"
	falseDown      = "false down"
	lateClaim      = "late claim"
	unmetClaim     = "unmet claim"
	lateStep       = "late step"
	unmetStep      = "unmet step"
	timedOut       = "timed out"
	failed         = "failed"
	silentAfterRun = "silent after the run"
	failedAfterRun = "failed after the run"

	missingUserData = "missing user data"
	noFault         = "no fault"
	notInjected     = "not injected"
	noEffect        = "no effect"
	fewOperations   = "few operations"
	undecided       = "undecided"
	downAfterStall  = "down after a stall"
	fewPolls        = "few polls"
)

// meaning is what a kind of problem or doubt means for the summary.
type meaning struct {
	outcome summary.Outcome
	advice  string

	mayBeStarvation bool   // a lack of CPU time can cause it
	isRepetitive    bool   // one outage causes it many times
	leavesGap       bool   // some of the data was not checked
	ifUnhealed      string // the kind that it counts as if the cluster never became clean; empty if the same
}

var meanings = map[string]meaning{
	wrongData:      {outcome: summary.WrongData, advice: adviceBug},
	wrongUserData:  {outcome: summary.WrongData, advice: "check zeph health detail; " + adviceBug},
	corruptRead:    {outcome: summary.WrongData, advice: adviceBug, leavesGap: true},
	corruptPG:      {outcome: summary.WrongData, advice: adviceRepair, leavesGap: true},
	fewReaders:     {outcome: summary.Broken, advice: adviceLogs, mayBeStarvation: true, isRepetitive: true, leavesGap: true},
	noLastRead:     {outcome: summary.Broken, advice: adviceLogs, mayBeStarvation: true, isRepetitive: true, leavesGap: true},
	lastReadLate:   {outcome: summary.Broken, advice: adviceLogs, mayBeStarvation: true, isRepetitive: true, leavesGap: true},
	lastReadFailed: {outcome: summary.Broken, advice: adviceLogs, isRepetitive: true, leavesGap: true},
	notCompared:    {outcome: summary.Broken, advice: adviceLogs, mayBeStarvation: true},
	falseDown:      {outcome: summary.Broken, advice: adviceDown, mayBeStarvation: true, isRepetitive: true},
	lateClaim:      {outcome: summary.TooSlow, advice: adviceLate, ifUnhealed: unmetClaim},
	unmetClaim:     {outcome: summary.Unexpected, advice: adviceClaim},
	lateStep:       {outcome: summary.TooSlow, advice: adviceLate, ifUnhealed: timedOut},
	unmetStep:      {outcome: summary.Unexpected, advice: adviceClaim, ifUnhealed: failed},
	timedOut:       {outcome: summary.Broken, advice: adviceLogs, mayBeStarvation: true},
	failed:         {outcome: summary.Broken, advice: adviceLogs},
	silentAfterRun: {outcome: summary.Broken, advice: adviceLogs, mayBeStarvation: true, leavesGap: true},
	failedAfterRun: {outcome: summary.Broken, advice: adviceLogs, leavesGap: true},

	missingUserData: {outcome: summary.Unproven, advice: "find out whether one of your clients removed these objects"},
	noFault:         {outcome: summary.Unproven, advice: "raise the scenario's seconds, or inject its faults more often"},
	notInjected:     {outcome: summary.Unproven, advice: adviceInject},
	noEffect:        {outcome: summary.Unproven, advice: adviceInject},
	fewOperations:   {outcome: summary.TooBusy, advice: adviceBusy},
	undecided:       {outcome: summary.TooBusy, advice: adviceBusy, leavesGap: true},
	downAfterStall:  {outcome: summary.TooBusy, advice: adviceBusy, isRepetitive: true},
	fewPolls:        {outcome: summary.TooBusy, advice: adviceBusy},
}

// finding is a problem or a doubt.
type finding struct {
	kind, text string
	meaning
}

// problems returns the reasons why the run failed.
func (r *Report) problems() (all []finding) {
	for _, p := range r.Verdict.Problems {
		if p.Kind == "" {
			p.Kind = r.oldProblemKind(p)
		}
		all = append(all, finding{p.Kind, p.Judge + ": " + p.Text, r.meaningOf(p.Kind, summary.Broken)})
	}
	return all
}

// doubts returns the reasons why the run is inconclusive.
func (r *Report) doubts() (all []finding) {
	for i, text := range r.Verdict.Void {
		var kind string
		if i < len(r.Verdict.VoidKinds) {
			kind = r.Verdict.VoidKinds[i]
		} else {
			kind = oldDoubtKind(text)
		}
		all = append(all, finding{kind, text, r.meaningOf(kind, summary.Unproven)})
	}
	return all
}

// meaningOf returns what a kind means in this run. One from a later release gives no assurance about the data.
func (r *Report) meaningOf(kind string, ifUnknown summary.Outcome) meaning {
	m, isKnown := meanings[kind]
	switch {
	case !isKnown:
		return meaning{outcome: ifUnknown, advice: adviceLogs, leavesGap: true}
	case m.ifUnhealed != "" && r.Facts.Clean == 0:
		return r.meaningOf(m.ifUnhealed, ifUnknown)
	case m.mayBeStarvation && len(r.story.starvation) > 0:
		m.outcome, m.advice = summary.Starved, adviceStarved
	case kind == fewOperations && r.story.isHeldByFaults:
		m.outcome, m.advice = summary.Unproven, adviceHeld
	}
	return m
}

// kindOfFailure returns the kind of problem for a failed step, condition or undo.
func kindOfFailure(f record.FailureKind) string {
	isSilence := f.Cause == record.Late || f.Cause == record.NoReply
	switch {
	case f.Cause == record.Corrupt:
		return corruptPG
	case f.Cause == record.NotInjected:
		return notInjected
	case f.Stage == record.InStep && f.Cause == record.Late:
		return lateStep
	case f.Stage == record.InStep && f.Cause == record.Unmet:
		return unmetStep
	case f.Stage == record.AfterRun && isSilence:
		return silentAfterRun
	case f.Stage == record.AfterRun:
		return failedAfterRun
	case isSilence:
		return timedOut
	case f.Cause == record.Exited, f.Cause == record.Unmet, f.Cause == record.OtherCause:
		return failed
	}
	return "unknown cause"
}

// kindOfLastRead returns the kind of problem for an object whose last read has failed.
func kindOfLastRead(c record.Cause) string {
	switch c {
	case record.Corrupt:
		return corruptRead
	case record.Late, record.NoReply:
		return lastReadLate
	}
	return lastReadFailed
}

// kindOfClaim returns the kind of problem for an expectation that was not met.
func kindOfClaim(k scenario.ClaimKind) string {
	if summary.IsTimeLimit(k) {
		return lateClaim
	}
	return unmetClaim
}
