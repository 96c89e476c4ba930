// Package traffic generates the requests of bench-release's events. It is compiled against each release that is
// compared, so it may use only what those releases have.
package traffic

import (
	"bytes"
	"context"
	crand "crypto/rand"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"time"

	"zeph/internal/lab/loadgen"
	"zeph/internal/lab/stats"
	"zeph/pkg/client"
)

// timeout is how long a request may take before it counts as failed. It also bounds the length of a stalled run.
const timeout = 20 * time.Second

// Objects is a set of objects of one size.
type Objects struct {
	Pool        string
	Count, Size int
}

// Name returns the name of an object. Sets of the same size share their objects.
func (o Objects) Name(i int) string { return fmt.Sprintf("%d-%d", o.Size, i%o.Count) }

// Stream reads or replaces whole objects, one after the other.
type Stream struct {
	Objects
	Writes   bool
	InFlight int
	Rate     int // requests per second, unless InFlight of them are waiting; 0 means no limit
}

// Job lists the streams of each client. Clients have their own sessions.
type Job [][]Stream

// Result describes the requests of a job. The latencies include the requests that failed.
type Result struct {
	Requests, Failed int
	Longest, P99     time.Duration
	FirstError       string
}

// Fill creates the objects.
func (o Objects) Fill(ctx context.Context, c *client.Client) error {
	put, err := Stream{Objects: o, Writes: true}.request(ctx, c)
	if err != nil {
		return err
	}
	return loadgen.Each(ctx, 8, o.Count, put)
}

// request returns a function that makes the stream's nth request.
func (s Stream) request(ctx context.Context, c *client.Client) (func(ctx context.Context, n int) error, error) {
	pool, err := c.Pool(ctx, s.Pool)
	if err != nil {
		return nil, err
	}
	if s.Writes {
		data := make([]byte, s.Size)
		crand.Read(data)
		return func(ctx context.Context, n int) error {
			_, err := pool.Put(ctx, s.Name(n), bytes.NewReader(data), client.PutOptions{})
			return err
		}, nil
	}
	return func(ctx context.Context, n int) error {
		info, err := pool.GetTo(ctx, s.Name(n), io.Discard)
		if err == nil && int(info.Size) != s.Size {
			err = fmt.Errorf("read %s: got %d bytes, expected %d", s.Name(n), info.Size, s.Size)
		}
		return err
	}, nil
}

// Generator runs streams, and collects their results. The zero value is ready to use.
type Generator struct {
	drivers []*loadgen.Driver
	latency stats.Histogram
}

// Start starts a stream.
func (g *Generator) Start(ctx context.Context, c *client.Client, s Stream) error {
	request, err := s.request(ctx, c)
	if err == nil {
		g.drive(ctx, s, request)
	}
	return err
}

func (g *Generator) drive(ctx context.Context, s Stream, request func(context.Context, int) error) {
	load := loadgen.Load{Workers: s.InFlight, Op: func(ctx context.Context, _, n int) error {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		started := time.Now()
		err := request(ctx, n)
		g.latency.Add(time.Since(started))
		return err
	}}
	if s.Rate > 0 {
		mean := time.Duration(s.InFlight) * time.Second / time.Duration(s.Rate)
		load.Interval = func() time.Duration { return rand.N(2 * mean) } // or the workers would send in bursts
	}
	g.drivers = append(g.drivers, load.Start(ctx))
}

// Stop waits for the requests in flight, so that a stall counts even if it outlasts the event.
func (g *Generator) Stop() Result {
	laps := make([]*loadgen.Result, len(g.drivers))
	var all sync.WaitGroup
	for i, d := range g.drivers {
		all.Go(func() { laps[i] = d.Stop() })
	}
	all.Wait()
	r := Result{Requests: int(g.latency.Count()), Longest: g.latency.Max(), P99: g.latency.Percentile(99)}
	for _, lap := range laps {
		if r.Failed == 0 && lap.Failed > 0 {
			r.FirstError = lap.Errors[0].Error()
		}
		r.Failed += lap.Failed
	}
	return r
}
