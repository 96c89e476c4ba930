package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"zeph/internal/lab"
)

// trial is an event under a load, as keys of events and loads.
type trial struct{ event, load string }

func (t trial) String() string { return t.event + ":" + t.load }

// defaultTrials cover each event and each load. All combinations would take too long.
var defaultTrials = []trial{
	{"kill", "reads"},
	{"reboot", "light"},
	{"pause", "writes"},
	{"leader", "light"},
	{"join", "light"},
	{"drain", "writes"},
	{"pause", "reads"},
	{"idle", "none"},
	{"crush-drain", "writes"},
}

const (
	warmUp     = time.Second     // how long the clients run before the event
	runTimeout = 4 * time.Minute // ends a run whose client or command hangs
)

// run measures the trial once. Each run has a new cluster, so that it inherits no upmaps, memory or stalls.
func (t trial) run(ctx context.Context, b build) (_ reading, err error) {
	limited, cancel := context.WithTimeoutCause(ctx, runTimeout, fmt.Errorf("the run took more than %v", runTimeout))
	defer cancel()
	c, err := startCluster(limited, b)
	if err != nil {
		return reading{}, err
	}
	defer func() {
		hasFailed := err != nil && ctx.Err() == nil
		err = errors.Join(err, c.close(hasFailed))
	}()
	if err := c.populate(limited, events[t.event].hosts, slices.Concat(bystander, loads[t.load])); err != nil {
		return reading{}, fmt.Errorf("set up the cluster: %w", err)
	}
	return t.measure(limited, c)
}

func (t trial) measure(ctx context.Context, c *cluster) (r reading, err error) {
	if err := c.meter.start(ctx); err != nil {
		return r, err
	}
	beside, err := c.startClient(ctx, bystander)
	if err != nil {
		return r, err
	}
	defer beside.close()
	load, err := c.startClient(ctx, loads[t.load])
	if err != nil {
		return r, err
	}
	defer load.close()
	if err := lab.Sleep(ctx, warmUp); err != nil {
		return r, err
	}

	r.untilClean, err = events[t.event].run(ctx, c)
	if err := errors.Join(err, load.stop(), beside.stop()); err != nil {
		return r, err
	}
	if r.load, err = load.result(); err != nil {
		return r, err
	}
	if r.bystander, err = beside.result(); err != nil {
		return r, err
	}
	err = c.meter.sample(ctx)
	r.osds, r.mons = c.meter.total(lab.OSD), c.meter.total(lab.Mon)
	return r, err
}
