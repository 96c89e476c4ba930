package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// isIdle reports whether recovery needs no ticks.
func (rec *recovery) isIdle() bool {
	return len(rec.active) == 0 && len(rec.wanted) == 0 && rec.reservations.isIdle() &&
		rec.own.missing.len() == 0 && len(rec.unfound) == 0 && rec.reverter.isIdle()
}

// states returns the PG states that describe what recovery and backfill are doing or waiting for.
func (rec *recovery) states() states {
	var s states
	if len(rec.unfound) > 0 {
		s |= sUnfound
	}
	if rec.group.someMissing() {
		isSearching := len(rec.unfound) > 0 && !rec.canCopy() // which needs no reservation
		mayRecover := (rec.reservations.mayStart() || isSearching) && !rec.m.Has(osdmap.FlagNoRecover)
		switch {
		case rec.waitsForSpace():
			s |= sRecoveryFull
		case mayRecover || len(rec.active) > 0:
			s |= sRecovering
		default:
			s |= sRecoveryWait
		}
	}
	for _, q := range rec.group.members() {
		switch {
		case !q.needsBackfill():
		case rec.reservations.isGrantedBy(q) && rec.backfill.isAllowed():
			s |= sBackfilling
		case rec.reservations.isRejectedBy(q):
			s |= sBackfillFull
		default:
			s |= sBackfillWait
		}
	}
	if s&sBackfilling != 0 {
		s &^= sBackfillWait
	}
	return s
}

// limit returns what holds recovery or backfill back, other than the hardware and reservations, or "" if nothing does.
func (rec *recovery) limit() string {
	if rec.reservations.isIdle() {
		return ""
	}
	return rec.pace().limitedBy()
}

// countMissing counts the object replicas that are missing (degraded) or stored on the wrong OSD (misplaced) (10.7).
func (rec *recovery) countMissing() (degraded, misplaced uint64) {
	objects := rec.own.stats.Objects
	degraded = rec.countDegraded()
	short := max(0, int(rec.iv.Size)-len(rec.iv.Acting))
	for _, q := range rec.group.members() {
		if !q.target {
			continue
		}
		left := uint64(q.missing.len())
		if q.info.Incomplete {
			left += objects - min(objects, rec.backfill.objectsDone(q))
		}
		if short > 0 { // the acting set is undersized, so this backfill target fills a vacant slot
			short--
			degraded += left
		} else {
			misplaced += left
		}
	}
	return degraded + uint64(short)*objects, misplaced
}

// countDegraded counts the objects that are missing on acting OSDs. If an object is out of date only because of an
// interrupted write that was never acknowledged, it is counted only while recovery is stalled.
func (rec *recovery) countDegraded() uint64 {
	all, degraded := rec.own.missing.len(), rec.own.missing.degraded()
	for _, q := range rec.group.members() {
		if !q.target {
			all, degraded = all+q.missing.len(), degraded+q.missing.degraded()
		}
	}
	if all > degraded && rec.isStalled() {
		return uint64(all)
	}
	return uint64(degraded)
}

// isStalled reports whether recovery is blocked by the norecover flag, by an unfound object, or by a lack of space in
// the primary's store.
func (rec *recovery) isStalled() bool {
	return rec.m.Has(osdmap.FlagNoRecover) || len(rec.unfound) > 0 || rec.pullsWaitForSpace()
}

// canCopy reports whether recovery or backfill has work that it could do now, given the reservations (10.3).
func (rec *recovery) canCopy() bool {
	canPull := !rec.pullsWaitForSpace() && slices.ContainsFunc(rec.own.missing.keys, rec.isRecoverable)
	return canPull || slices.ContainsFunc(rec.group.members(), rec.canCopyTo)
}

// canCopyTo reports whether a member needs objects that it has space for, and that the primary can send.
func (rec *recovery) canCopyTo(q *peer) bool {
	if rec.isTooFull(q) {
		return false
	}
	canPush := func(k store.Key) bool { return !rec.own.missing.has(k) && rec.isRecoverable(k) }
	if slices.ContainsFunc(q.missing.keys, canPush) {
		return true
	}
	if !q.needsBackfill() || rec.backfill.isHeldByFlag() {
		return false
	}
	if b := rec.backfill.batches[q.id]; b != nil && b.step != idle { // a batch may finish despite what it has found
		return true
	}
	if rec.backfill.awaitsOperator() {
		return false
	}
	return rec.isRecovered(&rec.own.missing) && rec.isRecovered(&q.missing) && !rec.pausesBackfill(q)
}

// isRecoverable reports whether a missing object is neither unfound nor set aside.
func (rec *recovery) isRecoverable(k store.Key) bool { return !rec.isUnfound(k) && !rec.isRejected(k) }

// waitsFor returns what is blocking an operation on an object, if the object is missing or corrupt on this OSD or
// cannot be pushed because its destination is too full. Otherwise it returns false.
func (rec *recovery) waitsFor(k store.Key) (Waits, bool) {
	switch {
	case rec.isUnfound(k):
		return Waits{Text: "for an OSD that has the object", OSDs: rec.mayHaveUnfound()}, true
	case rec.own.missing.has(k) && rec.isOwnStoreFull(true):
		return Waits{Text: "for space on its own disk, to recover the object"}, true
	case rec.own.missing.has(k), rec.repairing[k]:
		return Waits{Text: "for the recovery of the object"}, true
	}
	if full := rec.group.membersWhere(func(q *peer) bool { return q.missing.has(k) && rec.isTooFull(q) }); len(full) > 0 {
		return Waits{Text: "for space on " + namesOf(full) + ", to recover the object", OSDs: full}, true
	}
	return Waits{}, false
}

// locks reports whether writes to an object have to wait for backfill.
func (rec *recovery) locks(k store.Key) bool { return rec.backfill.locks(k) }

// reservationAt returns the state of the reservation on a member, for "pg query".
func (rec *recovery) reservationAt(q *peer) string { return rec.reservations.describe(q) }
