package targets

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"zeph/internal/disk/durable"
	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/deployment"
	"zeph/internal/lab/deployment/engine"
	"zeph/internal/sim/scenario"
	"zeph/internal/text/units"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

// composeTarget is a cluster of containers. It is derived from docker-compose.yml, with as many monitors and OSDs as
// the scenario asks for, and runs as a separate Compose project, with its own networks and volumes. Its directory
// contains:
//
//	docker-compose.json   the services, for docker-compose
//	compose.json          changes to the services (composeState), written before they are applied
//	faults.json           the list of faults; see package fault
//	zeph.yaml             the cluster file, copied from the containers with the administrator's keyring
type composeTarget struct {
	*deployment.Compose
	opts Options

	servicesMu sync.Mutex // held while changing the Compose services

	mu    sync.Mutex   // guards state, as calls may run in parallel
	state composeState // mirrors compose.json; its slices and maps are immutable
}

// composeState is the contents of compose.json.
type composeState struct {
	Project   string            `json:"project"`
	Source    string            `json:"source"`               // the directory of docker-compose.yml
	Public    string            `json:"public_network"`       // subnet for the monitors and for client traffic
	Cluster   string            `json:"cluster_network"`      // subnet for traffic between OSDs
	Hosts     int               `json:"hosts"`                // number of hosts in the scenario
	Racks     int               `json:"racks,omitempty"`      // number of racks in the scenario
	HostRacks []string          `json:"host_racks,omitempty"` // see Scenario.HostRacks
	Extra     map[string]string `json:"extra,omitempty"`      // names of OSDs added after startup, keyed by Compose service
	Resized   []string          `json:"resized,omitempty"`    // OSDs whose disk capacity differs from the default

	// Held lists the hung and slow disks of a run of a release up to 0.13, which Down must release.
	Held []struct{ Hold lab.Hold } `json:"held,omitempty"`
}

func openCompose(o Options) (Target, error) {
	t := &composeTarget{opts: o}
	t.state.Project = fmt.Sprintf("zephchaos%x", sha256.Sum256([]byte(o.Folder)))[:24]
	t.Compose = deployment.OwnProject(t.state.Project, t.path(""), t.daemonOf)
	text, err := os.ReadFile(t.path("compose.json"))
	if errors.Is(err, fs.ErrNotExist) {
		return t, nil
	}
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, &t.state); err != nil {
		return nil, fmt.Errorf("%s: %w", t.path("compose.json"), err)
	}
	t.Project = t.state.Project
	return t, nil
}

func (t *composeTarget) path(name string) string {
	return filepath.Join(t.opts.Folder, "cluster", name)
}

func (t *composeTarget) progress(format string, args ...any) {
	if t.opts.Progress != nil {
		t.opts.Progress(format, args...)
	}
}

// update modifies the state and writes it to compose.json. Call it before applying the change to the cluster, so that
// the change can be undone after a crash.
func (t *composeTarget) update(change func(*composeState)) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	change(&t.state)
	return t.Change(func() error { return t.writeFile("compose.json", t.state) }) // it names the daemons of containers
}

// current returns a copy of the state.
func (t *composeTarget) current() composeState {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.state
}

func (t *composeTarget) writeFile(name string, value any) error {
	text, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(t.path(name)), 0o755); err != nil {
		return err
	}
	return durable.WriteFile(t.path(name), append(text, '\n'), 0o644)
}

func (t *composeTarget) Can(verb string) error {
	if _, err := engine.Docker(context.Background(), "info", "--format", "{{.ServerVersion}}"); err != nil {
		return fmt.Errorf("no container engine responds (apt-get install docker.io docker-compose): %w", err)
	}
	if !Supports(scenario.Compose, verb) {
		return ErrCannot
	}
	return t.Compose.Can(verb)
}

