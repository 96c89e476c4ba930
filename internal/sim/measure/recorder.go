package measure

import "time"

// Recorder collects the measurements of a run in bounded memory. The zero value is ready to use. It is not safe for
// concurrent use, and events should be reported in the order in which they happen.
type Recorder struct {
	// Warmup is the time until which operations count only for the timeline. Recovery is always measured in full.
	Warmup time.Duration

	whole, during loadCounts // operations in the whole run, and in the recoveries
	workloads     []workloadCounts
	changed       *loadCounts // operations since changedAt; nil until Change is called
	changedAt     time.Duration

	state    State
	stateAt  time.Duration
	unclean  bool // state has been recorded, and is not clean
	result   Result
	recovery time.Duration // total length of the finished recoveries
	warm     time.Duration // the part of recovery that was after the warm-up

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
	Clean       bool // all PGs are clean, or as complete as a real map allows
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
	r.at(ended).add(write, took, o)
	if ended < r.Warmup {
		return
	}
	r.whole.add(write, took, o)
	if r.changed != nil {
		r.changed.add(write, took, o)
	}
	if r.overlapsRecovery(due) {
		r.during.add(write, took, o)
	}
}

// overlapsRecovery reports whether an operation that ends now was in flight during a recovery.
func (r *Recorder) overlapsRecovery(due time.Duration) bool {
	return r.recovering || due < r.recoveryEnded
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
	r.state, r.stateAt, r.unclean = s, now, !s.Clean
	if s.Clean && r.recovering {
		r.recovering, r.recoveryEnded = false, now
		r.recovery += now - r.recoveryBegan
		r.warm += r.sinceWarm(r.recoveryBegan, now)
	}
}

// sinceWarm returns how much of a period is after the warm-up.
func (r *Recorder) sinceWarm(from, to time.Duration) time.Duration {
	return max(0, to-max(from, r.Warmup))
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
			to := &r.intervals[i/2]
			if i%2 == 0 {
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
	unclean := r.unclean
	r.Look(now, r.state)
	result := r.result
	result.Duration, result.Warmup, result.Load = now, r.Warmup, r.whole.load(r.sinceWarm(0, now))
	result.RecoveryUnfinished, result.EndedUnclean, result.EndedUnavailable = r.recovering, unclean, r.state.Unavailable > 0
	result.ReadHistogram, result.WriteHistogram = r.whole.reads.coarse(), r.whole.writes.coarse()
	switch {
	case r.recovering:
		result.RecoveryAtLeast = r.recovery + now - r.recoveryBegan
		result.RecoveryLoad = new(r.during.load(r.warm + r.sinceWarm(r.recoveryBegan, now)))
	case r.recoveryEnded > 0:
		result.Recovery, result.RecoveryLoad = new(r.recovery), new(r.during.load(r.warm))
		if unclean { // another recovery is still to come
			result.RecoveryAtLeast = r.recovery
		}
	}
	result.Workloads = r.workloadResults(&result)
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
		c.writes.add(took, o)
	} else {
		c.reads.add(took, o)
	}
	c.outcomes[o]++
}

func (c *loadCounts) load(d time.Duration) Load {
	return Load{d, c.reads.latency(), c.writes.latency(), c.outcomes[Failed], c.outcomes[Unfinished]}
}
