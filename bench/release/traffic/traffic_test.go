package traffic

import (
	"context"
	"testing"
	"testing/synctest"
)

func TestStallThatOutlastsTheRunCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g Generator
		g.drive(t.Context(), Stream{InFlight: 3}, func(ctx context.Context, n int) error {
			if n >= 10 {
				<-ctx.Done()
			}
			return ctx.Err()
		})
		synctest.Wait()
		r := g.Stop()
		if r.Requests != 13 || r.Failed != 3 || r.Longest != timeout || r.P99 < timeout/2 || r.FirstError == "" {
			t.Errorf("got %+v, want 13 requests, of which 3 time out", r)
		}
	})
}
