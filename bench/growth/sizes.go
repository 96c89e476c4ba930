package main

import (
	"context"

	"zeph/internal/lab"
)

const (
	kib = 1 << 10
	mib = 1 << 20
)

// three describes a cluster of three OSDs on separate hosts.
var three = lab.Options{OSDs: 3, Hosts: 3, Racks: 1}

// hot is the size of the working set: the number of objects that are written and read repeatedly.
const hot = 1024

func measureFlight(ctx context.Context, b *bench) error {
	return with(ctx, three, func(c *cluster) error {
		for _, l := range []load{{size: 4 * kib}, {size: 4 * kib, read: true}, {size: 64 * kib}} {
			l.objects = hot
			if !l.read {
				if err := c.create(ctx, l, 0, l.objects); err != nil {
					return err
				}
			}
			for _, l.inFlight = range either(b, []int{1, 2, 4, 8, 16, 32, 64, 128, 256}, []int{1, 16, 256}) {
				v, err := c.measure(ctx, l, b.each())
				if err != nil {
					return err
				}
				if err := b.add(l.String(), float64(l.inFlight), v); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

func measureOSDs(ctx context.Context, b *bench) error {
	for _, n := range either(b, []int{3, 6, 12, 24}, []int{3, 6}) {
		if err := b.measureSize(ctx, n, lab.Options{OSDs: n, Hosts: 3, Racks: 1}); err != nil {
			return err
		}
	}
	return nil
}

func measurePGs(ctx context.Context, b *bench) error {
	for _, n := range either(b, []int{16, 64, 256, 1024}, []int{16, 64}) {
		o := three
		o.Pool.PGs = n
		o.Config = []lab.Setting{{Who: "mon", Name: "mon_max_pg_per_osd", Value: "2000"}} // the default limit is 250
		if err := b.measureSize(ctx, n, o); err != nil {
			return err
		}
	}
	return nil
}

// measureSize measures 4 KiB writes and reads in a new cluster.
func (b *bench) measureSize(ctx context.Context, at int, o lab.Options) error {
	return with(ctx, o, func(c *cluster) error {
		l := load{size: 4 * kib, objects: hot, inFlight: 64}
		if err := c.create(ctx, l, 0, l.objects); err != nil {
			return err
		}
		for _, l.read = range []bool{false, true} {
			v, err := c.measure(ctx, l, 2*b.each())
			if err != nil {
				return err
			}
			v[healthy] = c.healthyAfter.Seconds()
			if err := b.add(l.String(), float64(at), v); err != nil {
				return err
			}
		}
		return nil
	})
}

// measureIdle measures clusters without clients.
func measureIdle(ctx context.Context, b *bench) error {
	for _, n := range either(b, []int{3, 6, 30}, []int{3}) {
		err := with(ctx, lab.Options{OSDs: n}, func(c *cluster) error {
			if err := c.close(); err != nil {
				return err
			}
			// let the background work caused by startup finish, which takes a few seconds
			if err := sleep(ctx, 3*b.each()); err != nil {
				return err
			}
			v := values{healthy: c.healthyAfter.Seconds()}
			if err := c.shares(v, func() error { return sleep(ctx, 5*b.each()) }); err != nil {
				return err
			}
			return b.add("idle", float64(n), v)
		})
		if err != nil {
			return err
		}
	}
	return nil
}
