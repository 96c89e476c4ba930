package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// sources returns the OSDs that may have an object: first members that are not missing it, then strays (5.10).
func (rec *recovery) sources(k store.Key) []osdmap.OSDID {
	var ids []osdmap.OSDID
	for _, q := range rec.group.peers {
		if q.isMember() && q.activated && !q.missing.has(k) && !isBeyondCursor(q.info, k) {
			ids = append(ids, q.id)
		}
	}
	for _, q := range rec.group.peers {
		if !slices.Contains(ids, q.id) && q.info != nil && !q.hasNoCopy {
			ids = append(ids, q.id)
		}
	}
	return ids
}

// checkOwnCopy checks whether the local replica of a corrupt object has the right version, and then starts the pull. If
// the version is right, only the corrupt parts are overwritten, because this OSD may hold the only intact copy of the
// other parts.
func (rec *recovery) checkOwnCopy(tr *transfer) {
	k := tr.key
	rec.read(func(r store.Reader) any { return statShard(r, k) }, func(res any) {
		tr.keepOwn = res.(storedShard).is(tr.need, rec.own.info.Shard)
		rec.pull(tr)
	})
}

// pull requests the next part of an object from the next OSD that may have it.
func (rec *recovery) pull(tr *transfer) {
	if tr.from == osdmap.NoOSD {
		tr.from = rec.nextSource(tr)
	}
	switch tr.from {
	case osdmap.NoOSD:
		rec.markUnfound(tr)
		return
	case rec.cfg.OSD:
		rec.readOwnPart(tr)
		return
	}
	tr.sent, tr.awaitsAnswer = rec.now.Mono, true
	if rec.tryBundle(tr, rec.group.peerOf(tr.from)) {
		return
	}
	rec.group.sendTo(tr.from, wire.Control, wire.TypePGPull, &wire.PGPull{
		Object: objectOf(tr.key), Need: tr.need, Part: tr.current.number, Offset: tr.current.offset, Row: tr.current.row,
	}, nil)
}

// nextSource returns an OSD that may hold an intact copy of the current part, or NoOSD if there is none. Remote OSDs
// are preferred over the local one.
func (rec *recovery) nextSource(tr *transfer) osdmap.OSDID {
	for _, id := range rec.sources(tr.key) {
		if !slices.Contains(tr.tried, id) && !slices.Contains(tr.damagedAt, id) {
			return id
		}
	}
	if tr.keepOwn && !slices.Contains(tr.damagedAt, rec.cfg.OSD) {
		return rec.cfg.OSD
	}
	return osdmap.NoOSD
}

// readOwnPart reads a part from the local replica. It is the fallback when no other replica has an intact copy.
func (rec *recovery) readOwnPart(tr *transfer) {
	k, need, at := tr.key, tr.need, tr.current
	rec.read(rec.partReader(k, need, at), func(res any) {
		if tr.current != at || tr.from != rec.cfg.OSD {
			return
		}
		got := res.(*partRead)
		push := &wire.PGPush{Object: objectOf(k), Version: need, Part: at.number, Absent: got.absent, Damaged: got.damaged}
		got.fill(push)
		rec.withData(tr, push, got.data, func(data []byte) { rec.storePart(tr, push, data) })
	})
}

// handlePulledPart handles the reply to a pull.
func (rec *recovery) handlePulledPart(id osdmap.OSDID, p *wire.PGPush, bulk []byte) {
	k := rec.keyOf(p.Object)
	tr := rec.findTransfer(k, nil)
	if tr == nil || !tr.awaits(id, p) {
		return
	}
	if !rec.own.missing.needs(k, p.Version) {
		rec.endTransfer(tr)
		return
	}
	tr.awaitsAnswer = false
	rec.withData(tr, p, bulk, func(data []byte) { rec.storePart(tr, p, data) })
}

// storePart stores a pulled part and requests the next one. If the source reports that the part is corrupt, storePart
// asks another replica instead. Mixing parts from different replicas is safe because replicas with the same version
// have identical content.
func (rec *recovery) storePart(tr *transfer, p *wire.PGPush, bulk []byte) {
	k, id := tr.key, tr.from
	if p.Absent || p.Damaged {
		tr.from = osdmap.NoOSD
		if p.Absent {
			tr.tried = append(tr.tried, id)
			if q := rec.group.peerOf(id); q != nil && q.activated && !q.target && !q.missing.has(k) && !q.info.Unsure {
				rec.group.markUnsure(q)
			}
		} else {
			tr.damagedAt = append(tr.damagedAt, id)
			rec.noteDamagedCopy(id, k)
		}
		rec.pull(tr)
		return
	}
	t := rec.cfg.Txns.get()
	// Check for space if the data may come from other OSDs, which is always possible for a decoded shard.
	if id != rec.cfg.OSD || rec.isErasure() {
		if growth := rec.partGrowth(k, p, bulk); rec.isTooFullFor(growth, tr.client) {
			rec.endTransfer(tr) // a later transfer will overwrite the parts stored so far
			rec.rejectedPart, rec.tooFullUntil = max(growth, 1), rec.now.Mono+rec.settings.RetryFull
			return
		}
		if !tr.client {
			rec.rejectedPart = 0
		}
		rec.pace.spend(len(bulk))
		rec.counts.recovered += uint64(len(bulk))
		tr.bytes += uint64(len(bulk))
		rec.own.addPart(t, k, p, bulk, tr.keepOwn)
	}
	if !p.Last {
		tr.current = part{p.Part + 1, p.Offset + uint64(len(bulk)), p.NextRow}
		tr.damagedAt, tr.from = nil, osdmap.NoOSD
		rec.submit(t, func() { rec.recycleReceived(p, bulk) })
		rec.pull(tr)
		return
	}
	rec.own.deleteMissingRow(t, p.Version)
	rec.submitAcrossIntervals(t, func() {
		rec.pulled(tr)
		rec.recycleReceived(p, bulk)
	}, func() { rec.own.removeMissing(k, p.Version) })
}

// pulled completes a pull whose object is durable.
func (rec *recovery) pulled(tr *transfer) {
	rec.endTransfer(tr)
	rec.pace.transferred(tr.bytes, tr.began, tr.client)
	rec.clients.runKey(tr.key)
}

// recycleReceived releases the data of a stored part if the data arrived in the reply to a pull.
func (rec *recovery) recycleReceived(p *wire.PGPush, bulk []byte) {
	if p.Pulled && !rec.isErasure() {
		rec.recycle(bulk)
	}
}

// noteDamagedCopy records that an object under repair is also corrupt on another replica. Unless that replica was
// already known to be missing the object, the next scrub checks all objects.
func (rec *recovery) noteDamagedCopy(id osdmap.OSDID, k store.Key) {
	if q := rec.group.peerOf(id); q != nil && q.isMember() && !q.target && !q.missing.has(k) {
		rec.scrub.noteDamagedCopy()
	}
}
