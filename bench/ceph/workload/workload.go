// Package workload is the benchmark's client, apart from the library that it calls. Ceph and Zeph both run this code,
// so they get the same objects, operations and statistics.
package workload

import (
	"context"
	crand "crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strconv"
	"time"

	"zeph/internal/lab/loadgen"
)

// Pool is a pool of the system under test.
type Pool interface {
	Put(ctx context.Context, name string, data []byte) error
	WriteAt(ctx context.Context, name string, data []byte, offset int) error
	// Get reads a whole object and returns its size. buffer has the expected size, and Get may overwrite it.
	Get(ctx context.Context, name string, buffer []byte) (int, error)
	Remove(ctx context.Context, name string) error // succeeds if the object does not exist
}

// Op is what a job does with its objects.
type Op string

// These operations run for Job.Seconds.
const (
	Write     Op = "write"     // writes each object once, and then replaces objects at random
	Create    Op = "create"    // writes each object once, and ends early when none is left
	Overwrite Op = "overwrite" // writes parts of objects, at random aligned offsets
	Read      Op = "read"      // reads objects at random
	ReadOnce  Op = "read-once" // reads each object once, in random order, and ends early when none is left
	Mixed     Op = "mixed"     // reads or replaces objects at random; see mixedReads
)

// These operations wait for a Period, as an open job does.
const (
	Steady Op = "steady" // reads and then replaces one object after the other, at a fixed rate; see measureSteady
	Burst  Op = "burst"  // writes each object once, when the period starts
)

// These operations process all objects, and measure nothing.
const (
	Fill   Op = "fill"
	Remove Op = "remove"
)

// mixedReads is the percentage of reads in a Mixed job.
const mixedReads = 70

// Objects is a set of numbered objects.
type Objects struct {
	Prefix string
	Count  int
	Size   int // bytes per object
}

func (o Objects) name(i int) string { return o.Prefix + strconv.Itoa(i) }

// Job is one run of the client.
type Job struct {
	Config, Pool string // the cluster's configuration file, and the pool's name
	Op           Op
	Objects      Objects
	Size         int // bytes per operation
	InFlight     int
	Seconds      float64
	Interval     time.Duration // least time between a worker's operations, or between all operations of a Steady job

	// If Open is set, the job ignores Seconds, and runs until a Period follows it on the input. The result then covers
	// only that period.
	Open   bool
	period func() (Period, error)
}

// Period is the part of an open job that is measured.
type Period struct{ From, To time.Time }

// Result is the outcome of a job in which no operation failed. Latencies are in milliseconds.
type Result struct {
	Ops                 int
	Seconds             float64
	P50, P99, P999, Max float64
	OpsBefore           int     // in an open job: the operations in the second before the period
	P99Before           float64 // in a Steady job: the p99 of the two seconds before the period
}

// Serve reads a Job from in, runs it on the pool that connect returns, and writes the Result to out. Both are JSON.
func Serve(ctx context.Context, in io.Reader, out io.Writer, connect func(Job) (Pool, error)) error {
	var j Job
	input := json.NewDecoder(in)
	if err := input.Decode(&j); err != nil {
		return fmt.Errorf("read the job: %w", err)
	}
	j.period = func() (p Period, err error) {
		err = input.Decode(&p)
		return p, err
	}
	p, err := connect(j)
	if err != nil {
		return err
	}
	r, err := j.run(ctx, p)
	if err != nil {
		return err
	}
	return json.NewEncoder(out).Encode(r)
}

func (j Job) run(ctx context.Context, p Pool) (Result, error) {
	set := j.Objects
	data, buffers := make([]byte, set.Size), make([]byte, j.InFlight*set.Size)
	crand.Read(data)
	put := func(ctx context.Context, i int) error { return p.Put(ctx, set.name(i), data) }
	get := func(ctx context.Context, worker, i int) error {
		n, err := p.Get(ctx, set.name(i), buffers[worker*set.Size:][:set.Size])
		if err == nil && n != set.Size {
			err = fmt.Errorf("read %s: got %d bytes, expected %d", set.name(i), n, set.Size)
		}
		return err
	}
	switch j.Op {
	case Fill:
		return Result{}, loadgen.Each(ctx, j.InFlight, set.Count, put)
	case Remove:
		remove := func(ctx context.Context, i int) error { return p.Remove(ctx, set.name(i)) }
		return Result{}, loadgen.Each(ctx, j.InFlight, set.Count, remove)
	case Write:
		return j.measure(ctx, 0, func(ctx context.Context, _, n int) error {
			if n >= set.Count {
				n = rand.IntN(set.Count)
			}
			return put(ctx, n)
		})
	case Create:
		return j.measure(ctx, set.Count, func(ctx context.Context, _, n int) error { return put(ctx, n) })
	case Overwrite:
		return j.measure(ctx, 0, func(ctx context.Context, _, _ int) error {
			return p.WriteAt(ctx, set.name(rand.IntN(set.Count)), data[:j.Size], rand.IntN(set.Size/j.Size)*j.Size)
		})
	case Read, Mixed:
		return j.measure(ctx, 0, func(ctx context.Context, worker, _ int) error {
			if j.Op == Mixed && rand.IntN(100) >= mixedReads {
				return put(ctx, rand.IntN(set.Count))
			}
			return get(ctx, worker, rand.IntN(set.Count))
		})
	case Steady:
		return j.measureSteady(ctx, func(ctx context.Context, worker, n int) error {
			if n%2 == 0 {
				return get(ctx, worker, n/2%set.Count)
			}
			return put(ctx, n/2%set.Count)
		})
	case Burst:
		return j.measureBurst(ctx, put)
	case ReadOnce:
		order := rand.Perm(set.Count)
		return j.measure(ctx, set.Count, func(ctx context.Context, worker, n int) error { return get(ctx, worker, order[n]) })
	}
	return Result{}, fmt.Errorf("unknown operation %q", j.Op)
}

// measure runs op for the job's duration, but at most limit times unless limit is 0.
func (j Job) measure(ctx context.Context, limit int, op func(ctx context.Context, worker, n int) error) (Result, error) {
	load := loadgen.Load{Workers: j.InFlight, Op: op, Limit: limit, Trace: j.Open}
	if j.Interval > 0 {
		load.Interval = func() time.Duration { return j.Interval }
	}
	if !j.Open {
		r := load.Run(ctx, time.Duration(j.Seconds*float64(time.Second)))
		return resultOf(r), r.Err()
	}
	driver := load.Start(ctx)
	p, err := j.period()
	if err := errors.Join(err, driver.Stop().Err()); err != nil {
		return Result{}, err
	}
	r := resultOf(driver.Between(p.From, p.To))
	r.OpsBefore = resultOf(driver.Between(p.From.Add(-time.Second), p.From)).Ops
	return r, nil
}

func resultOf(r *loadgen.Result) Result {
	ms := func(d time.Duration) float64 { return d.Seconds() * 1000 }
	h := &r.Latency
	return Result{Ops: int(h.Count()), Seconds: r.Elapsed.Seconds(),
		P50: ms(h.Percentile(50)), P99: ms(h.Percentile(99)), P999: ms(h.Percentile(99.9)), Max: ms(h.Max())}
}
