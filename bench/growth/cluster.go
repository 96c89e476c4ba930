package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"zeph/bench/internal/process"
	"zeph/internal/lab"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// cluster is a lab (a local cluster) together with clients that run in this process.
type cluster struct {
	*lab.Scratch
	*crowd
	healthyAfter time.Duration
}

// start starts a lab, which is open unless o asks for authentication, and connects one client.
func start(ctx context.Context, o lab.Options) (*cluster, error) {
	began := time.Now()
	o.Open = !o.Auth
	l, err := lab.NewScratch(ctx, "bench-growth", o)
	if err != nil {
		return nil, err
	}
	c := &cluster{Scratch: l, healthyAfter: time.Since(began), crowd: &crowd{file: l.ClusterFile(), isOpen: o.Open}}
	if err := c.grow(ctx, 1); err != nil {
		return nil, errors.Join(err, c.end(false))
	}
	return c, nil
}

// with starts a lab, passes it to do, and then stops it.
func with(ctx context.Context, o lab.Options, do func(*cluster) error) error {
	c, err := start(ctx, o)
	if err != nil {
		return err
	}
	err = do(c)
	return errors.Join(err, c.end(err != nil && ctx.Err() == nil))
}

// end stops the lab. After a failure, it keeps the daemons' logs.
func (c *cluster) end(hasFailed bool) error { return errors.Join(c.close(), c.End(hasFailed)) }

// used is the total CPU time consumed by the monitors, the OSDs and the clients.
type used struct{ mons, osds, clients time.Duration }

func (c *cluster) used() (used, error) {
	var u used
	daemons, err := c.List()
	if err != nil {
		return u, err
	}
	for _, d := range daemons {
		t, err := process.ProcessorTime(d.Pid)
		if err != nil {
			return u, fmt.Errorf("%s: %w", d.Name, err)
		}
		if d.Kind == lab.Mon {
			u.mons += t
		} else {
			u.osds += t
		}
	}
	u.clients, err = process.ProcessorTime(os.Getpid())
	return u, err
}

// shares calls do and records in v the CPU usage during the call, in percent of one core.
func (c *cluster) shares(v values, do func() error) error {
	from, err := c.used()
	if err != nil {
		return err
	}
	began := time.Now()
	if err := do(); err != nil {
		return err
	}
	to, err := c.used()
	percent := func(d time.Duration) float64 { return 100 * d.Seconds() / time.Since(began).Seconds() }
	v[monsCPU], v[osdsCPU], v[clientsCPU] = percent(to.mons-from.mons), percent(to.osds-from.osds), percent(to.clients-from.clients)
	v[allCPU] = v[monsCPU] + v[osdsCPU]
	return err
}

// most calls the memory function for each OSD process and returns the largest result, in MiB.
func (c *cluster) most(memory func(pid int) (int64, error)) (float64, error) {
	daemons, err := c.List()
	if err != nil {
		return 0, err
	}
	var most int64
	for _, d := range daemons {
		if d.Kind != lab.OSD {
			continue
		}
		n, err := memory(d.Pid)
		if err != nil {
			return 0, fmt.Errorf("%s: %w", d.Name, err)
		}
		most = max(most, n)
	}
	return float64(most) / mib, nil
}

// up returns the epoch in which each up OSD came up, along with the current map epoch.
func (c *cluster) up(ctx context.Context) (map[osdmap.OSDID]osdmap.Epoch, osdmap.Epoch, error) {
	m, err := c.clients[0].Map(ctx, client.MapOptions{Fresh: true})
	if err != nil {
		return nil, 0, err
	}
	from := map[osdmap.OSDID]osdmap.Epoch{}
	for id, o := range m.OSDs() {
		if o.Up {
			from[id] = o.UpFrom
		}
	}
	return from, m.Epoch(), nil
}

// sleep waits for a duration, or until ctx is done.
func sleep(ctx context.Context, d time.Duration) error { return lab.Sleep(ctx, d) }
