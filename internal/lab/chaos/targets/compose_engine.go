package targets

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"time"

	"zeph/internal/lab/chaos/engine"
)

// container is a container of the run's project.
type container struct {
	engine.Container
	daemon string // daemon name, such as "mon.a" or "osd.3"; empty if the container runs no daemon
}

func (c *container) state() State {
	switch {
	case c.State.Paused:
		return Paused
	case c.State.Running:
		return Running
	}
	return Gone
}

// dataDir returns the host directory that holds the daemon's data.
func (c *container) dataDir() string { return c.HostDir("/data") }

// inspection is a result of inspect.
type inspection struct {
	containers []container
	generation uint64 // see composeTarget.generation
	ended      time.Time
}

// inspectionLife is how long a daemon that has exited by itself may still be listed as running.
const inspectionLife = 2 * time.Second

// recentContainers is like inspect, but reuses the newest result, because the target inspects the containers after each
// of its own actions. Running the engine's commands for every poll would use more CPU than the cluster does.
func (t *composeTarget) recentContainers(ctx context.Context) ([]container, error) {
	last := t.recent.Load()
	if last != nil && t.starting.Load() == 0 && last.generation == t.generation.Load() && time.Since(last.ended) < inspectionLife {
		return last.containers, nil
	}
	return t.inspect(ctx)
}

// noteStart keeps recentContainers from reusing an inspection until the returned function is called.
func (t *composeTarget) noteStart() (done func()) {
	t.starting.Add(1)
	return func() {
		t.generation.Add(1)
		t.starting.Add(-1)
	}
}

// inspect returns all containers of the project.
func (t *composeTarget) inspect(ctx context.Context) ([]container, error) {
	generation := t.generation.Add(1)
	now := t.current()
	list, err := engine.List(ctx, "label="+engine.ProjectLabel+"="+now.Project)
	if err != nil {
		return nil, err
	}
	var all []container
	for _, c := range list {
		all = append(all, container{c, now.daemonOf(c.Service())})
	}
	t.inspected.Store(&all)
	t.recent.Store(&inspection{all, generation, time.Now()})
	return all, nil
}

// daemonOf returns the name of the daemon that a service runs, or "".
func (c *composeState) daemonOf(service string) string {
	for _, kind := range []string{"mon", "osd"} {
		if id, ok := strings.CutPrefix(service, kind+"-"); ok && id != "extra" {
			return kind + "." + id
		}
	}
	return c.Extra[service]
}

// containerOf returns a daemon's container from the most recent inspection.
func (t *composeTarget) containerOf(daemon string) (container, error) {
	return t.findInspected(daemon, func(c *container) bool { return c.daemon == daemon })
}

// serviceContainer returns a service's container from the most recent inspection.
func (t *composeTarget) serviceContainer(name string) (container, error) {
	return t.findInspected("service "+name, func(c *container) bool { return c.Service() == name })
}

func (t *composeTarget) findInspected(what string, is func(*container) bool) (container, error) {
	if seen := t.inspected.Load(); seen != nil {
		for _, c := range *seen {
			if is(&c) {
				return c, nil
			}
		}
	}
	return container{}, fmt.Errorf("%s: has no container", what)
}

// compose runs a docker-compose command for the project.
func (t *composeTarget) compose(ctx context.Context, args ...string) ([]byte, error) {
	now := t.current()
	env := []string{"ZEPH_PUBLIC_NETWORK=" + now.Public, "ZEPH_CLUSTER_NETWORK=" + now.Cluster}
	args = append([]string{"-p", now.Project, "-f", t.path("docker-compose.json")}, args...)
	if _, err := exec.LookPath("docker-compose"); err != nil {
		return engine.Run(ctx, env, "docker", append([]string{"compose"}, args...)...) // the Compose plugin
	}
	return engine.Run(ctx, env, "docker-compose", args...)
}
