package sim

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"zeph/internal/sim/history"
	"zeph/internal/sim/scenario"
)

// Shrinking minimizes a failing run while preserving its violation.
//
// It first lists all random faults and operations explicitly, so that each can be dropped without affecting
// the others. It then reduces the cluster size and the duration, and uses delta debugging to drop scenario steps,
// faults and operations in ever smaller chunks (Zeller and Hildebrandt, Simplifying and Isolating Failure-Inducing
// Input, 2002).
//
// Dropping an event shifts message timing, which may hide a timing-dependent bug. Each candidate run is therefore tried
// several times with different secondary seeds (Options.Luck), which vary everything except the planned faults and
// operations.
type Shrinking struct {
	What string  // the violation to preserve
	Best Options // smallest failing run so far
	Last *Report // report of Best
	Runs int     // number of runs so far
	Step string  // what is being reduced, for progress output

	try      func([]Options) []*Report
	progress func(*Shrinking) bool
	jobs     int
	stopped  bool
}

// ErrNothingWrong is returned for a run without violations.
var ErrNothingWrong = errors.New("nothing is wrong in this run")

// Shrink minimizes a failing run. It passes candidate runs to the try callback in batches, whose size is limited by the
// jobs argument. The callback may execute a batch in parallel without affecting the result. After each batch, Shrink
// reports progress to the tell callback; if tell returns false, Shrink stops and returns the smallest run so far.
func Shrink(o Options, jobs int, try func([]Options) []*Report, tell func(*Shrinking) bool) (*Shrinking, error) {
	o.generateScenario()
	s := &Shrinking{Best: o, try: try, progress: tell, jobs: jobs}
	s.Last = try([]Options{o})[0]
	s.Runs = 1
	if s.Last.OK {
		return s, ErrNothingWrong
	}
	s.What = s.Last.Violations[0].What
	s.spellOut()
	for before := -1; before != s.size() && !s.stopped; {
		before = s.size()
		s.smallerCluster()
		s.fewerSteps()
		s.fewerFaults()
		s.fewerOps()
	}
	s.shorter()
	return s, nil
}

// Events returns the number of steps, random faults and operations in the smallest run.
func (s *Shrinking) Events() int { return len(s.Best.Steps) + len(s.Best.Strikes) + len(s.Best.Ops) }

// size returns a size metric for the smallest run, used to detect whether a round made progress.
func (s *Shrinking) size() int { return s.Events() + s.Best.PGs + s.Best.OSDs + s.Best.Mons }

// tryFirst tries the candidates in order, each with several secondary seeds (Options.Luck), and keeps the first that
// still fails.
func (s *Shrinking) tryFirst(lucks int, candidates ...Options) (which int, found bool) {
	var all []Options
	for i := range candidates {
		for l := range lucks {
			o := candidates[i]
			o.Luck += uint64(l)
			all = append(all, o)
		}
	}
	for at := 0; at < len(all) && !s.stopped; at += s.jobs {
		batch := all[at:min(len(all), at+s.jobs)]
		reports := s.try(batch)
		s.Runs += len(batch)
		for i, r := range reports {
			if s.complains(r) {
				s.Best, s.Last = batch[i], r
				s.stopped = !s.progress(s)
				return (at + i) / lucks, true
			}
		}
		s.stopped = !s.progress(s)
	}
	return 0, false
}

// complains reports whether a run still shows the violation being preserved.
func (s *Shrinking) complains(r *Report) bool {
	return r != nil && slices.ContainsFunc(r.Violations, func(v Violation) bool { return v.What == s.What })
}

// violation returns the preserved violation as it occurs in the smallest run so far.
func (s *Shrinking) violation() *Violation {
	at := slices.IndexFunc(s.Last.Violations, func(v Violation) bool { return v.What == s.What })
	return &s.Last.Violations[at]
}

// spellOut lists all random faults and operations explicitly in the options, so that they can be dropped individually.
// Events that come after the violation are dropped right away.
func (s *Shrinking) spellOut() {
	s.Step = "spelling out"
	r, o := s.Last, s.Best
	if r.Scenario.OSDs == 0 {
		return
	}
	o.Mons, o.OSDs, o.PGs, o.End = r.Scenario.Mons, r.Scenario.OSDs, r.Scenario.PGs, r.Scenario.End
	o.Objects, o.Seconds = r.Scenario.Workload.Objects, r.Scenario.Seconds
	o.Strikes, o.Ops = []Strike{}, append([]Op{}, r.BegunOps...)
	for i := range r.Scenario.Steps {
		o.Steps = append(o.Steps, i+1)
	}
	for _, strike := range r.Strikes {
		if strike.fromScenario {
			continue
		}
		o.Strikes = append(o.Strikes, Strike{Kind: strike.Kind, Number: strike.Number, At: strike.At})
	}
	if o.HistorySteps == 0 {
		o.HistorySteps = history.DefaultSteps / 10 // a higher limit would slow down every subsequent run
	}
	s.tryFirst(4, s.cutAfter(o, s.violation().At-r.Began), o)
	s.oneObject()
}

// cutAfter returns o with all events that start after end removed.
func (s *Shrinking) cutAfter(o Options, end time.Duration) Options {
	o.Strikes = slices.DeleteFunc(slices.Clone(o.Strikes), func(e Strike) bool { return e.At > end })
	o.Ops = slices.DeleteFunc(slices.Clone(o.Ops), func(e Op) bool { return e.At > end })
	o.Seconds = min(o.Seconds, max(1, int(end/time.Second)+1))
	return o
}

