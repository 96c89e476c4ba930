package faults

import (
	"context"
	"errors"
	"slices"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/cause"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
)

// An injection can fail because of the run or its tools, which says nothing about the cluster. But it can also be the
// only sign that a daemon has crashed, because the fault then excuses that daemon for being down.

// recordFailure records that a fault could not be injected. wasEnded is the result of isEndedByAnother from before the
// attempt.
func (in *injector) recordFailure(m record.Mark, err error, wasEnded bool) {
	if !in.blamesDaemon(m, err, wasEnded) {
		err = cause.Errorf(record.NotInjected, "%v", err)
		in.mu.Lock()
		in.notInjected[m.N] = true
		in.mu.Unlock()
	}
	in.journal.Fail("%v: %v", *m.Fault, err)
}

// blamesDaemon reports whether a failed injection may show that the daemon has misbehaved.
func (in *injector) blamesDaemon(m record.Mark, err error, wasEnded bool) bool {
	switch {
	case errors.Is(err, lab.ErrKeptRunning), cause.Of(err) == record.Corrupt:
		return true
	case wasEnded:
		return false
	case isUndoneByRestart(m): // such a fault starts with a restart too, in which the daemon may have hung
		return !errors.Is(err, targets.ErrCannot)
	}
	daemons, _ := in.target.Daemons(context.Background()) // without a list, there is no evidence
	hasExited := func(d targets.Daemon) bool { return d.Name == m.Fault.Daemon && d.State == targets.Gone }
	return cause.Of(err) == record.Exited || slices.ContainsFunc(daemons, hasExited)
}

// isEndedByAnother reports whether another of the run's faults has killed or stopped a fault's daemon.
func (in *injector) isEndedByAnother(m record.Mark) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.ContainsFunc(in.active[m.Fault.Daemon], func(other record.Mark) bool {
		endsProcess := other.Fault.Verb == "kill" || other.Fault.Verb == "stop"
		return other.N != m.N && endsProcess && !in.notInjected[other.N]
	})
}
