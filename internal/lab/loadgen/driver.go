// Package loadgen is the load driver of zeph bench, the benchmarks, the soak tests and the demo. The load is a closed
// loop: each worker waits for its operation to finish before it starts the next.
package loadgen

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// Load describes the workload that a Driver runs.
type Load struct {
	// Workers is the number of operations in flight.
	Workers int
	// Op runs one operation. worker is the worker's index, and n is a sequence number shared by all workers. Both start
	// at 0.
	Op func(ctx context.Context, worker, n int) error
	// Interval returns the minimum time between the starts of a worker's consecutive operations. It also delays each
	// worker's first operation. If Interval is nil, workers do not pause.
	Interval func() time.Duration
	// Limit ends the load after this many operations; 0 means no limit.
	Limit int
	// Trace records the time of every successful operation, which Driver.Between requires.
	Trace bool
}

// Driver runs a load in the background.
type Driver struct {
	load    Load
	running context.Context // done once no more operations may start
	stop    context.CancelFunc
	workers sync.WaitGroup
	started atomic.Int64 // number of operations started

	mu    sync.Mutex
	lap   *Result
	trace []success // ordered by time
}

type success struct {
	at   time.Time
	took time.Duration
}

// Start runs the load until Stop is called or ctx is done.
func (l Load) Start(ctx context.Context) *Driver {
	running, stop := context.WithCancel(ctx)
	d := &Driver{load: l, running: running, stop: stop, lap: newResult(time.Now())}
	for worker := range l.Workers {
		d.workers.Go(func() {
			for began := time.Now(); d.pause(running, began); {
				n := int(d.started.Add(1) - 1)
				if l.Limit > 0 && n >= l.Limit {
					stop()
					return
				}
				began = time.Now()
				d.record(began, l.Op(ctx, worker, n))
			}
		})
	}
	return d
}

// Run runs the load for a duration, or until it reaches its limit or ctx is done.
func (l Load) Run(ctx context.Context, duration time.Duration) *Result {
	d := l.Start(ctx)
	sleep(d.running, duration)
	return d.Stop()
}

// pause waits until a worker's next operation is due, and reports whether to start it.
func (d *Driver) pause(running context.Context, previous time.Time) bool {
	if d.load.Interval != nil {
		sleep(running, d.load.Interval()-time.Since(previous))
	}
	return running.Err() == nil
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

func (d *Driver) record(began time.Time, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err != nil {
		d.lap.addFailure(err)
		return
	}
	now := time.Now()
	s := success{now, now.Sub(began)}
	d.lap.add(s)
	if d.load.Trace {
		d.trace = append(d.trace, s)
	}
}

// Lap returns the result since the previous lap or the start, and starts a new lap.
func (d *Driver) Lap() *Result {
	d.mu.Lock()
	defer d.mu.Unlock()
	now, lap := time.Now(), d.lap
	d.lap = newResult(now)
	d.lap.last = lap.last // measure a stall that spans laps from its actual start
	return lap.finish(now)
}

// Stop lets the operations in flight finish and returns the last lap, which includes them. It is safe to call more than
// once.
func (d *Driver) Stop() *Result {
	d.stop()
	d.workers.Wait()
	return d.Lap()
}

// Between returns the result for the operations that succeeded within a period. It requires Load.Trace to be set.
func (d *Driver) Between(from, to time.Time) *Result {
	d.mu.Lock()
	defer d.mu.Unlock()
	r := newResult(from)
	for _, s := range d.trace {
		if !s.at.Before(from) && !s.at.After(to) {
			r.add(s)
		}
	}
	return r.finish(to)
}

// Each calls do for each index in [0, n), with a concurrency limit of workers. It stops at the first error and returns
// it.
func Each(ctx context.Context, workers, n int, do func(ctx context.Context, i int) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var next atomic.Int64
	var all sync.WaitGroup
	for range min(workers, n) {
		all.Go(func() {
			for i := int(next.Add(1) - 1); i < n && ctx.Err() == nil; i = int(next.Add(1) - 1) {
				if err := do(ctx, i); err != nil {
					cancel(err)
				}
			}
		})
	}
	all.Wait()
	return context.Cause(ctx)
}
