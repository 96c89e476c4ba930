package measure

import (
	"cmp"
	"math/bits"
	"slices"
	"time"
)

// Recorder collects the measurements of a run in bounded memory. The zero value is ready to use. It is not safe for
// concurrent use, and events should be reported in the order in which they happen.
type Recorder struct {
	whole, during loadCounts // operations in the whole run, and in the recoveries

	state    State
	stateAt  time.Duration
	result   Result
	recovery time.Duration // total length of the finished recoveries

	recovering    bool
	recoveryBegan time.Duration
	recoveryEnded time.Duration // end of the latest finished recovery

	intervals []interval
	doublings int // how often the length of an interval has doubled
}

// State is the health of the placement groups at one moment.
type State struct {
	Degraded    int  // number of PGs that are missing replicas or objects
	Unavailable int  // number of PGs that cannot serve
	Clean       bool // all PGs are clean
}

// interval holds the raw data of a Sample.
type interval struct {
	loadCounts
	recovered             uint64
	degraded, unavailable int
}

// The timeline starts with short intervals, and doubles their length whenever there are too many.
const (
	firstInterval = 125 * time.Millisecond
	maxIntervals  = 200
)

// Outcome is how an operation ended.
type Outcome int

// The outcomes of an operation.
const (
	Done Outcome = iota
	Failed
	Unfinished // the run ended first
)

// Op records an operation that was due at one time and ended at another.
func (r *Recorder) Op(write bool, due, ended time.Duration, o Outcome) {
	took := max(0, ended-due)
	r.whole.add(write, took, o)
	r.at(ended).add(write, took, o)
	if r.recovering || due < r.recoveryEnded {
		r.during.add(write, took, o)
	}
}

// Recovered records that recovery or backfill has copied n bytes, which starts a recovery unless one is in progress.
func (r *Recorder) Recovered(now time.Duration, n uint64) {
	if !r.recovering {
		r.recovering, r.recoveryBegan = true, now
	}
	r.result.RecoveredBytes += n
	r.at(now).recovered += n
}

// Recovering reports whether a recovery is in progress.
func (r *Recorder) Recovering() bool { return r.recovering }

// Look records the state of the PGs, which is assumed to last until the next call. A clean state ends a recovery.
func (r *Recorder) Look(now time.Duration, s State) {
	if r.state.Degraded > 0 {
		r.result.Degraded += now - r.stateAt
	}
	if r.state.Unavailable > 0 {
		r.result.Unavailable += now - r.stateAt
	}
	in := r.at(now)
	in.degraded, in.unavailable = max(in.degraded, s.Degraded), max(in.unavailable, s.Unavailable)
	r.state, r.stateAt = s, now
	if s.Clean && r.recovering {
		r.recovering, r.recoveryEnded = false, now
		r.recovery += now - r.recoveryBegan
	}
}

// Mark puts an event on the timeline.
func (r *Recorder) Mark(now time.Duration, text string) {
	r.result.Marks = append(r.result.Marks, Mark{now, text})
}

// at returns the interval that contains a time. A new interval starts with the latest state.
func (r *Recorder) at(t time.Duration) *interval {
	t = max(0, t-1) // an interval includes its end, so that a run does not end with an empty one
	for t >= maxIntervals*r.intervalLength() {
		r.doublings++
		for i, in := range r.intervals {
			if to := &r.intervals[i/2]; i%2 == 0 {
				*to = in
			} else {
				to.merge(&in)
			}
		}
		r.intervals = r.intervals[:(len(r.intervals)+1)/2]
	}
	for len(r.intervals) <= int(t/r.intervalLength()) {
		r.intervals = append(r.intervals, interval{degraded: r.state.Degraded, unavailable: r.state.Unavailable})
	}
	return &r.intervals[t/r.intervalLength()]
}

func (r *Recorder) intervalLength() time.Duration { return firstInterval << r.doublings }

func (in *interval) merge(next *interval) {
	in.reads.merge(&next.reads)
	in.writes.merge(&next.writes)
	for o, n := range next.outcomes {
		in.outcomes[o] += n
	}
	in.recovered += next.recovered
	in.degraded, in.unavailable = max(in.degraded, next.degraded), max(in.unavailable, next.unavailable)
}

// Finish ends the measured period and returns the result. The caller may add NetworkBytes, UplinkBytes and Resources.
func (r *Recorder) Finish(now time.Duration) *Result {
	r.Look(now, r.state)
	result := r.result
	result.Duration, result.Load, result.RecoveryUnfinished = now, r.whole.load(now), r.recovering
	switch {
	case r.recovering:
		result.RecoveryLoad = new(r.during.load(r.recovery + now - r.recoveryBegan))
	case r.recoveryEnded > 0:
		result.Recovery, result.RecoveryLoad = new(r.recovery), new(r.during.load(r.recovery))
	}
	for i := range r.intervals {
		in, at := &r.intervals[i], time.Duration(i)*r.intervalLength()
		if at < now {
			load := in.load(min(r.intervalLength(), now-at))
			result.Timeline = append(result.Timeline, Sample{at, load, in.recovered, in.degraded, in.unavailable})
		}
	}
	return &result
}

// loadCounts holds the raw data of a Load.
type loadCounts struct {
	reads, writes histogram
	outcomes      [Unfinished + 1]uint64
}

func (c *loadCounts) add(write bool, took time.Duration, o Outcome) {
	if write {
		c.writes.add(took)
	} else {
		c.reads.add(took)
	}
	c.outcomes[o]++
}

func (c *loadCounts) load(d time.Duration) Load {
	return Load{d, c.reads.latency(), c.writes.latency(), c.outcomes[Failed], c.outcomes[Unfinished]}
}

// histogram counts durations in the buckets that it needs, each of which is less than 1 % wide. Unlike
// stats.Histogram, it is small enough to keep one for each interval, and the simulator may import it.
type histogram struct {
	buckets  []bucket // sorted
	count    uint64
	sum, max time.Duration
}

type bucket struct {
	floor time.Duration
	count uint64
}

// significantBits is the precision to which a histogram keeps durations.
const significantBits = 8

// width returns the width of the bucket for a duration.
func width(d time.Duration) time.Duration { return 1 << max(0, bits.Len64(uint64(d))-significantBits) }

func (h *histogram) add(d time.Duration) {
	h.put(bucket{d - d%width(d), 1})
	h.sum, h.max = h.sum+d, max(h.max, d)
}

func (h *histogram) put(b bucket) {
	at, found := slices.BinarySearchFunc(h.buckets, b, func(x, y bucket) int { return cmp.Compare(x.floor, y.floor) })
	if !found {
		h.buckets = slices.Insert(h.buckets, at, bucket{floor: b.floor})
	}
	h.buckets[at].count += b.count
	h.count += b.count
}

func (h *histogram) merge(other *histogram) {
	for _, b := range other.buckets {
		h.put(b)
	}
	h.sum, h.max = h.sum+other.sum, max(h.max, other.max)
}

func (h *histogram) latency() Latency {
	return Latency{h.count, h.sum / time.Duration(max(1, h.count)), h.percentile(50), h.percentile(99), h.max}
}

// percentile uses the nearest-rank method.
func (h *histogram) percentile(p uint64) time.Duration {
	seen := uint64(0)
	for _, b := range h.buckets {
		if seen += b.count; seen*100 >= h.count*p {
			return min(b.floor+width(b.floor)/2, h.max)
		}
	}
	return 0
}
