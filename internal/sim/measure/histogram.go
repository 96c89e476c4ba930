package measure

import (
	"cmp"
	"math/bits"
	"slices"
	"time"
)

// histogram counts durations in the buckets that it needs, each of which is less than 1 % wide. Unlike
// stats.Histogram, it is small enough to keep one for each interval, and the simulator may import it.
type histogram struct {
	buckets  []bucket // sorted
	count    uint64
	sum, max time.Duration
	waiting  time.Duration // the part of sum that is from unfinished operations
	failed   bool          // some operation failed
}

type bucket struct {
	floor       time.Duration
	count, done uint64 // all operations, and those that succeeded
}

// The precision of durations in a histogram, and in the Bins of a Result.
const (
	significantBits = 8
	coarseBits      = 5
)

// width returns the width of the bucket for a duration.
func width(d time.Duration, precision int) time.Duration {
	return 1 << max(0, bits.Len64(uint64(d))-precision)
}

func (h *histogram) add(d time.Duration, o Outcome) {
	b := bucket{floor: d - d%width(d, significantBits), count: 1}
	switch o {
	case Done:
		b.done = 1
	case Failed:
		h.failed = true
	case Unfinished:
		h.waiting += d
	}
	h.put(b)
	h.sum, h.max = h.sum+d, max(h.max, d)
}

func (h *histogram) put(b bucket) {
	at, found := slices.BinarySearchFunc(h.buckets, b, func(x, y bucket) int { return cmp.Compare(x.floor, y.floor) })
	if !found {
		h.buckets = slices.Insert(h.buckets, at, bucket{floor: b.floor})
	}
	h.buckets[at].count += b.count
	h.buckets[at].done += b.done
	h.count += b.count
}

func (h *histogram) merge(other *histogram) {
	for _, b := range other.buckets {
		h.put(b)
	}
	h.sum, h.max = h.sum+other.sum, max(h.max, other.max)
	h.waiting, h.failed = h.waiting+other.waiting, h.failed || other.failed
}

// negligible is the reciprocal of the share, 5 %, by which censoring may distort a value before it counts as a bound.
// Every run ends with some operations in flight, but in a steady state their share of all waiting time is only about
// the latency divided by the length of the run.
const negligible = 20

func (h *histogram) latency() Latency {
	l := Latency{Count: h.count, Mean: h.sum / time.Duration(max(1, h.count)), Max: h.max}
	l.AtLeast.Mean = h.failed || h.waiting > h.sum/negligible
	l.P50, l.AtLeast.P50 = h.percentile(500, l.AtLeast.Mean)
	l.P99, l.AtLeast.P99 = h.percentile(990, l.AtLeast.Mean)
	l.P999, l.AtLeast.P999 = h.percentile(999, l.AtLeast.Mean)
	return l
}

// percentile uses the nearest-rank method. If the histogram is censored, it also reports whether the result would be
// noticeably higher if the operations that did not succeed had taken forever.
func (h *histogram) percentile(thousandths uint64, censored bool) (d time.Duration, atLeast bool) {
	var seen, done uint64
	rank := h.count * thousandths
	for _, b := range h.buckets {
		middle := min(b.floor+width(b.floor, significantBits)/2, h.max)
		if seen*1000 < rank {
			d = middle
		}
		if seen, done = seen+b.count, done+b.done; done*1000 >= rank {
			return d, censored && middle > d+d/negligible
		}
	}
	return d, censored
}

// coarse returns the histogram with buckets that are up to 6 % wide, which is enough to plot it.
func (h *histogram) coarse() (bins []Bin) {
	for _, b := range h.buckets {
		w := width(b.floor, coarseBits)
		if below := b.floor - b.floor%w + w; len(bins) == 0 || bins[len(bins)-1].Below != below {
			bins = append(bins, Bin{Below: below})
		}
		bins[len(bins)-1].Count += b.count
	}
	return bins
}
