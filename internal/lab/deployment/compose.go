package deployment

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"sync"
	"time"

	"zeph/internal/fault"
	"zeph/internal/lab/deployment/engine"
	"zeph/internal/run/realtime"
	"zeph/internal/text/advice"
)

// Compose is the Deployment of a Compose project. It is controlled through the engine alone, so Compose's version does
// not matter. The engine applies no restart policy to a container that it was told to kill or stop, and applies it
// again after the next start. The journal of a chaos run stores the exported fields.
type Compose struct {
	Project string `json:"project"`
	Engine  string `json:"engine"` // the engine's id; needed only with Pinned
	// Pinned has the container of each daemon. Unless it is nil, every other container counts as another cluster's.
	Pinned map[string]Pin `json:"containers"`

	isInside bool                        // this process is in one of the containers, and has no access to the engine
	ownDir   string                      // see OwnProject; empty for the user's project
	daemonOf func(service string) string // see OwnProject

	listOnce sync.Once
	list     List

	inspections inspections
	filterMu    sync.Mutex // held while the packet filter's rules change
	queues      queues
}

// Pin is the container of a daemon. Its id fixes its command and volumes, so it keeps running the same store.
type Pin struct {
	ID     string `json:"id"`
	Store  string `json:"store"`
	Volume string `json:"volume,omitempty"` // empty if the store is not on a volume
}

// InContainer returns the Deployment for a process in one of a project's containers, which has the list in dir. It can
// only change the faults of the gates.
func InContainer(dir fault.Dir) *Compose { return &Compose{isInside: true, list: dir} }

// OwnProject returns the Deployment of a project that a chaos run creates. It acts on the containers' packets,
// processes and volumes from the host, so it allows more faults, and keeps their list in dir. daemonOf returns the name
// of the daemon that a service runs, or "".
func OwnProject(project, dir string, daemonOf func(service string) string) *Compose {
	return &Compose{Project: project, ownDir: dir, list: fault.Dir(dir), daemonOf: daemonOf}
}

func (c *Compose) isOwn() bool { return c.ownDir != "" }

func (c *Compose) String() string { return "Compose project " + c.Project }

// Daemons implements Deployment.
func (c *Compose) Daemons(ctx context.Context) (all []Daemon, _ error) {
	if c.isInside {
		return nil, nil
	}
	containers, err := c.recentContainers(ctx)
	for i := range containers {
		d := containers[i].daemon()
		switch twin := slices.Index(NamesOf(all), d.Name); {
		case d.Name == "":
		case twin < 0:
			all = append(all, d)
		case d.State != Gone:
			all[twin] = d
		}
	}
	slices.SortFunc(all, func(a, b Daemon) int { return fault.CompareNames(a.Name, b.Name) })
	return all, err
}

// Inspect implements Deployment.
func (c *Compose) Inspect(ctx context.Context, daemon string) (Daemon, error) {
	found, err := c.inspectOne(ctx, daemon, "")
	if err != nil {
		return Daemon{}, err
	}
	return found.daemon(), nil
}

// Log implements Deployment.
func (c *Compose) Log(ctx context.Context, daemon string, since time.Time) ([]byte, error) {
	id, err := c.idOf(ctx, daemon)
	if err != nil {
		return nil, err
	}
	return engine.Logs(ctx, "--since", strconv.FormatInt(max(0, since.Unix()), 10), id)
}

// ClusterFile implements Deployment. It asks the project's relay. If Project is empty, only one relay may be running.
func (c *Compose) ClusterFile(ctx context.Context) (*realtime.Cluster, error) {
	all, err := engine.List(ctx, "status=running", "label="+engine.ServiceLabel+"=relay")
	if err != nil {
		return nil, fmt.Errorf("the containers could not be listed: %w", err)
	}
	relays := slices.DeleteFunc(all, func(relay engine.Container) bool {
		isWanted := c.Project == "" || relay.Project() == c.Project
		return !isWanted || path.Base(relay.Path) != "zeph"
	})
	switch len(relays) {
	case 0:
		return nil, errors.New("no relay is running; to start one: docker compose --profile relay up -d")
	case 1:
	default:
		return nil, errors.New("several Compose projects are running; to select one, run this in its directory: " +
			advice.ComposeClusterFile)
	}
	text, err := engine.Docker(ctx, "exec", relays[0].ID, "zeph", "relay", "config", "--with-key")
	if err != nil {
		return nil, fmt.Errorf("the relay of Compose project %s gave no cluster file: %w", relays[0].Project(), err)
	}
	return realtime.ParseCluster(text)
}

// IsRemoved implements Deployment. It can tell only for the monitors in Pinned.
func (c *Compose) IsRemoved(ctx context.Context) bool {
	volumes, errVolumes := engine.Words(ctx, "volume", "ls", "--quiet")
	containers, errContainers := c.Containers(ctx)
	if c.Pinned == nil || errors.Join(errVolumes, errContainers, c.checkEngine(ctx)) != nil {
		return false
	}
	for name, mon := range c.Pinned {
		if IsOSD(name) {
			continue
		}
		// After a reset, a volume with the same name holds another store.
		holdsOtherStore := func(one Container) bool {
			if !one.Runs("zeph-mon") || one.DataVolume() != mon.Volume {
				return false
			}
			id, _ := IdentityInContainer(ctx, &one.Container)
			return id.Name == name && id.Store != mon.Store
		}
		isVolumeGone := mon.Volume != "" && !slices.Contains(volumes, mon.Volume)
		if !isVolumeGone && !slices.ContainsFunc(containers, holdsOtherStore) {
			return false
		}
	}
	return true
}

// checkEngine returns an error if the docker command now talks to another engine, where nothing can be concluded from
// a missing container.
func (c *Compose) checkEngine(ctx context.Context) error {
	id, err := engine.ID(ctx)
	if err == nil && c.Pinned != nil && id != c.Engine {
		return fmt.Errorf("%v is on another container engine: check DOCKER_HOST and docker context", c)
	}
	return err
}

// List implements Deployment.
func (c *Compose) List() List {
	c.listOnce.Do(func() {
		if c.list == nil {
			c.list = &Remote{project: c.Project}
		}
	})
	return c.list
}

const updateCompose = "to update the containers: docker compose up -d --build, with each --profile that you use"

// CheckGates implements Deployment.
func (c *Compose) CheckGates(daemons []string) error {
	return checkGates(c.List(), daemons, updateCompose)
}

// Close implements Deployment.
func (c *Compose) Close() {
	if remote, ok := c.List().(*Remote); ok {
		remote.Close()
	}
}