// Up starts the containers. It builds the image only if it is missing, so run docker-compose build after changing the
// code.
func (t *composeTarget) Up(ctx context.Context, s *scenario.Scenario) error {
	if err := t.prepare(s); err != nil {
		return err
	}
	if err := t.ensureImage(ctx); err != nil {
		return err
	}
	if err := t.startContainers(ctx, s); err != nil {
		return err
	}
	if err := t.fetchCluster(ctx); err != nil {
		return err
	}
	c, err := t.Connect(ctx, ClientOptions{Name: "maker"})
	if err != nil {
		return err
	}
	defer c.Close()
	for _, set := range settingsOf(s) {
		if _, err := c.MonCommand(ctx, "config set", client.Args{"who": set[0], "name": set[1], "value": set[2]}); err != nil {
			return fmt.Errorf("config set %v: %w", set, err)
		}
	}
	if err := awaitUp(ctx, c, s.OSDs); err != nil {
		return err
	}
	if err := createPools(ctx, c, s); err != nil {
		return err
	}
	if err := awaitClean(ctx, c, s); err != nil {
		return err
	}
	return writeBallast(ctx, c, s)
}

// prepare writes docker-compose.json and compose.json.
func (t *composeTarget) prepare(s *scenario.Scenario) error {
	source, err := findComposeDir()
	if err != nil {
		return err
	}
	shipped, err := os.ReadFile(filepath.Join(source, "docker-compose.yml"))
	if err != nil {
		return err
	}
	services, err := buildComposeFile(shipped, source, s)
	if err != nil {
		return fmt.Errorf("%s: %w", filepath.Join(source, "docker-compose.yml"), err)
	}
	if err := t.writeFile("docker-compose.json", services); err != nil {
		return err
	}
	return t.update(func(c *composeState) {
		c.Hosts, c.Racks, c.HostRacks = s.Hosts, s.Racks, s.HostRacks
		c.chooseSubnets()
	})
}

// chooseSubnets picks the project's subnets at random.
func (c *composeState) chooseSubnets() {
	n := 10 + rand.N(240)
	c.Public, c.Cluster = fmt.Sprintf("10.77.%d.0/24", n), fmt.Sprintf("10.78.%d.0/24", n)
}

// findComposeDir returns the directory that contains docker-compose.yml: the working directory, or the nearest ancestor
// that has the file.
func findComposeDir() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; ; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "docker-compose.yml")); err == nil {
			return dir, nil
		}
		if dir == filepath.Dir(dir) {
			return "", errors.New("docker-compose.yml is neither in this directory nor above it: run this inside a clone of Zeph")
		}
	}
}

// ensureImage builds the image if it does not exist.
func (t *composeTarget) ensureImage(ctx context.Context) error {
	if _, err := engine.Docker(ctx, "image", "inspect", "--format", "{{.Created}}", imageName()); err == nil {
		return nil
	}
	t.progress("build image %s, which does not exist yet", imageName())
	build := []string{"build", "setup"}
	if source, err := findComposeDir(); err == nil {
		if revision, err := engine.Run(ctx, nil, "git", "-C", source, "rev-parse", "HEAD"); err == nil {
			build = []string{"build", "--build-arg", "REVISION=" + strings.TrimSpace(string(revision)), "setup"}
		}
	}
	return t.compose(ctx, build...)
}

// Image returns the image that the containers run.
func (t *composeTarget) Image(ctx context.Context) (*Image, error) {
	text, err := engine.Docker(ctx, "image", "inspect", imageName())
	if err != nil {
		return nil, err
	}
	return readImage(imageName(), text)
}

// readImage decodes the container engine's description of an image.
func readImage(name string, text []byte) (*Image, error) {
	var all []struct {
		ID     string `json:"Id"`
		Config struct{ Labels map[string]string }
	}
	if err := json.Unmarshal(text, &all); err != nil {
		return nil, fmt.Errorf("docker image inspect %s: %w", name, err)
	}
	if len(all) != 1 {
		return nil, fmt.Errorf("docker image inspect %s: %d images: expected one", name, len(all))
	}
	return &Image{name, all[0].ID, all[0].Config.Labels["org.opencontainers.image.revision"]}, nil
}

func imageName() string {
	version := os.Getenv("ZEPH_VERSION")
	if version == "" {
		version = "latest"
	}
	return "zeph:" + version
}

