package live

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"zeph/internal/lab/chaos/cause"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
)

// fault is the journal's entry for a fault in a daemon.
type fault struct {
	targets.Fault
	// Incarnation identifies the process that was hit. If the daemon has been started since, then someone else has undone
	// the fault, and the daemon's current state is their doing. It is cleared before the run starts the daemon itself.
	Incarnation string `json:"incarnation"`

	isActive bool // the fault has been injected, and its undo has not started
}

func endsProcess(f targets.Fault) bool { return f.Verb == "kill" || f.Verb == "stop" }

// actionTimeout limits a single change to a daemon or to the cluster.
const actionTimeout = time.Minute

// uninterrupted returns the context for a change. Ctrl-C does not cancel it, because an abandoned change could still
// take effect after the undo has found nothing to do.
func uninterrupted(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), actionTimeout)
}

// lockDaemon serializes the changes to one daemon.
func (c *Cluster) lockDaemon(name string) (unlock func()) {
	entry, _ := c.daemonLocks.LoadOrStore(name, new(sync.Mutex))
	mu := entry.(*sync.Mutex)
	mu.Lock()
	return mu.Unlock
}

// faults returns the journal's faults that match.
func (c *Cluster) faults(match func(*fault) bool) []*fault {
	c.journal.mu.Lock()
	defer c.journal.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(c.journal.Faults), func(f *fault) bool { return !match(f) })
}

// stateOf returns the state into which the run's faults have put a daemon.
func (c *Cluster) stateOf(name string) targets.State {
	state := targets.Running
	for _, f := range c.faults(func(f *fault) bool { return f.Daemon == name && f.isActive }) {
		switch {
		case f.Verb == "pause" || f.Power:
			state = targets.Paused
		case endsProcess(f.Fault):
			return targets.Gone
		}
	}
	return state
}

// Do injects a fault. A power loss needs no packet filter here: the process is frozen, so that its peers time out, and
// is killed just before it starts again.
func (c *Cluster) Do(ctx context.Context, f targets.Fault) error {
	if err := c.Can(f.Verb); err != nil {
		return err
	}
	if c.gates.handles(f.Verb) {
		return c.doAtGate(f)
	}
	defer c.lockDaemon(f.Daemon)()
	before, err := c.deployment.inspect(ctx, f.Daemon)
	if err != nil {
		return err
	}
	isPausedByUs := before.state == targets.Paused && c.stateOf(f.Daemon) == targets.Paused
	isNetworkFault := slices.Contains(targets.NetworkVerbs, f.Verb)
	if before.state != targets.Running && !isPausedByUs && !isNetworkFault {
		return cause.Errorf(record.Exited, "%s is not running", f.Daemon)
	}
	entry, j := &fault{Fault: f, Incarnation: before.incarnation}, c.journal
	forget := func() { j.Faults = without(j.Faults, entry) }
	if err := j.update(func() { j.Faults = append(j.Faults, entry) }); err != nil {
		j.note(forget)
		return err
	}
	if f.Power {
		f = targets.Fault{Verb: "pause", Daemon: f.Daemon}
	}
	ctx, cancel := uninterrupted(ctx)
	defer cancel()
	if err := c.deployment.do(ctx, f); err != nil {
		if after, failure := c.deployment.inspect(ctx, f.Daemon); failure == nil && after == before && endsProcess(f) {
			j.note(forget) // otherwise the undo would end the process
		}
		return err
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	entry.isActive = true
	c.touched.Store(f.Daemon, true)
	return nil
}

// Undo undoes a fault if this run has injected it.
func (c *Cluster) Undo(ctx context.Context, f targets.Fault) error {
	if c.gates.handles(f.Verb) {
		return c.gates.lease.Remove(f.String())
	}
	same := c.faults(func(entry *fault) bool { return entry.String() == f.String() })
	if len(same) == 0 {
		return nil
	}
	return c.undoFault(ctx, same[0])
}

// undoFaults undoes all faults. It does so in parallel, because an OSD is not ready until the monitors are.
func (c *Cluster) undoFaults(ctx context.Context) error {
	all := c.faults(func(*fault) bool { return true })
	return targets.InParallel(all, func(f *fault) error { return c.undoFault(ctx, f) })
}

// forgetIfShutDown drops the kills and stops from the journal if the user has stopped all other daemons. Starting the
// rest would go against that, and the cluster's next start includes them anyway.
func (c *Cluster) forgetIfShutDown(ctx context.Context) {
	ended := c.faults(func(f *fault) bool { return endsProcess(f.Fault) })
	others := slices.DeleteFunc(c.deployment.daemons(), func(name string) bool {
		return slices.ContainsFunc(ended, func(f *fault) bool { return f.Daemon == name })
	})
	mayRun := func(name string) bool {
		p, _ := c.deployment.inspect(ctx, name)
		return p.state != targets.Gone
	}
	if len(ended) == 0 || len(others) == 0 || slices.ContainsFunc(others, mayRun) {
		return
	}
	for _, f := range ended {
		if !mayRun(f.Daemon) {
			c.journal.note(func() { c.journal.Faults = without(c.journal.Faults, f) })
		}
	}
}

// undoFault undoes a fault completely even if ctx is canceled, because the checkers count it as undone from then on.
func (c *Cluster) undoFault(ctx context.Context, f *fault) error {
	defer c.lockDaemon(f.Daemon)()
	ctx, cancel := uninterrupted(ctx)
	defer cancel()
	now, err := c.deployment.inspect(ctx, f.Daemon)
	isRestarted := f.Incarnation != "" && now.incarnation != "" && now.incarnation != f.Incarnation
	switch {
	case errors.Is(err, errDaemonRemoved):
		err = nil
	case err != nil:
	case slices.Contains(targets.NetworkVerbs, f.Verb): // a partition outlasts restarts
		err = c.deployment.undo(ctx, f.Fault)
	case isRestarted:
	case endsProcess(f.Fault):
		err = c.restart(ctx, f, now.state)
	case f.Verb != "pause" || now.state == targets.Paused:
		err = c.deployment.undo(ctx, f.Fault)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", f.Daemon, err)
	}
	c.journal.note(func() { c.journal.Faults = without(c.journal.Faults, f) })
	return nil
}

// restart undoes a kill or stop. If the process that was hit still exists, it ends that process first: it is either
// frozen by a power loss, or may still be shutting down after a crash of the run.
func (c *Cluster) restart(ctx context.Context, f *fault, state targets.State) error {
	plain := targets.Fault{Verb: f.Verb, Daemon: f.Daemon}
	if state != targets.Gone && f.Incarnation != "" {
		if err := c.deployment.do(ctx, plain); err != nil {
			if now, _ := c.deployment.inspect(ctx, f.Daemon); now.state != targets.Gone {
				return err
			}
		}
	}
	c.journal.note(func() { f.Incarnation, f.isActive = "", false })
	return c.deployment.undo(ctx, plain)
}
