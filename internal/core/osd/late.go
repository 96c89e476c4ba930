package osd

import "time"

// lateness measures how late this OSD's timer has fired recently. An OSD that is short of CPU reads its peers' replies
// late, and peers on the same machine also send them late, so it should be slower to report them (protocol 15.15). The
// idea comes from "Lifeguard: Local Health Awareness for More Accurate Failure Detection" (Dadgar et al., 2018).
type lateness struct {
	sum time.Duration // of the ticks' delays, each of which fades over lateMemory
	at  time.Duration // time of the last tick
}

const (
	lateMemory = 5 * time.Second        // time constant of lateness.sum
	minLate    = 10 * time.Millisecond  // a shorter delay is the normal jitter of timers
	freeLate   = 500 * time.Millisecond // a sum up to this has no effect; a single stall adds no more than this
	lateFactor = 8                      // extra grace for each further second of the sum
	maxGraces  = 3                      // limit on the extra grace, in grace periods

	// maxReportPause is the longest time between two reports of the same failure. It is half of the time for which the
	// leader keeps a report.
	maxReportPause = 5 * time.Second
)

// note records that a tick has fired with the given delay.
func (l *lateness) note(now, delay time.Duration) {
	passed := min(now-l.at, lateMemory)
	l.at = now
	l.sum -= l.sum / time.Millisecond * passed / (lateMemory / time.Millisecond)
	if delay > minLate {
		l.sum += min(delay, freeLate)
	}
}

// extraGrace returns how much longer than the given grace period a peer may stay silent.
func (l *lateness) extraGrace(grace time.Duration) time.Duration {
	return min(lateFactor*max(0, l.sum-freeLate), maxGraces*grace)
}

// skippedPings returns how many pings to leave out after each one. Pings use most of an idle OSD's CPU time, and a
// longer grace period needs no more of them than the normal one.
func (l *lateness) skippedPings(grace time.Duration) int { return int(l.extraGrace(grace) / grace) }

// reportPause returns the time between two reports of the same failure. A monitor on the same machine is short of CPU
// too, and would never work off reports that arrive faster than it reads them.
func (l *lateness) reportPause() time.Duration {
	return min(time.Second+l.extraGrace(maxReportPause), maxReportPause)
}
