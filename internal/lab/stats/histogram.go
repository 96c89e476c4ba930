// Package stats summarizes measurements for zeph bench, the benchmarks and the soak tests, so that a percentile means
// the same in all of them.
package stats

import (
	"math"
	"math/bits"
	"sync/atomic"
	"time"
)

// Histogram counts durations in constant memory. It has 64 buckets for each power of two, so percentiles are accurate
// to 1.6 percent. The zero value is empty, and all methods are safe for concurrent use.
type Histogram struct {
	counts   [64 << bucketBits]atomic.Uint64
	sum, max atomic.Int64 // nanoseconds
}

// bucketBits sets the histogram's resolution. All durations in a bucket share the position of their highest set bit and
// the next bucketBits bits after it.
const bucketBits = 6

func bucketOf(d time.Duration) int {
	shift := max(0, bits.Len64(uint64(d))-bucketBits-1)
	return shift<<bucketBits + int(d>>shift)
}

// upperBound returns the longest duration in a bucket.
func upperBound(bucket int) time.Duration {
	shift := max(0, bucket>>bucketBits-1)
	return time.Duration(uint64(bucket-shift<<bucketBits+1)<<shift - 1)
}

// Add counts a duration. A negative one counts as zero.
func (h *Histogram) Add(d time.Duration) {
	d = max(d, 0)
	for old := h.max.Load(); int64(d) > old && !h.max.CompareAndSwap(old, int64(d)); {
		old = h.max.Load()
	}
	h.sum.Add(int64(d))
	h.counts[bucketOf(d)].Add(1)
}

// Count returns the number of durations.
func (h *Histogram) Count() uint64 {
	var n uint64
	for i := range h.counts {
		n += h.counts[i].Load()
	}
	return n
}

// Max returns the longest recorded duration. Unlike a percentile, it is exact.
func (h *Histogram) Max() time.Duration { return time.Duration(h.max.Load()) }

// Mean returns the average duration, or 0 for an empty histogram.
func (h *Histogram) Mean() time.Duration {
	return time.Duration(h.sum.Load()) / time.Duration(max(h.Count(), 1))
}

// Percentile returns the p-th percentile by the nearest-rank method, or 0 for an empty histogram. p is rounded to three
// decimals.
func (h *Histogram) Percentile(p float64) time.Duration {
	// compute the rank in integers, because in floating point 99.9 % of 1000 is slightly more than 999
	const whole = 100_000
	rank := max(1, (h.Count()*uint64(math.Round(p*whole/100))+whole-1)/whole)
	var seen uint64
	for i := range h.counts {
		if seen += h.counts[i].Load(); seen >= rank {
			return min(upperBound(i), h.Max())
		}
	}
	return h.Max()
}
