package verdict

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/lab/chaos/record"
	"zeph/internal/lab/chaos/workload"
	"zeph/internal/sim/summary"
)

// A cluster that gets no CPU time fails a run in the same ways as one that hangs. This file looks for slowness that no
// fault explains. That changes only the words of a verdict, never its result, so that a hang is never excused.

// longSilence is how long the machine or the monitors must have been unresponsive, in total, to explain timeouts.
const longSilence = 5 * time.Second

// signsOfStarvation returns the evidence that the daemons got too little CPU time.
func (r *run) signsOfStarvation(groups []faultGroup, v *Verdict) (signs []string) {
	var stalled time.Duration
	for _, s := range r.Facts.Stalls {
		stalled += s.To - s.From
	}
	if stalled >= longSilence {
		signs = append(signs, "it stalled for "+summary.Seconds(stalled))
	}
	if silent := r.unexplainedSilence(groups); silent >= longSilence {
		signs = append(signs, "the monitors did not reply for "+summary.Seconds(silent)+" without a fault")
	}
	if v.Rate >= workload.MinRate {
		return signs
	}
	if rate, isKnown := r.rateBeforeFaults(); isKnown && rate < workload.MinRate {
		signs = append(signs, fmt.Sprintf("even before the first fault, only %d %s", rate, lowRate))
	}
	if n := r.countReturned(v.Downs); n > 0 {
		signs = append(signs, "a running OSD missed its heartbeats "+summary.Count(n, "time"))
	}
	return signs
}

// unexplainedSilence returns for how long no leader replied while no fault could affect the monitors. A silence that
// never ended does not count, because the monitors may have crashed.
func (r *run) unexplainedSilence(groups []faultGroup) (total time.Duration) {
	var current time.Duration
	for i := 1; i < len(r.Samples); i++ {
		from, to := &r.Samples[i-1], &r.Samples[i]
		explains := func(g faultGroup) bool {
			return g.mayAffectMons() && g.start < to.At && from.At < g.undone+blameTime
		}
		if from.Leader == "" && !slices.ContainsFunc(groups, explains) {
			current += to.At - from.At
		}
		if to.Leader != "" {
			total, current = total+current, 0
		}
	}
	return total
}

func (s *faultGroup) mayAffectMons() bool {
	isMon := func(name string) bool { return strings.HasPrefix(name, "mon.") }
	return slices.Contains(isolatingVerbs, s.verb) || slices.ContainsFunc(s.daemons, isMon)
}

// rateBeforeFaults returns the operations per second until the run first did something, if that took long enough.
func (r *run) rateBeforeFaults() (rate int, isKnown bool) {
	if len(r.Marks) == 0 || r.Marks[0].At < time.Second {
		return 0, false
	}
	until, done := r.Marks[0].At, 0
	for i := range r.Ops {
		if op := &r.Ops[i]; op.IsAnswered() && op.End <= until {
			done++
		}
	}
	return int(float64(done) / until.Seconds()), true
}

// countReturned counts the false downs after which the OSD came back, which shows that it had not crashed.
func (r *run) countReturned(downs []FalseDown) (n int) {
	for _, d := range downs {
		isBack := func(s record.Sample) bool { return s.At > d.At && slices.Contains(s.Up, d.OSD) }
		if slices.ContainsFunc(r.Samples, isBack) {
			n++
		}
	}
	return n
}

// isHeldByFaults reports whether clients were delayed, and faults were in effect, for most of the fault phase.
func (r *run) isHeldByFaults(groups []faultGroup, v *Verdict) bool {
	var faulty, until time.Duration
	for _, g := range groups { // sorted by start
		faulty += max(0, g.end-max(g.start, until))
		until = max(until, g.end)
	}
	return v.Availability < 0.5 && 2*faulty > r.Facts.FaultsEnd
}
