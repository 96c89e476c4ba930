package main

import (
	"context"
	"time"

	"zeph/bench/internal/process"
	"zeph/internal/lab"
)

// measureObjects fills one OSD with objects and measures it at increasing object counts. The pool has a single replica,
// so that a million objects can be written in minutes.
func measureObjects(ctx context.Context, b *bench) error {
	return with(ctx, lab.Options{Mons: 1, OSDs: 1}, func(c *cluster) error {
		l := load{size: 4 * kib, inFlight: 64}
		for _, n := range either(b, []int{1e3, 1e4, 1e5, 1e6}, []int{1e3, 1e4}) {
			began := time.Now()
			if err := c.create(ctx, l, l.objects, n); err != nil {
				return err
			}
			v := values{created: float64(n-l.objects) / time.Since(began).Seconds()}
			l.objects = n
			if err := b.measureFilled(ctx, c, l, v); err != nil {
				return err
			}
			if err := b.add("4 KiB", float64(n), v); err != nil {
				return err
			}
		}
		return nil
	})
}

// measureFilled measures random overwrites, random reads and the restart time of an OSD that has been filled with
// objects.
func (b *bench) measureFilled(ctx context.Context, c *cluster, l load, v values) error {
	for _, l.read = range []bool{false, true} {
		got, err := c.measure(ctx, l, b.each())
		if err != nil {
			return err
		}
		name := writes
		if l.read {
			name = reads
		}
		v[name] = got[opsPerS]
	}
	var err error
	if v[own], err = c.most(process.OwnMemory); err != nil {
		return err
	}
	if v[mapped], err = c.most(process.MappedMemory); err != nil {
		return err
	}
	if err := c.Stop(ctx, "osd.0"); err != nil {
		return err
	}
	began := time.Now()
	if err := c.Start(ctx, "osd.0"); err != nil {
		return err
	}
	if _, err := c.pools[0].Stat(ctx, l.name(0)); err != nil {
		return err
	}
	v[restarted] = time.Since(began).Seconds()
	return nil
}
