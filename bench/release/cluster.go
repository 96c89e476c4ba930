package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"zeph/bench/internal/observe"
	"zeph/bench/release/traffic"
	"zeph/internal/lab"
	"zeph/pkg/client"
	"zeph/pkg/status"
)

const (
	osdsPerHost = 2

	// quietTime is how long a cluster must stay clean, because the PGs' reports lag behind a change.
	quietTime = 2 * time.Second
)

var poller = observe.Poller{Every: 200 * time.Millisecond, Timeout: 90 * time.Second}

// cluster is a new cluster of one build, which lasts for one run.
type cluster struct {
	build build
	lab   *lab.Scratch
	admin *client.Client // this tree's library, which only fills and observes the cluster
	osds  int
	meter meter
}

func locationOf(osd int) string { return fmt.Sprintf("host=h%d", osd/osdsPerHost+1) }

// startCluster starts the monitors and the first OSD.
func startCluster(ctx context.Context, b build) (*cluster, error) {
	l, err := lab.NewScratch(ctx, "bench-release", lab.Options{
		OSDs: 1, Location: locationOf, NoPool: true, Auth: true, Unlisted: true,
		Bin: lab.Binaries{Mon: b.tool("zeph-mon"), OSD: b.tool("zeph-osd")},
	})
	if err != nil {
		return nil, err
	}
	admin, err := l.Connect(ctx)
	if err != nil {
		return nil, errors.Join(err, l.End(false))
	}
	return &cluster{build: b, lab: l, admin: admin, osds: 1, meter: meter{lab: l.Lab, admin: admin}}, nil
}

func (c *cluster) close(keepLogs bool) error {
	return errors.Join(c.admin.Close(), c.lab.End(keepLogs))
}

// populate adds the hosts, the pools and a job's objects, and waits until the balancer has finished.
func (c *cluster) populate(ctx context.Context, hosts int, job traffic.Job) error {
	if err := c.growTo(ctx, hosts); err != nil {
		return err
	}
	err := c.zeph(ctx,
		"config set mon balancer_interval 500ms", // or it would react to the new objects during the event
		"pool create "+replicated+" --pg-num 32",
		"osd erasure-code-profile set bench k=2 m=1",
		"pool create "+erasure+" erasure bench --pg-num 16")
	if err != nil {
		return err
	}
	filled := map[traffic.Objects]bool{}
	for _, s := range slices.Concat(job...) {
		if filled[s.Objects] {
			continue
		}
		filled[s.Objects] = true
		if err := s.Fill(ctx, c.admin); err != nil {
			return err
		}
	}
	if _, err := c.awaitClean(ctx); err != nil {
		return err
	}
	if err := c.balanceNow(ctx); err != nil {
		return err
	}
	return c.zeph(ctx, "config rm mon balancer_interval")
}

// balanceNow makes a balancer that is on even out the new objects, without waiting to see whether they stay.
func (c *cluster) balanceNow(ctx context.Context) error {
	var b status.Balancer
	if err := observe.Ask(ctx, c.admin, "balancer status", nil, &b); err != nil || !b.Active {
		return err
	}
	if err := c.zeph(ctx, "balancer on"); err != nil {
		return err
	}
	_, err := c.awaitClean(ctx)
	return err
}

// growTo adds OSDs. They join one by one, because the order decides their hosts' ids, and thus the placement.
func (c *cluster) growTo(ctx context.Context, hosts int) error {
	for ; c.osds < hosts*osdsPerHost; c.osds++ {
		if _, err := c.lab.AddOSD(ctx, c.osds, locationOf(c.osds)); err != nil {
			return err
		}
	}
	return nil
}

// zeph runs command lines with the build's own zeph, until one fails.
func (c *cluster) zeph(ctx context.Context, lines ...string) error {
	for _, line := range lines {
		args := append([]string{"--cluster", c.lab.ClusterFile()}, strings.Fields(line)...)
		if _, err := output(ctx, filepath.Join(c.build.binaries, "zeph"), args...); err != nil {
			return err
		}
	}
	return nil
}

// await waits until the cluster's status meets a condition.
func (c *cluster) await(ctx context.Context, what string, holds func(*status.Status) bool) error {
	return poller.Until(ctx, what, func(ctx context.Context) (bool, error) {
		var s status.Status
		err := observe.Ask(ctx, c.admin, "status", nil, &s)
		return err == nil && holds(&s), err
	})
}

// awaitClean waits until the cluster has been clean for quietTime, and returns when it became clean.
func (c *cluster) awaitClean(ctx context.Context) (since time.Time, err error) {
	err = poller.Until(ctx, "the cluster is clean", func(ctx context.Context) (bool, error) {
		if err := c.checkClean(ctx); err != nil {
			since = time.Time{}
			return false, err
		}
		if since.IsZero() {
			since = time.Now()
		}
		return time.Since(since) >= quietTime, nil
	})
	return since, err
}

// checkClean returns an error unless all daemons are up, all PGs are clean and in place, and the balancer is idle.
func (c *cluster) checkClean(ctx context.Context) error {
	var (
		s        status.Status
		list     status.PGList
		balancer status.Balancer
	)
	for command, into := range map[string]any{"status": &s, "pg ls": &list, "balancer status": &balancer} {
		if err := observe.Ask(ctx, c.admin, command, nil, into); err != nil {
			return err
		}
	}
	if s.OSDs.Up < c.osds || len(s.Mons.Quorum) < s.Mons.Total {
		return fmt.Errorf("%d of %d OSDs are up, and the quorum is %v", s.OSDs.Up, c.osds, s.Mons.Quorum)
	}
	for i := range list.PGs {
		pg := &list.PGs[i]
		if !strings.HasPrefix(pg.State, "active+clean") || !slices.Equal(pg.Up, pg.Acting) {
			return fmt.Errorf("PG %s is %s on %v, and belongs on %v", pg.PG, pg.State, pg.Acting, pg.Up)
		}
	}
	if balancer.Active && balancer.State != status.BalancerResting {
		return fmt.Errorf("the balancer is %s: %s", balancer.State, balancer.Reason)
	}
	return nil
}
