package targets

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"
)

// container holds the container engine's inspection output for one container.
type container struct {
	ID    string `json:"Id"`
	Name  string
	State struct {
		Running, Paused bool
		Pid             int // pid on the host
	}
	Config struct {
		Env    []string
		Labels map[string]string
	}
	Mounts          []struct{ Source, Destination string }
	NetworkSettings struct {
		Networks map[string]struct{ IPAddress string }
	}

	service string // Compose service name
	daemon  string // daemon name, such as "mon.a" or "osd.3"; empty if the container runs no daemon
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

func (c *container) location() string { return c.env("ZEPH_CRUSH_LOCATION") }

func (c *container) env(name string) string {
	for _, e := range c.Config.Env {
		if value, ok := strings.CutPrefix(e, name+"="); ok {
			return value
		}
	}
	return ""
}

// address returns a container's address in the project's public or cluster network, or "" if it has none.
func (c *container) address(network string) string {
	for name, n := range c.NetworkSettings.Networks {
		if strings.HasSuffix(name, "_"+network) {
			return n.IPAddress
		}
	}
	return ""
}

// dataDir returns the host directory that holds the daemon's data.
func (c *container) dataDir() string {
	for _, m := range c.Mounts {
		if m.Destination == "/data" {
			return m.Source
		}
	}
	return ""
}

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
	list, err := t.docker(ctx, "ps", "-aq", "--no-trunc", "--filter", "label=com.docker.compose.project="+now.Project)
	if err != nil {
		return nil, err
	}
	var all []container
	if ids := strings.Fields(string(list)); len(ids) > 0 {
		out, err := t.docker(ctx, append([]string{"inspect"}, ids...)...)
		if err != nil {
			return nil, err
		}
		if err := json.Unmarshal(out, &all); err != nil {
			return nil, fmt.Errorf("docker inspect: %w", err)
		}
	}
	for i := range all {
		c := &all[i]
		c.service = c.Config.Labels["com.docker.compose.service"]
		c.daemon = now.daemonOf(c.service)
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
	return t.findInspected("service "+name, func(c *container) bool { return c.service == name })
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

// docker runs a container engine command, and compose runs a docker-compose command for the project.

func (t *composeTarget) docker(ctx context.Context, args ...string) ([]byte, error) {
	return t.command(ctx, "docker", args...)
}

func (t *composeTarget) compose(ctx context.Context, args ...string) ([]byte, error) {
	args = append([]string{"-p", t.current().Project, "-f", t.path("docker-compose.json")}, args...)
	if _, err := exec.LookPath("docker-compose"); err != nil {
		return t.command(ctx, "docker", append([]string{"compose"}, args...)...) // the Compose plugin
	}
	return t.command(ctx, "docker-compose", args...)
}

func (t *composeTarget) command(ctx context.Context, program string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, program, args...)
	now := t.current()
	cmd.Env = append(os.Environ(), "ZEPH_PUBLIC_NETWORK="+now.Public, "ZEPH_CLUSTER_NETWORK="+now.Cluster)
	var out, diag bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &diag
	if err := cmd.Run(); err != nil {
		return nil, fmt.Errorf("%s %s: %w: %s", program, strings.Join(args, " "), err, lastLines(diag.String()))
	}
	if args[0] == "logs" { // include stderr, which is where the daemons write their logs
		out.Write(diag.Bytes())
	}
	return out.Bytes(), nil
}

func lastLines(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return strings.Join(lines[max(0, len(lines)-5):], "\n")
}
