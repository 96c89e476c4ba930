package main

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"time"

	"zeph/internal/lab"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

const splitPGs = 128

// written describes the objects that clients write during the split benchmark. Recovery is expected to copy some of
// them, because peering recovers writes that had not reached all replicas. The objects are only one byte each so that
// they barely affect a PG's recovered-bytes counter: a large value there means that the preloaded objects were copied
// too.
var written = load{size: 1, objects: 1000}

// measureSplit measures the cost of increasing a pool's PG count, initially 32, while clients write and read. It sets
// the norebalance flag so that the split can be measured separately from the pgp_num increases, which move data.
func measureSplit(ctx context.Context, b *bench) error {
	return with(ctx, lab.Options{OSDs: 6, Hosts: 3, Racks: 1, Pool: lab.Pool{PGs: 32}}, func(c *cluster) error {
		l := load{read: true, size: 256, objects: either(b, 100_000, 2_000), inFlight: 16, rate: 400}
		for _, set := range []load{l, written} {
			if err := c.create(ctx, set, 0, set.objects); err != nil {
				return err
			}
		}
		command := func(name string, args client.Args) error {
			_, err := c.clients[0].MonCommand(ctx, name, args)
			return err
		}
		norebalance := client.Args{"flag": "norebalance"}
		if err := command("flag set", norebalance); err != nil {
			return err
		}
		split := resizePhase{
			start:  func() error { return command("pool set", client.Args{"name": "demo", "pg_num": fmt.Sprint(splitPGs)}) },
			isDone: func(p *osdmap.Pool) bool { return p.PGNum == splitPGs },
		}
		if err := split.measure(ctx, b, "split", c, l); err != nil {
			return err
		}
		place := resizePhase{
			start:  func() error { return command("flag unset", norebalance) },
			isDone: func(p *osdmap.Pool) bool { return p.PGPNum == splitPGs },
		}
		return place.measure(ctx, b, "place", c, l)
	})
}

// resizePhase is one phase of a pool resize, triggered by a single command.
type resizePhase struct {
	start  func() error
	isDone func(*osdmap.Pool) bool
}

// measure runs the phase under load until all PGs are clean. To check that listings survive a resize, it keeps one
// object listing open throughout, consuming a third of it before the phase, a third during it, and the rest afterwards.
func (p resizePhase) measure(ctx context.Context, b *bench, row string, c *cluster, l load) error {
	if _, err := c.awaitClean(ctx); err != nil {
		return err
	}
	next, stop := iter.Pull2(c.pools[0].List(ctx, client.ListOptions{}))
	defer stop()
	list := listing{next: next, seen: make(map[string]int)}
	list.read(l.objects / 3)

	mixed := c.driven(l)
	read, write := mixed.Op, c.driven(written).Op
	mixed.Op = func(ctx context.Context, worker, n int) error {
		if n%2 == 0 {
			return read(ctx, worker, n)
		}
		return write(ctx, worker, n)
	}
	driver := mixed.Start(ctx)
	defer driver.Stop()
	if err := sleep(ctx, b.each()); err != nil {
		return err
	}
	began := time.Now()
	if err := p.start(); err != nil {
		return err
	}
	list.read(l.objects / 3)
	if err := c.awaitPool(ctx, p.isDone); err != nil {
		return err
	}
	clean, err := c.awaitClean(ctx)
	if err != nil {
		return err
	}
	ops := driver.Stop()
	list.read(math.MaxInt)

	v := figuresOf(ops)
	v[failed], v[took] = float64(ops.Failed), clean.Sub(began).Seconds()
	v[mislisted] = float64(list.wrong(l) + list.wrong(written))
	// Per-PG counters are reliable only in the split phase. Later phases change primaries, which resets the counters.
	if row == "split" {
		pgs, err := c.pgs(ctx)
		if err != nil {
			return err
		}
		for i := range pgs {
			v[copied] += float64(pgs[i].Recovered / uint64(l.size))
			v[completed] += float64(pgs[i].Recovered % uint64(l.size))
		}
	}
	if v[mislisted] > 0 {
		list.err = errors.Join(list.err, fmt.Errorf("%.0f objects were not listed exactly once", v[mislisted]))
	}
	return errors.Join(b.add(row, float64(l.objects), v), ops.Err(), list.err)
}

// awaitPool waits until the pool meets a condition.
func (c *cluster) awaitPool(ctx context.Context, isDone func(*osdmap.Pool) bool) error {
	ctx, cancel := context.WithTimeoutCause(ctx, 20*time.Minute, errors.New("the pool is not resized after 20 minutes"))
	defer cancel()
	for sleep(ctx, 100*time.Millisecond) == nil {
		if m, err := c.clients[0].Map(ctx, client.MapOptions{Fresh: true}); err == nil {
			if pool, _ := m.Pool(c.pools[0].ID()); isDone(&pool) {
				return nil
			}
		}
	}
	return context.Cause(ctx)
}

// listing is an object listing in progress that counts how many times each name has been returned.
type listing struct {
	next func() (client.Info, error, bool) // from iter.Pull2
	seen map[string]int
	err  error
}

// read consumes up to n more objects from the listing.
func (s *listing) read(n int) {
	for range n {
		info, err, ok := s.next()
		s.err = errors.Join(s.err, err)
		if !ok || err != nil {
			return
		}
		s.seen[info.Name]++
	}
}

// wrong returns the number of l's objects that the listing omitted or returned more than once.
func (s *listing) wrong(l load) int {
	n := 0
	for i := range l.objects {
		if s.seen[l.name(i)] != 1 {
			n++
		}
	}
	return n
}
