package pg

import (
	"slices"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// sources returns the OSDs that may have an object: first members that do not lack it, then strays (5.10).
func (pg *PG) sources(k store.Key) []osdmap.OSDID {
	var ids []osdmap.OSDID
	for _, q := range pg.pri.group.peers {
		if q.isMember() && q.activated && !q.missing.has(k) && !isBeyondCursor(q.info, k) {
			ids = append(ids, q.id)
		}
	}
	for _, q := range pg.pri.group.peers {
		if !slices.Contains(ids, q.id) && q.info != nil && !q.hasNoCopy {
			ids = append(ids, q.id)
		}
	}
	return ids
}

// checkOwnCopy checks whether this copy of a damaged object has the right version, and then starts the pull. If so, only the
// damaged parts are overwritten, because some parts may be intact only here.
func (pg *PG) checkOwnCopy(tr *transfer) {
	k := tr.key
	pg.read(func(r store.Reader) any {
		info, err := r.Stat(k)
		return err == nil && wire.PGVersion(info.Version) == tr.need
	}, func(res any) {
		tr.keepOwn = res.(bool)
		pg.pull(tr)
	})
}

// pull requests the next part of an object from the next OSD that may have it.
func (pg *PG) pull(tr *transfer) {
	if tr.from == osdmap.NoOSD {
		tr.from = pg.nextSource(tr)
	}
	switch tr.from {
	case osdmap.NoOSD:
		pg.markUnfound(tr)
		return
	case pg.cfg.OSD:
		pg.readOwnPart(tr)
		return
	}
	tr.sent, tr.awaitsAnswer = pg.now.Mono, true
	pg.pri.group.sendTo(tr.from, wire.Control, wire.TypePGPull, &wire.PGPull{
		Object: objectOf(tr.key), Need: tr.need, Part: tr.current.number, Offset: tr.current.offset, Row: tr.current.row,
	}, nil)
}

// nextSource returns an OSD that may have the present part intact: another OSD if possible, otherwise this one, or NoOSD.
func (pg *PG) nextSource(tr *transfer) osdmap.OSDID {
	for _, id := range pg.sources(tr.key) {
		if !slices.Contains(tr.tried, id) && !slices.Contains(tr.damagedAt, id) {
			return id
		}
	}
	if tr.keepOwn && !slices.Contains(tr.damagedAt, pg.cfg.OSD) {
		return pg.cfg.OSD
	}
	return osdmap.NoOSD
}

// readOwnPart reads a part from this copy, because no other copy has it intact.
func (pg *PG) readOwnPart(tr *transfer) {
	k, need, at, max := tr.key, tr.need, tr.current, pg.settings.PushBytes
	pg.read(func(r store.Reader) any { return readPart(r, k, need, at, max) }, func(res any) {
		if tr.current != at || tr.from != pg.cfg.OSD {
			return
		}
		got := res.(*partRead)
		push := &wire.PGPush{Object: objectOf(k), Version: need, Part: at.number, Absent: got.absent, Damaged: got.damaged}
		got.fill(push)
		pg.storePart(tr, push, got.data)
	})
}

// markUnfound notes that no reachable OSD has an object. Operations on it wait (5.10).
func (pg *PG) markUnfound(tr *transfer) {
	pg.endTransfer(tr)
	r := &pg.pri.recovery
	if r.unfound == nil {
		r.unfound = map[store.Key]lostObject{}
	}
	r.unfound[tr.key] = lostObject{damaged: len(tr.damagedAt) > 0}
	pg.sometimes("pg finds no copy of an object")
	pg.logWarn("pg object unfound", "object", tr.key.String(), "version", tr.need.String())
	pg.runKey(tr.key)
}

// clearUnfound makes recovery search for unfound objects again, because another copy has appeared.
func (pg *PG) clearUnfound() {
	pg.pri.recovery.unfound = nil
}

// isDamagedEverywhere reports whether there are copies of an object, but no intact one.
func (pg *PG) isDamagedEverywhere(k store.Key) bool {
	return pg.pri.recovery.unfound[k].damaged || pg.pri.scrub.isUnrepairable(k)
}

// repairOwn treats a damaged object as missing, if there is another copy to ask (8.3). It reports whether operations on the
// object should wait.
func (pg *PG) repairOwn(k store.Key) bool {
	if pg.pri == nil || pg.pri.scrub.isUnrepairable(k) {
		return false
	}
	pg.invalidate(k)
	r := &pg.pri.recovery
	if r.repairing[k] || pg.own.missing.has(k) {
		return true
	}
	last := pg.own.lastLogged(k)
	if last != nil && last.Delete {
		pg.removeStale(k)
		return true
	}
	if len(pg.sources(k)) == 0 {
		return false
	}
	if last != nil {
		pg.makeMissing(k, last.Version)
		return true
	}
	r.startRepairing(k)
	pg.read(func(r store.Reader) any {
		info, err := r.Stat(k)
		if err != nil {
			return wire.PGVersion{}
		}
		return wire.PGVersion(info.Version)
	}, func(res any) {
		if need := res.(wire.PGVersion); !need.IsZero() {
			delete(pg.pri.recovery.repairing, k)
			pg.makeMissing(k, need)
			return
		}
		// The object's record is damaged, and the log has no entry of it. Only a comparison with the other copies shows what it
		// was.
		pg.pri.scrub.requestUrgentRepair()
	})
	return true
}

// startRepairing adds an object to those that are being repaired.
func (r *recovery) startRepairing(k store.Key) {
	if r.repairing == nil {
		r.repairing = map[store.Key]bool{}
	}
	r.repairing[k] = true
}

// removeStale removes an object from the store that is deleted according to the log.
func (pg *PG) removeStale(k store.Key) {
	pg.pri.recovery.startRepairing(k)
	var t store.Txn
	t.Remove(k)
	pg.submit(&t, func() {
		delete(pg.pri.recovery.repairing, k)
		pg.runKey(k)
	})
}

// makeMissing notes that this copy's object is damaged, so recovery replaces it.
func (pg *PG) makeMissing(k store.Key, need wire.PGVersion) {
	var t store.Txn
	pg.own.changeMissing(&t, map[store.Key]*wire.PGMissing{k: damagedHere(k, need)})
	pg.submit(&t, nil)
	pg.demand(k)
}

// handlePull sends the primary a part of an object that it lacks.
func (pg *PG) handlePull(r core.Received, p *wire.PGPull) {
	id, _ := pg.osdOf(r.From)
	if id != pg.iv.Primary || pg.rep == nil {
		return
	}
	k := pg.keyOf(p.Object)
	push := &wire.PGPush{Object: p.Object, Version: p.Need, Pulled: true, Part: p.Part}
	// An object that is noted as missing at this version may be in the store, and only be damaged. So it is read.
	if m, lacks := pg.own.missing.need[k]; lacks && m.Need != p.Need {
		push.Absent = true
		pg.send(id, wire.Bulk, wire.TypePGPush, p.Round, push, nil)
		return
	}
	at, max := part{p.Part, p.Offset, p.Row}, pg.settings.PushBytes
	pg.afterDurable(func() {
		pg.read(func(r store.Reader) any { return readPart(r, k, p.Need, at, max) }, func(res any) {
			got := res.(*partRead)
			got.fill(push)
			push.Absent, push.Damaged = got.absent, got.damaged
			pg.send(id, wire.Bulk, wire.TypePGPush, p.Round, push, got.data)
		})
	})
}

// handlePulledPart receives the answer to a pull.
func (pg *PG) handlePulledPart(id osdmap.OSDID, p *wire.PGPush, bulk []byte) {
	k := pg.keyOf(p.Object)
	tr := pg.findTransfer(k, nil)
	if tr == nil || tr.from != id || tr.need != p.Version || !tr.awaitsAnswer || p.Part != tr.current.number {
		return
	}
	if m, ok := pg.own.missing.need[k]; !ok || m.Need != p.Version {
		pg.endTransfer(tr)
		return
	}
	tr.awaitsAnswer = false
	pg.storePart(tr, p, bulk)
}

// storePart stores a part that was pulled, and requests the next one. If the part is damaged, another copy is asked for it: all
// copies of a version come from the same write.
func (pg *PG) storePart(tr *transfer, p *wire.PGPush, bulk []byte) {
	k, id := tr.key, tr.from
	if p.Absent || p.Damaged {
		tr.from = osdmap.NoOSD
		if p.Absent {
			tr.tried = append(tr.tried, id)
			if q := pg.pri.group.peerOf(id); q != nil && q.activated && !q.target && !q.missing.has(k) && !q.info.Unsure {
				pg.pri.group.markUnsure(q)
			}
		} else {
			tr.damagedAt = append(tr.damagedAt, id)
			pg.noteDamagedCopy(id, k)
		}
		pg.pull(tr)
		return
	}
	if id != pg.cfg.OSD && pg.isTooFullFor(len(bulk)) { // the parts that are stored already are replaced later
		pg.endTransfer(tr)
		pg.pri.recovery.tooFullUntil = pg.now.Mono + pg.settings.RetryFull
		return
	}
	var t store.Txn
	if id != pg.cfg.OSD {
		pg.spendBudget(len(bulk))
		pg.counts.recovered += uint64(len(bulk))
		tr.bytes += uint64(len(bulk))
		addPart(&t, k, p, bulk, tr.keepOwn)
	}
	if !p.Last {
		tr.current = part{p.Part + 1, p.Offset + uint64(len(bulk)), p.NextRow}
		tr.damagedAt, tr.from = nil, osdmap.NoOSD
		pg.submit(&t, nil)
		pg.pull(tr)
		return
	}
	pg.own.deleteMissingRow(&t, k, p.Version)
	pg.submitAcrossIntervals(&t, func() {
		pg.endTransfer(tr)
		pg.transferred(tr)
		pg.runKey(k)
	}, func() { pg.own.removeMissing(k, p.Version) })
}

// noteDamagedCopy notes that another copy of an object that is being repaired is damaged, too. If that was not known before, a
// scrub should check all objects.
func (pg *PG) noteDamagedCopy(id osdmap.OSDID, k store.Key) {
	if q := pg.pri.group.peerOf(id); q != nil && q.isMember() && !q.target && !q.missing.has(k) {
		pg.pri.scrub.noteDamagedCopy()
	}
}

// beingRepaired returns the objects that are damaged here, and whose version is not known yet.
func (r *recovery) beingRepaired() []store.Key { return sortedKeys(r.repairing) }

// scrubEnded ends the wait of the objects that are being repaired. A scrub has made them missing, or has found that it cannot.
func (r *recovery) scrubEnded() { r.repairing = nil }
