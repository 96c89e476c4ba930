package lab

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"zeph/internal/disk/durable"
	"zeph/internal/fault"
)

// The lab's faults are in a fault.Dir. The daemons make the partitions and delays in it themselves. The lab makes the
// faults in processes and disks, and generates the rules of its packet filter from the list.

// FaultList returns the list of the lab's faults. To read it, use Faults.
func (l *Lab) FaultList() fault.Dir { return FaultListIn(l.dir) }

// FaultListIn returns the list of the lab in a directory, which need not exist.
func FaultListIn(dir string) fault.Dir { return fault.Dir(filepath.Join(dir, "cuts")) }

// Faults returns the active faults. It does not wait for the lab's lock.
func (l *Lab) Faults() ([]fault.Fault, error) {
	s, err := l.load()
	if err != nil {
		return nil, err
	}
	all, err := l.FaultList().List()
	return fault.Matching(all, s.isInEffect), err
}

// SettleFaults records the ends of the faults that Faults leaves out, if there are any.
func (l *Lab) SettleFaults(ctx context.Context) error {
	s, err := l.load()
	if err != nil {
		return err
	}
	listed, _ := l.FaultList().List() // Faults reports any error
	if len(fault.Matching(listed, s.isInEffect)) == len(listed) && len(s.OldCuts) == 0 {
		return nil
	}
	return l.update(ctx, func(*state) error { return nil })
}

// endLapsedFaults records the ends of the faults whose effect is gone. It ignores errors, because a lab must remain
// controllable on a full disk, and Faults corrects what it reads.
func (l *Lab) endLapsedFaults(s *state) {
	_ = l.FaultList().EndAll(func(f *fault.Fault) bool { return !s.isInEffect(f) })
}

// isInEffect reports whether a listed fault still holds.
func (s *state) isInEffect(f *fault.Fault) bool {
	if f.IsNetwork() {
		return true
	}
	d, err := s.find(f.Daemon())
	switch {
	case err != nil:
		return false
	case f.EndsProcess():
		return d.Pid == 0
	case f.Verb == fault.Pause:
		return d.currentState() == Paused
	}
	return !d.hasExited() && d.isDiskHeld()
}

// Inject makes and lists a fault in the packet filter, or in the process or disk of one daemon. In contrast, Kill,
// Stop, Pause, Hang and Slow leave no trace of who has caused the failure.
func (l *Lab) Inject(ctx context.Context, f fault.Fault) (err error) {
	switch {
	case f.IsFiltered():
		return l.update(ctx, func(s *state) error { return l.addToFilter(s, f) })
	case f.Verb == fault.Kill:
		err = l.Kill(ctx, f.Daemon())
	case f.Verb == fault.Stop:
		err = l.Stop(ctx, f.Daemon())
	case f.Verb == fault.Pause:
		err = l.Pause(ctx, f.Daemon())
	case f.Verb == fault.Stick:
		err = l.Hang(ctx, f.Daemon())
	case f.Verb == fault.Slow:
		err = l.Slow(ctx, f.Daemon(), f.Delay)
	default:
		err = fmt.Errorf("%s: expected a fault in the packet filter, a process or a disk", f.Verb)
	}
	if err != nil {
		return err
	}
	return f.Unrecorded(l.startFaults(f))
}

// Undo undoes Inject, if the fault is still active. A run's fault need not be listed, and its Undo waits until a daemon
// that it starts is ready. Otherwise Undo does not wait for that, which may take a quorum.
func (l *Lab) Undo(ctx context.Context, f fault.Fault) error {
	var started *Daemon
	err := l.update(ctx, func(s *state) error {
		if f.IsNetwork() {
			return errors.Join(l.FaultList().End([]fault.Fault{f}), l.applyFilter(s))
		}
		if !f.OfRun { // someone else may have ended the fault, and then stopped the daemon
			if listed, err := l.FaultList().List(); len(fault.Matching(listed, f.IsLike)) == 0 {
				return err
			}
		}
		d, err := s.find(f.Daemon())
		switch {
		case err != nil:
			return err
		case f.Verb == fault.Pause && d.currentState() == Paused:
			return l.resume(ctx, d)
		case (f.Verb == fault.Slow || f.Verb == fault.Stick) && d.isDiskHeld():
			return d.releaseDisk(ctx)
		case !f.EndsProcess() || !d.hasExited():
			return nil
		}
		if by := s.removed()[d.Name]; by != "" {
			return errors.Join(&NotMemberError{d.Name, by}, l.FaultList().End([]fault.Fault{f}))
		}
		started = d
		return l.launch(s, d)
	})
	switch {
	case err != nil || started == nil:
		return err
	case f.OfRun:
		return l.awaitStarted(ctx, started)
	}
	return l.awaitGate(ctx, started)
}

// awaitGate waits until a daemon that is starting obeys the list of faults, or is ready without a gate.
func (l *Lab) awaitGate(ctx context.Context, d *Daemon) error {
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	for {
		ungated, err := l.FaultList().Ungated([]string{d.Name})
		switch {
		case len(ungated) == 0 || d.isReady():
			return err
		case d.hasExited():
			return fmt.Errorf("%s exited before it was ready: %s", d.Name, d.logTail())
		}
		if err := Sleep(ctx, pollInterval); err != nil {
			return fmt.Errorf("%s is still starting: %w", d.Name, err)
		}
	}
}

// startFaults adds faults that do not expire to the list.
func (l *Lab) startFaults(faults ...fault.Fault) error {
	l.makeFaultList()
	return l.FaultList().Start(faults, fault.UntilHealed)
}

// makeFaultList creates the list's directory. It ignores errors, because daemons must start even on a full disk.
func (l *Lab) makeFaultList() { _ = durable.MkdirAll(string(l.FaultList()), 0o755) }

// noteRunning ends the kill, stop or pause of a daemon that is about to run again. Later, readers could see the daemon
// first, and log the end twice.
func (l *Lab) noteRunning(d *Daemon) {
	_ = l.FaultList().EndAll(func(f *fault.Fault) bool { // the fault lapses anyway
		return f.Daemon() == d.Name && (f.EndsProcess() || f.Verb == fault.Pause)
	})
}

// endFaults ends the listed faults that match. It removes a list that is corrupt.
func (l *Lab) endFaults(matches func(*fault.Fault) bool) error {
	err := l.FaultList().EndAll(matches)
	if errors.Is(err, fault.ErrCorrupt) {
		return l.FaultList().Clear()
	}
	return err
}
