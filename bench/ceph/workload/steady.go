package workload

import (
	"context"
	"errors"
	"sync"
	"time"

	"zeph/internal/lab/loadgen"
)

// measureSteady starts an operation in every Interval until the period arrives. Each one is timed from when it was due,
// so that a stall counts for all the requests that it delays, and not only for the few that were in flight.
func (j Job) measureSteady(ctx context.Context, op func(ctx context.Context, worker, n int) error) (Result, error) {
	type request struct{ due, done time.Time }
	var (
		mu       sync.Mutex
		requests []request
		last     time.Time // no later request is needed; zero until the period is known
	)
	began, caughtUp := time.Now(), make(chan struct{})
	noteCaughtUp := sync.OnceFunc(func() { close(caughtUp) })
	driver := loadgen.Load{Workers: j.InFlight, Op: func(ctx context.Context, worker, n int) error {
		due := began.Add(time.Duration(n) * j.Interval)
		time.Sleep(time.Until(due))
		err := op(ctx, worker, n)
		mu.Lock()
		defer mu.Unlock()
		requests = append(requests, request{due, time.Now()})
		if !last.IsZero() && due.After(last) {
			noteCaughtUp()
		}
		return err
	}}.Start(ctx)
	p, err := j.period()
	if err == nil {
		mu.Lock()
		last = p.To
		mu.Unlock()
		select {
		case <-caughtUp:
		case <-ctx.Done():
		}
	}
	if err := errors.Join(err, ctx.Err(), driver.Stop().Err()); err != nil {
		return Result{}, err
	}
	between := func(from, to time.Time) Result {
		r := &loadgen.Result{Elapsed: to.Sub(from)}
		for _, q := range requests {
			if !q.due.Before(from) && q.due.Before(to) {
				r.Latency.Add(q.done.Sub(q.due))
			}
		}
		return resultOf(r)
	}
	r := between(p.From, p.To)
	// The last requests before the period may be delayed by what starts it.
	r.P99Before = between(p.From.Add(-2*time.Second), p.From.Add(-100*time.Millisecond)).P99
	return r, nil
}

// measureBurst writes all objects as soon as the period arrives. Until then, it writes one in every Interval, because
// an idle PG of Zeph has no lease that a new primary would have to wait for.
func (j Job) measureBurst(ctx context.Context, put func(ctx context.Context, i int) error) (Result, error) {
	trickle := loadgen.Load{
		Workers:  1,
		Interval: func() time.Duration { return j.Interval },
		Op:       func(ctx context.Context, _, n int) error { return put(ctx, n%j.Objects.Count) },
	}.Start(ctx)
	p, err := j.period()
	if err == nil {
		err = loadgen.Each(ctx, j.InFlight, j.Objects.Count, put)
	}
	r := Result{Ops: j.Objects.Count, Seconds: time.Since(p.From).Seconds()}
	return r, errors.Join(err, trickle.Stop().Err())
}
