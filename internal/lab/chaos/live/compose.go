package live

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"zeph/internal/lab/chaos/engine"
	"zeph/internal/lab/chaos/gate"
	"zeph/internal/lab/chaos/inject"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/net/cutgate"
	"zeph/internal/run/realtime"
)

// composeDeployment is a Compose project. It is controlled through the engine alone, so Compose's version does not
// matter. The engine applies no restart policy to a container that it was told to kill or stop, and applies it again
// after the next start.
type composeDeployment struct {
	Project    string                     `json:"project"`
	Engine     string                     `json:"engine"`     // the engine's id
	Containers map[string]daemonContainer `json:"containers"` // by daemon name

	listOnce sync.Once
	list     *gate.Remote
}

// faultList returns the project's list of faults. The caller must close it in the end.
func (p *composeDeployment) faultList() *gate.Remote {
	p.listOnce.Do(func() { p.list = gate.NewRemote(p.Project) })
	return p.list
}

// listed returns a fault's entry in that list.
func (p *composeDeployment) listed(f targets.Fault) cutgate.Fault {
	return cutgate.Fault{Verb: f.Verb, Side: []string{f.Daemon}, OfRun: true, Container: p.Containers[f.Daemon].ID}
}

// daemonContainer is the container of a daemon. Its id fixes its command and volumes, so the proof stays valid.
type daemonContainer struct {
	ID     string `json:"id"`
	Store  string `json:"store"`
	Volume string `json:"volume,omitempty"` // empty if the store is not on a volume
}

// findProject returns the project that runs the cluster's OSDs, or nil. An error with a project means that the project
// is not fit for a run.
func findProject(ctx context.Context, ms members) (*composeDeployment, error) {
	all, err := engine.List(ctx, "status=running", "label="+engine.ProjectLabel)
	if err != nil {
		return nil, err
	}
	// An engine gives an address to only one container, so the files of other projects need not be read.
	i := slices.IndexFunc(all, func(c engine.Container) bool {
		isListed := func(name string) bool { return slices.ContainsFunc(ms[name].endpoints, c.ListensOn) }
		return c.Runs("zeph-osd") && slices.ContainsFunc(ms.names(), isListed)
	})
	if i < 0 {
		return nil, nil
	}
	p := &composeDeployment{Project: all[i].Project(), Containers: map[string]daemonContainer{}}
	daemons := slices.DeleteFunc(all, func(c engine.Container) bool {
		isDaemon := c.Runs("zeph-osd") || c.Runs("zeph-mon")
		return !isDaemon || c.Project() != p.Project
	})
	var mu sync.Mutex
	var members []*engine.Container
	var unreadable error // matters only if a member is not found
	err = targets.InParallel(daemons, func(c engine.Container) error {
		id, err := identityOf(ctx, &c)
		mu.Lock()
		defer mu.Unlock()
		unreadable = errors.Join(unreadable, err)
		if !ms.include(id, c.ListensOn) {
			return nil
		}
		members = append(members, &c)
		return p.add(id, &c)
	})
	if len(p.Containers) == 0 {
		return nil, errors.Join(err, unreadable)
	}
	if missing := checkAllFound(ms, p.Containers, p); missing != nil || err != nil {
		return p, errors.Join(err, missing, unreadable)
	}
	if p.Engine, err = engine.ID(ctx); err != nil {
		return p, err
	}
	return p, engine.CheckRestartable(ctx, members...)
}

func (p *composeDeployment) add(id identity, c *engine.Container) error {
	if other, ok := p.Containers[id.name]; ok {
		return fmt.Errorf("containers %.12s and %.12s both have the store of %s: stop one of them", other.ID, c.ID, id.name)
	}
	p.Containers[id.name] = daemonContainer{ID: c.ID, Store: id.store, Volume: c.DataVolume()}
	return nil
}

func (p *composeDeployment) String() string { return "Compose project " + p.Project }

func (p *composeDeployment) daemons() []string { return slices.Collect(maps.Keys(p.Containers)) }

func (p *composeDeployment) can(string) error {
	return cannot("refused connections and disk faults need root in containers; use a running lab, or --target compose")
}

// checkEngine returns an error if the docker command now talks to another engine, where nothing can be concluded from
// a missing container.
func (p *composeDeployment) checkEngine(ctx context.Context) error {
	id, err := engine.ID(ctx)
	if err == nil && id != p.Engine {
		return fmt.Errorf("%v is on another container engine: check DOCKER_HOST and docker context", p)
	}
	return err
}

func (p *composeDeployment) inspect(ctx context.Context, daemon string) (process, error) {
	c, ok := p.Containers[daemon]
	if !ok {
		return process{}, errDaemonRemoved
	}
	found, err := engine.Inspect(ctx, c.ID)
	if err != nil {
		if listed, err := engine.List(ctx, "id="+c.ID); err == nil && len(listed) == 0 {
			return process{}, cmp.Or(p.checkEngine(ctx), errDaemonRemoved)
		}
		return process{}, err
	}
	switch state := found[0].State; {
	case state.Paused:
		return process{targets.Paused, state.StartedAt}, nil
	case state.Running:
		return process{targets.Running, state.StartedAt}, nil
	default:
		return process{targets.Gone, state.StartedAt}, nil
	}
}

func (p *composeDeployment) do(ctx context.Context, f targets.Fault) error {
	if !endsProcess(f) && f.Verb != "pause" {
		return p.can(f.Verb)
	}
	return inject.IntoContainer(ctx, p.faultList(), p.listed(f))
}

func (p *composeDeployment) undo(ctx context.Context, f targets.Fault) error {
	if err := inject.UndoInContainer(ctx, p.faultList(), p.listed(f)); err != nil || f.Verb == "pause" {
		return err
	}
	return engine.AwaitDaemon(ctx, p.Containers[f.Daemon].ID, f.Daemon)
}

func (p *composeDeployment) log(ctx context.Context, daemon string, since time.Time) ([]byte, error) {
	from := strconv.FormatInt(since.Unix(), 10)
	return engine.Logs(ctx, "--since", from, p.Containers[daemon].ID)
}

func (p *composeDeployment) clusterFile(ctx context.Context) (*realtime.Cluster, error) {
	return relayConfig(ctx, p.Project)
}

func (p *composeDeployment) isRemoved(ctx context.Context) bool {
	volumes, errVolumes := engine.Words(ctx, "volume", "ls", "--quiet")
	containers, errContainers := engine.List(ctx, "label="+engine.ProjectLabel+"="+p.Project)
	if errors.Join(errVolumes, errContainers, p.checkEngine(ctx)) != nil {
		return false
	}
	for name, mon := range p.Containers {
		if isOSD(name) {
			continue
		}
		// After a reset, a volume with the same name holds another store.
		holdsOtherStore := func(c engine.Container) bool {
			if !c.Runs("zeph-mon") || c.DataVolume() != mon.Volume {
				return false
			}
			id, _ := identityOf(ctx, &c)
			return id.name == name && id.store != mon.Store
		}
		isVolumeGone := mon.Volume != "" && !slices.Contains(volumes, mon.Volume)
		if !isVolumeGone && !slices.ContainsFunc(containers, holdsOtherStore) {
			return false
		}
	}
	return true
}
