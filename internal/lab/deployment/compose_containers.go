package deployment

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"zeph/internal/lab/deployment/engine"
)

// Container is a container of a Compose project.
type Container struct {
	engine.Container
	Daemon string // such as "mon.a" or "osd.3"; empty if the container runs no daemon
}

func (c *Container) daemon() Daemon {
	d := Daemon{
		Name: c.Daemon, State: Gone, Location: c.Env("ZEPH_CRUSH_LOCATION"), Incarnation: c.State.StartedAt,
		Log: "docker logs " + strings.TrimPrefix(c.Name, "/"),
	}
	switch {
	case c.State.Paused:
		d.State = Paused
	case c.State.Running:
		d.State = Running
	}
	return d
}

// inspections caches what the engine says. Asking it for every poll would use more CPU than the cluster does.
type inspections struct {
	latest     atomic.Pointer[inspection]
	generation atomic.Uint64 // increases when an inspection starts or a container changes, which outdates latest
	changing   atomic.Int32  // the changes in progress; a daemon serves before the command that starts it returns
	names      sync.Map      // maps the ids of containers to the daemons that their stores name
}

type inspection struct {
	containers []Container
	generation uint64
	ended      time.Time
}

// inspectionLife is how long a daemon that has exited by itself may still be listed as running.
const inspectionLife = 2 * time.Second

// Containers asks the engine for all containers of the project, whether or not they are running.
func (c *Compose) Containers(ctx context.Context) ([]Container, error) {
	generation := c.inspections.generation.Add(1)
	list, err := engine.List(ctx, "label="+engine.ProjectLabel+"="+c.Project)
	if err != nil {
		return nil, err
	}
	var all []Container
	for _, one := range list {
		all = append(all, Container{one, c.nameOf(ctx, &one)})
	}
	c.inspections.latest.Store(&inspection{all, generation, time.Now()})
	return all, ctx.Err()
}

// LastContainers returns the latest result of Containers.
func (c *Compose) LastContainers() []Container {
	if last := c.inspections.latest.Load(); last != nil {
		return last.containers
	}
	return nil
}

func (c *Compose) recentContainers(ctx context.Context) ([]Container, error) {
	last, in := c.inspections.latest.Load(), &c.inspections
	isCurrent := last != nil && in.changing.Load() == 0 && last.generation == in.generation.Load()
	if isCurrent && time.Since(last.ended) < inspectionLife {
		return last.containers, nil
	}
	return c.Containers(ctx)
}

// Change calls change, which changes containers, and makes sure that no inspection from before its end is reused.
func (c *Compose) Change(change func() error) error {
	c.inspections.changing.Add(1)
	defer c.inspections.changing.Add(-1)
	defer c.inspections.generation.Add(1)
	return change()
}

// nameOf returns the name of a container's daemon, or "". It reads the store only if nothing else says, because that
// takes a command for each container.
func (c *Compose) nameOf(ctx context.Context, one *engine.Container) string {
	flag := slices.Index(one.Args, "--name")
	switch {
	case c.isOwn():
		return c.daemonOf(one.Service())
	case c.Pinned != nil:
		for name, pin := range c.Pinned {
			if pin.ID == one.ID {
				return name
			}
		}
		return ""
	case one.Runs("zeph-osd") && one.Env("ZEPH_ID") != "" && !slices.Contains(one.Args, "--id"):
		return "osd." + one.Env("ZEPH_ID")
	case one.Runs("zeph-mon") && flag >= 0 && flag+1 < len(one.Args):
		return "mon." + one.Args[flag+1]
	case !one.Runs("zeph-mon") && !one.Runs("zeph-osd"):
		return ""
	}
	if name, ok := c.inspections.names.Load(one.ID); ok {
		return name.(string)
	}
	id, _ := IdentityInContainer(ctx, one) // a container that has no store yet runs no daemon
	if id.Name != "" {
		c.inspections.names.Store(one.ID, id.Name)
	}
	return id.Name
}

// idOf returns the id of a daemon's container. If there are several, it picks the one that is running.
func (c *Compose) idOf(ctx context.Context, daemon string) (string, error) {
	if pin, ok := c.Pinned[daemon]; ok {
		return pin.ID, nil
	}
	all, err := c.recentContainers(ctx)
	if err != nil {
		return "", err
	}
	var found *Container
	for i := range all {
		switch one := &all[i]; {
		case one.Daemon != daemon:
		case found == nil || !found.State.Running:
			found = one
		case one.State.Running:
			return "", fmt.Errorf("containers %.12s and %.12s both run %s: stop one of them", found.ID, one.ID, daemon)
		}
	}
	if found == nil {
		return "", fmt.Errorf("%s has no container in %v: %w", daemon, c, ErrRemoved)
	}
	return found.ID, nil
}

// inspectOne asks the engine about a daemon's container. id may be empty.
func (c *Compose) inspectOne(ctx context.Context, daemon, id string) (_ *Container, err error) {
	if id == "" {
		if id, err = c.idOf(ctx, daemon); err != nil {
			return nil, err
		}
	}
	found, err := engine.Inspect(ctx, id)
	if err == nil {
		return &Container{found[0], daemon}, nil
	}
	if listed, err := engine.List(ctx, "id="+id); err == nil && len(listed) == 0 {
		return nil, cmp.Or(c.checkEngine(ctx), ErrRemoved)
	}
	return nil, err
}
