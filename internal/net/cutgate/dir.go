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

// DirEnv is the environment variable that holds the Dir of a cluster that is not a lab.
const DirEnv = "ZEPH_FAULTS_DIR"

// Dir is the directory that holds a cluster's faults. Several processes may change it at once.
type Dir string

// maxFaults bounds the file, which every daemon keeps reading.
const maxFaults = 1000

func (d Dir) file() string { return filepath.Join(string(d), "faults.json") }

// List returns the faults that have not expired.
func (d Dir) List() ([]Fault, error) {
	text, err := os.ReadFile(d.file())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	all, err := parseFaults(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", d.file(), err)
	}
	now := time.Now()
	return slices.DeleteFunc(all, func(f Fault) bool { return !f.Until.After(now) }), nil
}

// ErrCorrupt means that the file of faults cannot be parsed. Daemons then apply none, and Clear removes the file.
var ErrCorrupt = errors.New("the file is corrupt, so no fault applies; to remove it: zeph chaos heal")

func parseFaults(text []byte) (all []Fault, err error) {
	if len(text) == 0 { // the file is not synced, so a power failure may empty it
		return nil, nil
	}
	err = json.Unmarshal(text, &all)
	for i := 0; err == nil && i < len(all); i++ {
		err = all[i].validate()
	}
	if err != nil {
		return nil, fmt.Errorf("%v: %w", err, ErrCorrupt)
	}
	return all, nil
}

// Start starts faults that last for the given time. One that is already active gets the new expiry.
func (d Dir) Start(faults []Fault, duration time.Duration) error {
	return d.change(func(all []Fault) ([]Fault, error) { return add(all, faults, duration) })
}

// Renew replaces all faults of the chaos run that is in progress. They last for the given time.
func (d Dir) Renew(faults []Fault, lease time.Duration) error {
	faults = slices.Clone(faults)
	for i := range faults {
		faults[i].OfRun = true
	}
	return d.change(func(all []Fault) ([]Fault, error) {
		return add(slices.DeleteFunc(all, func(f Fault) bool { return f.OfRun }), faults, lease)
	})
}

func add(all, faults []Fault, duration time.Duration) ([]Fault, error) {
	for _, f := range faults {
		if duration <= 0 {
			return nil, fmt.Errorf("duration %v: expected a positive duration", duration)
		}
		if err := f.validate(); err != nil {
			return nil, err
		}
		f.Until = time.Now().Add(duration)
		all = append(slices.DeleteFunc(all, func(old Fault) bool { return old.isLike(&f) }), f)
	}
	if len(all) > maxFaults {
		return nil, fmt.Errorf("%d network faults at once: expected at most %d", len(all), maxFaults)
	}
	return all, nil
}

// Heal takes the given daemons, or all if none are given, out of the side of every fault, and returns what it has
// healed. It leaves the faults of a run alone, because the run would renew them.
func (d Dir) Heal(daemons ...string) (healed []Fault, err error) {
	isChosen := func(name string) bool { return len(daemons) == 0 || slices.Contains(daemons, name) }
	err = d.change(func(all []Fault) ([]Fault, error) {
		for i := range all {
			part := all[i]
			part.Side = slices.DeleteFunc(slices.Clone(part.Side), func(name string) bool { return !isChosen(name) })
			if !part.OfRun && len(part.Side) > 0 {
				healed = append(healed, part)
				all[i].Side = slices.DeleteFunc(all[i].Side, isChosen)
			}
		}
		return slices.DeleteFunc(all, func(f Fault) bool { return len(f.Side) == 0 }), nil
	})
	if errors.Is(err, ErrCorrupt) && len(daemons) == 0 {
		return nil, d.Clear()
	}
	return healed, err
}

// End ends the faults that Start was given, if they are still active.
func (d Dir) End(faults []Fault) error {
	return d.change(func(all []Fault) ([]Fault, error) {
		for _, f := range faults {
			all = slices.DeleteFunc(all, func(old Fault) bool { return old.isLike(&f) })
		}
		return all, nil
	})
}

// Clear ends all faults, including the faults of a run. It works on a full disk.
func (d Dir) Clear() error {
	if err := os.Remove(d.file()); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// change edits the faults under a lock.
func (d Dir) change(edit func([]Fault) ([]Fault, error)) error {
	if _, err := os.Stat(d.file()); errors.Is(err, fs.ErrNotExist) {
		// With nothing to heal, do not even create the lock: the disk may be full, or the directory missing.
		if all, err := edit(nil); len(all) == 0 {
			return err
		}
	}
	unlock, err := lockFile(d.file() + ".lock")
	if err != nil {
		return err
	}
	defer unlock()
	all, err := d.List()
	if err != nil {
		return err
	}
	if all, err = edit(all); err != nil {
		return err
	}
	if len(all) == 0 {
		return d.Clear()
	}
	text, err := json.Marshal(all)
	if err != nil {
		return err
	}
	// No sync, because a busy disk would postpone the fault, and faults need not survive a power failure.
	if err := os.WriteFile(d.file()+".new", text, 0o644); err != nil {
		return err
	}
	return os.Rename(d.file()+".new", d.file())
}
