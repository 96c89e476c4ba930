package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"time"

	"zeph/bench/internal/figures"
	"zeph/internal/lab/loadgen"
	"zeph/pkg/client"
)

// load describes a client workload: writes or reads of randomly chosen objects that already exist.
type load struct {
	read     bool
	size     int     // object size in bytes
	objects  int     // number of objects
	inFlight int     // number of concurrent operations, spread over the clients
	rate     float64 // total operations per second; 0 means unthrottled
}

func (l load) String() string {
	if l.read {
		return "read " + figures.Size(l.size)
	}
	return "write " + figures.Size(l.size)
}

// name returns the name of an object. Objects of different sizes have different names.
func (l load) name(i int) string { return fmt.Sprintf("%d-%07d", l.size, i) }

// driven converts l to a loadgen.Load whose workers are assigned to the crowd's clients round-robin.
func (c *crowd) driven(l load) loadgen.Load {
	data := randomData(l.size)
	d := loadgen.Load{Workers: l.inFlight, Trace: true, Op: func(ctx context.Context, worker, _ int) error {
		return l.do(ctx, c.pools[worker%len(c.pools)], rand.IntN(l.objects), data)
	}}
	if l.rate > 0 {
		d.Interval = func() time.Duration {
			return time.Duration(rand.ExpFloat64() * float64(l.inFlight) / l.rate * float64(time.Second))
		}
	}
	return d
}

func randomData(size int) []byte {
	data := make([]byte, size)
	for i := range data {
		data[i] = byte(rand.Uint32())
	}
	return data
}

func (l load) do(ctx context.Context, pool client.Pool, i int, data []byte) error {
	if l.read {
		_, err := pool.GetTo(ctx, l.name(i), io.Discard)
		return err
	}
	_, err := pool.Put(ctx, l.name(i), bytes.NewReader(data), client.PutOptions{IfExists: true})
	return err
}

func figuresOf(r *loadgen.Result) values {
	return values{
		opsPerS: r.Rate(), p50: milliseconds(r.Latency.Percentile(50)), p99: milliseconds(r.Latency.Percentile(99)),
		slowest: milliseconds(r.Latency.Max()), gap: milliseconds(r.Stall),
	}
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

// measure runs a load for the given duration and returns its results, along with an error if any operation failed.
func (c *crowd) measure(ctx context.Context, l load, duration time.Duration) (values, error) {
	began := time.Now()
	d := c.driven(l).Start(ctx)
	err := sleep(ctx, duration)
	ended := time.Now()
	all := d.Stop()
	v := figuresOf(d.Between(began, ended))
	v[failed] = float64(all.Failed)
	return v, errors.Join(err, all.Err())
}

// create creates the objects with indexes in [from, to).
func (c *crowd) create(ctx context.Context, l load, from, to int) error {
	data := randomData(l.size)
	return loadgen.Each(ctx, max(1, min(128, 64<<20/l.size)), to-from, func(ctx context.Context, i int) error {
		pool := c.pools[i%len(c.pools)]
		if _, err := pool.Put(ctx, l.name(from+i), bytes.NewReader(data), client.PutOptions{}); err != nil {
			return fmt.Errorf("create object %d of %s: %w", from+i, figures.Size(l.size), err)
		}
		return nil
	})
}
