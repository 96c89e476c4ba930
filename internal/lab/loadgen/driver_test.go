package loadgen

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/test/bubble"
)

const ms = time.Millisecond

// Operations still in flight when the run ends are not canceled, and they are included in the results.
func TestRun(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r := Load{Workers: 4, Op: func(ctx context.Context, worker, _ int) error {
			time.Sleep(10 * ms)
			if worker == 3 {
				return io.EOF
			}
			return ctx.Err()
		}}.Run(t.Context(), 95*ms)
		if r.Elapsed != 100*ms || r.Rate() != 300 || r.Latency.Max() != 10*ms {
			t.Errorf("%v operations a second for %v, the slowest took %v", r.Rate(), r.Elapsed, r.Latency.Max())
		}
		if r.Failed != 10 || len(r.Errors) != keptErrors || !errors.Is(r.Err(), io.EOF) {
			t.Errorf("%d failures: %v", r.Failed, r.Err())
		}
	})
}

// Operations start every 10 ms and take 1 ms, except that the third stalls from 30 to 130 ms.
func TestStall(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		began := time.Now()
		d := Load{Workers: 1, Trace: true, Interval: func() time.Duration { return 10 * ms },
			Op: func(_ context.Context, _, n int) error {
				if time.Sleep(ms); n == 2 {
					time.Sleep(99 * ms)
				}
				return nil
			}}.Start(t.Context())
		check := func(name string, r *Result, ops uint64, stall time.Duration) {
			if r.Latency.Count() != ops || r.Stall != stall || r.Err() != nil {
				t.Errorf("%s: %d operations, stall %v, %v; want %d, %v", name, r.Latency.Count(), r.Stall, r.Err(), ops, stall)
			}
		}
		time.Sleep(71 * ms)
		check("during the stall", d.Lap(), 2, 50*ms)
		time.Sleep(74 * ms)
		check("after the stall", d.Stop(), 3, 109*ms)
		check("from 15 to 25 ms", d.Between(began.Add(15*ms), began.Add(25*ms)), 1, 6*ms)
		check("from 40 to 60 ms", d.Between(began.Add(40*ms), began.Add(60*ms)), 0, 20*ms)
	})
}

func TestEach(t *testing.T) {
	var sum atomic.Int64
	err := Each(t.Context(), 8, 101, func(_ context.Context, i int) error { sum.Add(int64(i)); return nil })
	if err != nil || sum.Load() != 5050 {
		t.Errorf("sum %d, %v", sum.Load(), err)
	}
	calls := 0
	err = Each(t.Context(), 1, 100, func(context.Context, int) error { calls++; return io.EOF })
	if err != io.EOF || calls != 1 {
		t.Errorf("%d calls, %v", calls, err)
	}
}
