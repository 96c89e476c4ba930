package main

import (
	"context"
	"fmt"
	"strconv"
	"time"
)

// createErasurePool creates the pool under test with a plugin, and returns the plugin's name, which is also the pool's.
// If want is empty, it tries each of Ceph's Reed-Solomon plugins, and keeps the one that writes 4 MiB objects faster.
func (c *ceph) createErasurePool(ctx context.Context, want string, seconds float64) (string, error) {
	plugins := []string{"jerasure", "isa"}
	if want != "" {
		plugins = []string{want}
	}
	err := c.tryPlugins(ctx, plugins, seconds)
	return c.pool, err
}

func (c *ceph) tryPlugins(ctx context.Context, plugins []string, seconds float64) error {
	rates := make(map[string]float64)
	for _, plugin := range plugins {
		for _, args := range [][]string{
			{"osd", "erasure-code-profile", "set", plugin, "plugin=" + plugin, "crush-failure-domain=osd",
				fmt.Sprint("k=", dataShards), fmt.Sprint("m=", parityShards)},
			{"osd", "pool", "create", plugin, strconv.Itoa(poolPGs), strconv.Itoa(poolPGs), "erasure", plugin},
		} {
			if err := c.run(ctx, nil, "ceph", args...); err != nil {
				return err
			}
		}
	}
	if err := c.waitClean(ctx, len(plugins)*poolPGs); err != nil {
		return err
	}
	for _, c.pool = range plugins {
		if err := c.run(ctx, nil, "ceph", "osd", "pool", "set", c.pool, "allow_ec_overwrites", "true"); err != nil || len(plugins) == 1 {
			return err
		}
		got, err := newSubject(c).measureLoad(ctx, row{"write", 4 << 20, 4}, seconds)
		if err != nil {
			return fmt.Errorf("plugin %s: %w", c.pool, err)
		}
		rates[c.pool] = got.Ops
	}
	faster, slower := plugins[0], plugins[1]
	if rates[slower] > rates[faster] {
		faster, slower = slower, faster
	}
	c.pool = faster
	return c.run(ctx, nil, "ceph", "osd", "pool", "rm", slower, slower, "--yes-i-really-really-mean-it")
}

// cephPGs is the part of ceph pg ls-by-pool output that the benchmark uses.
type cephPGs struct {
	PGs []struct {
		placedPG
		ID      string `json:"pgid"`
		Changed string `json:"last_change"`
	} `json:"pg_stats"`
}

func (c *ceph) pgs(ctx context.Context) (list cephPGs, err error) {
	err = c.run(ctx, &list, "ceph", "pg", "ls-by-pool", c.pool, "--format", "json")
	return list, err
}

func (c *ceph) states(ctx context.Context) (pgStates, error) {
	// The ceph command takes so much CPU time that polling it faster would slow down recovery.
	if err := pause(ctx, time.Second); err != nil {
		return nil, err
	}
	list, err := c.pgs(ctx)
	states := make(pgStates)
	for _, pg := range list.PGs {
		states[pg.State]++
	}
	return states, err
}

// awaitClean uses the PGs' own timestamps, because state changes take seconds to reach the manager.
func (c *ceph) awaitClean(ctx context.Context) (time.Time, error) {
	if err := waitFor(ctx, c, isClean); err != nil {
		return time.Time{}, err
	}
	list, err := c.pgs(ctx)
	if err != nil {
		return time.Time{}, err
	}
	return list.lastChange()
}

const cephTime = "2006-01-02T15:04:05.999999-0700"

// lastChange returns when the state of any PG last changed.
func (list cephPGs) lastChange() (latest time.Time, _ error) {
	for _, pg := range list.PGs {
		changed, err := time.Parse(cephTime, pg.Changed)
		if err != nil {
			return time.Time{}, err
		}
		if changed.After(latest) {
			latest = changed
		}
	}
	return latest, nil
}

func (c *ceph) setFlag(ctx context.Context, flag string, on bool) error {
	return c.run(ctx, nil, "ceph", "osd", flagVerb(on), flag)
}

// reapLast kills the last OSD if it is still running, and waits for it.
func (c *ceph) reapLast() {
	last := c.daemons[len(c.daemons)-1]
	c.daemons = c.daemons[:len(c.daemons)-1]
	last.Process.Kill()
	last.Wait()
}

func (c *ceph) stopLast(ctx context.Context) error {
	c.reapLast()
	return c.run(ctx, nil, "ceph", "osd", "down", strconv.Itoa(c.size-1))
}

func (c *ceph) startLast(context.Context) error { return c.daemon("ceph-osd", strconv.Itoa(c.size-1)) }
