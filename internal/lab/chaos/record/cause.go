package record

// Cause says why an operation, a step or a run has failed. It is empty in the records of release 0.8 and older.
type Cause string

// The causes.
const (
	Corrupt    Cause = "corrupt" // data has no intact replica
	Exited     Cause = "exited"  // a daemon's process is not running
	Unmet      Cause = "unmet"   // a condition did not hold when it was checked
	Late       Cause = "late"    // a time limit of the run or its scenario has passed
	NoReply    Cause = "no reply"
	OtherCause Cause = "other"

	NotInjected Cause = "not injected" // the run could not inject a fault, and the cluster is not to blame
)

// Stage is the part of a run in which something has failed, as far as the verdict depends on that.
type Stage string

// The stages.
const (
	InStep    Stage = "step"  // one of the scenario's steps
	AfterRun  Stage = "after" // the final check of the user's own cluster
	Elsewhere Stage = ""
)

// FailureKind holds the facts about an entry of Facts.Failures.
type FailureKind struct {
	Cause Cause `json:"cause"`
	Stage Stage `json:"stage,omitempty"`
}
