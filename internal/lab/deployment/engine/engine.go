// Package engine runs the commands of the container engine, for the targets "compose" and "running".
package engine

import (
	"archive/tar"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"zeph/internal/lab"
)

// command returns a command that has its own process group, because Ctrl-C would otherwise kill it halfway through a
// fault or an undo. Canceling ctx kills the group, which includes the engine's plugins.
func command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

// longID matches a container's full id, of which errors show the usual twelve digits.
var longID = regexp.MustCompile(`\b([0-9a-f]{12})[0-9a-f]{52}\b`)

// Run runs a program with additional environment variables, and returns its output.
func Run(ctx context.Context, env []string, program string, args ...string) ([]byte, error) {
	cmd := command(ctx, program, args...)
	var stderr bytes.Buffer
	cmd.Env, cmd.Stderr = append(os.Environ(), env...), &stderr
	out, err := cmd.Output()
	if err == nil {
		return out, nil
	}
	if text := strings.TrimSpace(stderr.String()); text != "" {
		lines := strings.Split(text, "\n")
		err = fmt.Errorf("%w: %s", err, strings.Join(lines[max(0, len(lines)-5):], "\n"))
	}
	return nil, fmt.Errorf("%s %s: %w", program, longID.ReplaceAllString(strings.Join(args, " "), "$1"), err)
}

// Docker runs a command of the engine, and returns its output. Tests replace it.
var Docker = func(ctx context.Context, args ...string) ([]byte, error) { return Run(ctx, nil, "docker", args...) }

// Words is like Docker, but splits the output at white space.
func Words(ctx context.Context, args ...string) ([]string, error) {
	out, err := Docker(ctx, args...)
	return strings.Fields(string(out)), err
}

// ID returns the engine's id.
func ID(ctx context.Context) (string, error) {
	out, err := Docker(ctx, "info", "--format", "{{.ID}}")
	return strings.TrimSpace(string(out)), err
}

// Logs returns a container's output from both streams. args are those of docker logs.
func Logs(ctx context.Context, args ...string) ([]byte, error) {
	out, err := command(ctx, "docker", append([]string{"logs"}, args...)...).CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("docker logs: %w: %.500s", err, bytes.TrimSpace(out))
	}
	return out, nil
}

// List returns the containers, running or not, that match all filters.
func List(ctx context.Context, filters ...string) ([]Container, error) {
	args := []string{"ps", "--all", "--quiet", "--no-trunc"}
	for _, f := range filters {
		args = append(args, "--filter", f)
	}
	ids, err := Words(ctx, args...)
	if err != nil || len(ids) == 0 {
		return nil, err
	}
	return Inspect(ctx, ids...)
}

// Inspect returns the containers with the given ids.
func Inspect(ctx context.Context, ids ...string) ([]Container, error) {
	out, err := Docker(ctx, append([]string{"container", "inspect"}, ids...)...)
	if err != nil {
		return nil, err
	}
	var all []Container
	if err := json.Unmarshal(out, &all); err != nil {
		return nil, fmt.Errorf("docker container inspect: %w", err)
	}
	if len(all) != len(ids) {
		return nil, fmt.Errorf("docker container inspect: %d containers, expected %d", len(all), len(ids))
	}
	return all, nil
}

// ReadFile reads a file of a container through the engine, which needs neither root nor a running container.
func ReadFile(ctx context.Context, id, path string) ([]byte, error) {
	out, err := Docker(ctx, "cp", id+":"+path, "-")
	if err != nil {
		return nil, err
	}
	archive := tar.NewReader(bytes.NewReader(out))
	if _, err := archive.Next(); err != nil {
		return nil, fmt.Errorf("docker cp: %w", err)
	}
	return io.ReadAll(archive)
}

// readyInterval is the pause between two checks of a daemon that is starting.
const readyInterval = 200 * time.Millisecond

// AwaitDaemon waits until a container's daemon, such as osd.3, responds.
func AwaitDaemon(ctx context.Context, id, daemon string) error {
	kind, _, _ := strings.Cut(daemon, ".")
	for {
		_, err := Docker(ctx, "exec", id, "zeph-"+kind, "check")
		if err == nil {
			return nil
		}
		if lab.Sleep(ctx, readyInterval) != nil {
			return fmt.Errorf("%s does not respond; see docker logs %.12s: %w", daemon, id, err)
		}
	}
}

// CheckRestartable returns an error if stopping the containers would destroy them or the data of their daemons.
func CheckRestartable(ctx context.Context, containers ...*Container) error {
	var volumes []string
	for _, c := range containers {
		if c.HostConfig.AutoRemove {
			return fmt.Errorf("container %.12s was started with --rm, so a fault would remove it", c.ID)
		}
		if volume := c.DataVolume(); volume != "" {
			volumes = append(volumes, volume)
		}
	}
	if len(volumes) == 0 {
		return nil
	}
	const format = `{{if .Options}}{{index .Options "type"}}{{end}}`
	types, err := Words(ctx, append([]string{"volume", "inspect", "--format", format}, volumes...)...)
	if slices.Contains(types, "tmpfs") || slices.Contains(types, "ramfs") {
		return errors.New("a daemon has a volume in memory, so a fault would destroy its data")
	}
	return err
}
