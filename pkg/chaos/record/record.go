package record

import (
	"fmt"
	"strings"
	"time"

	"zeph/pkg/chaos/targets"
	"zeph/pkg/history"
	"zeph/pkg/scenario"
)

// Op is a client's operation, a line of history.jsonl.
type Op struct {
	Client   string        `json:"client"`
	Object   string        `json:"object"`
	Kind     string        `json:"kind"`
	Value    string        `json:"value,omitempty"`    // what was written, appended or read
	Expected string        `json:"expected,omitempty"` // swap: the value to replace
	Outcome  string        `json:"outcome"`            // done, missing, differs, unknown, or nothing: it failed and changed nothing
	Error    string        `json:"error,omitempty"`
	Begin    time.Duration `json:"begin_ns"`
	End      time.Duration `json:"end_ns"` // if the outcome is unknown: when the client gave up
}

// IsAnswered reports whether the client got an answer, such as "there is no such object". A refusal or a timeout is no
// answer.
func (o *Op) IsAnswered() bool { return o.Outcome != "unknown" && o.Outcome != Unchanged }

// Unchanged is the outcome of an Op that failed and changed nothing. Such an Op is left out of the history that
// is judged.
const Unchanged = "nothing"

var outcomes = map[string]history.Outcome{"done": history.Done, "missing": history.Missing, "differs": history.Differs, "unknown": history.Unknown}

var kinds = map[string]history.Kind{
	"write": history.Write, "read": history.Read, "append": history.Append, "swap": history.Swap, "remove": history.Remove,
}

// ToOperation converts an Op for the judge of the history. It returns false if the Op does not belong in the history.
func (o *Op) ToOperation() (history.Operation, bool) {
	outcome, ok := outcomes[o.Outcome]
	return history.Operation{
		Client: o.Client, Object: o.Object, Kind: kinds[o.Kind], Value: o.Value, Expected: o.Expected,
		Outcome: outcome, Begin: o.Begin, End: o.End,
	}, ok
}

// Mark is a line of faults.jsonl: a fault, its undo, or a message.
type Mark struct {
	At    time.Duration  `json:"at_ns"`
	What  string         `json:"what"`            // do: the fault begins; undo: its undo begins; undone: the undo has ended; say: a message
	N     int            `json:"n,omitempty"`     // number of the fault, the same in do, undo and undone
	Fault *targets.Fault `json:"fault,omitempty"` // do, undo: the fault
	Text  string         `json:"text,omitempty"`  // say: the message
	Step  int            `json:"step,omitempty"`  // say: the message announces this step, counted from 1
	Ended bool           `json:"ended,omitempty"` // say: from here on, no fault is injected
}

// Facts are what a run found out, besides its history, faults and samples. Durations are counted from the start of the
// clients.
type Facts struct {
	Scenario     string            `json:"scenario"`
	Target       string            `json:"target"`
	Seed         uint64            `json:"seed"`
	Version      string            `json:"version,omitempty"`
	Source       string            `json:"source,omitempty"` // the revision that this program was built from
	Image        *targets.Image    `json:"image,omitempty"`  // image that the daemons run, if they are in containers
	Began        time.Time         `json:"began"`
	FaultsEnd    time.Duration     `json:"struck_ns"`           // when the time of the steps and random faults was over
	Undone       time.Duration     `json:"mended_ns"`           // when all faults were undone
	Clean        time.Duration     `json:"clean_ns"`            // when every PG was active+clean; 0: never
	WorkloadEnd  time.Duration     `json:"quiet_ns"`            // when the clients had ended, and every object was read once more
	Unfinished   string            `json:"cut_short,omitempty"` // why the run did not finish, and what it was doing; empty: it did
	Failures     []string          `json:"broken"`              // steps that failed, conditions that did not hold, faults that could not be undone
	Beside       map[string]string `json:"beside,omitempty"`    // by client: the daemon in whose network it is; while that daemon is cut off, the client's waits say nothing about the cluster
	SampleGap    time.Duration     `json:"apart_ns"`            // longest time between two polls of the states of all PGs while faults were injected
	LeftOut      []string          `json:"left_out"`            // parts of the scenario that this target or machine cannot do
	Scrubbed     int               `json:"scrubbed"`            // number of PGs whose copies were read and compared in the end
	Moved        uint64            `json:"moved_bytes"`         // copied between OSDs by recovery and backfill
	LeastMoved   uint64            `json:"least_bytes"`         // how much of Moved was necessary, given what was written and which OSDs were away
	Inconsistent []string          `json:"unequal"`             // what the scrubs in the end found
}

// ImageWarning returns a warning if the daemons may be built from other sources than this program, and "" otherwise.
func (f *Facts) ImageWarning() string {
	switch i := f.Image; {
	case i == nil:
		return ""
	case i.Revision == "" || i.Revision == "unknown":
		return fmt.Sprintf("image %s has no label with its source revision; to set it: docker-compose build --build-arg REVISION=$(git rev-parse HEAD)", i.Name)
	case !strings.HasPrefix(f.Source, i.Revision):
		return fmt.Sprintf("image %s was built from %s, but this program from %s; to build it again: docker-compose build", i.Name, i.Revision, f.Source)
	}
	return ""
}

// Record is everything in a run's folder that the judges look at.
type Record struct {
	Scenario *scenario.Scenario
	Facts    Facts
	Ops      []Op
	Marks    []Mark
	Samples  []Sample
}
