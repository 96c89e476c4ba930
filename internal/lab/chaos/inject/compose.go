package inject

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"zeph/internal/lab/chaos/engine"
	"zeph/internal/lab/chaos/gate"
	"zeph/internal/net/cutgate"
)

// ForProject returns the Injector of a Compose project, for use on the host. nameOf returns the name of the daemon in
// a container. The caller must call Close, and must not keep the Injector, because it lists the containers only once.
func ForProject(project string, nameOf func(context.Context, *engine.Container) (string, error)) *Injector {
	list := gate.NewRemote(project)
	return &Injector{list, &composePlatform{project: project, list: list, nameOf: nameOf}, gate.UpdateCompose}
}

type composePlatform struct {
	project string
	list    *gate.Remote
	nameOf  func(context.Context, *engine.Container) (string, error)

	mu         sync.Mutex
	containers map[string][]engine.Container // by the name of their daemon; nil until they are needed
}

// list returns the containers of the project's daemons, whether or not they are running.
func (p *composePlatform) listContainers(ctx context.Context) ([]engine.Container, error) {
	all, err := engine.List(ctx, "label="+engine.ProjectLabel+"="+p.project)
	return slices.DeleteFunc(all, func(c engine.Container) bool { return !c.Runs("zeph-mon") && !c.Runs("zeph-osd") }), err
}

func (p *composePlatform) byDaemon(ctx context.Context) (map[string][]engine.Container, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.containers != nil {
		return p.containers, nil
	}
	all, err := p.listContainers(ctx)
	if err != nil {
		return nil, err
	}
	p.containers = map[string][]engine.Container{}
	for _, c := range all {
		if name, _ := p.nameOf(ctx, &c); name != "" { // a container that has no store yet runs no daemon
			p.containers[name] = append(p.containers[name], c)
		}
	}
	return p.containers, ctx.Err()
}

func isRunning(c engine.Container) bool { return c.State.Running }

func (p *composePlatform) daemons(ctx context.Context) ([]Daemon, error) {
	containers, err := p.byDaemon(ctx)
	var all []Daemon
	for name, some := range containers {
		all = append(all, Daemon{name, some[0].Env("ZEPH_CRUSH_LOCATION"), slices.ContainsFunc(some, isRunning)})
	}
	return all, err
}

// faults also ends the faults that someone has undone through the engine.
func (p *composePlatform) faults(ctx context.Context) ([]cutgate.Fault, error) {
	listed, err := p.list.List()
	if err == nil {
		err = p.list.CheckRelease()
	}
	if err != nil || !slices.ContainsFunc(listed, func(f cutgate.Fault) bool { return !f.IsNetwork() }) {
		return listed, err
	}
	containers, err := p.listContainers(ctx)
	if err != nil {
		return nil, err
	}
	var active, lapsed []cutgate.Fault
	for _, f := range listed {
		if f.IsNetwork() || slices.ContainsFunc(containers, func(c engine.Container) bool { return suffers(&c, &f) }) {
			active = append(active, f)
		} else {
			lapsed = append(lapsed, f)
		}
	}
	if len(lapsed) > 0 {
		err = p.list.End(lapsed)
	}
	return active, err
}

// suffers reports whether a container is still as a fault has left it.
func suffers(c *engine.Container, f *cutgate.Fault) bool {
	id, startedAt, hasStart := strings.Cut(f.Container, " ")
	hasRestarted := hasStart && startedAt != c.State.StartedAt
	switch {
	case c.ID != id || hasRestarted:
		return false
	case f.EndsProcess():
		return !c.State.Running
	}
	return c.State.Paused
}

func (p *composePlatform) can(verb string) error { return canInContainers(verb) }

func canInContainers(verb string) error {
	switch verb {
	case cutgate.Slow, cutgate.Stick:
		return errors.New("disk faults need strace and a capability that the containers do not have; use a lab: zeph lab up")
	case cutgate.Refuse:
		return errors.New("refused connections need a packet filter, which the containers do not have; use a lab: " +
			"zeph lab up --cuts")
	}
	return nil
}

