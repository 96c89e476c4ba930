package main

import (
	"context"
	"time"
)

// measureClients measures the cost of increasing numbers of clients, both while they write at a fixed total rate and
// while they are connected but idle.
func measureClients(ctx context.Context, b *bench) error {
	return with(ctx, three, func(c *cluster) error {
		l := load{size: 4 * kib, objects: hot, rate: 200}
		if err := c.create(ctx, l, 0, l.objects); err != nil {
			return err
		}
		for _, n := range either(b, []int{1, 10, 100, 1000, 1500, 3000}, []int{1, 20}) {
			began := time.Now()
			if err := c.grow(ctx, n); err != nil {
				return err
			}
			waited := time.Since(began)
			l.inFlight = max(n, 10) // at least 10, so that a single client's writes are not serialized
			if err := sleep(ctx, b.each()); err != nil {
				return err
			}
			if err := b.measureConnected(ctx, c, l, waited); err != nil {
				return err
			}
		}
		return nil
	})
}

// measureConnected measures the cost of the connected clients, first while they are idle and then under load.
func (b *bench) measureConnected(ctx context.Context, c *cluster, l load, waited time.Duration) error {
	idle := values{connected: waited.Seconds()}
	if err := c.shares(idle, func() error { return sleep(ctx, 2*b.each()) }); err != nil {
		return err
	}
	if err := b.add("idle", float64(len(c.clients)), idle); err != nil {
		return err
	}
	v := values{}
	var got values
	err := c.shares(v, func() (err error) { got, err = c.measure(ctx, l, 3*b.each()); return })
	if err != nil {
		return err
	}
	for name, value := range got {
		v[name] = value
	}
	return b.add("200 writes/s", float64(len(c.clients)), v)
}
