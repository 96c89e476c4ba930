package lab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"zeph/internal/disk/durable"
	"zeph/internal/net/cutgate"
)

// The lab's list of injected faults is a cutgate.Dir. The daemons make the partitions and delays in it themselves. The
// lab makes the other faults, and keeps their entries in step with its processes and its packet filter.

// FaultList returns the list of the lab's faults. To read it, use Faults.
func (l *Lab) FaultList() cutgate.Dir { return cutgate.Dir(filepath.Join(l.dir, "cuts")) }

// ForRun returns the same lab, for a chaos run: the faults that it injects are listed as the run's.
func (l *Lab) ForRun() *Lab { return &Lab{dir: l.dir, fsid: l.fsid, isForRun: true} }

// Faults returns the active faults. It does not wait for the lab's lock.
func (l *Lab) Faults() ([]cutgate.Fault, error) {
	s, err := l.load()
	if err != nil {
		return nil, err
	}
	all, err := l.FaultList().List()
	all = slices.DeleteFunc(all, func(f cutgate.Fault) bool { return !s.isInEffect(&f) })
	return append(all, s.unlistedCuts(all)...), err
}

// SyncFaults stores the corrections that Faults would make to the list, if there are any.
func (l *Lab) SyncFaults(ctx context.Context) error {
	s, err := l.load()
	if err != nil {
		return err
	}
	listed, _ := l.FaultList().List() // Faults reports any error
	hasLapsed := slices.ContainsFunc(listed, func(f cutgate.Fault) bool { return !s.isInEffect(&f) })
	if !hasLapsed && len(s.unlistedCuts(listed)) == 0 {
		return nil
	}
	return l.update(ctx, func(*state) error { return nil })
}

// Inject injects a fault into the process or disk of one daemon, and lists it. In contrast, Kill, Stop, Pause, Hang and
// Slow leave no trace of who has caused the failure.
func (l *Lab) Inject(ctx context.Context, f cutgate.Fault) (err error) {
	name := f.Side[0]
	switch f.Verb {
	case cutgate.Kill:
		err = l.Kill(ctx, name)
	case cutgate.Stop:
		err = l.Stop(ctx, name)
	case cutgate.Pause:
		err = l.Pause(ctx, name)
	case cutgate.Stick:
		err = l.Hang(ctx, name)
	case cutgate.Slow:
		err = l.Slow(ctx, name, f.Delay)
	default:
		err = fmt.Errorf("%s: expected a fault in a process or disk", f.Verb)
	}
	if err != nil {
		return err
	}
	f.OfRun = l.isForRun
	// A run has a journal of its own, so it continues even if the disk is full.
	if err := l.startFaults(f); err != nil && !l.isForRun {
		return fmt.Errorf("%v, but %s will not undo that, because it cannot be recorded: %w", f, cutgate.HealCommand, err)
	}
	return nil
}

// Undo ends one of the faults that Faults has returned, unless the gates make it. After a kill or stop, it starts the
// daemon, but does not wait until that is ready, which may take a quorum.
func (l *Lab) Undo(ctx context.Context, f cutgate.Fault) error {
	var started *Daemon
	err := l.update(ctx, func(s *state) error {
		listed, err := l.FaultList().List()
		if err != nil {
			return err
		}
		// Someone else may have ended the fault, and then stopped the daemon.
		i := slices.IndexFunc(listed, func(other cutgate.Fault) bool { return f.IsLike(&other) })
		if i < 0 {
			return nil
		}
		if f.IsNetwork() {
			s.Cuts = slices.DeleteFunc(s.Cuts, func(c Cut) bool { return c.isListedAs(&f) })
			return l.applyCuts(s)
		}
		d, err := s.find(f.Side[0])
		switch {
		case err != nil:
			return err
		case f.Verb == cutgate.Pause:
			return d.resume(ctx)
		case !f.EndsProcess():
			return d.releaseDisk(ctx)
		}
		if by := s.removed()[d.Name]; by != "" {
			return errors.Join(&NotMemberError{d.Name, by}, l.FaultList().End(listed[i:i+1]))
		}
		started = d
		return l.launch(s, d)
	})
	if err != nil || started == nil {
		return err
	}
	return l.awaitGate(ctx, started)
}

