package chaos

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"zeph/pkg/history"
	"zeph/pkg/scenario"
)

// The files of a run's folder. All times in them are counted from the start of the clients.
const (
	scenarioFile = "scenario.yaml"
	historyFile  = "history.jsonl" // one Op a line, in the order in which they ended
	faultsFile   = "faults.jsonl"  // one Mark a line: each fault before it is injected, each undo, and messages
	samplesFile  = "samples.jsonl" // one Sample a line: the cluster's state, whenever it changed
	reportFile   = "report.json"
	textFile     = "report.txt"
	PictureFile  = "history.html" // a page for people; Verify does not make it
	mapFile      = "map.json"
	logsFolder   = "logs"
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

// isAnswered reports whether the client got an answer, such as "there is no such object". A refusal or a timeout is no
// answer.
func (o *Op) isAnswered() bool { return o.Outcome != "unknown" && o.Outcome != outcomeUnchanged }

// outcomeUnchanged is the outcome of an Op that failed and changed nothing. Such an Op is left out of the history that
// is judged.
const outcomeUnchanged = "nothing"

var outcomes = map[string]history.Outcome{"done": history.Done, "missing": history.Missing, "differs": history.Differs, "unknown": history.Unknown}

var kinds = map[string]history.Kind{
	"write": history.Write, "read": history.Read, "append": history.Append, "swap": history.Swap, "remove": history.Remove,
}

// toOperation converts an Op for the judge of the history. It returns false if the Op does not belong in the history.
func (o *Op) toOperation() (history.Operation, bool) {
	outcome, ok := outcomes[o.Outcome]
	return history.Operation{
		Client: o.Client, Object: o.Object, Kind: kinds[o.Kind], Value: o.Value, Expected: o.Expected,
		Outcome: outcome, Begin: o.Begin, End: o.End,
	}, ok
}

// Mark is a line of faults.jsonl: a fault, its undo, or a message.
type Mark struct {
	At    time.Duration `json:"at_ns"`
	What  string        `json:"what"`            // do: the fault begins; undo: its undo begins; undone: the undo has ended; say: a message
	N     int           `json:"n,omitempty"`     // number of the fault, the same in do, undo and undone
	Fault *Fault        `json:"fault,omitempty"` // do, undo: the fault
	Text  string        `json:"text,omitempty"`  // say: the message
	Step  int           `json:"step,omitempty"`  // say: the message announces this step, counted from 1
	Ended bool          `json:"ended,omitempty"` // say: from here on, no fault is injected
}

// Sample is the observed state of the cluster at one time.
type Sample struct {
	At     time.Duration     `json:"at_ns"`
	Epoch  uint32            `json:"epoch"`
	Up     []int             `json:"up"`
	In     []int             `json:"in"`
	PGs    map[string]string `json:"pgs,omitempty"` // by PG: its state, as its primary reports it; unknown if the primary does not run or no state was reported
	Health []string          `json:"health,omitempty"`
	Leader string            `json:"leader,omitempty"` // the leading monitor; empty if no monitor answers
}

// PGState returns the state of a PG. With the methods below, it makes a sample a scenario.State.
func (s *Sample) PGState(pg string) string { return s.PGs[pg] }

// PGStates returns the states of all PGs.
func (s *Sample) PGStates() iter.Seq[string] { return maps.Values(s.PGs) }

// IsUp reports whether an OSD is up.
func (s *Sample) IsUp(osd int) bool { return slices.Contains(s.Up, osd) }

// IsIn reports whether an OSD is in.
func (s *Sample) IsIn(osd int) bool { return slices.Contains(s.In, osd) }

// HealthCodes returns the codes of the health, which is known if a monitor leads.
func (s *Sample) HealthCodes() (codes []string, known bool) { return s.Health, s.Leader != "" }

// equalExceptTime reports whether two samples are equal, apart from their times.
func (s *Sample) equalExceptTime(o *Sample) bool {
	a, b := *s, *o
	a.At, b.At = 0, 0
	x, _ := json.Marshal(a)
	y, _ := json.Marshal(b)
	return bytes.Equal(x, y)
}

// Facts are what a run found out, besides its history, faults and samples. Durations are counted from the start of the
// clients.
type Facts struct {
	Scenario     string            `json:"scenario"`
	Target       string            `json:"target"`
	Seed         uint64            `json:"seed"`
	Version      string            `json:"version,omitempty"`
	Source       string            `json:"source,omitempty"` // the revision that this program was built from
	Image        *Image            `json:"image,omitempty"`  // image that the daemons run, if they are in containers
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

// Image is the container image that the daemons run. It may have been built at any time, from other sources than this
// program.
type Image struct {
	Name     string `json:"name"`
	ID       string `json:"id"`
	Revision string `json:"revision"` // source revision, from the image's label; empty or "unknown" if the build did not set it
}

// imageWarning returns a warning if the daemons may be built from other sources than this program, and "" otherwise.
func (f *Facts) imageWarning() string {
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

// Report is report.json.
type Report struct {
	Facts   Facts    `json:"facts"`
	Verdict *Verdict `json:"verdict"`
}

// Record is everything in a run's folder that the judges look at.
type Record struct {
	Scenario *scenario.Scenario
	Facts    Facts
	Ops      []Op
	Marks    []Mark
	Samples  []Sample
}

// ReadRecord reads a run's folder. The second result is the verdict that the run itself wrote.
func ReadRecord(folder string) (*Record, *Verdict, error) {
	text, err := os.ReadFile(filepath.Join(folder, scenarioFile))
	if err != nil {
		return nil, nil, fmt.Errorf("not the folder of a run: %w", err)
	}
	r := &Record{}
	if r.Scenario, err = scenario.Parse(filepath.Join(folder, scenarioFile), text); err != nil {
		return nil, nil, err
	}
	report, err := ReadReport(folder)
	if err != nil {
		return nil, nil, err
	}
	r.Facts = report.Facts
	if r.Ops, err = readLines[Op](filepath.Join(folder, historyFile)); err != nil {
		return nil, nil, err
	}
	if r.Marks, err = readLines[Mark](filepath.Join(folder, faultsFile)); err != nil {
		return nil, nil, err
	}
	if r.Samples, err = readLines[Sample](filepath.Join(folder, samplesFile)); err != nil {
		return nil, nil, err
	}
	for i := range r.Ops {
		if op := &r.Ops[i]; kinds[op.Kind] == 0 || outcomes[op.Outcome] == 0 && op.Outcome != outcomeUnchanged {
			return nil, nil, fmt.Errorf("%s:%d: kind %q, outcome %q: expected one of write, read, append, swap, remove and one of done, missing, differs, unknown, nothing",
				filepath.Join(folder, historyFile), i+1, op.Kind, op.Outcome)
		}
	}
	slices.SortStableFunc(r.Ops, func(a, b Op) int { return cmp.Compare(a.Begin, b.Begin) })
	return r, report.Verdict, nil
}

// ReadReport reads a run's report, and judges nothing.
func ReadReport(folder string) (*Report, error) {
	text, err := os.ReadFile(filepath.Join(folder, reportFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("%s: the run did not finish: %w", folder, err)
	}
	report := &Report{}
	if err == nil {
		err = json.Unmarshal(text, report)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(folder, reportFile), err)
	}
	return report, nil
}

// readLines reads a file of JSON lines.
func readLines[T any](path string) ([]T, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var all []T
	dec := json.NewDecoder(bufio.NewReader(f))
	for {
		var one T
		switch err := dec.Decode(&one); {
		case errors.Is(err, io.EOF):
			return all, nil
		case err != nil:
			return nil, fmt.Errorf("%s: after line %d: %w", path, len(all), err)
		}
		all = append(all, one)
	}
}

// jsonLines appends values to a file, as JSON lines. When write returns, other processes can read the line.
type jsonLines struct {
	mu   sync.Mutex
	file *os.File
	err  error
}

func createJSONLines(path string) (*jsonLines, error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY|os.O_APPEND, 0o644)
	return &jsonLines{file: f}, err
}

func (l *jsonLines) write(value any) {
	text, err := json.Marshal(value)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil {
		_, err = l.file.Write(append(text, '\n'))
	}
	l.err = errors.Join(l.err, err)
}

func (l *jsonLines) close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return errors.Join(l.err, l.file.Close())
}

func writeJSON(path string, value any) error {
	text, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(path, append(text, '\n'), 0o644)
}
