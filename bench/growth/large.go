package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"zeph/bench/internal/process"
	"zeph/internal/lab"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// measureLarge measures clusters that have far more OSDs than this machine has cores. Connecting them to each other
// saturates the CPU, which must not get a running OSD marked down.
func measureLarge(ctx context.Context, b *bench) error {
	for _, n := range either(b, []int{40, 60, 100}, []int{12}) {
		o := lab.Options{Mons: 1, OSDs: n, Hosts: 10, Pool: lab.Pool{PGs: 16 * n}}
		err := with(ctx, o, func(c *cluster) error {
			for _, event := range []struct {
				name    string
				measure func(context.Context, *bench, int) (values, error)
			}{
				{"start, then idle", c.measureStart},
				{"a third restarts", c.measureRestart},
				{"one is paused during such a restart", c.measureStarvedPause},
			} {
				v, err := event.measure(ctx, b, n)
				if v != nil {
					err = errors.Join(err, b.add(event.name, float64(n), v))
				}
				if err != nil {
					return fmt.Errorf("%d OSDs, %s: %w", n, event.name, err)
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
		if err := measureStartWithKeys(ctx, b, o); err != nil {
			return fmt.Errorf("%d OSDs, start with keys: %w", n, err)
		}
	}
	return nil
}

// measureStartWithKeys measures the start of a cluster that requires authentication, whose handshakes cost more.
func measureStartWithKeys(ctx context.Context, b *bench, o lab.Options) error {
	o.Auth = true
	return with(ctx, o, func(c *cluster) error {
		v, err := c.measureStart(ctx, b, o.OSDs)
		if v != nil {
			err = errors.Join(err, b.add("start with keys, then idle", float64(o.OSDs), v))
		}
		return err
	})
}

func (c *cluster) measureStart(ctx context.Context, b *bench, _ int) (values, error) {
	v := values{took: c.healthyAfter.Seconds()}
	if err := sleep(ctx, 3*b.each()); err != nil { // the last sessions are opened after the cluster is healthy
		return nil, err
	}
	if err := c.shares(v, func() error { return sleep(ctx, 2*b.each()) }); err != nil {
		return nil, err
	}
	var err error
	if v[peak], err = c.most(process.PeakMemory); err != nil {
		return nil, err
	}
	return v, c.countFalls(ctx, v, 0)
}

// measureRestart measures the time from starting a third of the OSDs, which were killed, until all PGs are clean.
func (c *cluster) measureRestart(ctx context.Context, _ *bench, n int) (values, error) {
	killedIn, err := c.killOSDs(ctx, n/3)
	if err != nil {
		return nil, err
	}
	began := time.Now()
	if err := c.startOSDs(ctx, n/3); err != nil {
		return nil, err
	}
	clean, err := c.awaitClean(ctx)
	if err != nil {
		return nil, err
	}
	v := values{took: clean.Sub(began).Seconds()}
	return v, c.countFalls(ctx, v, killedIn)
}

// measureStarvedPause measures how long it takes to mark a paused OSD down while the restarted ones reconnect.
func (c *cluster) measureStarvedPause(ctx context.Context, _ *bench, n int) (values, error) {
	if _, err := c.killOSDs(ctx, n/3); err != nil {
		return nil, err
	}
	if err := c.startOSDs(ctx, n/3); err != nil {
		return nil, err
	}
	last := osdmap.OSDID(n - 1)
	if err := c.Pause(ctx, last.String()); err != nil {
		return nil, err
	}
	paused := time.Now()
	if err := c.awaitDown(ctx, last); err != nil {
		return nil, err
	}
	return values{took: time.Since(paused).Seconds()}, c.Kill(ctx, last.String())
}

// killOSDs kills the first n OSDs, and returns an epoch in which all of them are down.
func (c *cluster) killOSDs(ctx context.Context, n int) (osdmap.Epoch, error) {
	for id := range osdmap.OSDID(n) {
		if err := c.Kill(ctx, id.String()); err != nil {
			return 0, err
		}
	}
	for id := range osdmap.OSDID(n) {
		if err := c.awaitDown(ctx, id); err != nil {
			return 0, err
		}
	}
	_, epoch, err := c.up(ctx)
	return epoch, err
}

// startOSDs starts the first n OSDs together, and waits until they are up.
func (c *cluster) startOSDs(ctx context.Context, n int) error {
	return together(n, func(i int) error { return c.Start(ctx, osdmap.OSDID(i).String()) })
}

// awaitDown waits until an OSD is marked down.
func (c *cluster) awaitDown(ctx context.Context, id osdmap.OSDID) error {
	ctx, cancel := context.WithTimeoutCause(ctx, time.Minute, fmt.Errorf("%v is still up after a minute", id))
	defer cancel()
	for {
		up, _, err := c.up(ctx)
		if _, isUp := up[id]; err == nil && !isUp {
			return nil
		}
		if err := sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
}

// countFalls records in v how many OSDs were marked down after the given epoch, and fails unless none was.
func (c *cluster) countFalls(ctx context.Context, v values, after osdmap.Epoch) error {
	m, err := c.clients[0].Map(ctx, client.MapOptions{Fresh: true})
	if err != nil {
		return err
	}
	v[down] = 0
	for _, o := range m.OSDs() {
		if o.DownAt > after {
			v[down]++
		}
	}
	if v[down] > 0 {
		return fmt.Errorf("%v running OSDs were marked down", v[down])
	}
	return nil
}
