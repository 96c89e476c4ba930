package faults

import (
	"context"
	"errors"
	"slices"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/cause"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/deployment"
)

// An injection can fail because of the run or its tools, which says nothing about the cluster. But it can also be the
// only sign that a daemon has crashed, because the fault then excuses that daemon for being down.

// recordFailure records that a fault could not be injected. wasEnded is the result of isEndedByAnother from before the
// attempt.
func (tr *tracker) recordFailure(m record.Mark, err error, wasEnded bool) {
	if !tr.blamesDaemon(m, err, wasEnded) {
		err = cause.Errorf(record.NotInjected, "%v", err)
		tr.mu.Lock()
		tr.notInjected[m.N] = true
		tr.mu.Unlock()
	}
	tr.journal.Fail("%s: %v", m.Fault.Action(), err)
}

// blamesDaemon reports whether a failed injection may show that the daemon has misbehaved.
func (tr *tracker) blamesDaemon(m record.Mark, err error, wasEnded bool) bool {
	switch {
	case errors.Is(err, lab.ErrKeptRunning), cause.Of(err) == record.Corrupt:
		return true
	case wasEnded:
		return false
	case isUndoneByRestart(m): // such a fault starts with a restart too, in which the daemon may have hung
		return !errors.Is(err, targets.ErrCannot)
	}
	daemons, _ := tr.target.Daemons(context.Background()) // without a list, there is no evidence
	hasExited := func(d deployment.Daemon) bool { return d.Name == m.Fault.Daemon() && d.State == deployment.Gone }
	return cause.Of(err) == record.Exited || slices.ContainsFunc(daemons, hasExited)
}

// isEndedByAnother reports whether another of the run's faults has killed or stopped a fault's daemon.
func (tr *tracker) isEndedByAnother(m record.Mark) bool {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	return slices.ContainsFunc(tr.active[m.Fault.Daemon()], func(other record.Mark) bool {
		return other.N != m.N && other.Fault.EndsProcess() && !tr.notInjected[other.N]
	})
}
