package record

import (
	"fmt"
	"strings"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/history"
	"zeph/internal/sim/scenario"
)

// Op is one client operation. It is stored as a line of history.jsonl.
type Op struct {
	Client   string `json:"client"`
	Object   string `json:"object"`
	Kind     string `json:"kind"`
	Value    string `json:"value,omitempty"`    // the value that was written, appended or read
	Expected string `json:"expected,omitempty"` // for a comparison, the value that the object is expected to hold
	// Outcome is one of "done", "missing" (no such object), "differs" (another condition failed), "unknown", or
	// "nothing" (the operation failed and had no effect).
	Outcome string        `json:"outcome"`
	Error   string        `json:"error,omitempty"`
	Cause   Cause         `json:"cause,omitempty"` // of Error
	Begin   time.Duration `json:"begin_ns"`
	// when the operation completed or, if its outcome is unknown, when the client gave up
	End time.Duration `json:"end_ns"`
}

// IsAnswered reports whether the client got a definite result, even a negative one such as "no such object". It returns
// false if the operation was rejected or timed out.
func (o *Op) IsAnswered() bool { return o.Outcome != "unknown" && o.Outcome != Unchanged }

// Unchanged is the outcome of an Op that failed and changed nothing. Such an Op is left out of the history that is
// checked.
const Unchanged = "nothing"

var outcomes = map[string]history.Outcome{"done": history.Done, "missing": history.Missing, "differs": history.Differs, "unknown": history.Unknown}

var kinds = map[string]history.Kind{
	"write": history.Write, "read": history.Read, "append": history.Append, "swap": history.Swap, "remove": history.Remove,
	"create": history.Create, "remove-if": history.RemoveIf, "compare": history.Compare,
}

// Changes reports whether the operation changes its object if it succeeds.
func (o *Op) Changes() bool { return kinds[o.Kind].Changes() }

// Removes reports whether the operation removes its object if it succeeds.
func (o *Op) Removes() bool { return kinds[o.Kind].Removes() }

// ToOperation converts an Op for the history checker. It returns false if the Op does not belong in the history.
func (o *Op) ToOperation() (history.Operation, bool) {
	outcome, ok := outcomes[o.Outcome]
	return history.Operation{
		Client: o.Client, Object: o.Object, Kind: kinds[o.Kind], Value: o.Value, Expected: o.Expected,
		Outcome: outcome, Begin: o.Begin, End: o.End,
	}, ok
}

// Mark is a line of faults.jsonl: a fault, its undo, or a message.
type Mark struct {
	At time.Duration `json:"at_ns"`
	// What is one of "do" (the fault is injected), "undo" (undoing it starts), "undone" (undoing it has finished) or
	// "say" (a log message).
	What  string       `json:"what"`
	N     int          `json:"n,omitempty"`     // fault number, shared by its do, undo and undone marks
	Fault *fault.Fault `json:"fault,omitempty"` // the fault; set in "do" and "undo" marks
	Text  string       `json:"text,omitempty"`  // the message of a "say" mark
	Step  int          `json:"step,omitempty"`  // in a "say" mark, the 1-based number of the step being announced
	Ended bool         `json:"ended,omitempty"` // set in the "say" mark that ends the fault phase
	Down  string       `json:"down,omitempty"`  // in a "say" mark, the OSD that a command is about to mark down
	Idle  int          `json:"idle,omitempty"`  // in a "say" mark, the number of a step that has had no effect
}

// Facts holds everything that a run recorded apart from its history, faults and samples. Times are relative to when the
// clients started.
type Facts struct {
	Scenario  string         `json:"scenario"`
	Target    string         `json:"target"`
	Seed      uint64         `json:"seed"`
	Version   string         `json:"version,omitempty"`
	Source    string         `json:"source,omitempty"` // the revision that this binary was built from
	Image     *targets.Image `json:"image,omitempty"`  // image that the daemons run, if they are in containers
	Began     time.Time      `json:"began"`
	FaultsEnd time.Duration  `json:"struck_ns"` // when the fault phase ended
	Undone    time.Duration  `json:"mended_ns"` // when all faults were undone
	Clean     time.Duration  `json:"clean_ns"`  // when every PG was active+clean; 0 if never
	// When the workload finished, including the final read of all objects.
	WorkloadEnd time.Duration `json:"quiet_ns"`
	// Unfinished says why, and in which phase, the run stopped early. It is empty if the run finished.
	Unfinished string   `json:"cut_short,omitempty"`
	Failures   []string `json:"broken"` // failed steps, unmet conditions and failed undos
	// The facts behind the two texts above. FailureKinds has an element for each of Failures, except in old records.
	UnfinishedCause Cause         `json:"cut_short_cause,omitempty"`
	FailureKinds    []FailureKind `json:"broken_kinds,omitempty"`
	// Beside maps a client to the daemon whose network namespace it shares. While that daemon is partitioned, so is the
	// client, and its latencies do not reflect the cluster's performance.
	Beside map[string]string `json:"beside,omitempty"`
	// Longest time between two polls of all PG states during the fault phase.
	SampleGap time.Duration `json:"apart_ns"`
	// Periods in which the machine's CPUs or disk did not serve the run's own process.
	Stalls []Stall `json:"stalls,omitempty"`
	// Parts of the scenario that this target or machine does not support.
	LeftOut  []string `json:"left_out"`
	Scrubbed int      `json:"scrubbed"`    // number of PGs whose replicas were compared at the end
	Moved    uint64   `json:"moved_bytes"` // bytes copied between OSDs by recovery and backfill
	// LeastMoved is the minimum number of bytes that had to be copied, given the writes and the OSDs' downtime. It is
	// the baseline for Moved.
	LeastMoved   uint64   `json:"least_bytes"`
	Inconsistent []string `json:"unequal"` // inconsistencies found by the final scrubs

	Network Mechanisms `json:"network_faults,omitzero"`

	Cluster *Cluster `json:"cluster,omitempty"` // nil if the run created its own cluster
}

// Stall is a period in which the machine was unresponsive.
type Stall struct {
	From time.Duration `json:"from_ns"`
	To   time.Duration `json:"to_ns"`
}

// ImageWarning returns a warning if the daemons may have been built from different sources than this binary, and ""
// otherwise.
func (f *Facts) ImageWarning() string {
	switch i := f.Image; {
	case i == nil:
		return ""
	case i.Revision == "" || i.Revision == "unknown":
		return fmt.Sprintf("image %s has no label with its source revision; to set it: docker compose build --build-arg REVISION=$(git rev-parse HEAD)", i.Name)
	case !strings.HasPrefix(f.Source, i.Revision):
		return fmt.Sprintf("image %s was built from %s, but this binary from %s; to rebuild it: docker compose build", i.Name, i.Revision, f.Source)
	}
	return ""
}

// Record is everything in a run's directory that the checkers use.
type Record struct {
	Scenario *scenario.Scenario
	Facts    Facts
	Ops      []Op
	Marks    []Mark
	Samples  []Sample
}
