package pg

import (
	"math/bits"
	"strings"
)

// states is a set of PG states.
type states uint32

const (
	sActive states = 1 << iota
	sPeered
	sPeering
	sActivating
	sDown
	sIncomplete
	sReplica
	sStray
	sRemoving
	sStarting
	sClean
	sWait
	sLaggy
	sRecovering
	sRecoveryWait
	sRecoveryFull
	sUndersized
	sDegraded
	sRemapped
	sBackfilling
	sBackfillWait
	sBackfillFull
	sUnfound
	sScrubbing
	sDeep
	sRepair
	sInconsistent
	sSnapTrim
)

var stateNames = [...]string{
	"active", "peered", "peering", "activating", "down", "incomplete", "replica", "stray", "removing", "unknown",
	"clean", "wait", "laggy", "recovering", "recovery_wait", "recovery_toofull", "undersized", "degraded", "remapped",
	"backfilling", "backfill_wait", "backfill_toofull", "recovery_unfound", "scrubbing", "deep", "repair", "inconsistent",
	"snaptrim",
}

// String joins the states' names as Ceph does: active+clean.
func (s states) String() string {
	if s == sActive|sClean { // the most common case
		return "active+clean"
	}
	var names []string
	for ; s != 0; s &= s - 1 {
		names = append(names, stateNames[bits.TrailingZeros32(uint32(s))])
	}
	return strings.Join(names, "+")
}

// State returns the PG's state using Ceph's names, such as active+clean.
func (pg *PG) State() string { return pg.states().String() }

// states returns the PG's current set of states.
func (pg *PG) states() states {
	switch {
	case pg.removing != nil || pg.removed:
		return sRemoving
	case pg.rejection != nil:
		return sDown
	case pg.pri == nil && pg.m == nil, pg.intervalSeq == 0:
		return sStarting
	case pg.pri == nil && pg.iv.isStray(pg.cfg.OSD):
		return sStray
	case pg.pri == nil:
		return sReplica
	}
	return pg.pri.states()
}

// states returns the PG's states as seen by its primary.
func (p *primary) states() states {
	s := p.peering.state()
	if p.peering.isActive() {
		s |= p.activeStates()
	}
	// A peering PG is not reported as undersized, because peering may still add OSDs to the acting set.
	if p.iv.isUndersized() && s != sPeering {
		s |= sUndersized
	}
	if p.iv.isRemapped() {
		s |= sRemapped
	}
	scrub := p.scrub.states()
	isSuspect := p.group.mayHaveLostObjects() && scrub == 0
	if p.own.info.Inconsistent > 0 || isSuspect {
		s |= sInconsistent
	}
	return s | scrub | p.queue.trimmer.states()
}

// activeStates returns the states that only an active or peered PG can have.
func (p *primary) activeStates() states {
	var s states
	switch {
	case p.peering.isOnlyPeered():
	case !p.peering.serving():
		s = sWait
	case p.lease.isLaggy(p.now.Mono):
		s = sLaggy
	}
	if p.peering.clean() {
		return s | sClean
	}
	if p.iv.isUndersized() || p.recovery.countDegraded() > 0 {
		s |= sDegraded
	}
	return s | p.recovery.states()
}
