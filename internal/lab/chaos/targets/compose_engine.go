package targets

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"zeph/internal/lab/deployment"
	"zeph/internal/lab/deployment/engine"
)

// daemonOf returns the name of the daemon that a service runs, or "".
func (t *composeTarget) daemonOf(service string) string {
	for _, kind := range []string{"mon", "osd"} {
		if id, ok := strings.CutPrefix(service, kind+"-"); ok && id != "extra" {
			return kind + "." + id
		}
	}
	return t.current().Extra[service]
}

// containerOf returns a daemon's container from the most recent inspection.
func (t *composeTarget) containerOf(daemon string) (deployment.Container, error) {
	return t.findInspected(daemon, func(c deployment.Container) bool { return c.Daemon == daemon })
}

// serviceContainer returns a service's container from the most recent inspection.
func (t *composeTarget) serviceContainer(name string) (deployment.Container, error) {
	return t.findInspected("service "+name, func(c deployment.Container) bool { return c.Service() == name })
}

func (t *composeTarget) findInspected(what string, is func(deployment.Container) bool) (deployment.Container, error) {
	all := t.LastContainers()
	if i := slices.IndexFunc(all, is); i >= 0 {
		return all[i], nil
	}
	return deployment.Container{}, fmt.Errorf("%s: has no container", what)
}

// compose runs a docker-compose command for the project.
func (t *composeTarget) compose(ctx context.Context, args ...string) error {
	now := t.current()
	env := []string{"ZEPH_PUBLIC_NETWORK=" + now.Public, "ZEPH_CLUSTER_NETWORK=" + now.Cluster}
	program, args := "docker-compose", append([]string{"-p", now.Project, "-f", t.path("docker-compose.json")}, args...)
	if _, err := exec.LookPath(program); err != nil {
		program, args = "docker", append([]string{"compose"}, args...) // the Compose plugin
	}
	return t.Change(func() error {
		_, err := engine.Run(ctx, env, program, args...)
		return err
	})
}
