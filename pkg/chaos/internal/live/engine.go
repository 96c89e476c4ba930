package live

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os/exec"
	"path"
	"slices"
	"strings"
	"syscall"

	"zeph/pkg/world"
)

// The labels that all versions of Compose put on containers.
const (
	projectLabel = "com.docker.compose.project"
	serviceLabel = "com.docker.compose.service"
)

// dockerCommand returns a command for the container engine. It has its own process group, because Ctrl-C would
// otherwise kill it halfway through a fault or an undo.
func dockerCommand(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "docker", args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return cmd
}

// docker runs a command and returns its output. Tests replace it.
var docker = func(ctx context.Context, args ...string) ([]byte, error) {
	cmd := dockerCommand(ctx, args...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("docker %s: %s", args[0], cmp.Or(strings.TrimSpace(stderr.String()), err.Error()))
	}
	return out, nil
}

// dockerWords is like docker, but splits the output at white space.
func dockerWords(ctx context.Context, args ...string) ([]string, error) {
	out, err := docker(ctx, args...)
	return strings.Fields(string(out)), err
}

func engineID(ctx context.Context) (string, error) {
	out, err := docker(ctx, "info", "--format", "{{.ID}}")
	return strings.TrimSpace(string(out)), err
}

// container is the part of docker inspect's output that this package uses.
type container struct {
	ID    string `json:"Id"`
	Path  string // the binary
	Args  []string
	State struct {
		Running, Paused bool
		StartedAt       string
	}
	Config struct {
		Hostname string
		Env      []string
		Labels   map[string]string
	}
	HostConfig      struct{ AutoRemove bool }
	Mounts          []struct{ Type, Name, Destination string }
	NetworkSettings struct {
		Networks map[string]struct{ IPAddress, GlobalIPv6Address string }
	}
}

// listContainers returns the containers, running or not, that match all filters.
func listContainers(ctx context.Context, filters ...string) ([]container, error) {
	args := []string{"ps", "--all", "--quiet", "--no-trunc"}
	for _, f := range filters {
		args = append(args, "--filter", f)
	}
	ids, err := dockerWords(ctx, args...)
	if err != nil || len(ids) == 0 {
		return nil, err
	}
	return inspectContainers(ctx, ids...)
}

func inspectContainers(ctx context.Context, ids ...string) ([]container, error) {
	out, err := docker(ctx, append([]string{"container", "inspect"}, ids...)...)
	if err != nil {
		return nil, err
	}
	var all []container
	if err := json.Unmarshal(out, &all); err != nil {
		return nil, fmt.Errorf("docker container inspect: %w", err)
	}
	if len(all) != len(ids) {
		return nil, fmt.Errorf("docker container inspect: %d containers, expected %d", len(all), len(ids))
	}
	return all, nil
}

func (c *container) project() string { return c.Config.Labels[projectLabel] }

// runs reports whether the container's command starts a daemon with the given binary.
func (c *container) runs(binary string) bool {
	return path.Base(c.Path) == binary && slices.Contains(c.Args, "run")
}

// dataDir returns the path of the daemon's data directory inside the container.
func (c *container) dataDir() string {
	dir := ""
	for _, e := range c.Config.Env {
		if value, ok := strings.CutPrefix(e, "ZEPH_DATA="); ok {
			dir = value
		}
	}
	for i, arg := range c.Args {
		if value, ok := strings.CutPrefix(arg, "--data="); ok {
			dir = value
		} else if i > 0 && c.Args[i-1] == "--data" {
			dir = arg
		}
	}
	return strings.ReplaceAll(dir, "%h", c.Config.Hostname)
}

// dataVolume returns the name of the volume that holds the data directory, or "" if that is not on a volume.
func (c *container) dataVolume() string {
	for _, m := range c.Mounts {
		if m.Type == "volume" && strings.HasPrefix(c.dataDir()+"/", m.Destination+"/") {
			return m.Name
		}
	}
	return ""
}

// listensOn reports whether an endpoint, such as tcp://10.77.1.5:6800, has one of the container's addresses.
func (c *container) listensOn(endpoint string) bool {
	host, _, err := net.SplitHostPort(strings.TrimPrefix(endpoint, "tcp://"))
	if err != nil || host == "" {
		return false
	}
	for _, n := range c.NetworkSettings.Networks {
		if host == n.IPAddress || host == n.GlobalIPv6Address {
			return true
		}
	}
	return false
}

// identity reads the identity file through the engine, which needs neither root nor a running container.
func (c *container) identity(ctx context.Context) (identity, error) {
	out, err := docker(ctx, "cp", c.ID+":"+path.Join(c.dataDir(), identityFile(c.runs("zeph-osd"))), "-")
	if err != nil {
		return identity{}, err
	}
	archive := tar.NewReader(bytes.NewReader(out))
	if _, err := archive.Next(); err != nil {
		return identity{}, fmt.Errorf("docker cp: %w", err)
	}
	text, err := io.ReadAll(archive)
	return parseIdentity(text), err
}

// relayConfig asks the relay of a Compose project for a cluster file. If project is "", there must be only one relay.
func relayConfig(ctx context.Context, project string) (*world.Cluster, error) {
	all, err := listContainers(ctx, "status=running", "label="+serviceLabel+"=relay")
	if err != nil {
		return nil, fmt.Errorf("the containers could not be listed: %w", err)
	}
	relays := slices.DeleteFunc(all, func(c container) bool {
		isWanted := project == "" || c.project() == project
		return !isWanted || path.Base(c.Path) != "zeph"
	})
	switch len(relays) {
	case 0:
		return nil, errors.New("no relay is running; to start one: docker compose --profile relay up -d")
	case 1:
	default:
		return nil, errors.New("several Compose projects are running; to select one, run this in its directory: " +
			"docker compose exec -T relay zeph relay config --with-key >zeph.yaml")
	}
	text, err := docker(ctx, "exec", relays[0].ID, "zeph", "relay", "config", "--with-key")
	if err != nil {
		return nil, fmt.Errorf("the relay of Compose project %s gave no cluster file: %w", relays[0].project(), err)
	}
	return world.ParseCluster(text)
}
