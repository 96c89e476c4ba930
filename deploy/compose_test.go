// Package deploy tests the deployment files: docker-compose.yml and the Dockerfile in the repository root,
// stack.yml for Docker Swarm, and the Helm chart. The walks in internal/test/manual start the containers.
package deploy

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/test/programs"
	"zeph/internal/test/testenv"
	"zeph/pkg/osdmap"
)

const root = ".."

// ZEPH_EXTRA in .env sets the number of extra OSDs for every "docker compose up", so that a later "up" does not remove
// those OSDs. The test needs no container engine.
func TestExtra(t *testing.T) {
	testenv.Program(t, "docker-compose", "docker-compose")
	text, err := os.ReadFile(filepath.Join(root, "docker-compose.yml"))
	if err != nil {
		t.Fatal(err)
	}
	for env, want := range map[string]string{"": "scale: 0", "ZEPH_EXTRA=2\n": "scale: 2"} {
		dir := t.TempDir()
		if err := os.MkdirAll(filepath.Join(dir, "deploy/prometheus"), 0o755); err != nil { // Compose 1.29 checks build contexts
			t.Fatal(err)
		}
		for name, text := range map[string]string{"docker-compose.yml": string(text), ".env": env} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		out, err := command("docker-compose", "--project-directory", dir, "-f", filepath.Join(dir, "docker-compose.yml"), "config")
		if err != nil || !strings.Contains(string(out), want) {
			t.Errorf(".env %q: %v, no %q: %s", env, err, want, out)
		}
	}
}

// maxImage is the size limit for an image, in bytes.
const maxImage = 52e6

