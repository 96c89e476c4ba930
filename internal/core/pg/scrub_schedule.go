package pg

import (
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
)

// schedule decides when a primary starts scrubs automatically (12.3). It measures time with this OSD process's
// monotonic clock. The scrub timestamps in the PG's info may come from other OSDs' clocks, so they are read when the
// schedule is initialized for an interval, to compute how long ago the last scrubs ran. Afterwards they can only make a
// scrub due earlier (12.5).
type schedule struct {
	known               bool          // lastLight, lastDeep, spread and repeatDeep have been initialized
	lastLight, lastDeep time.Duration // when the last scrub and the last deep scrub ended
	spread              uint64        // random amount by which the scrub intervals are extended, in parts per million
	nextCheck           time.Duration // earliest time to check again whether a scrub is due
	// repeatDeep is set if an earlier primary found inconsistent objects. Only their count is stored, so a new deep
	// scrub is needed to identify them.
	repeatDeep bool
	// corruptReplica is set if recovery, while repairing an object, found it corrupt on a second replica too. A deep
	// scrub should then check and repair all objects.
	corruptReplica bool
}

const (
	scrubSpread     = 500_000     // maximum spread; matches Ceph's osd_scrub_interval_randomize_ratio
	scrubCheckEvery = time.Second // minimum time between checks for a due scrub
)

// request asks for a scrub to start on the next tick, regardless of the schedule.
func (s *scrubber) request(kind scrubKind) {
	s.requested, s.scheduled, s.scrubKind = true, false, kind
}

// requestUrgentRepair requests a repairing scrub on behalf of blocked clients. It does nothing if a scrub is already
// running or an operator has requested one.
func (s *scrubber) requestUrgentRepair() {
	if s.step == scrubIdle && (!s.requested || s.scheduled) {
		s.request(scrubKind{repair: true})
		s.urgent = true
	}
}

// noteCorruptReplica makes the next scrub a deep scrub with repair.
func (s *scrubber) noteCorruptReplica() { s.schedule.corruptReplica = true }

// requestIfDue requests a scrub if one is due.
func (s *scrubber) requestIfDue() {
	if s.requested && !s.scheduled {
		return
	}
	if s.schedule.corruptReplica {
		s.schedule.corruptReplica = false
		s.request(scrubKind{deep: true, repair: true})
		return
	}
	if s.group.anyReplicaUnsure() || s.group.needsAudit() {
		s.requestUrgentRepair()
		return
	}
	if s.carriedScrub != nil {
		s.resumeCarried()
		return
	}
	if s.now.Mono < s.schedule.nextCheck {
		return
	}
	deep, due := false, false
	if s.peering.clean() {
		s.learnSchedule()
		deep, due = s.scrubDue()
	}
	s.requested, s.scheduled, s.deep = due, due, deep
	s.schedule.nextCheck = s.now.Mono + max(scrubCheckEvery, s.untilScrub()/1000)
}

// untilScrub returns a lower bound on the time until the next scrub is due, or 0 if one may be due now.
func (s *scrubber) untilScrub() time.Duration {
	sch := &s.schedule
	if !sch.known || sch.repeatDeep {
		return 0
	}
	return max(0, min(s.nextScrub(sch.lastLight, s.settings.ScrubMin), s.nextScrub(sch.lastDeep, s.settings.DeepScrub))-s.now.Mono)
}

// scrubDue reports whether a scrub is due, and whether it should be a deep one.
func (s *scrubber) scrubDue() (deep, due bool) {
	sch := &s.schedule
	lightDate, deepDate := scrubDates(&s.own.info)
	deep = s.mayScrub(true) && (sch.repeatDeep || s.scrubIntervalPassed(sch.lastDeep, deepDate, s.settings.DeepScrub))
	dueIfIdle := !s.settings.Busy && s.scrubIntervalPassed(sch.lastLight, lightDate, s.settings.ScrubMin)
	pastDeadline := s.now.Mono >= sch.lastLight+s.settings.ScrubMax || s.isOverdue(lightDate, s.settings.ScrubMax)
	light := s.mayScrub(false) && (dueIfIdle || pastDeadline)
	return deep, deep || light
}

// mayScrub reports whether the cluster and pool flags allow scheduled scrubs.
func (s *scrubber) mayScrub(deep bool) bool {
	if deep {
		return !s.m.Has(osdmap.FlagNoDeepScrub) && s.pool.Flags&osdmap.PoolNoDeepScrub == 0
	}
	return !s.m.Has(osdmap.FlagNoScrub) && s.pool.Flags&osdmap.PoolNoScrub == 0
}

// scrubIntervalPassed reports whether the given interval, plus this PG's random delay, has elapsed since the last
// scrub, or the scrub's date is out of range for any delay.
func (s *scrubber) scrubIntervalPassed(last time.Duration, date uint64, interval time.Duration) bool {
	return s.now.Mono >= s.nextScrub(last, interval) || s.isOverdue(date, interval+interval/1_000_000*scrubSpread)
}

// nextScrub returns when the next scrub is due: one interval after the last, plus this PG's random delay.
func (s *scrubber) nextScrub(last, interval time.Duration) time.Duration {
	return last + interval + interval/1_000_000*time.Duration(s.schedule.spread)
}

// learnSchedule returns the scrub schedule, first initializing it from the timestamps in the PG's info if necessary.
func (s *scrubber) learnSchedule() *schedule {
	sch := &s.schedule
	if !sch.known {
		// Until the PG is active, peering may still bring newer timestamps from other replicas, so the schedule is
		// recomputed on every call.
		sch.known = s.peering.isActive()
		light, deep := scrubDates(&s.own.info)
		sch.lastLight = s.now.Mono - s.sinceScrub(light, s.settings.ScrubMin)
		sch.lastDeep = s.now.Mono - s.sinceScrub(deep, s.settings.DeepScrub)
		sch.repeatDeep = s.own.info.Inconsistent > 0
		sch.spread = s.drawSpread()
	}
	return sch
}

// sinceScrub returns how long ago the scrub with this timestamp ran. The result is capped at twice the interval, which
// is enough to make a scrub due. For a PG that was never scrubbed it returns exactly one interval, so that the first
// scrub is due as soon as the PG's random delay has passed.
func (s *scrubber) sinceScrub(stamp uint64, interval time.Duration) time.Duration {
	now := uint64(s.now.Wall)
	switch {
	case stamp == 0:
		return interval
	case now <= stamp:
		return 0
	}
	return time.Duration(min(now-stamp, uint64(2*interval/time.Millisecond))) * time.Millisecond
}

// drawSpread picks a random value for schedule.spread, so that the scrubs of an OSD's PGs do not all become due at the
// same time.
func (s *scrubber) drawSpread() uint64 {
	r := core.RandFor(s.cfg.Seed, fmt.Sprintf("scrub %v %d", s.cfg.PG, s.own.info.Scrubbed))
	return uint64(r.IntN(scrubSpread))
}

// scheduleNext updates the schedule after a complete scrub.
func (s *scrubber) scheduleNext() {
	sch := s.learnSchedule()
	sch.lastLight = s.now.Mono
	if s.deep {
		sch.lastDeep, sch.repeatDeep = s.now.Mono, false
	}
	sch.spread = s.drawSpread()
}

// due returns the earliest time at which an idle scrubber needs a tick.
func (s *scrubber) due() time.Duration { return s.schedule.nextCheck }