func (p *composePlatform) inject(ctx context.Context, f cutgate.Fault) error {
	containers, err := p.byDaemon(ctx)
	if err != nil {
		return err
	}
	name := f.Side[0]
	running := slices.DeleteFunc(slices.Clone(containers[name]), func(c engine.Container) bool { return !isRunning(c) })
	switch {
	case len(running) == 0:
		return fmt.Errorf("%s is not running in Compose project %s", name, p.project)
	case len(running) > 1:
		return fmt.Errorf("containers %.12s and %.12s both run %s: stop one of them", running[0].ID, running[1].ID, name)
	case running[0].State.Paused && f.Verb == cutgate.Pause:
		return fmt.Errorf("%s is already paused", name)
	case f.EndsProcess():
		if err := engine.CheckRestartable(ctx, &running[0]); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	f.Container = running[0].ID + " " + running[0].State.StartedAt
	return IntoContainer(ctx, p.list, f)
}

// undo checks the container again, because time may have passed since the fault was listed.
func (p *composePlatform) undo(ctx context.Context, f cutgate.Fault) error {
	id, _, _ := strings.Cut(f.Container, " ")
	found, err := engine.Inspect(ctx, id)
	switch {
	case err != nil:
		return err
	case !suffers(&found[0], &f):
		return p.list.End([]cutgate.Fault{f})
	}
	return UndoInContainer(ctx, p.list, f)
}

// IntoContainer kills, stops or pauses the container of a fault, and lists the fault. A run continues even if the list
// cannot be written, because it has a journal of its own.
func IntoContainer(ctx context.Context, list gate.Rules, f cutgate.Fault) error {
	id, _, _ := strings.Cut(f.Container, " ")
	if _, err := engine.Docker(ctx, f.Verb, id); err != nil {
		return err
	}
	if err := list.Start([]cutgate.Fault{f}, cutgate.UntilHealed); err != nil && !f.OfRun {
		return fmt.Errorf("%v, but %s will not undo that, because it cannot be recorded: %w", f, cutgate.HealCommand, err)
	}
	return nil
}

// UndoInContainer undoes IntoContainer. It does not wait for a daemon that it starts.
func UndoInContainer(ctx context.Context, list gate.Rules, f cutgate.Fault) error {
	id, _, _ := strings.Cut(f.Container, " ")
	command := "unpause"
	if f.EndsProcess() {
		command = "start"
	}
	if _, err := engine.Docker(ctx, command, id); err != nil {
		return err
	}
	listed, err := list.List()
	if err == nil {
		err = list.End(slices.DeleteFunc(listed, func(other cutgate.Fault) bool { return !f.IsLike(&other) }))
	}
	if f.OfRun {
		return nil
	}
	return err
}

// InContainer returns the Injector for a process in one of a Compose project's containers, which has the list in dir.
func InContainer(dir cutgate.Dir) *Injector {
	return &Injector{dir, containerPlatform{dir}, gate.UpdateCompose}
}

type containerPlatform struct{ dir cutgate.Dir }

func (containerPlatform) daemons(context.Context) ([]Daemon, error) { return nil, nil }

func (p containerPlatform) faults(context.Context) ([]cutgate.Fault, error) { return p.dir.List() }

func (containerPlatform) can(verb string) error {
	if err := canInContainers(verb); err != nil {
		return err
	}
	return fmt.Errorf("a container has no access to Docker, so it cannot %s a daemon: run this command on the host", verb)
}

func (p containerPlatform) inject(_ context.Context, f cutgate.Fault) error { return p.can(f.Verb) }

func (containerPlatform) undo(context.Context, cutgate.Fault) error {
	return errors.New("a container has no access to Docker: run " + cutgate.HealCommand + " on the host")
}
