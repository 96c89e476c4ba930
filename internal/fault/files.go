package fault

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"
)

func (d Dir) file() string        { return filepath.Join(string(d), "faults.json") }
func (d Dir) historyFile() string { return filepath.Join(string(d), "injected.json") }
func (d Dir) stepsFile() string   { return filepath.Join(string(d), "steps.json") }

// history is the content of injected.json.
type history struct {
	Events []Event `json:"events,omitempty"`
	Ended  []Ended `json:"ended,omitempty"`

	Active []Fault `json:"faults,omitempty"` // only from release 0.13: the faults that the gates do not make
}

// ErrCorrupt means that a file of a Dir cannot be parsed. Its faults then do not apply, and Clear removes it.
var ErrCorrupt = errors.New("the file is corrupt, so its faults do not apply; to remove it: " + HealCommand)

// read returns the current list. After an error, the ledger is empty.
func (d Dir) read() (*ledger, error) {
	l := &ledger{now: time.Now()}
	past, errHistory := parseFile(d.historyFile(), parseHistory)
	active, errActive := parseFile(d.file(), parseFaults)
	if err := errors.Join(errActive, errHistory); err != nil {
		return l, err
	}
	for _, old := range past.Active {
		if !slices.ContainsFunc(active, func(f Fault) bool { return f.IsPartOf(&old) }) {
			active = append(active, old)
		}
	}
	slices.SortStableFunc(active, func(a, b Fault) int { return a.Since.Compare(b.Since) })
	l.active, l.events, l.ended = active, past.Events, past.Ended
	l.endLapsed(d)
	return l, nil
}

// readFile returns nothing for a file that is missing.
func readFile(name string) ([]byte, error) {
	if isMissing(name) {
		return nil, nil
	}
	text, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return text, err
}

// parseFile returns the zero value for a file that is missing or, as after a power failure, empty.
func parseFile[T any](name string, parse func([]byte) (T, error)) (content T, err error) {
	text, err := readFile(name)
	if err != nil || len(text) == 0 {
		return content, err
	}
	if content, err = parse(text); err != nil {
		return content, fmt.Errorf("%s: %v: %w", name, err, ErrCorrupt)
	}
	return content, nil
}

func parseFaults(text []byte) (all []Fault, err error) {
	if err := json.Unmarshal(text, &all); err != nil {
		return nil, err
	}
	if err := checkAll(all); err != nil {
		return nil, err
	}
	return all, nil
}

func parseHistory(text []byte) (h history, err error) {
	if err := json.Unmarshal(text, &h); err != nil {
		return history{}, err
	}
	err = checkAll(h.Active)
	for i := range h.Ended {
		err = errors.Join(err, h.Ended[i].Fault.check())
	}
	if err != nil {
		return history{}, err
	}
	return h, nil
}

func checkAll(faults []Fault) (err error) {
	for i := range faults {
		err = errors.Join(err, faults[i].check())
	}
	return err
}

// write stores the list. Ending all faults works on a full disk, at the cost of the history.
func (d Dir) write(l *ledger) (err error) {
	if len(l.active) == 0 {
		err = removeFile(d.file())
	} else {
		err = replaceFile(d.file(), l.active)
	}
	if err != nil || !l.isChanged {
		return err
	}
	if replaceFile(d.historyFile(), history{Events: l.events, Ended: l.ended}) != nil {
		return removeFile(d.historyFile())
	}
	return nil
}

// replaceFile does not sync, because a busy disk would postpone the fault, and faults need not survive a power failure.
func replaceFile(name string, content any) error {
	text, err := json.Marshal(content)
	if err != nil {
		return err
	}
	if err := os.WriteFile(name+".new", text, 0o644); err != nil {
		return err
	}
	return os.Rename(name+".new", name)
}

func removeFile(name string) error {
	if err := os.Remove(name); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// ReadSteps decodes the web UI's steps into the value that steps points to. It leaves that alone if there are none.
func (d Dir) ReadSteps(steps any) error {
	text, err := readFile(d.stepsFile())
	if err != nil || len(text) == 0 {
		return err
	}
	if err := json.Unmarshal(text, steps); err != nil {
		return fmt.Errorf("%s: %w; remove that file to record new steps", d.stepsFile(), err)
	}
	return nil
}

// EditSteps calls ReadSteps, and stores what edit makes of the steps. Several servers may do so at once.
func (d Dir) EditSteps(steps any, edit func()) error {
	unlock, err := lockFile(d.file() + ".lock")
	if err != nil {
		return err
	}
	defer unlock()
	if err := d.ReadSteps(steps); err != nil {
		return err
	}
	edit()
	return replaceFile(d.stepsFile(), steps)
}
