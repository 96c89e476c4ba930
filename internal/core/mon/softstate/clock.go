package softstate

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
)

// monClock estimates another monitor's wall clock. A report that was delayed makes the clock seem behind, but nothing
// makes it seem ahead, so the best estimate is the highest one among the recent reports.
type monClock struct {
	offsets []osdmap.UnixMilli // each sample's reading minus the leader's monotonic clock, oldest first
	reading osdmap.UnixMilli   // in the last report
	own     osdmap.UnixMilli   // the leader's wall clock minus its monotonic clock, at the last report
	takenAt time.Duration      // when the newest sample was started
	doubt   time.Duration      // by how much the samples may all have been delayed
}

const (
	keptSamples = 5
	sureSamples = 3 // so many samples in a row are not all delayed

	// Reports that arrive within sampleSpan count as one sample, because they were probably held up together.
	sampleSpan = 500 * time.Millisecond

	// sampleLife is how long a sample is used, and the longest delay that is expected of a report.
	sampleLife = time.Minute

	leastStep = 100 // milliseconds; a smaller change of the leader's clock is taken for drift
)

func millis(d time.Duration) osdmap.UnixMilli { return osdmap.UnixMilli(d.Milliseconds()) }

// note adds a report that arrived at the given time.
func (c *monClock) note(arrived core.Time, reading osdmap.UnixMilli) {
	now := arrived.Mono
	own := arrived.Wall - millis(now)
	// If the leader's clock was set back, this one may have been too, by less than the time between two reports.
	wasSetBack := reading < c.reading || own < c.own-leastStep
	switch silence := now - c.takenAt; {
	case len(c.offsets) == 0, wasSetBack:
		c.offsets, c.doubt = nil, sampleLife
	case silence > sampleLife:
		c.offsets, c.doubt = nil, silence
	}
	c.reading, c.own = reading, own
	offset := reading - millis(now)
	if n := len(c.offsets); n > 0 && now-c.takenAt < sampleSpan {
		c.offsets[n-1] = max(c.offsets[n-1], offset)
		return
	}
	c.offsets, c.takenAt = append(c.offsets[max(0, len(c.offsets)+1-keptSamples):], offset), now
	if len(c.offsets) >= sureSamples {
		c.doubt = 0
	}
}

// at returns the clock's reading at a time of the leader's monotonic clock.
func (c *monClock) at(now time.Duration) osdmap.UnixMilli { return slices.Max(c.offsets) + millis(now) }

// mayBeDelay reports whether delays alone could make the clock seem so many milliseconds ahead of the leader's.
func (c *monClock) mayBeDelay(skew osdmap.UnixMilli) bool {
	return skew < 0 && -skew <= millis(c.doubt)
}

// ProvenSkew returns how far another monitor's clock is ahead of the leader's, without the part that the delay of its
// reports could explain.
func (v *View) ProvenSkew(name string) time.Duration {
	s := v.Mons[name]
	if s == nil || s.clock.mayBeDelay(osdmap.UnixMilli(s.Skew)) {
		return 0
	}
	skew := time.Duration(s.Skew) * time.Millisecond
	for _, h := range v.Self.Heartbeats {
		if h.Name == name && skew < 0 {
			return min(0, skew+time.Duration(h.RTT)*time.Microsecond)
		}
	}
	return skew
}

// MedianClock returns the median of the monitors' wall clocks. Until another monitor has reported, the previous
// leader's median stands in for one, unless it is 0. Of two clocks in the middle, the one closer to last wins.
func (s *State) MedianClock(now core.Time, previous, last osdmap.UnixMilli) osdmap.UnixMilli {
	clocks := append(make([]osdmap.UnixMilli, 0, 8), now.Wall)
	for _, m := range s.Mons {
		if now.After(m.LastContact + sampleLife) {
			continue
		}
		reading := m.clock.at(now.Mono)
		if m.clock.mayBeDelay(reading - now.Wall) {
			reading = now.Wall
		}
		clocks = append(clocks, reading)
	}
	if len(s.Mons) == 0 && previous != 0 && !now.After(s.Since+ContactLifetime) {
		clocks = append(clocks, previous)
	}
	slices.Sort(clocks)
	low, high := clocks[(len(clocks)-1)/2], clocks[len(clocks)/2]
	if last-low <= high-last {
		return low
	}
	return high
}

// skewedAfter is how long an OSD's clock must seem wrong before it counts. Delayed beacons make it seem so for a
// moment, and so does a step of a clock that the OSD shares with the monitors.
const skewedAfter = 3 * time.Second

// farOff is how far an OSD's clock may be from the monitors' time.
const farOff = 5 * time.Minute

// NoteClock compares the clock in the OSD's last beacon with the monitors' time. A tolerance above farOff replaces it.
func (s *OSD) NoteClock(now core.Time, tolerance time.Duration) {
	s.skew = time.Duration(s.Beacon.Clock-now.Wall) * time.Millisecond
	switch {
	case s.Beacon.Clock == 0 || s.skew.Abs() <= max(farOff, tolerance):
		s.skewedAt = 0
	case s.skewedAt == 0:
		s.skewedAt = max(now.Mono, 1)
	}
}

// Skew returns how far the clock of an OSD that is up is ahead of the monitors' time, or 0 if it is close enough.
func (s *OSD) Skew() time.Duration {
	if !s.Up || s.skewedAt == 0 || s.BeaconAt-s.skewedAt < skewedAfter {
		return 0
	}
	return s.skew
}
