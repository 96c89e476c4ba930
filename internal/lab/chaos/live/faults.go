package live

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab/chaos/cause"
	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/deployment"
)

// faultChange is the journal's entry for a fault in a daemon.
type faultChange struct {
	Fault fault.Fault `json:"fault"`
	// Incarnation identifies the process that was hit. If the daemon has been started since, then someone else has undone
	// the fault, and the daemon's current state is their doing. It is cleared before the run starts the daemon itself.
	Incarnation string `json:"incarnation"`

	isActive bool // the fault has been injected, and its undo has not started
}

// UnmarshalJSON also understands the journals of releases up to 0.13, which have the fault's keys beside "incarnation".
func (e *faultChange) UnmarshalJSON(text []byte) error {
	var keys map[string]json.RawMessage
	if err := json.Unmarshal(text, &keys); err != nil {
		return err
	}
	if process, ok := keys["incarnation"]; ok {
		if err := json.Unmarshal(process, &e.Incarnation); err != nil {
			return err
		}
		delete(keys, "incarnation")
	}
	if text = keys["fault"]; text == nil {
		text, _ = json.Marshal(keys) // cannot fail: the values have been parsed
	}
	if err := json.Unmarshal(text, &e.Fault); err != nil {
		return err
	}
	if !slices.Contains(slices.Concat(commonVerbs, labVerbs), e.Fault.Verb) {
		return fmt.Errorf("this release cannot undo the fault %q", e.Fault.Verb)
	}
	e.Fault.OfRun = true
	return nil
}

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
func (c *Cluster) faults(match func(*faultChange) bool) []*faultChange {
	c.journal.mu.Lock()
	defer c.journal.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(c.journal.Faults), func(f *faultChange) bool { return !match(f) })
}

// stateOf returns the state into which the run's faults have put a daemon.
func (c *Cluster) stateOf(name string) deployment.State {
	state := deployment.Running
	for _, e := range c.faults(func(e *faultChange) bool { return e.Fault.Daemon() == name && e.isActive }) {
		switch {
		case e.Fault.Verb == fault.Pause || e.Fault.Power:
			state = deployment.Paused
		case e.Fault.EndsProcess():
			return deployment.Gone
		}
	}
	return state
}

// Inject injects a fault. A power loss needs no packet filter here: the process is frozen, so that its peers time out,
// and is killed just before it starts again.
func (c *Cluster) Inject(ctx context.Context, f fault.Fault) error {
	if err := c.Can(f.Verb); err != nil {
		return err
	}
	f.OfRun = true
	inject := c.injectWithJournal
	if f.IsGated() {
		inject = func(_ context.Context, f fault.Fault) error { return c.lease.Add(c.List(), f) }
	}
	if err := inject(ctx, f); err != nil {
		return err
	}
	c.touched.Store(f.Daemon(), true)
	return nil
}

func (c *Cluster) injectWithJournal(ctx context.Context, f fault.Fault) error {
	name := f.Daemon()
	defer c.lockDaemon(name)()
	before, err := c.Inspect(ctx, name)
	if err != nil {
		return err
	}
	isPausedByUs := before.State == deployment.Paused && c.stateOf(name) == deployment.Paused
	if before.State != deployment.Running && !isPausedByUs && !f.IsNetwork() {
		return cause.Errorf(record.Exited, "%s is not running", name)
	}
	entry, j := &faultChange{Fault: f, Incarnation: before.Incarnation}, c.journal
	forget := func() { j.Faults = without(j.Faults, entry) }
	if err := j.update(func() { j.Faults = append(j.Faults, entry) }); err != nil {
		j.note(forget)
		return err
	}
	if f.Power {
		f.Verb, f.Power = fault.Pause, false
	}
	ctx, cancel := uninterrupted(ctx)
	defer cancel()
	if err := c.Deployment.Inject(ctx, f); err != nil {
		if after, failure := c.Inspect(ctx, name); failure == nil && after == before && f.EndsProcess() {
			j.note(forget) // otherwise the undo would end the process
		}
		return err
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	entry.isActive = true
	return nil
}

// Undo undoes a fault if this run has injected it.
func (c *Cluster) Undo(ctx context.Context, f fault.Fault) error {
	f.OfRun = true
	if f.IsGated() {
		return c.lease.Remove(f)
	}
	same := c.faults(func(e *faultChange) bool { return f.IsLike(&e.Fault) && f.Power == e.Fault.Power })
	if len(same) == 0 {
		return nil
	}
	return c.undoFault(ctx, same[0])
}

// undoFaults undoes all faults. It does so in parallel, because an OSD is not ready until the monitors are.
func (c *Cluster) undoFaults(ctx context.Context) error {
	all := c.faults(func(*faultChange) bool { return true })
	return targets.InParallel(all, func(e *faultChange) error { return c.undoFault(ctx, e) })
}

// forgetIfShutDown drops the kills and stops from the journal if the user has stopped all other daemons. Starting the
// rest would go against that, and the cluster's next start includes them anyway.
func (c *Cluster) forgetIfShutDown(ctx context.Context) {
	ended := c.faults(func(e *faultChange) bool { return e.Fault.EndsProcess() })
	if len(ended) == 0 {
		return
	}
	daemons, _ := c.Deployment.Daemons(ctx) // without them, nothing is forgotten
	others := deployment.NamesOf(daemons)
	for _, e := range ended {
		others = fault.Without(others, e.Fault.Daemon())
	}
	mayRun := func(name string) bool {
		d, _ := c.Inspect(ctx, name)
		return d.State != deployment.Gone
	}
	if len(others) == 0 || slices.ContainsFunc(others, mayRun) {
		return
	}
	for _, e := range ended {
		if !mayRun(e.Fault.Daemon()) {
			c.journal.note(func() { c.journal.Faults = without(c.journal.Faults, e) })
		}
	}
}

// undoFault undoes a fault completely even if ctx is canceled, because the checkers count it as undone from then on.
func (c *Cluster) undoFault(ctx context.Context, e *faultChange) error {
	f := e.Fault
	defer c.lockDaemon(f.Daemon())()
	ctx, cancel := uninterrupted(ctx)
	defer cancel()
	now, err := c.Inspect(ctx, f.Daemon())
	isRestarted := e.Incarnation != "" && now.Incarnation != "" && now.Incarnation != e.Incarnation
	switch {
	case errors.Is(err, deployment.ErrRemoved):
		err = nil
	case err != nil:
	case f.IsNetwork(): // a partition outlasts restarts
		f.InFilter = true // early releases made a run's partitions there, and journaled them
		err = c.Deployment.Undo(ctx, f)
	case isRestarted:
	case f.EndsProcess():
		err = c.restart(ctx, e, now.State)
	case f.Verb != fault.Pause || now.State == deployment.Paused:
		err = c.Deployment.Undo(ctx, f)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", f.Daemon(), err)
	}
	c.journal.note(func() { c.journal.Faults = without(c.journal.Faults, e) })
	return nil
}

// restart undoes a kill or stop. If the process that was hit still exists, it ends that process first: it is either
// frozen by a power loss, or may still be shutting down after a crash of the run.
func (c *Cluster) restart(ctx context.Context, e *faultChange, state deployment.State) error {
	plain := e.Fault
	plain.Power = false
	if state != deployment.Gone && e.Incarnation != "" {
		if err := c.Deployment.Inject(ctx, plain); err != nil {
			if now, _ := c.Inspect(ctx, plain.Daemon()); now.State != deployment.Gone {
				return err
			}
		}
	}
	c.journal.note(func() { e.Incarnation, e.isActive = "", false })
	return c.Deployment.Undo(ctx, plain)
}
