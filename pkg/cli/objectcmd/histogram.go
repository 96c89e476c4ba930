package objectcmd

import (
	"math/bits"
	"time"
)

// histogram counts durations. It has 64 buckets for each power of two, so quantiles are accurate to 1.6 percent.
type histogram struct {
	counts [64 * 64]uint64
	n      uint64
	sum    time.Duration
	max    time.Duration
}

const bucketBits = 6 // durations in a bucket have the same highest bit, and the same bucketBits bits after it

func bucketOf(d time.Duration) int {
	v := uint64(max(d, 0))
	if v < 1<<bucketBits {
		return int(v)
	}
	shift := bits.Len64(v) - bucketBits - 1
	return (shift+1)<<bucketBits | int(v>>shift)&(1<<bucketBits-1)
}

// upperBound returns the longest duration that belongs to a bucket.
func upperBound(bucket int) time.Duration {
	if bucket < 1<<bucketBits {
		return time.Duration(bucket)
	}
	shift := bucket>>bucketBits - 1
	first := uint64(bucket&(1<<bucketBits-1) | 1<<bucketBits)
	return time.Duration((first+1)<<shift - 1)
}

func (h *histogram) add(d time.Duration) {
	h.counts[bucketOf(d)]++
	h.n++
	h.sum += d
	h.max = max(h.max, d)
}

func (h *histogram) merge(other *histogram) {
	for i, n := range other.counts {
		h.counts[i] += n
	}
	h.n += other.n
	h.sum += other.sum
	h.max = max(h.max, other.max)
}

// quantile returns the duration that a share of the values did not exceed. The share is perMille/1000.
func (h *histogram) quantile(perMille uint64) time.Duration {
	left := (h.n*perMille + 999) / 1000
	for i, n := range h.counts {
		if n >= left && left > 0 {
			return min(upperBound(i), h.max)
		}
		left -= n
	}
	return 0
}

func (h *histogram) mean() time.Duration {
	if h.n == 0 {
		return 0
	}
	return h.sum / time.Duration(h.n)
}
