// Package deploy tests the deployment files: docker-compose.yml and the Dockerfile in the repository root,
// stack.yml for Docker Swarm, and the Helm chart. One test starts the whole cluster with Docker Compose.
package deploy

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/goccy/go-yaml"

	"zeph/internal/programs"
	"zeph/internal/testenv"
)

const root = ".."

// TestCompose brings up docker-compose.yml from scratch. The cluster must become healthy, accept OSDs that request an
// id from the monitors, and keep its data when all containers are replaced. Container faults are covered by the tests
// in pkg/chaos.
func TestCompose(t *testing.T) {
	testenv.Long(t, "starts containers")
	needsDocker(t)
	p := newProject(t)
	p.compose("up", "-d", "--build")
	p.healthy(6)

	if me := p.zeph(nil, "whoami", "-o", "json"); !bytes.Contains(me, []byte(`"proof": "key"`)) {
		t.Errorf("the client has not proven who it is: %s", me)
	}
	p.zeph(nil, "pool", "create", "demo", "--pg-num", "16")
	data := make([]byte, 6<<20)
	for i := range data {
		data[i] = byte(rand.Uint32())
	}
	p.zeph(data, "put", "demo/before", "-")

	p.env = append(p.env, "ZEPH_EXTRA=2")
	p.compose("up", "-d")
	p.healthy(8)

	p.down() // without -v, "down" keeps the data volumes
	p.compose("up", "-d")
	p.healthy(8)
	if got := p.zeph(nil, "get", "demo/before", "-"); !bytes.Equal(got, data) {
		t.Errorf("read %d bytes, which differ from the %d written", len(got), len(data))
	}
}

