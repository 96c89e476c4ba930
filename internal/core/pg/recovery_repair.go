package pg

import (
	"hash/crc32"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Recovery repairs a corrupt object on the primary by marking it missing and pulling it from another replica (8.3).

// repairOwn treats a corrupt object as missing if there is another replica to pull it from (8.3). It reports whether
// operations on the object should wait.
func (rec *recovery) repairOwn(k store.Key) bool { return rec.repair(k, len(rec.sources(k)) > 0) }

// repairLater is like repairOwn, but counts on OSDs that are down. The object is then unfound, so health reports it, and
// no write can outdate their intact replicas (8.10). Its record must be readable.
func (rec *recovery) repairLater(k store.Key) bool {
	return rec.iv.Size > 1 && rec.repair(k, len(rec.group.mayHoldSince(0)) > 0)
}

func (rec *recovery) repair(k store.Key, mayHaveSource bool) bool {
	if rec.scrub.isUnrepairable(k) {
		return false
	}
	rec.clients.invalidate(k)
	if rec.repairing[k] || rec.own.missing.has(k) {
		return true
	}
	last := rec.own.lastLogged(k)
	if last != nil && last.Delete {
		rec.removeStale(k)
		return true
	}
	if !mayHaveSource {
		return false
	}
	if last != nil {
		rec.makeMissing(k, last.Version)
		return true
	}
	rec.startRepairing(k)
	rec.host.read(func(r store.Reader) any {
		info, err := r.Stat(k)
		if err != nil {
			return wire.PGVersion{}
		}
		return wire.PGVersion(info.Version)
	}, func(res any) {
		if need := res.(wire.PGVersion); !need.IsZero() {
			delete(rec.repairing, k)
			rec.makeMissing(k, need)
			return
		}
		// The object's record is corrupt and the log has no entry for it, so only a comparison with the other replicas
		// can tell which version it had.
		if len(rec.iv.Acting) == 1 {
			rec.group.markUnsure(nil) // so that the scrub consults them
		}
		rec.scrub.requestUrgentRepair()
	})
	return true
}

// searchBeyondActing handles an object that stops a backfill because a scrub has found no intact copy in the acting set.
// A target or stray may have one, so the object becomes missing. At worst it is then unfound, and an operator can
// revert or delete it (8.3, H157).
func (rec *recovery) searchBeyondActing(k store.Key, need wire.PGVersion) {
	if e := rec.own.lastLogged(k); e != nil {
		need = versionAfter(e)
	}
	if rec.iv.Size > 1 && rec.scrub.isUnrepairable(k) && !need.IsZero() && !rec.own.missing.has(k) {
		rec.clients.invalidate(k)
		rec.makeMissing(k, need)
	}
}

// unknownSeq is above the sequence number of every write.
const unknownSeq = 1 << 62

// searchUnknownVersion is like searchBeyondActing, for an object whose record is corrupt, and which was written in the
// given epoch or later.
func (rec *recovery) searchUnknownVersion(k store.Key, since osdmap.Epoch) {
	if rec.iv.Size == 1 || !rec.scrub.isUnrepairable(k) {
		return
	}
	now := rec.Epoch()
	rec.host.read(func(r store.Reader) any { return inventVersion(r, k, since, now) }, func(res any) {
		rec.searchBeyondActing(k, res.(wire.PGVersion))
	})
}

// inventVersion makes up a version that no replica has and no other object shares. That version keeps the object's
// place among its clones, so that its loss marker does not hide them. It does I/O, so it runs outside the state machine.
func inventVersion(r store.Reader, k store.Key, since, now osdmap.Epoch) wire.PGVersion {
	family, _ := listAll(r, k.Head(), cloneKey(k, wire.PGVersion(store.LastVersion))).([]store.Item)
	for _, it := range family {
		since = max(since, it.Key.Clone.Epoch)
	}
	if k.IsClone() {
		since = replacedBy(k, family, now)
	}
	name := crc32.ChecksumIEEE([]byte(k.Namespace+"/"+k.Name)) + uint32(k.Clone.Seq)<<2
	return wire.PGVersion{Epoch: since, Seq: unknownSeq | uint64(name>>2)<<32 | uint64(k.Hash)}
}

// replacedBy returns the epoch of the version that follows a clone in its family, or latest if there is none.
func replacedBy(clone store.Key, family []store.Item, latest osdmap.Epoch) osdmap.Epoch {
	for _, it := range family {
		v := it.Key.Clone
		if !it.Key.IsClone() {
			v = it.Info.Version
		}
		if v.Compare(clone.Clone) > 0 {
			latest = min(latest, v.Epoch)
		}
	}
	return latest
}

// startRepairing marks an object as under repair.
func (rec *recovery) startRepairing(k store.Key) {
	if rec.repairing == nil {
		rec.repairing = map[store.Key]bool{}
	}
	rec.repairing[k] = true
}

// removeStale removes a stored object that the log says was deleted.
func (rec *recovery) removeStale(k store.Key) {
	rec.startRepairing(k)
	var t store.Txn
	t.Remove(k)
	rec.host.submit(&t, func() {
		delete(rec.repairing, k)
		rec.clients.runKey(k)
	})
}

// makeMissing marks a corrupt local object as missing, so that recovery replaces it.
func (rec *recovery) makeMissing(k store.Key, need wire.PGVersion) {
	var t store.Txn
	rec.own.changeMissing(&t, map[store.Key]*wire.PGMissing{k: corruptHere(k, need)})
	rec.host.submit(&t, nil)
	rec.demand(k)
}

// isCorruptEverywhere reports whether an object has replicas, but none of those that were examined is intact. See
// salvager.proveLost for the others.
func (rec *recovery) isCorruptEverywhere(k store.Key) bool {
	foundNoneIntact := rec.unfound[k].corrupt && !rec.unfound[k].reverting
	return foundNoneIntact || rec.scrub.isUnrepairable(k)
}

// isRepairing reports whether an object is corrupt locally but not yet marked missing.
func (rec *recovery) isRepairing(k store.Key) bool { return rec.repairing[k] }

// isRepairingAny reports whether isRepairing holds for any object.
func (rec *recovery) isRepairingAny() bool { return len(rec.repairing) > 0 }

// beingRepaired returns the locally corrupt objects whose version is not known yet.
func (rec *recovery) beingRepaired() []store.Key { return sortedKeys(rec.repairing) }

// scrubEnded unblocks the objects under repair. The scrub has either marked them missing or found them unrepairable.
func (rec *recovery) scrubEnded() { rec.repairing = nil }