// awaitGate waits until a daemon that is starting obeys the list of faults.
func (l *Lab) awaitGate(ctx context.Context, d *Daemon) error {
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	for {
		ungated, err := l.FaultList().Ungated([]string{d.Name})
		switch {
		case len(ungated) == 0:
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
func (l *Lab) startFaults(faults ...cutgate.Fault) error {
	l.makeFaultList()
	return l.FaultList().Start(faults, cutgate.UntilHealed)
}

// makeFaultList creates the list's directory. It ignores errors, because daemons must start even on a full disk.
func (l *Lab) makeFaultList() { _ = durable.MkdirAll(string(l.FaultList()), 0o755) }

// noteStart ends the kill or stop of a daemon that is about to start. Later, readers could see the new process first, and
// log the end twice.
func (l *Lab) noteStart(d *Daemon) {
	listed, _ := l.FaultList().List()
	listed = slices.DeleteFunc(listed, func(f cutgate.Fault) bool { return !f.EndsProcess() || f.Side[0] != d.Name })
	if len(listed) > 0 {
		_ = l.FaultList().End(listed) // the fault lapses anyway
	}
}

// isInEffect reports whether a listed fault still holds, as far as the lab makes it.
func (s *state) isInEffect(f *cutgate.Fault) bool {
	if f.IsNetwork() {
		return f.IsGated() || slices.ContainsFunc(s.Cuts, func(c Cut) bool { return c.isListedAs(f) })
	}
	d, err := s.find(f.Side[0])
	switch {
	case err != nil:
		return false
	case f.EndsProcess():
		return d.Pid == 0
	case f.Verb == cutgate.Pause:
		return d.currentState() == Paused
	}
	return !d.hasExited() && d.isDiskHeld()
}

// unlistedCuts returns the faults for the entries of s.Cuts that a list is missing.
func (s *state) unlistedCuts(listed []cutgate.Fault) (missing []cutgate.Fault) {
	for _, c := range s.Cuts {
		if !slices.ContainsFunc(slices.Concat(listed, missing), func(f cutgate.Fault) bool { return c.isListedAs(&f) }) {
			missing = append(missing, c.fault(s.supportsCuts()))
		}
	}
	return missing
}

// syncFaults brings the list up to date with the lab's state. It ignores errors, because a lab must remain controllable
// on a full disk, and Faults corrects what it reads.
func (l *Lab) syncFaults(s *state) {
	if !s.supportsCuts() && len(s.Cuts) > 0 {
		l.adoptCuts(s)
	}
	_ = l.FaultList().Settle()
	listed, _ := l.FaultList().List()
	missing := s.unlistedCuts(listed)
	for i := range missing {
		missing[i].OfRun = l.isForRun
	}
	if len(missing) > 0 {
		_ = l.startFaults(missing...)
	}
	if ended := slices.DeleteFunc(listed, func(f cutgate.Fault) bool { return s.isInEffect(&f) }); len(ended) > 0 {
		_ = l.FaultList().End(ended)
	}
}

// adoptCuts moves the partitions that release 0.12 has stored in lab.json, and in a file for each daemon, to the list.
func (l *Lab) adoptCuts(s *state) {
	if l.startFaults(s.unlistedCuts(nil)...) != nil {
		return
	}
	s.Cuts = nil
	for _, d := range s.Daemons {
		os.Remove(filepath.Join(string(l.FaultList()), d.Name))
	}
}

// NeedsFilter reports whether only a packet filter can make the cut.
func (c Cut) NeedsFilter() bool {
	return c.Refuse || c.Large || c.Port != "" || c.Queue > 0 || c.Loss > 0
}

// fault returns the cut's entry in the list.
func (c Cut) fault(byFilter bool) cutgate.Fault {
	f := cutgate.Fault{Verb: cutgate.Cut, Side: []string{c.Daemon}, From: c.From, Way: string(c.Direction)}
	if byFilter {
		f.Filter = c.String()
	}
	switch {
	case c.Queue > 0:
		f.Verb = cutgate.Delay
	case c.Loss > 0 || c.Large || c.Port != "":
		f.Verb = cutgate.Drop
	case c.Refuse:
		f.Verb = cutgate.Refuse
	}
	return f
}

func (c Cut) isListedAs(f *cutgate.Fault) bool {
	own := c.fault(f.Filter != "")
	own.OfRun = f.OfRun
	return own.IsLike(f)
}

// cutAtGates is Cut for a lab without a packet filter.
func (l *Lab) cutAtGates(c Cut) error {
	if c.NeedsFilter() {
		return fmt.Errorf("%s: %w", l.dir, ErrNoCuts)
	}
	f := c.fault(false)
	f.OfRun = l.isForRun
	return l.startFaults(f)
}

// healAtGates undoes cutAtGates.
func (l *Lab) healAtGates(c Cut) error {
	listed, err := l.FaultList().List()
	if err != nil {
		return err
	}
	return l.FaultList().End(slices.DeleteFunc(listed, func(f cutgate.Fault) bool {
		return !c.isListedAs(&f) || f.OfRun != l.isForRun || !f.Until.IsZero()
	}))
}

// endGatedFaults ends all faults that the gates make.
func (l *Lab) endGatedFaults() error {
	listed, err := l.FaultList().List()
	if errors.Is(err, cutgate.ErrCorrupt) {
		return l.FaultList().Clear()
	}
	return errors.Join(err, l.FaultList().End(slices.DeleteFunc(listed, func(f cutgate.Fault) bool { return !f.IsGated() })))
}