// ZEPH_EXTRA in .env sets the number of extra OSDs for every "docker-compose up", so that a later "up" does not remove
// those OSDs. The test needs no container engine.
func TestExtra(t *testing.T) {
	testenv.Program(t, "docker-compose", "docker-compose")
	text, err := os.ReadFile(filepath.Join(root, "docker-compose.yml"))
	if err != nil {
		t.Fatal(err)
	}
	for env, want := range map[string]string{"": "scale: 0", "ZEPH_EXTRA=2\n": "scale: 2"} {
		folder := t.TempDir()
		for name, text := range map[string]string{"docker-compose.yml": string(text), ".env": env} {
			if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		out, err := command(nil, nil, "docker-compose", "--project-directory", folder, "-f", filepath.Join(folder, "docker-compose.yml"), "config")
		if err != nil || !strings.Contains(string(out), want) {
			t.Errorf(".env %q: %v, no %q: %s", env, err, want, out)
		}
	}
}

// maxImage is the size limit for an image, in bytes.
const maxImage = 52e6

// TestProfiles checks that optional services start only when their compose profile is enabled, and that Prometheus is
// configured to scrape "zeph serve".
func TestProfiles(t *testing.T) {
	var compose struct {
		Services map[string]struct{ Profiles, Command []string }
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
	for name, s := range compose.Services {
		if want := map[string]string{"serve": "metrics", "prometheus": "metrics", "s3": "s3"}[name]; strings.Join(s.Profiles, " ") != want {
			t.Errorf("%s has the profiles %v", name, s.Profiles)
		}
	}
	target := config.Jobs[0].Static[0].Targets[0]
	service, port, _ := strings.Cut(target, ":")
	if command := strings.Join(compose.Services[service].Command, " "); !strings.HasPrefix(command, "zeph serve ") || !strings.HasSuffix(command, ":"+port) {
		t.Errorf("Prometheus asks %s, where the command is %q", target, command)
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
	run(t, root, nil, "go", "run", "./scripts/image-tar", "-name", tarred, "-o", file, "-version", "v", "-revision", "r")
	run(t, root, nil, "docker", "load", "-i", file)
	run(t, root, nil, "docker", "build", "-q", "-t", built, "--target", "local", "--build-arg", "VERSION=v", "--build-arg", "REVISION=r", ".")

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
	if err := json.Unmarshal(run(t, root, nil, "docker", "inspect", tarred, built), &images); err != nil || len(images) != 2 {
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
		id := strings.TrimSpace(string(run(t, root, nil, "docker", "create", image)))
		t.Cleanup(func() { exec.Command("docker", "rm", "-v", id).Run() })
		certs := run(t, root, nil, "docker", "cp", id+":/etc/ssl/certs/ca-certificates.crt", "-")
		if !strings.Contains(string(certs), "BEGIN CERTIFICATE") {
			t.Errorf("%s has no root certificates", image)
		}
	}
	testRun(t, tarred)
	testS3(t, tarred)
}

// testRun checks that the image is sufficient to run a healthy cluster, whose web UI is reachable from outside the
// container.
func testRun(t *testing.T, image string) {
	id := strings.TrimSpace(string(run(t, root, nil, "docker", "run", "-d", "-p", "127.0.0.1::9283", image)))
	t.Cleanup(func() { exec.Command("docker", "rm", "-f", "-v", id).Run() })
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for exec.CommandContext(ctx, "docker", "exec", id, "zeph", "health", "--check").Run() != nil {
		if ctx.Err() != nil {
			t.Fatalf("the container is not healthy after a minute: %s", run(t, root, nil, "docker", "logs", id))
		}
	}
	address, _, _ := strings.Cut(string(run(t, root, nil, "docker", "port", id, "9283/tcp")), "\n")
	answer, err := http.Get("http://" + address)
	for err != nil && ctx.Err() == nil { // the web UI starts last
		answer, err = http.Get("http://" + address)
	}
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		t.Errorf("the page answers %s", answer.Status)
	}
}

// testS3 checks that the image is sufficient to run an S3 server that is reachable from outside the container and takes
// its keys from MinIO's environment variables.
func testS3(t *testing.T, image string) {
	id := strings.TrimSpace(string(run(t, root, nil, "docker", "run", "-d", "-p", "127.0.0.1::9000", "-e", "MINIO_ROOT_USER=app", "-e", "MINIO_ROOT_PASSWORD=long-secret",
		"-e", "MINIO_DEFAULT_BUCKETS=open:download", image, "s3")))
	t.Cleanup(func() { exec.Command("docker", "rm", "-f", "-v", id).Run() })
	address, _, _ := strings.Cut(string(run(t, root, nil, "docker", "port", id, "9000/tcp")), "\n")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		answer, err := http.Get("http://" + address + "/open") // this bucket allows anonymous listings
		if err == nil {
			answer.Body.Close()
			if answer.StatusCode == http.StatusOK {
				return
			}
		}
		select {
		case <-ctx.Done():
			t.Fatalf("no bucket after a minute: %v, %s", err, run(t, root, nil, "docker", "logs", id))
		case <-tick.C:
		}
	}
}

// project is a cluster from docker-compose.yml, with its own name, image and networks.
type project struct {
	t   *testing.T
	env []string
}

func newProject(t *testing.T) *project {
	binaries(t)
	id := fmt.Sprintf("zephtest%d", os.Getpid())
	net := rand.N(250) // The subnets below avoid 10.77 and 10.78, which other tests and docker-compose.yml itself use.
	p := &project{t, append(os.Environ(),
		"COMPOSE_PROJECT_NAME="+id, "ZEPH_VERSION="+id, "ZEPH_BUILD_TARGET=local", "ZEPH_CAPACITY=1G",
		fmt.Sprintf("ZEPH_PUBLIC_NETWORK=10.75.%d.0/24", net), fmt.Sprintf("ZEPH_CLUSTER_NETWORK=10.76.%d.0/24", net))}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("%s", p.run(nil, "docker-compose", "logs", "--tail", "30", "--no-color"))
		}
		p.down("-t", "5")
		for _, volume := range strings.Fields(string(p.run(nil, "docker", "volume", "ls", "-q", "--filter", "label=com.docker.compose.project="+id))) {
			p.run(nil, "docker", "volume", "rm", volume)
		}
		p.run(nil, "docker", "image", "rm", "-f", "zeph:"+id)
	})
	return p
}