// TestProfiles checks that optional services start only when their compose profile is enabled, that they publish
// ports only on loopback, and that Prometheus is configured to scrape "zeph serve".
func TestProfiles(t *testing.T) {
	var compose struct {
		Services map[string]struct{ Profiles, Command, Ports []string }
	}
	var config struct {
		Jobs []struct {
			Static []struct{ Targets []string } `yaml:"static_configs"`
		} `yaml:"scrape_configs"`
	}
	for name, into := range map[string]any{"docker-compose.yml": &compose, "deploy/prometheus/prometheus.yml": &config} {
		text, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		if err := yaml.UnmarshalWithOptions(text, into, yaml.AllowDuplicateMapKey()); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
	profiles := map[string]string{
		"serve": "metrics demo", "prometheus": "metrics", "s3": "s3", "relay": "relay demo",
		"h4-osd-40": "h4", "h4-osd-41": "h4",
	}
	for name, s := range compose.Services {
		if strings.Join(s.Profiles, " ") != profiles[name] {
			t.Errorf("%s has the profiles %v", name, s.Profiles)
		}
		if len(s.Ports) > 0 && len(s.Profiles) == 0 {
			t.Errorf("%s publishes a port without a profile, so two projects cannot run side by side", name)
		}
		if slices.ContainsFunc(s.Ports, func(p string) bool { return !strings.HasPrefix(p, "127.0.0.1:") }) {
			t.Errorf("%s publishes %v", name, s.Ports)
		}
	}
	target := config.Jobs[0].Static[0].Targets[0]
	service, port, _ := strings.Cut(target, ":")
	if command := strings.Join(compose.Services[service].Command, " "); !strings.HasPrefix(command, "zeph serve ") || !strings.HasSuffix(command, ":"+port) {
		t.Errorf("Prometheus asks %s, where the command is %q", target, command)
	}
}

// Health advice names Compose's commands, and finds the service of each OSD.
func TestAdviceNamesServices(t *testing.T) {
	var compose struct {
		Services map[string]struct{ Environment map[string]any }
	}
	text, err := os.ReadFile(filepath.Join(root, "docker-compose.yml"))
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.UnmarshalWithOptions(text, &compose, yaml.AllowDuplicateMapKey()); err != nil {
		t.Fatal(err)
	}
	for name, s := range compose.Services {
		if got := s.Environment["ZEPH_DEPLOYMENT"]; strings.HasPrefix(name, "mon-") && got != softstate.Compose {
			t.Errorf("%s has ZEPH_DEPLOYMENT=%v", name, got)
		}
		if !strings.Contains(name, "osd") {
			continue
		}
		var id osdmap.OSDID
		host := "3f9c1a7be204" // without a location, it is the container's name
		given := fmt.Sprint(s.Environment["ZEPH_ID"], " ", s.Environment["ZEPH_CRUSH_LOCATION"])
		fmt.Sscanf(given, "%d host=%s", &id, &host)
		if got := softstate.ComposeService(id, host); got != name {
			t.Errorf("the advice calls the service %s %s", name, got)
		}
	}
}

// The image built without a container engine matches the Dockerfile's. Both are smaller than maxImage and do not run
// as root.
func TestImage(t *testing.T) {
	testenv.Long(t, "builds an image")
	needsDocker(t)
	binaries(t)
	tarred, built := name("tar"), name("built")
	t.Cleanup(func() { exec.Command("docker", "image", "rm", "-f", tarred, built).Run() })
	file := filepath.Join(t.TempDir(), "image.tar")
	run(t, "go", "run", "./scripts/image-tar", "-name", tarred, "-o", file, "-version", "v", "-revision", "r")
	run(t, "docker", "load", "-i", file)
	run(t, "docker", "build", "-q", "-t", built, "--target", "local", "--build-arg", "VERSION=v", "--build-arg", "REVISION=r", ".")

	type image struct {
		Size   int64
		Config struct {
			User         string
			Env, Cmd     []string
			ExposedPorts map[string]struct{}
			Labels       map[string]string
		}
	}
	var images []image
	if err := json.Unmarshal(run(t, "docker", "inspect", tarred, built), &images); err != nil || len(images) != 2 {
		t.Fatalf("docker inspect: %v", err)
	}
	if a, b := fmt.Sprint(images[0].Config), fmt.Sprint(images[1].Config); a != b {
		t.Errorf("the images differ:\n%s\n%s", a, b)
	}
	for _, i := range images {
		if i.Size >= maxImage {
			t.Errorf("an image has %d bytes, expected less than %.0f", i.Size, maxImage)
		}
		if i.Config.User == "" || strings.HasPrefix(i.Config.User, "0") {
			t.Errorf("user %q: expected one that is not root", i.Config.User)
		}
	}
	for _, image := range []string{tarred, built} {
		id := strings.TrimSpace(string(run(t, "docker", "create", image)))
		t.Cleanup(func() { exec.Command("docker", "rm", "-v", id).Run() })
		certs := run(t, "docker", "cp", id+":/etc/ssl/certs/ca-certificates.crt", "-")
		if !strings.Contains(string(certs), "BEGIN CERTIFICATE") {
			t.Errorf("%s has no root certificates", image)
		}
	}
}

func command(program string, args ...string) ([]byte, error) {
	cmd := exec.Command(program, args...)
	cmd.Dir = root
	var out, diag bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &diag
	if err := cmd.Run(); err != nil {
		return out.Bytes(), fmt.Errorf("%s %s: %w: %s%s", program, strings.Join(args, " "), err, out.Bytes(), diag.Bytes())
	}
	return out.Bytes(), nil
}

func run(t *testing.T, program string, args ...string) []byte {
	t.Helper()
	out, err := command(program, args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// binaries builds the binaries for the image.
func binaries(t *testing.T) {
	t.Helper()
	if err := programs.BuildImage(root); err != nil {
		t.Fatal(err)
	}
}

func name(what string) string { return fmt.Sprintf("zeph-test:%s-%d", what, os.Getpid()) }

// needsDocker skips the test if no container engine is running. In CI, it fails the test instead.
func needsDocker(t *testing.T) {
	t.Helper()
	for _, try := range [][]string{{"docker", "info"}, {"docker-compose", "version"}} {
		if _, err := command(try[0], try[1:]...); err != nil {
			testenv.Needs(t, fmt.Errorf("install Debian's docker.io and docker-compose, and start dockerd: %w", err))
		}
	}
}

// TestContainersCannotReadAdminKeys checks that no OSD or Prometheus container can read the cluster key or
// client.admin's key, either of which would give it full access.
func TestContainersCannotReadAdminKeys(t *testing.T) {
	var files [2]struct {
		Services map[string]struct {
			Volumes []string
			Secrets []struct{ Source string }
		}
	}
	for i, name := range []string{"../docker-compose.yml", "stack-auth.yml"} {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if err := yaml.UnmarshalWithOptions(text, &files[i], yaml.AllowDuplicateMapKey()); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
	osds := 0
	for name, s := range files[0].Services {
		secret := slices.ContainsFunc(s.Volumes, func(v string) bool { return strings.HasPrefix(v, "keys:") })
		isOSD := strings.Contains(name, "osd")
		if isOSD {
			osds++
		}
		// Whoever can write the faults can partition the cluster, so that is only for the administrator's tools.
		if mayWrite := slices.Contains([]string{"client", "relay", "serve"}, name); slices.Contains(s.Volumes, "faults:/faults") != mayWrite {
			t.Errorf("%s has the volumes %v", name, s.Volumes)
		}
		if isDaemon := isOSD || strings.HasPrefix(name, "mon-"); slices.Contains(s.Volumes, "faults:/faults:ro") != isDaemon {
			t.Errorf("%s has the volumes %v", name, s.Volumes)
		}
		if needs := !isOSD && name != "prometheus"; secret != needs {
			t.Errorf("%s has the volumes %v", name, s.Volumes)
		}
	}
	if osds != 9 {
		t.Errorf("%d services of OSDs, want 9", osds)
	}
	for name, want := range map[string]string{"mon-a": "mon", "mon-b": "mon", "mon-c": "mon", "osd": "bootstrap-osd", "client": "admin"} {
		if s := files[1].Services[name]; len(s.Secrets) != 1 || s.Secrets[0].Source != want {
			t.Errorf("%s has the secrets %v, want %s", name, s.Secrets, want)
		}
	}
}
