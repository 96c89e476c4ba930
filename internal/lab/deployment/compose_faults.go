package deployment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/deployment/engine"
)

// ReadyTimeout limits how long a daemon may take to start. It allows for a busy machine.
const ReadyTimeout = 2 * time.Minute

// Faults implements Deployment.
func (c *Compose) Faults(ctx context.Context) ([]fault.Fault, error) {
	listed, err := c.List().List()
	if err != nil || c.isInside || len(fault.Matching(listed, (*fault.Fault).IsNetwork)) == len(listed) {
		return listed, err
	}
	containers, err := c.Containers(ctx)
	if err != nil {
		return nil, err
	}
	isInEffect := func(f *fault.Fault) bool {
		return f.IsNetwork() || slices.ContainsFunc(containers, func(one Container) bool { return one.suffers(f) })
	}
	if lapsed := fault.Matching(listed, func(f *fault.Fault) bool { return !isInEffect(f) }); len(lapsed) > 0 {
		err = c.List().End(lapsed)
	}
	return fault.Matching(listed, isInEffect), err
}

// suffers reports whether a container is still as a fault has left it.
func (c *Container) suffers(f *fault.Fault) bool {
	id, startedAt, hasStart := strings.Cut(f.Container, " ")
	hasRestarted := hasStart && startedAt != c.State.StartedAt
	switch {
	case c.ID != id || hasRestarted:
		return false
	case f.EndsProcess():
		return !c.State.Running
	case f.Verb == fault.Pause:
		return c.State.Paused
	}
	return lab.Hold(f.Strace).Holds()
}

// Can implements Deployment.
func (c *Compose) Can(verb string) error {
	f := fault.Fault{Verb: verb}
	isDiskFault := verb == fault.Slow || verb == fault.Stick || verb == "rot"
	switch {
	case c.isOwn():
		return canFromHost(&f)
	case f.IsGated():
		return nil
	case isDiskFault:
		return errors.New("disk faults need strace and a capability that the containers do not have; use a lab: zeph lab up")
	case f.IsNetwork():
		return errors.New("refused connections need a packet filter, which the containers do not have; use a lab: " +
			"zeph lab up --cuts")
	case c.isInside:
		return fmt.Errorf("a container has no access to Docker, so it cannot %s a daemon: run this command on the host", verb)
	}
	return nil
}

func canFromHost(f *fault.Fault) error {
	switch {
	case f.Verb == fault.Delay || f.Verb == fault.Drop:
		return errors.Join(lab.CanDelay(), checkBridgeFilter())
	case f.IsNetwork():
		return cmp.Or(lab.CanCut(""), checkBridgeFilter())
	case f.Verb == fault.Slow || f.Verb == fault.Stick:
		return lab.CanHang()
	case f.Verb == "rot" && os.Getuid() != 0:
		return errors.New("container volumes belong to root: run this as root")
	}
	return nil
}

// Inject implements Deployment.
func (c *Compose) Inject(ctx context.Context, f fault.Fault) error {
	if err := c.Can(f.Verb); err != nil {
		return err
	}
	if f.IsNetwork() {
		return c.queues.add(f, "", func(f fault.Fault) error {
			return cmp.Or(c.List().Start([]fault.Fault{f}, fault.UntilHealed), c.RefreshFilter(ctx))
		})
	}
	victim, err := c.inspectOne(ctx, f.Daemon(), "")
	if err != nil {
		return err
	}
	if f.Verb == "rot" {
		return rot(f, victim.HostDir("/data"))
	}
	f.Container = victim.ID + " " + victim.State.StartedAt
	switch {
	case !victim.State.Running:
		err = fmt.Errorf("%s is not running in %v", f.Daemon(), c)
	case f.EndsProcess():
		err = c.endProcess(ctx, victim, &f)
	case f.Verb == fault.Pause && victim.State.Paused:
		err = fmt.Errorf("%s is already paused", f.Daemon())
	case f.Verb == fault.Pause:
		err = c.control(ctx, "pause", victim)
	case f.Verb == fault.Slow || f.Verb == fault.Stick:
		err = c.holdDisk(ctx, victim, &f)
	default:
		err = fmt.Errorf("%s: expected a fault in the packet filter, a process or a disk", f.Verb)
	}
	if err != nil {
		return err
	}
	return f.Unrecorded(c.List().Start([]fault.Fault{f}, fault.UntilHealed))
}

