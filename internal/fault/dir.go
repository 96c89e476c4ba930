package fault

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// DirEnv is the environment variable from which daemons get their Dir.
const DirEnv = "ZEPH_FAULTS_DIR"

// Dir is the directory that holds the list of a cluster's faults. Several processes may change it at once.
type Dir string

// maxFaults bounds the list, which every daemon keeps reading.
const maxFaults = 1000

// List returns the active faults, oldest first.
func (d Dir) List() ([]Fault, error) {
	l, err := d.read()
	return l.active, err
}

// Events returns the latest starts and ends of faults, oldest first. A hidden fault has both only once it has ended.
func (d Dir) Events() ([]Event, error) {
	l, err := d.read()
	return l.events, err
}

// History returns the active faults, and the latest ones that have ended since Clear.
func (d Dir) History() (active []Fault, ended []Ended, err error) {
	l, err := d.read()
	l.noteExits()
	return l.active, l.ended, err
}

// Start adds faults that last for the given time, which may be UntilHealed; see also Fault.Replaces. For a fault that
// the gates do not make, it only records what the caller has done.
func (d Dir) Start(faults []Fault, duration time.Duration) error {
	return d.change(func(l *ledger) error {
		for _, f := range faults {
			if err := l.prepare(&f, duration); err != nil {
				return err
			}
			if !f.IsNetwork() {
				f.Incarnation, _ = d.stamp(started, f.Daemon()) // 0 if it is unknown
			}
			l.endAll(f.Replaces, "replaced")
			l.start(f)
		}
		return nil
	})
}

// Renew replaces the leased faults of the chaos run that is in progress. They last for the given time.
func (d Dir) Renew(faults []Fault, lease time.Duration) error {
	return d.change(func(l *ledger) error {
		faults := slices.Clone(faults)
		for i := range faults {
			faults[i].OfRun = true
			if err := l.prepare(&faults[i], lease); err != nil {
				return err
			}
		}
		l.endAll(func(old *Fault) bool {
			isLeased := old.OfRun && !old.Until.IsZero()
			return isLeased && !slices.ContainsFunc(faults, func(f Fault) bool { return f.IsLike(old) })
		}, healed)
		for _, f := range faults {
			i := slices.IndexFunc(l.active, func(old Fault) bool { return f.IsLike(&old) && !old.Until.IsZero() })
			if i < 0 {
				l.start(f)
			} else {
				l.active[i].Until = f.Until
			}
		}
		return nil
	})
}

// End ends faults that List has returned or Start was given, if they are still active. If the Side of a listed fault
// has been narrowed, it continues for the other daemons. For a fault that the gates do not make, End only records what
// the caller has done.
func (d Dir) End(faults []Fault) error {
	return d.change(func(l *ledger) error {
		for _, f := range faults {
			l.endPart(&f)
		}
		return nil
	})
}

// EndAll is End for the faults that match.
func (d Dir) EndAll(matches func(*Fault) bool) error {
	return d.change(func(l *ledger) error {
		l.endAll(matches, healed)
		return nil
	})
}

// Clear ends all faults, including the faults of a run, and starts a new history. It works on a full disk, and if a
// file is corrupt.
func (d Dir) Clear() error {
	err := d.change(func(l *ledger) error {
		l.endAll(func(*Fault) bool { return true }, healed)
		l.ended, l.isChanged = nil, l.isChanged || len(l.ended) > 0
		return nil
	})
	if err != nil {
		err = errors.Join(removeFile(d.file()), removeFile(d.historyFile()))
	}
	return errors.Join(err, removeFile(d.stepsFile()))
}

// change edits the list under a lock.
func (d Dir) change(edit func(*ledger) error) error {
	// With nothing to change, do not even create the lock: the disk may be full, or the directory missing.
	if l, err := d.read(); err == nil && len(l.active) == 0 && !l.isChanged {
		if err := edit(l); err != nil || !l.isChanged {
			return err
		}
	}
	unlock, err := lockFile(d.file() + ".lock")
	if err != nil {
		return err
	}
	defer unlock()
	l, err := d.read()
	if err != nil {
		return err
	}
	l.noteExits()
	if err := edit(l); err != nil {
		return err
	}
	// The gates of release 0.13 ignore a list that this release has written, and a fault ends when its effect does.
	l.endAll(func(f *Fault) bool { return f.IsGated() && slices.ContainsFunc(f.Side, d.isTooOld) },
		"its daemons run release 0.13, and cannot read the changed list")
	if len(l.active) > maxFaults {
		return fmt.Errorf("%d faults at once: expected at most %d", len(l.active), maxFaults)
	}
	return d.write(l)
}

// Settle stores the ends of the faults that have expired or lapsed. A kill has lapsed only while the daemon is seen to
// run, so without this, it would reappear if the daemon were stopped later.
func (d Dir) Settle() error {
	if l, err := d.read(); err != nil || !l.isChanged {
		return err
	}
	return d.change(func(*ledger) error { return nil })
}
