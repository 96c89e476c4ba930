package pg

import (
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A damaged object of the primary is repaired by recovery: it becomes missing, and is pulled from another copy (8.3).

// repairOwn treats a damaged object as missing, if there is another copy to ask (8.3). It reports whether operations on the
// object should wait.
func (rec *recovery) repairOwn(k store.Key) bool {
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
	if len(rec.sources(k)) == 0 {
		return false
	}
	if last != nil {
		rec.makeMissing(k, last.Version)
		return true
	}
	rec.startRepairing(k)
	rec.read(func(r store.Reader) any {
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
		// The object's record is damaged, and the log has no entry of it. Only a comparison with the other copies shows what it
		// was.
		rec.scrub.requestUrgentRepair()
	})
	return true
}

// startRepairing adds an object to those that are being repaired.
func (rec *recovery) startRepairing(k store.Key) {
	if rec.repairing == nil {
		rec.repairing = map[store.Key]bool{}
	}
	rec.repairing[k] = true
}

// removeStale removes an object from the store that is deleted according to the log.
func (rec *recovery) removeStale(k store.Key) {
	rec.startRepairing(k)
	var t store.Txn
	t.Remove(k)
	rec.submit(&t, func() {
		delete(rec.repairing, k)
		rec.clients.runKey(k)
	})
}

// makeMissing notes that this copy's object is damaged, so recovery replaces it.
func (rec *recovery) makeMissing(k store.Key, need wire.PGVersion) {
	var t store.Txn
	rec.own.changeMissing(&t, map[store.Key]*wire.PGMissing{k: damagedHere(k, need)})
	rec.submit(&t, nil)
	rec.demand(k)
}

// isDamagedEverywhere reports whether there are copies of an object, but no intact one.
func (rec *recovery) isDamagedEverywhere(k store.Key) bool {
	return rec.unfound[k].damaged || rec.scrub.isUnrepairable(k)
}

// isRepairing reports whether an object is damaged here, and not noted as missing yet.
func (rec *recovery) isRepairing(k store.Key) bool { return rec.repairing[k] }

// isRepairingAny reports whether there is such an object.
func (rec *recovery) isRepairingAny() bool { return len(rec.repairing) > 0 }

// beingRepaired returns the objects that are damaged here, and whose version is not known yet.
func (rec *recovery) beingRepaired() []store.Key { return sortedKeys(rec.repairing) }

// scrubEnded ends the wait of the objects that are being repaired. A scrub has made them missing, or has found that it cannot.
func (rec *recovery) scrubEnded() { rec.repairing = nil }
