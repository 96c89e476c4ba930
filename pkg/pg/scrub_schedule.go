package pg

import (
	"fmt"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
)

// schedule decides when a primary scrubs without a request (12.3). Within an interval it uses the clock of this run. The times
// in the info may be from other clocks, so they are only used once, to compute how long ago the last scrubs were.
type schedule struct {
	known               bool          // the other fields are set
	lastLight, lastDeep time.Duration // when the last scrub and the last deep scrub ended
	spread              uint64        // millionths by which intervals are made longer
	nextCheck           time.Duration // earliest time of the next check
	repeatDeep          bool          // an earlier primary found inconsistent objects, whose names only a new deep scrub can show
}

const (
	scrubSpread     = 500_000     // largest value of spread, as in Ceph's osd_scrub_interval_randomize_ratio
	scrubCheckEvery = time.Second // shortest time between checks
)

// scheduleScrub requests a scrub if one is due.
func (pg *PG) scheduleScrub() {
	s := &pg.pri.scrub
	if s.requested && !s.scheduled {
		return
	}
	if r := &pg.pri.recovery; r.otherCopyDamaged {
		r.otherCopyDamaged = false
		pg.requestScrub(scrubKind{deep: true, repair: true})
		return
	}
	if pg.pri.group.anyCopyUnsure() {
		pg.requestScrub(scrubKind{repair: true})
		s.urgent = true
		return
	}
	if pg.now.Mono < pg.pri.schedule.nextCheck {
		return
	}
	deep, due := false, false
	if pg.clean() {
		pg.learnSchedule()
		deep, due = pg.scrubDue()
	}
	s.requested, s.scheduled, s.deep = due, due, deep
	pg.pri.schedule.nextCheck = pg.now.Mono + max(scrubCheckEvery, pg.untilScrub()/1000)
}

// untilScrub returns how long certainly no scrub is due. It returns 0 if one may be due now.
func (pg *PG) untilScrub() time.Duration {
	sch := &pg.pri.schedule
	if !sch.known || sch.repeatDeep {
		return 0
	}
	return max(0, min(pg.nextScrub(sch.lastLight, pg.settings.ScrubMin), pg.nextScrub(sch.lastDeep, pg.settings.DeepScrub))-pg.now.Mono)
}

// scrubDue reports whether a scrub is due, and whether it should be a deep one.
func (pg *PG) scrubDue() (deep, due bool) {
	sch := &pg.pri.schedule
	deep = pg.mayScrub(true) && (sch.repeatDeep || pg.scrubIntervalPassed(sch.lastDeep, pg.settings.DeepScrub))
	light := pg.mayScrub(false) && (!pg.settings.Busy && pg.scrubIntervalPassed(sch.lastLight, pg.settings.ScrubMin) || pg.scrubIntervalPassed(sch.lastLight, pg.settings.ScrubMax))
	return deep, deep || light
}

// mayScrub reports whether the flags of cluster and pool allow scheduled scrubs.
func (pg *PG) mayScrub(deep bool) bool {
	if deep {
		return !pg.m.Has(osdmap.FlagNoDeepScrub) && pg.pool.Flags&osdmap.PoolNoDeepScrub == 0
	}
	return !pg.m.Has(osdmap.FlagNoScrub) && pg.pool.Flags&osdmap.PoolNoScrub == 0
}

// scrubIntervalPassed reports whether an interval has passed since a scrub.
func (pg *PG) scrubIntervalPassed(last, interval time.Duration) bool {
	return pg.now.Mono >= pg.nextScrub(last, interval)
}

// nextScrub returns the end of an interval that began with a scrub. It includes the random delay of this PG.
func (pg *PG) nextScrub(last, interval time.Duration) time.Duration {
	return last + interval + interval/1_000_000*time.Duration(pg.pri.schedule.spread)
}

// learnSchedule sets the schedule from the info, unless it is known.
func (pg *PG) learnSchedule() *schedule {
	sch := &pg.pri.schedule
	if !sch.known {
		sch.known = pg.pri.phase == active // before that, other copies may have newer times
		sch.lastLight = pg.now.Mono - pg.sinceScrub(pg.own.info.Scrubbed, pg.settings.ScrubMin)
		sch.lastDeep = pg.now.Mono - pg.sinceScrub(pg.own.info.DeepScrubbed, pg.settings.DeepScrub)
		sch.repeatDeep = pg.own.info.Inconsistent > 0
		sch.spread = pg.drawSpread()
	}
	return sch
}

// sinceScrub returns how long ago the scrub with this time stamp was. The result is at most twice the interval, which is enough
// to make a scrub due. A PG that was never scrubbed becomes due within the random delay.
func (pg *PG) sinceScrub(stamp uint64, interval time.Duration) time.Duration {
	now := uint64(pg.now.Wall)
	switch {
	case stamp == 0:
		return interval
	case now <= stamp:
		return 0
	}
	return time.Duration(min(now-stamp, uint64(2*interval/time.Millisecond))) * time.Millisecond
}

// drawSpread returns a random delay, so that the PGs of an OSD do not become due at the same time.
func (pg *PG) drawSpread() uint64 {
	r := core.RandFor(pg.cfg.Seed, fmt.Sprintf("scrub %v %d", pg.cfg.PG, pg.own.info.Scrubbed))
	return uint64(r.IntN(scrubSpread))
}

// scrubEnded updates the schedule. An interrupted scrub starts again after a while.
func (pg *PG) scrubEnded(whole bool) {
	sch, deep := pg.learnSchedule(), pg.pri.scrub.deep
	if !whole {
		sch.nextCheck = pg.now.Mono + pg.settings.RetryFull
		return
	}
	sch.lastLight = pg.now.Mono
	if deep {
		sch.lastDeep, sch.repeatDeep = pg.now.Mono, false
	}
	sch.spread = pg.drawSpread()
}
