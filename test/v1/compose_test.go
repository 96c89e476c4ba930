package v1

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
)

// service holds the parts of a docker-compose.yml service that are visible to its process.
type service struct {
	Command     []string
	Environment map[string]any
	Volumes     []string
	Scale       *int
	root        string // the directory that its process sees as /
}

// TestComposeVolumes01 starts the current binaries on the volumes of release 0.1, as the services in its
// docker-compose.yml. It needs no container engine: mounts provide each service's volumes, and all services share an
// isolated network namespace. The tests in deploy/ cover real containers.
func TestComposeVolumes01(t *testing.T) {
	begin(t)
	p, volumes := current.programs(t), v01.recording(t, "compose", nil)
	namespaces := []string{"unshare", "--net", "--mount", "--pid", "--fork", "--kill-child"}
	if err := exec.Command(namespaces[0], append(namespaces[1:], "true")...).Run(); err != nil {
		t.Skipf("needs Linux and root, to make namespaces: %v", err)
	}
	text := readFile(t, volumes, "docker-compose.yml")
	var file struct{ Services map[string]*service }
	// Services override some keys inherited through YAML merge keys (<<), and the parser treats the overrides as
	// duplicates.
	must(t, yaml.UnmarshalWithOptions(variable.ReplaceAll(text, []byte("$1")), &file, yaml.AllowDuplicateMapKey()))

	dir, hosts := t.TempDir(), "127.0.0.1 localhost\n"
	script := []string{"set -eu", "ip link set lo up"}
	names := slices.Sorted(maps.Keys(file.Services))
	for i, name := range names {
		hosts += fmt.Sprintf("10.77.1.%d %s\n", i+2, name)
		script = append(script, fmt.Sprintf("ip addr add 10.77.1.%d/24 dev lo", i+2), fmt.Sprintf("ip addr add 10.77.2.%d/24 dev lo", i+2))
	}
	for _, name := range names {
		s := file.Services[name]
		s.root = filepath.Join(dir, name)
		script = append(script, s.mounts(t, p, volumes, hosts)...)
	}
	script = append(script, file.Services["setup"].run())
	for _, name := range names {
		if s := file.Services[name]; name != "setup" && (s.Scale == nil || *s.Scale > 0) {
			script = append(script, s.run()+" >"+s.root+".log 2>&1 &")
		}
	}
	client := file.Services["client"]
	script = append(script,
		// Health does not count the OSDs that have yet to register, so it can be good with only three of them.
		"until [ $("+client.run("zeph", "osd", "ls")+" | grep -c up+in) -eq 6 ]; do sleep 0.1; done",
		"until "+client.run("zeph", "health", "--check")+"; do sleep 0.1; done",
		"seq 2000 | "+client.run("zeph", "put", "demo/more", "-"),
		client.run("zeph", "cat", "demo/numbers")+" | tail -n 1",
		client.run("zeph", "osd", "ls"))
	out, err := exec.Command("timeout", slices.Concat([]string{"60"}, namespaces, []string{"sh", "-c", strings.Join(script, "\n")})...).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "\n1000\n") || strings.Count(string(out), "up+in") != 6 {
		t.Errorf("%v: %s", err, out)
		for _, name := range names {
			log, _ := os.ReadFile(filepath.Join(dir, name+".log"))
			t.Logf("%s: %s", name, log)
		}
	}
}

// variable matches ${NAME:-default} in a compose file, and captures the default.
var variable = regexp.MustCompile(`\$\{\w+:-([^}]*)\}`)

// mounts returns the commands that give a service its directories: the shared volumes and the system directories.
func (s *service) mounts(t *testing.T, p programs, dir, hosts string) []string {
	from := map[string]string{"programs": string(p)}
	for _, system := range []string{"usr", "lib", "lib64"} {
		if _, err := os.Stat("/" + system); err == nil {
			from[system] = "/" + system
		}
	}
	for _, v := range s.Volumes {
		parts := strings.Split(v, ":")
		from[parts[1][1:]] = filepath.Join(dir, "volume-"+parts[0])
	}
	var commands []string
	for _, to := range slices.Sorted(maps.Keys(from)) {
		must(t, os.MkdirAll(from[to], 0o755))
		must(t, os.MkdirAll(filepath.Join(s.root, to), 0o755))
		commands = append(commands, "mount --bind "+from[to]+" "+filepath.Join(s.root, to))
	}
	must(t, os.Mkdir(filepath.Join(s.root, "etc"), 0o755))
	must(t, os.WriteFile(filepath.Join(s.root, "etc", "hosts"), []byte(hosts), 0o644))
	return commands
}

// run returns a command line that runs command in the service's file system, with the environment of the service and of
// the image. If command is empty, it runs the service's configured command.
func (s *service) run(command ...string) string {
	if command == nil {
		command = s.Command
	}
	words := []string{"env", "-i", "PATH=/usr/sbin:/usr/bin:/programs", "ZEPH_CLUSTER=/cluster/zeph.yaml"}
	for key, value := range s.Environment {
		words = append(words, fmt.Sprintf("'%s=%v'", key, value))
	}
	return strings.Join(slices.Concat(words, []string{"chroot", s.root}, command), " ")
}
