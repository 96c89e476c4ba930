package lab

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Keep supervises a running lab until ctx is done. It restarts daemons that exit unexpectedly, for example because the
// machine ran out of memory, and reports each restart in one line. Daemons that were stopped through a Lab method stay
// down.
//
// Keep returns ErrNotRunning if another process takes the lab down.
func (l *Lab) Keep(ctx context.Context, report func(line string)) error {
	k := &keeper{l: l, report: report, ends: make(map[string][]time.Time)}
	for Sleep(ctx, keepInterval) == nil {
		if err := k.check(ctx); err != nil && ctx.Err() == nil {
			return err
		}
	}
	return nil
}

const (
	keepInterval = 50 * pollInterval

	// A daemon that exits more than maxEnds times within endsWindow stays down, since another restart is unlikely to
	// help.
	maxEnds    = 3
	endsWindow = 10 * time.Minute
)

// keeper is the state of one call to Keep.
type keeper struct {
	l      *Lab
	report func(line string)
	ends   map[string][]time.Time // times of unexpected exits, by daemon name
	gaveUp bool                   // whether a daemon was left down because it exited too often
}

// check polls all daemons once.
func (k *keeper) check(ctx context.Context) error {
	s, err := k.l.load()
	if errors.Is(err, ErrNoLab) {
		return ErrNotRunning
	}
	if err != nil {
		return err
	}
	if slices.ContainsFunc(s.processes(), (*Daemon).endedByItself) {
		return k.l.update(ctx, func(s *state) error { // take the lock, since another process may be stopping the lab
			for _, d := range s.processes() {
				if d.endedByItself() {
					k.restart(s, d)
				}
			}
			return nil
		})
	}
	switch {
	case len(s.running()) > 0:
	case slices.ContainsFunc(s.Daemons, func(d *Daemon) bool { return d.State == Stopped }):
		// No daemon is running and at least one was stopped deliberately, so another process has taken the lab down.
		return ErrNotRunning
	case k.gaveUp:
		return fmt.Errorf("%s: no daemon is running any more", k.l.dir)
	}
	return nil
}

// processes returns the daemons and the sidecars (the web UI and the S3 gateway).
func (s *state) processes() []*Daemon { return slices.Concat(s.Daemons, s.beside()) }

// endedByItself reports whether the process has exited without being stopped by a Lab method.
func (d *Daemon) endedByItself() bool { return d.Pid != 0 && d.hasExited() }

// restart restarts a daemon that exited unexpectedly, unless it has done so too often.
func (k *keeper) restart(s *state, d *Daemon) {
	now := time.Now()
	ends := slices.DeleteFunc(k.ends[d.Name], func(t time.Time) bool { return now.Sub(t) > endsWindow })
	k.ends[d.Name] = append(ends, now)
	d.setExited(Dead)
	if len(ends) == maxEnds {
		k.gaveUp = true
		k.report(fmt.Sprintf("%s exited unexpectedly %d times within %v and will not be restarted: %s", d.Name, maxEnds+1, endsWindow, d.logTail()))
		return
	}
	start := func() error { return k.l.launch(s, d) }
	switch d.Kind {
	case pageKind:
		start = func() error { return k.l.startPage(s, d.Addresses[0].hostPort()) }
	case s3Kind:
		start = func() error { return k.l.startS3(s, d.Addresses[0].hostPort(), s.S3.ACLs, waitForCluster()...) }
	}
	if err := start(); err != nil {
		k.report(fmt.Sprintf("%s exited unexpectedly and cannot be restarted: %v", d.Name, err))
		return
	}
	k.report(fmt.Sprintf("%s exited unexpectedly and was restarted; its log: %s", d.Name, d.Log()))
}
