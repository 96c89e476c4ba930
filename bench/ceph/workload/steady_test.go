package workload

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// A stall counts for every request that was due meanwhile, even if the period ends before those requests start.
func TestSteadyCountsDelayedRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		from := time.Now().Add(3 * time.Second)
		stall := Period{from, from.Add(time.Second)}
		j := Job{InFlight: 2, Interval: 10 * time.Millisecond, period: func() (Period, error) {
			time.Sleep(time.Until(stall.To))
			return stall, nil
		}}
		r, err := j.measureSteady(t.Context(), func(context.Context, int, int) error {
			time.Sleep(time.Millisecond)
			if time.Now().After(stall.From) {
				time.Sleep(time.Until(stall.To))
			}
			return nil
		})
		if err != nil || r.Ops != 100 || r.P50 < 500 || r.P99Before == 0 || r.P99Before > 2 {
			t.Errorf("%+v: %v", r, err)
		}
	})
}
