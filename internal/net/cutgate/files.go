package cutgate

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

func (d Dir) file() string       { return filepath.Join(string(d), "faults.json") }
func (d Dir) recordFile() string { return filepath.Join(string(d), "injected.json") }

// record is the content of injected.json.
type record struct {
	Faults []Fault `json:"faults,omitempty"` // the ones that the gates do not make
	Events []Event `json:"events,omitempty"`
}

// never stands for a zero Fault.Until in faults.json, where daemons of release 0.13 require a time.
var never = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

// ErrCorrupt means that a file of a Dir cannot be parsed. Its faults then do not apply, and Clear removes it.
var ErrCorrupt = errors.New("the file is corrupt, so its faults do not apply; to remove it: " + HealCommand)

// read returns the current list. After an error, the ledger is empty.
func (d Dir) read() (*ledger, error) {
	l := &ledger{now: time.Now()}
	gated, errGated := d.readGated()
	rest, errRest := parseFile(d.recordFile(), parseRecord)
	if err := errors.Join(errGated, errRest); err != nil {
		return l, err
	}
	l.active, l.events = append(gated, rest.Faults...), rest.Events
	slices.SortStableFunc(l.active, func(a, b Fault) int { return a.Since.Compare(b.Since) })
	l.endLapsed(d.incarnationOf)
	return l, nil
}

// readGated returns the faults that the gates make, including the ones that have expired.
func (d Dir) readGated() ([]Fault, error) { return parseFile(d.file(), parseFaults) }

// parseFile returns the zero value for a file that is missing or, as after a power failure, empty.
func parseFile[T any](name string, parse func([]byte) (T, error)) (content T, err error) {
	if isMissing(name) {
		return content, nil
	}
	text, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return content, nil
	}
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
	for i := range all {
		f := &all[i]
		if err := f.normalize(); err != nil {
			return nil, err
		}
		if !f.IsGated() || f.Until.IsZero() {
			return nil, fmt.Errorf("%v: expected a partition or delay with an expiry", f)
		}
		if f.Until.Equal(never) {
			f.Until = time.Time{}
		}
	}
	return all, nil
}

func parseRecord(text []byte) (r record, err error) {
	if err := json.Unmarshal(text, &r); err != nil {
		return record{}, err
	}
	for i := range r.Faults {
		if err := r.Faults[i].normalize(); err != nil {
			return record{}, err
		}
	}
	return r, nil
}

// write stores the list. Ending all faults works on a full disk, at the cost of the events.
func (d Dir) write(l *ledger) error {
	var gated []Fault
	rest := record{Events: l.events}
	for _, f := range l.active {
		if !f.IsGated() {
			rest.Faults = append(rest.Faults, f)
			continue
		}
		if f.Until.IsZero() {
			f.Until = never
		}
		gated = append(gated, f)
	}
	var err error
	if len(gated) == 0 {
		err = removeFile(d.file())
	} else {
		err = replaceFile(d.file(), gated)
	}
	if err != nil || !l.isChanged {
		return err
	}
	if err = replaceFile(d.recordFile(), rest); err != nil && len(rest.Faults) == 0 {
		return removeFile(d.recordFile())
	}
	return err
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
