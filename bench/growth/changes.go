package main

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"zeph/internal/lab"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// measureRecovery measures data movement between OSDs while clients write at full speed.
func measureRecovery(ctx context.Context, b *bench) error {
	return with(ctx, lab.Options{OSDs: 6, Hosts: 3, Racks: 1}, func(c *cluster) error {
		stored := load{size: 4 * mib}
		if err := c.create(ctx, stored, 0, either(b, 256, 16)); err != nil {
			return err
		}
		l := load{size: 4 * kib, objects: hot, inFlight: 16}
		if err := c.create(ctx, l, 0, l.objects); err != nil {
			return err
		}
		command := func(name string) func(context.Context) error {
			return func(ctx context.Context) error {
				_, err := c.clients[0].MonCommand(ctx, name, client.Args{"id": "0"})
				return err
			}
		}
		add := func(ctx context.Context) error { _, err := c.AddOSD(ctx, -1, ""); return err }
		for _, change := range []struct {
			name string
			do   func(context.Context) error
			load bool
		}{
			{"an OSD is out", command("osd out"), true},
			{"it is in again", command("osd in"), true},
			{"a new OSD", add, true},
			{"another one, without clients", add, false},
		} {
			if !change.load {
				l.inFlight = 0
			}
			v, err := b.measureChange(ctx, c, l, change.do)
			if err != nil {
				return fmt.Errorf("%s: %w", change.name, err)
			}
			if err := b.add(change.name, 0, v); err != nil {
				return err
			}
		}
		return nil
	})
}

// measureChange calls do to change the cluster while clients keep it under load, and keeps measuring until the
// resulting data movement has finished.
func (b *bench) measureChange(ctx context.Context, c *cluster, l load, do func(context.Context) error) (values, error) {
	was, err := c.pgs(ctx)
	if err != nil {
		return nil, err
	}
	r := c.driven(l).Start(ctx)
	defer r.Stop()
	began := time.Now()
	if err := sleep(ctx, 2*b.each()); err != nil {
		return nil, err
	}
	changed := time.Now()
	if err := do(ctx); err != nil {
		return nil, err
	}
	clean, err := c.awaitClean(ctx)
	if err != nil {
		return nil, err
	}
	ended := time.Now()
	if err := r.Stop().Err(); err != nil {
		return nil, err
	}
	is, err := c.pgs(ctx)
	if err != nil {
		return nil, err
	}
	seconds := clean.Sub(changed).Seconds()
	v := values{moved: movedBytes(was, is) / mib, took: seconds, rate: movedBytes(was, is) / mib / seconds}
	if l.inFlight > 0 {
		earlier, meanwhile := figuresOf(r.Between(began, changed)), figuresOf(r.Between(changed, clean))
		later := figuresOf(r.Between(clean, ended))
		v[before], v[during], v[after] = earlier[opsPerS], meanwhile[opsPerS], later[opsPerS]
		// Throughput depends on the number of OSDs, so the baseline is the mean of the rates before and after the
		// change.
		v[slower] = 100 * (1 - meanwhile[opsPerS]/((earlier[opsPerS]+later[opsPerS])/2))
		v[p99Before], v[p99During] = earlier[p99], meanwhile[p99]
	}
	return v, nil
}

func (c *cluster) pgs(ctx context.Context) ([]status.PG, error) {
	answer, err := c.clients[0].MonCommand(ctx, "pg ls", nil)
	if err != nil {
		return nil, err
	}
	var list status.PGList
	return list.PGs, json.Unmarshal(answer.JSON, &list)
}

// movedBytes returns how many bytes were copied to OSDs that are new members of PGs.
func movedBytes(was, is []status.PG) float64 {
	old := map[string][]osdmap.OSDID{}
	for _, pg := range was {
		old[pg.PG] = pg.Acting
	}
	var sum float64
	for _, pg := range is {
		for _, osd := range pg.Acting {
			if !slices.Contains(old[pg.PG], osd) {
				sum += float64(pg.Bytes)
			}
		}
	}
	return sum
}

// awaitClean waits until all PGs have been clean for two seconds, and returns the time at which they became clean. The
// extra wait gives the OSDs time to report any pending recovery.
func (c *cluster) awaitClean(ctx context.Context) (time.Time, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, 3*time.Minute, fmt.Errorf("not all PGs are clean after three minutes"))
	defer cancel()
	var since time.Time
	for {
		pgs, err := c.pgs(ctx)
		isClean := err == nil && !slices.ContainsFunc(pgs, func(pg status.PG) bool {
			return pg.State != "active+clean" || !slices.Equal(pg.Up, pg.Acting)
		})
		switch {
		case !isClean:
			since = time.Time{}
		case since.IsZero():
			since = time.Now()
		case time.Since(since) > 2*time.Second:
			return since, nil
		}
		if sleep(ctx, 200*time.Millisecond) != nil {
			return since, context.Cause(ctx)
		}
	}
}

// measureJoin measures the effect of adding ten OSDs concurrently while clients write.
func measureJoin(ctx context.Context, b *bench) error {
	return with(ctx, three, func(c *cluster) error {
		l := load{size: 4 * kib, objects: hot, inFlight: 16, rate: 200}
		if err := c.create(ctx, l, 0, l.objects); err != nil {
			return err
		}
		was, epoch, err := c.up(ctx)
		if err != nil {
			return err
		}
		n := either(b, 10, 3)
		r := c.driven(l).Start(ctx)
		defer r.Stop()
		began := time.Now()
		if err := c.addTogether(ctx, n); err != nil {
			return err
		}
		clean, err := c.awaitClean(ctx)
		if err != nil {
			return err
		}
		if err := r.Stop().Err(); err != nil {
			return err
		}
		is, newest, err := c.up(ctx)
		if err != nil {
			return err
		}
		v := figuresOf(r.Between(began, clean))
		v[took], v[epochs], v[bootEpochs] = clean.Sub(began).Seconds(), float64(newest-epoch), float64(added(was, is))
		return b.add("200 writes/s", float64(n), v)
	})
}

// addTogether adds n OSDs concurrently.
func (c *cluster) addTogether(ctx context.Context, n int) error {
	return together(n, func(int) error {
		_, err := c.AddOSD(ctx, -1, "")
		return err
	})
}

// together calls do concurrently for 0 to n-1, and returns the first error.
func together(n int, do func(int) error) error {
	errs := make([]error, n)
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() { errs[i] = do(i) })
	}
	all.Wait()
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// added returns the number of distinct map epochs in which new OSDs came up. Both arguments map each OSD to the epoch
// in which it came up: "was" is the state before the OSDs were added, and "is" the state afterwards.
func added(was, is map[osdmap.OSDID]osdmap.Epoch) int {
	in := map[osdmap.Epoch]bool{}
	for id, from := range is {
		if _, known := was[id]; !known {
			in[from] = true
		}
	}
	return len(in)
}
