package stats

import (
	"math"
	"testing"
	"time"
)

func TestPercentile(t *testing.T) {
	var h Histogram
	if h.Percentile(50) != 0 || h.Mean() != 0 {
		t.Errorf("empty histogram: median %v, mean %v", h.Percentile(50), h.Mean())
	}
	h.Add(-time.Second)
	for i := range 998 {
		h.Add(time.Duration(i+1) * time.Millisecond)
	}
	h.Add(time.Hour)
	const ms = time.Millisecond
	for p, want := range map[float64]time.Duration{0: 0, 0.2: ms, 50: 499 * ms, 99: 989 * ms, 99.9: 998 * ms} {
		if got := h.Percentile(p); got < want || got > want+want/64 {
			t.Errorf("percentile %v is %v, want %v", p, got, want)
		}
	}
	if h.Count() != 1000 || h.Percentile(100) != time.Hour || h.Mean() != (time.Hour+998*999/2*ms)/1000 {
		t.Errorf("count %d, maximum %v, mean %v", h.Count(), h.Percentile(100), h.Mean())
	}
}

func TestBuckets(t *testing.T) {
	for _, d := range []time.Duration{0, 1, 63, 64, 65, 127, 128, 1000, 1 << 40, 1<<62 + 12345, math.MaxInt64} {
		if b := bucketOf(d); upperBound(b) < d || b > 0 && upperBound(b-1) >= d || upperBound(b)-d > d/64 {
			t.Errorf("%d falls into bucket %d, which ends at %d", d, b, upperBound(b))
		}
	}
}

func TestMedian(t *testing.T) {
	for want, values := range map[float64][]float64{0: nil, 7: {7}, 2: {3, 1, 2}, 2.5: {4, 1, 3, 2}} {
		if got := Median(values); got != want {
			t.Errorf("median of %v is %v, want %v", values, got, want)
		}
	}
}