func (p *project) compose(args ...string) {
	p.t.Helper()
	p.run(nil, "docker-compose", args...)
}

// down removes the containers and networks. Docker 20.10 sometimes counts stale endpoints in an empty network, and then
// cannot remove the network until the engine restarts (github.com/moby/moby/issues/42119). In that case docker-compose
// fails, although only networks and volumes remain.
func (p *project) down(args ...string) {
	p.t.Helper()
	if _, err := command(p.env, nil, "docker-compose", append([]string{"down"}, args...)...); err != nil && !strings.Contains(err.Error(), "active endpoints") {
		p.t.Errorf("%v", err)
	}
}

// zeph runs the zeph CLI in the client container.
func (p *project) zeph(in []byte, args ...string) []byte {
	p.t.Helper()
	return p.run(in, "docker-compose", append([]string{"exec", "-T", "client", "zeph"}, args...)...)
}

func (p *project) run(in []byte, program string, args ...string) []byte {
	p.t.Helper()
	out, err := command(p.env, in, program, args...)
	if err != nil {
		p.t.Errorf("%v", err)
	}
	return out
}

// clusterStatus is the part of zeph status that the test uses.
type clusterStatus struct {
	Health struct{ Status string }
	OSDs   struct{ Up, In int }
}

// healthy waits for a healthy cluster with the given number of OSDs.
func (p *project) healthy(osds int) {
	p.t.Helper()
	p.until("healthy", func(s clusterStatus) bool {
		return s.Health.Status == "HEALTH_OK" && s.OSDs.Up == osds && s.OSDs.In == osds
	})
}

// until polls the cluster's status until the given condition holds.
func (p *project) until(what string, is func(clusterStatus) bool) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), 2*time.Minute)
	defer cancel()
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	var last []byte
	for {
		out, err := command(p.env, nil, "docker-compose", "exec", "-T", "client", "zeph", "-o", "json", "status")
		var s clusterStatus
		if err == nil {
			last = out
			if err := json.Unmarshal(out, &s); err != nil {
				p.t.Fatalf("status: %v: %s", err, out)
			}
			if is(s) {
				return
			}
		}
		select {
		case <-ctx.Done():
			p.t.Fatalf("not %s in two minutes: %v %s", what, err, last)
		case <-tick.C:
		}
	}
}

func command(env []string, in []byte, program string, args ...string) ([]byte, error) {
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Env, cmd.Stdin = root, env, bytes.NewReader(in)
	var out, diag bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &diag
	if err := cmd.Run(); err != nil {
		return out.Bytes(), fmt.Errorf("%s %s: %w: %s%s", program, strings.Join(args, " "), err, out.Bytes(), diag.Bytes())
	}
	return out.Bytes(), nil
}

func run(t *testing.T, dir string, in []byte, program string, args ...string) []byte {
	t.Helper()
	out, err := command(nil, in, program, args...)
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
		if _, err := command(nil, nil, try[0], try[1:]...); err != nil {
			testenv.Needs(t, fmt.Errorf("install Debian's docker.io and docker-compose, and start dockerd: %w", err))
		}
	}
}

// TestAttack35_KeysInContainers checks that no OSD or Prometheus container can read the cluster key or client.admin's
// key, either of which would give it full access.
func TestAttack35_KeysInContainers(t *testing.T) {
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
		if needs := !isOSD && name != "prometheus"; secret != needs {
			t.Errorf("%s has the volumes %v", name, s.Volumes)
		}
	}
	if osds != 7 {
		t.Errorf("%d services of OSDs, want 7", osds)
	}
	for name, want := range map[string]string{"mon-a": "mon", "mon-b": "mon", "mon-c": "mon", "osd": "bootstrap-osd", "client": "admin"} {
		if s := files[1].Services[name]; len(s.Secrets) != 1 || s.Secrets[0].Source != want {
			t.Errorf("%s has the secrets %v, want %s", name, s.Secrets, want)
		}
	}
}
