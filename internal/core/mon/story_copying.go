package mon

import (
	"fmt"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// copyKind tells recovery from rebalancing.
type copyKind struct {
	name       string
	goal       string // what it does to the object copies that are left, with a placeholder for those
	flaw       string // what a PG is while it has any left
	left       func(*wire.PGStat) uint64
	gapIfClean time.Duration // replaces copyingGap while all PGs are clean
}

var (
	recoveryKind = copyKind{
		name: "recovery", goal: "%s must be restored", flaw: "degraded",
		left:       func(s *wire.PGStat) uint64 { return s.Degraded },
		gapIfClean: 500 * time.Millisecond, // so that its end comes before the news that the cluster is healthy
	}
	rebalancingKind = copyKind{
		name: "rebalancing", goal: "%s must move", flaw: "misplaced",
		left:       func(s *wire.PGStat) uint64 { return s.Misplaced },
		gapIfClean: copyingGap, // the balancer's next round may follow
	}
)

// copying follows one recovery or rebalancing, from the first PG that starts it to the last that finishes.
type copying struct {
	isOpen      bool
	isAnnounced bool
	isInherited bool          // it may have started under an earlier leader
	first, last time.Duration // when it was first and last seen to be in progress
	copied      wire.Copies
	// When an OSD last copied something without counting it, because it or the monitor that forwarded its beacon is too
	// old; 0 if none has.
	uncountedAt time.Duration
}

const (
	// copyingGap is the longest pause within one recovery or rebalancing. It covers a beacon and a round of peering.
	copyingGap = 2 * time.Second
	// inheritedWithin is how soon after an election the OSDs report the work that was already in progress.
	inheritedWithin = 3 * time.Second
)

// noteBeacon records the recovery and backfill that a beacon reports. Call it before the beacon is stored in known.
func (s *story) noteBeacon(known *softstate.State, now time.Duration, b *wire.Beacon) {
	news := b.Copied
	if last := &known.OSD(b.OSD).Beacon; last.GID == b.GID && last.Copied.Before == news.Before {
		news = news.Minus(last.Copied) // the OSD has not received the reply to its last beacon
	}
	s.recovery.add(known, now, news.Restored)
	s.rebalancing.add(known, now, news.Moved)
	isUncounted := false
	for i := range b.PGs {
		n := &b.PGs[i]
		if n.Degraded+n.Misplaced > 0 && hasAnyState(n.State, "recovering", "backfilling") {
			if n.Degraded > 0 {
				s.recovery.touch(known, now)
			} else {
				s.rebalancing.touch(known, now)
			}
		}
		if n.Recovered > 0 && b.Copied == (wire.Copied{}) {
			old := known.PGs[osdmap.PGID(n.PG)]
			isUncounted = isUncounted || (old != nil && old.GID == b.GID && n.Recovered > old.Recovered)
		}
	}
	if isUncounted {
		s.recovery.uncountedAt, s.rebalancing.uncountedAt = now, now
	}
}

func (c *copying) add(known *softstate.State, now time.Duration, n wire.Copies) {
	if n.Objects > 0 {
		c.touch(known, now)
		c.copied = c.copied.Plus(n)
	}
}

// touch records that copying is in progress.
func (c *copying) touch(known *softstate.State, now time.Duration) {
	if !c.isOpen {
		*c = copying{isOpen: true, first: now, uncountedAt: c.uncountedAt}
		c.isInherited = known.HasPredecessor && now-known.Since < inheritedWithin
	}
	c.last = now
}

// look returns the line about the start or the end of the copying when it is due, and otherwise "".
func (c *copying) look(v *softstate.View, kind *copyKind) string {
	if !c.isOpen {
		return ""
	}
	flawed, busy, left, isClean := 0, 0, uint64(0), true
	for pg, p := range v.PGs {
		isClean = isClean && status.HasState(v.PGState(pg), "clean")
		n := kind.left(&p.PGStat)
		if n == 0 {
			continue
		}
		flawed++
		if hasAnyState(v.PGState(pg), "recovering", "recovery_wait", "recovery_toofull", "backfilling", "backfill_wait", "backfill_toofull") {
			busy++
			left += n
		}
	}
	gap := copyingGap
	if isClean {
		gap = kind.gapIfClean
	}
	switch {
	case busy > 0 && !c.isAnnounced:
		c.isAnnounced = true
		objects := units.CountText(int(left), "more object") + " in " + units.CountText(busy, "PG")
		return fmt.Sprintf("%s is in progress: "+kind.goal, kind.name, objects)
	case busy > 0:
		c.last = v.Now.Mono
	case v.Now.Mono-c.last >= gap:
		c.isOpen = false
		return c.outcome(v, kind, flawed)
	}
	return ""
}

// outcome describes the copying after its end, when some PGs may still have the kind's flaw.
func (c *copying) outcome(v *softstate.View, kind *copyKind, flawed int) string {
	isPartial := c.uncountedAt != 0 && c.uncountedAt >= c.first-copyingGap
	if c.copied.Objects == 0 && !c.isAnnounced && !isPartial {
		return ""
	}
	took := "less than a second"
	if d := (c.last - c.first).Round(time.Second); d > 0 {
		took = units.SecondsText(int64(d / time.Second))
	}
	amount := fmt.Sprintf("%s (%s)", units.CountText(int(c.copied.Objects), "object"), units.SizeText(c.copied.Bytes))
	work := fmt.Sprintf("it copied %s in %s", amount, took)
	switch {
	case c.copied.Objects == 0:
		work = "it ran for " + took
	case isPartial:
		work = fmt.Sprintf("it copied at least %s in %s", amount, took)
	}
	if c.isInherited {
		work = fmt.Sprintf("since mon.%s was elected, %s", v.Self.Name, work)
	}
	if flawed > 0 {
		return fmt.Sprintf("%s has done all that it can for now: %s, and leaves %s %s",
			kind.name, work, units.CountText(flawed, "PG"), kind.flaw)
	}
	return fmt.Sprintf("%s has finished: %s", kind.name, work)
}