// startContainers starts all containers. If the project's subnets overlap with existing networks, it retries with
// different subnets.
func (t *composeTarget) startContainers(ctx context.Context, s *scenario.Scenario) error {
	for tries := 0; ; tries++ {
		err := t.compose(ctx, "up", "-d")
		if err == nil {
			t.progress("started %d containers in project %s", s.Mons+s.OSDs+1, t.current().Project)
			_, err := t.Containers(ctx)
			return err
		}
		if tries == 5 || !strings.Contains(err.Error(), "overlap") {
			return err
		}
		if err := t.update((*composeState).chooseSubnets); err != nil {
			return err
		}
	}
}

// awaitUp waits until the given number of OSDs are up. Pools cannot be created until then, because CRUSH would be
// unable to place their PGs.
func awaitUp(ctx context.Context, c *client.Client, osds int) error {
	for {
		s, err := Query[status.Status](ctx, c, "status", nil)
		if err == nil && s.OSDs.Up == osds {
			return nil
		}
		if stop := lab.Sleep(ctx, pollInterval); stop != nil {
			return fmt.Errorf("wait for %s to be up: %w", units.CountText(osds, "OSD"), errors.Join(stop, err))
		}
	}
}

// pollInterval is the interval for polling containers that are starting.
const pollInterval = 100 * time.Millisecond

// Add adds an OSD by starting a copy of the osd-extra Compose service. The monitors assign the new OSD's ID.
func (t *composeTarget) Add(ctx context.Context, host string) (string, error) {
	names, err := t.AddTogether(ctx, host, 1)
	if len(names) == 0 {
		return "", err
	}
	return names[0], err
}

// AddTogether is like Add for several OSDs, which it starts with one run of docker-compose.
func (t *composeTarget) AddTogether(ctx context.Context, host string, count int) (names []string, err error) {
	t.servicesMu.Lock()
	defer t.servicesMu.Unlock()
	var file composeFile
	if err := t.readFile("docker-compose.json", &file); err != nil {
		return nil, err
	}
	now, services := t.current(), make([]string, count)
	for i := range services {
		services[i] = fmt.Sprint("extra-", len(now.Extra)+i)
		if err := t.setDaemon(services[i], ""); err != nil { // the OSD's id is not known yet
			return nil, err
		}
		file.addExtra(services[i], now.location(host))
	}
	if err := t.writeFile("docker-compose.json", file); err != nil {
		return nil, err
	}
	if err := t.startService(ctx, services...); err != nil {
		return nil, err
	}
	for _, service := range services {
		name, err := t.awaitName(ctx, service)
		if err == nil {
			err = t.setDaemon(service, name)
		}
		if err != nil {
			return names, err
		}
		names = append(names, name)
	}
	return names, t.RefreshFilter(ctx)
}

// startService creates the services' containers, or replaces those whose definition has changed. Cancelling ctx does
// not interrupt this, because that could leave a service with a half-created container.
func (t *composeTarget) startService(ctx context.Context, services ...string) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), deployment.ReadyTimeout)
	defer cancel()
	return t.compose(ctx, append([]string{"up", "-d", "--no-deps"}, services...)...)
}

// setDaemon records which daemon a service runs.
func (t *composeTarget) setDaemon(service, daemon string) error {
	return t.update(func(c *composeState) {
		extra := map[string]string{service: daemon}
		for s, d := range c.Extra {
			if s != service {
				extra[s] = d
			}
		}
		c.Extra = extra
	})
}

func (t *composeTarget) readFile(name string, value any) error {
	text, err := os.ReadFile(t.path(name))
	if err != nil {
		return err
	}
	return json.Unmarshal(text, value)
}

// location returns the CRUSH location of an OSD on the given host. If host is empty, it returns "", in which case the
// OSD's container becomes a CRUSH host of its own.
func (c *composeState) location(host string) string {
	if host == "" {
		return ""
	}
	return locationOn(host, &scenario.Scenario{Racks: c.Racks, HostRacks: c.HostRacks})
}