func (c *Compose) endProcess(ctx context.Context, victim *Container, f *fault.Fault) (err error) {
	switch {
	case !f.OfRun: // a run has checked all containers before it started
		if err := engine.CheckRestartable(ctx, &victim.Container); err != nil {
			return fmt.Errorf("%s: %w", f.Daemon(), err)
		}
	case f.Power:
		err = c.Inject(ctx, f.PowerCut())
	}
	if err == nil && c.isOwn() && victim.State.Paused { // some engines refuse to stop a paused container
		err = c.control(ctx, "unpause", victim)
	}
	if err != nil {
		return err
	}
	return c.control(ctx, f.Verb, victim)
}

// control runs an engine's command on a container.
func (c *Compose) control(ctx context.Context, command string, one *Container) error {
	return c.Change(func() error {
		_, err := engine.Docker(ctx, command, one.ID)
		return err
	})
}

// holdDisk hangs or slows down a container's disk, and sets f.Strace.
func (c *Compose) holdDisk(ctx context.Context, victim *Container, f *fault.Fault) error {
	if len(c.holds(f.Daemon())) > 0 {
		return fmt.Errorf("%s: its disk is already hung or slow", f.Daemon())
	}
	dir := victim.HostDir("/data")
	files, err := lab.DatabaseFiles(dir)
	if err != nil {
		return fmt.Errorf("%s: %w", f.Daemon(), err)
	}
	for i := range files { // strace needs the paths as they appear inside the container
		files[i] = "/data" + strings.TrimPrefix(files[i], dir)
	}
	messages := filepath.Join(c.ownDir, "strace."+f.Daemon())
	var hold lab.Hold
	if f.Verb == fault.Slow {
		hold, err = lab.SlowFiles(ctx, victim.State.Pid, files, messages, f.Delay)
	} else {
		hold, err = lab.HangFiles(ctx, victim.State.Pid, files, messages)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", f.Daemon(), err)
	}
	f.Strace = fault.Process(hold)
	return nil
}

// holds returns the faults that hold the disks of the given daemons, or of all if there are none.
func (c *Compose) holds(daemons ...string) []fault.Fault {
	listed, _ := c.List().List() // without the list, strace still exits with the daemon
	return fault.Matching(fault.Concerning(listed, daemons), func(f *fault.Fault) bool { return lab.Hold(f.Strace).Holds() })
}

func (c *Compose) releaseDisks(ctx context.Context, daemons ...string) (err error) {
	for _, f := range c.holds(daemons...) {
		err = errors.Join(err, lab.Hold(f.Strace).Release(ctx))
	}
	return err
}

// Undo implements Deployment.
func (c *Compose) Undo(ctx context.Context, f fault.Fault) error {
	forget := func() error { return c.List().End([]fault.Fault{f}) }
	switch {
	case c.isInside:
		return errors.New("a container has no access to Docker: run " + fault.HealCommand + " on the host")
	case f.IsNetwork():
		return c.queues.remove(f, func() error { return cmp.Or(forget(), c.RefreshFilter(ctx)) })
	case f.Verb == fault.Slow || f.Verb == fault.Stick:
		return errors.Join(c.releaseDisks(ctx, f.Daemon()), forget())
	case f.Power:
		if err := c.Undo(ctx, f.PowerCut()); err != nil {
			return err
		}
	}
	id, _, _ := strings.Cut(f.Container, " ")
	victim, err := c.inspectOne(ctx, f.Daemon(), id) // time may have passed since the fault was listed
	if err != nil {
		return err
	}
	f.Container = cmp.Or(f.Container, victim.ID)
	switch {
	case !victim.suffers(&f):
	case f.EndsProcess():
		err = cmp.Or(c.control(ctx, "start", victim), c.RefreshFilter(ctx))
	case f.Verb == fault.Pause:
		err = c.control(ctx, "unpause", victim)
	}
	if err != nil {
		return err
	}
	if !f.OfRun {
		return forget()
	}
	_ = forget() // a run has a journal of its own
	if !f.EndsProcess() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, ReadyTimeout)
	defer cancel()
	return engine.AwaitDaemon(ctx, victim.ID, f.Daemon())
}

// Release implements Deployment. It also works if the directory of OwnProject has been removed.
func (c *Compose) Release(ctx context.Context) error {
	if c.isInside {
		return c.List().Clear()
	}
	containers, err := c.Containers(ctx)
	for i := range containers {
		if containers[i].State.Paused && containers[i].Daemon != "" {
			err = errors.Join(err, c.control(ctx, "unpause", &containers[i]))
		}
	}
	if c.isOwn() {
		err = errors.Join(err, c.releaseDisks(ctx), c.removeFilter(), c.queues.close())
	}
	if err != nil {
		return err
	}
	return c.List().Clear()
}
