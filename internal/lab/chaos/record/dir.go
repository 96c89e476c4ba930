package record

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"zeph/internal/sim/scenario"
	"zeph/internal/text/textfile"
)

// The files in a run's directory. Their timestamps are relative to when the clients started.
const (
	ScenarioFile = "scenario.yaml"
	HistoryFile  = "history.jsonl" // one Op per line, in order of completion
	// One Mark per line. A Mark is written before each fault is injected, for each undo, and for each log message.
	FaultsFile  = "faults.jsonl"
	SamplesFile = "samples.jsonl" // one Sample per line: the cluster's state, whenever it changed
	ReportFile  = "report.json"
	TextFile    = "report.txt"
	PictureFile = "history.html" // HTML visualization of the history; Verify does not create it
	MapFile     = "map.json"
	LogsFolder  = "logs"
)

// Read reads a run's directory.
func Read(dir string) (*Record, error) {
	text, err := os.ReadFile(filepath.Join(dir, ScenarioFile))
	if err != nil {
		return nil, fmt.Errorf("not a run's directory: %w", err)
	}
	var report struct{ Facts Facts }
	if err := ReadReport(dir, &report); err != nil {
		return nil, err
	}
	r := &Record{Facts: report.Facts}
	if r.Scenario, err = scenario.ParseStored(filepath.Join(dir, ScenarioFile), text); err != nil {
		return nil, err
	}
	if r.Facts.Cluster != nil {
		r.Facts.Cluster.Bind(r.Scenario)
	}
	if r.Ops, err = ReadLines[Op](filepath.Join(dir, HistoryFile)); err != nil {
		return nil, err
	}
	if r.Marks, err = ReadLines[Mark](filepath.Join(dir, FaultsFile)); err != nil {
		return nil, err
	}
	if r.Samples, err = ReadLines[Sample](filepath.Join(dir, SamplesFile)); err != nil {
		return nil, err
	}
	for i := range r.Ops {
		if op := &r.Ops[i]; kinds[op.Kind] == 0 || (outcomes[op.Outcome] == 0 && op.Outcome != Unchanged) {
			return nil, fmt.Errorf("%s:%d: kind %q, outcome %q: expected one of write, read, append, swap, remove and one of done, missing, differs, unknown, nothing",
				filepath.Join(dir, HistoryFile), i+1, op.Kind, op.Outcome)
		}
	}
	slices.SortStableFunc(r.Ops, func(a, b Op) int { return cmp.Compare(a.Begin, b.Begin) })
	return r, nil
}

// ReadReport decodes a run's report. The report contains the run's Facts and, once the run has been checked, its
// verdict.
func ReadReport(dir string, into any) error {
	text, err := os.ReadFile(filepath.Join(dir, ReportFile))
	if errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("%s: the run did not finish: %w", dir, err)
	}
	if err == nil {
		err = json.Unmarshal(textfile.Decode(text), into)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", filepath.Join(dir, ReportFile), err)
	}
	return nil
}

// WriteReport writes or replaces a run's report.
func WriteReport(dir string, report any) error {
	text, err := json.MarshalIndent(report, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, ReportFile), append(text, '\n'), 0o644)
}
