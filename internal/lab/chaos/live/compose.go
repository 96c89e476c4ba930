package live

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"zeph/internal/lab/chaos/targets"
	"zeph/internal/lab/deployment"
	"zeph/internal/lab/deployment/engine"
)

// findProject returns the project that runs the cluster's OSDs, or nil. An error with a project means that the project
// is not fit for a run.
func findProject(ctx context.Context, ms members) (*deployment.Compose, error) {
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
	p := &deployment.Compose{Project: all[i].Project(), Pinned: map[string]deployment.Pin{}}
	daemons := slices.DeleteFunc(all, func(c engine.Container) bool {
		isDaemon := c.Runs("zeph-osd") || c.Runs("zeph-mon")
		return !isDaemon || c.Project() != p.Project
	})
	var mu sync.Mutex
	var members []*engine.Container
	var unreadable error // matters only if a member is not found
	err = targets.InParallel(daemons, func(c engine.Container) error {
		id, err := deployment.IdentityInContainer(ctx, &c)
		mu.Lock()
		defer mu.Unlock()
		unreadable = errors.Join(unreadable, err)
		if !ms.include(id, c.ListensOn) {
			return nil
		}
		members = append(members, &c)
		return pin(p, id, &c)
	})
	if len(p.Pinned) == 0 {
		return nil, errors.Join(err, unreadable)
	}
	if missing := checkAllFound(ms, p.Pinned, p); missing != nil || err != nil {
		return p, errors.Join(err, missing, unreadable)
	}
	if p.Engine, err = engine.ID(ctx); err != nil {
		return p, err
	}
	return p, engine.CheckRestartable(ctx, members...)
}

func pin(p *deployment.Compose, id deployment.Identity, c *engine.Container) error {
	if other, ok := p.Pinned[id.Name]; ok {
		return fmt.Errorf("containers %.12s and %.12s both have the store of %s: stop one of them", other.ID, c.ID, id.Name)
	}
	p.Pinned[id.Name] = deployment.Pin{ID: c.ID, Store: id.Store, Volume: c.DataVolume()}
	return nil
}