// awaitName waits until an OSD whose id is assigned by the monitors is ready, and returns its name.
func (t *composeTarget) awaitName(ctx context.Context, service string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, deployment.ReadyTimeout)
	defer cancel()
	for {
		c, err := t.serviceContainer(service)
		if err != nil { // the last inspection predates the container
			if _, err = t.Containers(ctx); err == nil {
				c, err = t.serviceContainer(service)
			}
		}
		if err != nil {
			return "", err
		}
		out, err := engine.Logs(ctx, c.ID)
		if err != nil {
			return "", err
		}
		for line := range strings.Lines(string(out)) {
			if name, ok := strings.CutPrefix(strings.TrimSpace(line), "ready "); ok {
				return name, nil
			}
		}
		if err := lab.Sleep(ctx, pollInterval); err != nil {
			return "", fmt.Errorf("wait for service %s to be ready: %w", service, err)
		}
	}
}

// Down removes the containers, networks and volumes, and keeps the image. It also works if the run's directory has been
// removed.
func (t *composeTarget) Down(ctx context.Context) error {
	err := t.Release(ctx)
	for _, held := range t.current().Held {
		err = errors.Join(err, held.Hold.Release(ctx))
	}
	of := "label=" + engine.ProjectLabel + "=" + t.current().Project
	for _, kind := range []struct{ list, remove []string }{
		{[]string{"ps", "-aq"}, []string{"rm", "-f", "-v"}},
		{[]string{"volume", "ls", "-q"}, []string{"volume", "rm"}},
	} {
		ids, e := engine.Docker(ctx, append(kind.list, "--filter", of)...)
		if all := strings.Fields(string(ids)); e == nil && len(all) > 0 {
			_, e = engine.Docker(ctx, append(kind.remove, all...)...)
		}
		err = errors.Join(err, e)
	}
	return errors.Join(err, t.removeNetworks(ctx, of))
}

// removeNetworks removes the networks with the given label, once their containers are gone. After many containers are
// removed together, Docker 20.10 sometimes keeps stale endpoints in an empty network, which then cannot be removed
// until the engine restarts (github.com/moby/moby/issues/42119). The cluster itself is gone by then, so in that case
// removeNetworks only prints a progress message and returns no error.
func (t *composeTarget) removeNetworks(ctx context.Context, label string) error {
	ids, err := engine.Docker(ctx, "network", "ls", "-q", "--filter", label)
	for _, id := range strings.Fields(string(ids)) {
		_, e := engine.Docker(ctx, "network", "rm", id)
		if e != nil && strings.Contains(e.Error(), "active endpoints") && t.isEmpty(ctx, id) {
			t.progress("network %s is empty, but the engine counts endpoints in it: to remove it, restart the engine, then: docker network rm %s", id, id)
			continue
		}
		err = errors.Join(err, e)
	}
	return err
}

func (t *composeTarget) isEmpty(ctx context.Context, network string) bool {
	in, err := engine.Docker(ctx, "network", "inspect", "--format", "{{len .Containers}}", network)
	return err == nil && strings.TrimSpace(string(in)) == "0"
}

// Mend undoes all faults.
func (t *composeTarget) Mend(ctx context.Context) error {
	if err := t.Release(ctx); err != nil {
		return err
	}
	var errs []error
	for _, name := range t.current().Resized {
		errs = append(errs, t.resize(ctx, name, 0))
	}
	daemons, err := t.Daemons(ctx)
	gone := slices.DeleteFunc(daemons, func(d deployment.Daemon) bool { return d.State != deployment.Gone })
	errs = append(errs, err, InParallel(deployment.NamesOf(gone), func(name string) error {
		return t.Undo(ctx, fault.Fault{Verb: fault.Kill}.On(name))
	}))
	_, err = t.Containers(ctx)
	return errors.Join(append(errs, err)...)
}

// Logs saves the output of the daemons' containers.
func (t *composeTarget) Logs(ctx context.Context, directory string) error {
	containers, err := t.Containers(ctx)
	for _, c := range containers {
		if c.Daemon == "" {
			continue
		}
		out, e := engine.Logs(ctx, c.ID)
		err = errors.Join(err, e, os.WriteFile(filepath.Join(directory, c.Daemon+".log"), out, 0o644))
	}
	return err
}
