package main

import (
	"context"
	"errors"
	"fmt"

	"zeph/bench/internal/process"
	"zeph/internal/lab"
)

// measureBurst measures the cluster while many clients, each with its own connections, write at full speed.
func measureBurst(ctx context.Context, b *bench) error {
	for _, burst := range []struct {
		size  int
		limit string // memory limit of each OSD; empty for none
	}{{4 * kib, ""}, {4 * mib, ""}, {4 * mib, "GOMEMLIMIT=200MiB"}} {
		n := either(b, 256, 16)
		l := load{size: burst.size, objects: n, inFlight: n}
		row := l.String()
		if burst.limit != "" {
			row += ", " + burst.limit
		}
		err := with(ctx, three, func(c *cluster) error {
			if err := c.limitOSDs(ctx, burst.limit); err != nil {
				return err
			}
			return b.measureCrowd(ctx, c, l, row)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// limitOSDs restarts the OSDs with the given memory limit. It does nothing if the limit is empty.
func (c *cluster) limitOSDs(ctx context.Context, limit string) error {
	if limit == "" {
		return nil
	}
	daemons, err := c.List()
	if err != nil {
		return err
	}
	for _, d := range daemons {
		if d.Kind != lab.OSD {
			continue
		}
		if err := c.SetEnv(ctx, d.Name, limit); err != nil {
			return err
		}
	}
	return nil
}

// measureCrowd measures a workload, using a separate client for each in-flight operation.
func (b *bench) measureCrowd(ctx context.Context, c *cluster, l load, row string) error {
	if err := c.create(ctx, l, 0, l.objects); err != nil {
		return err
	}
	if err := c.grow(ctx, l.inFlight); err != nil {
		return err
	}
	was, _, err := c.up(ctx)
	if err != nil {
		return err
	}
	v, failures := c.measure(ctx, l, 10*b.each())
	is, _, err := c.up(ctx)
	if err != nil {
		return errors.Join(failures, err)
	}
	v[down] = 0
	for id, from := range was {
		if is[id] != from {
			failures = errors.Join(failures, fmt.Errorf("%v was marked down", id))
			v[down]++
		}
	}
	if v[peak], err = c.most(process.PeakMemory); err != nil {
		return errors.Join(failures, err)
	}
	return errors.Join(failures, b.add(row, 0, v))
}
