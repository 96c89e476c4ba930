package pg

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Recovery and backfill pause while the receiving store is too full, and resume once it has space (7.4, 10.3).

// partGrowth returns an upper bound on the store space, in bytes, needed to write one part of an object.
func (h *host) partGrowth(k store.Key, p *wire.PGPush, bulk []byte) uint64 {
	t := h.cfg.Txns.get()
	defer h.cfg.Txns.put(t)
	addPart(t, k, p, bulk, 0)
	return t.Growth()
}

// isOwnStoreFull reports whether pulls are paused because a pulled part did not fit into the local store. If urgent is
// set, it uses the higher fullness threshold that applies to objects that clients are waiting for.
func (rec *recovery) isOwnStoreFull(urgent bool) bool {
	if rec.rejectedPart == 0 {
		return false
	}
	isBackingOff := !urgent && rec.now.Mono < rec.tooFullUntil
	return isBackingOff || rec.host.isTooFullFor(rec.rejectedPart, urgent)
}

// pullsWaitForSpace reports whether the primary is missing objects that it has no space for.
func (rec *recovery) pullsWaitForSpace() bool {
	return rec.own.missing.len() > 0 && rec.isOwnStoreFull(false)
}

// isTooFull reports whether a member needs objects that it has no space for.
func (rec *recovery) isTooFull(q *peer) bool {
	return forRecovery.needs(q) && rec.reservations.isRejectedBy(q)
}

// tooFullOSDs returns the OSDs on which recovery or backfill is waiting for space.
func (rec *recovery) tooFullOSDs() []osdmap.OSDID {
	ids := rec.group.membersWhere(rec.isTooFull)
	if rec.pullsWaitForSpace() {
		ids = append(ids, rec.cfg.OSD)
	}
	return ids
}
