package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// Backfill is the only way to drain a full OSD, so it must never wait for a recovery that needs space on that OSD
// (10.22). docs/internals/waits.md lists what each activity waits for.

// hasUnrecoverable reports whether any object is unfound or set aside.
func (rec *recovery) hasUnrecoverable() bool { return len(rec.unfound) > 0 || len(rec.rejected) > 0 }

// waitsForSpace reports whether any member is missing objects that it has no space for.
func (rec *recovery) waitsForSpace() bool {
	waits := func(q *peer) bool { return q.missing.len() > 0 && rec.isTooFull(q) }
	return rec.pullsWaitForSpace() || slices.ContainsFunc(rec.group.members(), waits)
}

// mayAwaitBackfill reports whether recovery may be unable to finish before a backfill has. Either it needs space, or the
// PG must reach min_size before an operator can give up its unfound objects.
func (rec *recovery) mayAwaitBackfill() bool {
	if rec.waitsForSpace() {
		return true
	}
	needsMembers := rec.iv.isBelowMinSize() && slices.ContainsFunc(rec.group.members(), (*peer).needsBackfill)
	return needsMembers && len(rec.unfound) > 0 && rec.hasRecoveredActing() && rec.backfill.awaitsScrub()
}

// awaitsScrub reports whether backfill must wait until the replicas have been compared.
func (f *backfill) awaitsScrub() bool { return f.awaitsAudit() || f.awaitsComparison() }

// awaitsOperator reports whether backfill waits for a scrub that needs an OSD to return, or an object to be given up.
// The PG must not hold its reservations for that long.
func (f *backfill) awaitsOperator() bool {
	return f.awaitsScrub() && (f.recovery.hasUnrecoverable() || len(f.group.awaitedForComparison()) > 0)
}

// successor returns the acting OSD that should take over because this primary has no space for its missing objects, and
// so cannot start a backfill. It returns NoOSD if there is no need, or no OSD that would do better.
func (rec *recovery) successor() osdmap.OSDID {
	if !rec.pullsWaitForSpace() || rec.own.missing.degraded() == 0 { // interrupted writes may use the reserve
		return osdmap.NoOSD
	}
	var best *peer
	for _, q := range rec.group.members() {
		hasSpace := !rec.isTooFull(q) && !rec.host.isPeerTooFullFor(q.id, rec.rejectedPart)
		canBackfill := q.activated && !q.target && (q.missing.len() == 0 || hasSpace)
		if canBackfill && (best == nil || q.missing.len() < best.missing.len()) {
			best = q
		}
	}
	if best == nil {
		return osdmap.NoOSD
	}
	return best.id
}

// canDoWithout reports whether backfill need not wait for an acting member to recover an object. The member is too full
// and is leaving the PG, and the object can be read from the other acting OSDs.
func (rec *recovery) canDoWithout(q *peer, k store.Key) bool {
	if rec.iv.isUp(q.id) || !rec.isTooFull(q) || rec.own.missing.has(k) || !rec.isRecoverable(k) {
		return false
	}
	others := rec.group.membersWhere(func(o *peer) bool { return !o.target && !o.missing.has(k) })
	return 1+len(others) >= int(rec.pool.ReadsNeed())
}
