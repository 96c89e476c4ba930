package softstate

import "time"

// meter measures a rate by keeping one total for each of the last few seconds.
type meter struct {
	slots [meterSlots]uint64
	last  int64 // second to which the newest slot belongs
	since int64 // first second with activity after an idle period
}

const (
	meterSlots = 12
	meterSpan  = 5  // averaging window for client rates, in seconds
	etaSpan    = 10 // averaging window for recovery rates, in seconds

	meterCredible = 3 // seconds of recovery needed before the rate is used for estimates
)

// add adds an amount to the current second.
func (m *meter) add(now time.Duration, n uint64) {
	m.advance(now)
	if n > 0 && m.slots == [meterSlots]uint64{} {
		m.since = m.last
	}
	m.slots[m.last%meterSlots] += n
}

// advance moves the meter forward to the current second, clearing the slots that it reuses.
func (m *meter) advance(now time.Duration) {
	second := int64(now / time.Second)
	for n := 0; m.last < second && n < meterSlots; n++ {
		m.last++
		m.slots[m.last%meterSlots] = 0
	}
	m.last = max(m.last, second)
}

// isCredible reports whether the rate is stable enough for an ETA. The rate is unstable for the first few seconds,
// because PGs start to recover one after another.
func (m meter) isCredible(now time.Duration) bool {
	m.advance(now) // m is a copy, so the caller's meter is unchanged
	return m.last-m.since >= meterCredible && m.rate(now, meterCredible) > 0
}

// rate returns the average rate over the most recent complete seconds. The window is span seconds long, or shorter if
// the activity started more recently.
func (m meter) rate(now time.Duration, span int64) uint64 {
	m.advance(now)
	span = min(span, max(m.last-m.since, 1))
	sum := uint64(0)
	for s := max(m.last-span, 0); s < m.last; s++ {
		sum += m.slots[s%meterSlots]
	}
	return sum / uint64(span)
}

// average measures a rate over the seconds in which data was moving, excluding pauses.
type average struct {
	amount  uint64
	seconds int64
	last    int64 // last second with activity
}

const (
	averagePause = 3 // longest gap, in seconds, that is not a pause; OSDs report about once a second
	// seconds of activity after which the totals are halved, so that recent activity carries more weight
	averageSpan = 600

	averageLeast = 16 << 10 // smaller amounts are ignored, because tiny recoveries are not limited by throughput
)

// add adds an amount to the current second.
func (a *average) add(now time.Duration, n uint64) {
	second := int64(now / time.Second)
	switch gap := second - a.last; {
	case n < averageLeast:
		return
	case a.seconds == 0 || gap > averagePause:
		a.seconds++
	default:
		a.seconds += gap
	}
	a.amount, a.last = a.amount+n, second
	if a.seconds > averageSpan {
		a.amount, a.seconds = a.amount/2, a.seconds/2
	}
}

// rate returns the amount per second, or 0 if there have been too few seconds of activity for an estimate.
func (a *average) rate() uint64 {
	if a.seconds < meterCredible {
		return 0
	}
	return a.amount / uint64(a.seconds)
}