// smallerCluster tries to reproduce the failure with fewer daemons, placement groups and objects. It also tries
// omitting the permanent loss of an OSD at the end of the run.
func (s *Shrinking) smallerCluster() {
	s.Step = "cluster"
	try := func(change func(*Options)) {
		o := s.Best
		change(&o)
		if o.Validate() == nil {
			s.tryFirst(3, o)
		}
	}
	if s.Best.End != scenario.Healed {
		try(func(o *Options) { o.End = scenario.Healed })
	}
	for _, pgs := range []int{1, 2, 4} {
		if pgs < s.Best.PGs {
			try(func(o *Options) { o.PGs = pgs })
		}
	}
	for _, mons := range []int{1, 3} {
		if mons < s.Best.Mons {
			try(func(o *Options) { o.Mons = mons })
		}
	}
	for _, osds := range []int{3, 4, 5} {
		if osds < s.Best.OSDs {
			try(func(o *Options) { o.OSDs = osds })
		}
	}
	for _, objects := range []int{1, 4} {
		if objects < s.Best.Objects {
			try(func(o *Options) { o.Objects = objects })
		}
	}
}

// fewerSteps tries to drop scenario steps from the run, without changing the timing of the remaining steps.
func (s *Shrinking) fewerSteps() {
	s.Step = "steps"
	if s.Best.Steps != nil {
		reduce(s, s.Best.Steps, func(o *Options, left []int) { o.Steps = left })
	}
}

// fewerFaults tries to drop random faults from the run.
func (s *Shrinking) fewerFaults() {
	s.Step = "faults"
	reduce(s, s.Best.Strikes, func(o *Options, left []Strike) { o.Strikes = left })
}

// oneObject tries to drop all operations except those on the object named in the violation. This also makes the history
// quick to check.
func (s *Shrinking) oneObject() {
	if object := s.violation().Object; object != "" && s.Best.Ops != nil {
		o := s.Best
		o.Ops = slices.DeleteFunc(slices.Clone(o.Ops), func(e Op) bool { return e.object != object })
		if len(o.Ops) < len(s.Best.Ops) {
			s.tryFirst(4, o)
		}
	}
}

// fewerOps tries to drop client operations from the run.
func (s *Shrinking) fewerOps() {
	s.Step = "operations"
	s.oneObject()
	reduce(s, s.Best.Ops, func(o *Options, left []Op) { o.Ops = left })
}

// reduce removes as many elements from a list as it can while the run still fails. It first tries removing the whole
// list, then halves, quarters and so on, down to single elements.
func reduce[T any](s *Shrinking, all []T, set func(*Options, []T)) {
	without := func(from, size int) Options {
		o := s.Best
		// Pass an empty list rather than nil, because nil would make the simulator generate events from the seed.
		set(&o, append(append([]T{}, all[:from]...), all[min(len(all), from+size):]...))
		return o
	}
	if len(all) > 0 {
		if _, none := s.tryFirst(2, without(0, len(all))); none {
			return
		}
	}
	for size := (len(all) + 1) / 2; size > 0 && len(all) > 0 && !s.stopped; {
		shrunk := false
		for from := 0; from < len(all) && !s.stopped; {
			if _, ok := s.tryFirst(2, without(from, size)); ok {
				all = slices.Concat(all[:from], all[min(len(all), from+size):])
				shrunk = true
			} else {
				from += size
			}
		}
		if size == 1 && !shrunk {
			return
		}
		size = max(1, min(size/2, len(all)))
	}
}

// shorter tries to shorten the run by ending the fault phase early, shifting all events toward the start, and rounding
// their times.
func (s *Shrinking) shorter() {
	s.Step = "time"
	if s.Best.Ops == nil || s.stopped {
		return
	}
	var begin, end time.Duration = time.Hour, 0
	for _, e := range s.Best.Strikes {
		begin, end = min(begin, e.At), max(end, e.At)
	}
	for _, e := range s.Best.Ops {
		begin, end = min(begin, e.At), max(end, e.At)
	}
	if seconds := int((end+time.Second-1)/time.Second) + 1; seconds < s.Best.Seconds {
		o := s.Best
		o.Seconds = seconds
		s.tryFirst(4, o)
	}
	early := s.withTimes(func(at time.Duration) time.Duration { return at - begin })
	early.Seconds = max(1, early.Seconds-int(begin/time.Second))
	s.tryFirst(4, early)
	for _, unit := range []time.Duration{100 * time.Millisecond, 10 * time.Millisecond, time.Millisecond} {
		if _, ok := s.tryFirst(2, s.withTimes(func(at time.Duration) time.Duration { return at.Round(unit) })); ok {
			return
		}
	}
}

// withTimes returns the smallest run so far, with each event time mapped through the given function and the events
// sorted again.
func (s *Shrinking) withTimes(to func(time.Duration) time.Duration) Options {
	o := s.Best
	o.Strikes, o.Ops = slices.Clone(o.Strikes), slices.Clone(o.Ops)
	for i := range o.Strikes {
		o.Strikes[i].At = to(o.Strikes[i].At)
	}
	for i := range o.Ops {
		o.Ops[i].At = to(o.Ops[i].At)
	}
	slices.SortStableFunc(o.Strikes, func(a, b Strike) int { return cmp.Compare(a.At, b.At) })
	slices.SortStableFunc(o.Ops, func(a, b Op) int { return cmp.Compare(a.At, b.At) })
	return o
}
