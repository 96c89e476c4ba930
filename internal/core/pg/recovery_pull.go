package pg

import (
	"slices"

	"zeph/internal/core/pg/fallback"
	"zeph/internal/core/sched"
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
		if !slices.Contains(ids, q.id) && q.info != nil && !q.hasNoReplica {
			ids = append(ids, q.id)
		}
	}
	return ids
}

// startPull adds a transfer to this OSD, and requests its first part.
func (rec *recovery) startPull(tr *transfer) {
	tr.from, tr.startedAt = osdmap.NoOSD, rec.now.Mono
	rec.addTransfer(tr)
	rec.pull(tr)
}

// pull requests the next part of an object from the next OSD that may have it.
func (rec *recovery) pull(tr *transfer) {
	if !rec.takeTurn(tr) { // also for a bundle, because the object may turn out to be large
		return
	}
	if tr.from == osdmap.NoOSD {
		tr.from = rec.nextSource(tr)
	}
	switch tr.from {
	case osdmap.NoOSD:
		rec.sourcesExhausted(tr)
		return
	case rec.cfg.OSD:
		rec.readOwnPart(tr)
		return
	}
	tr.sent, tr.awaitsReply = rec.now.Mono, true
	if rec.backend.bundle(tr, rec.group.peerOf(tr.from)) {
		return
	}
	rec.group.sendTo(tr.from, wire.Control, wire.TypePGPull, &wire.PGPull{
		Object: objectOf(tr.source.key), Need: tr.source.version, Part: tr.current.number, Offset: tr.current.offset,
		Row: tr.current.row, Urgent: tr.client && rec.cfg.Parts.isBusy(rec.now.Mono),
	}, nil)
}

// sourcesExhausted handles a pull whose current part no reachable OSD has intact. The object is then unfound, unless
// some replica has the same content in a clone's head, or in a head's clone (25.9).
func (rec *recovery) sourcesExhausted(tr *transfer) {
	if tr.salvage != nil {
		salvager{rec}.endSalvage(tr, false)
		return
	}
	if tr.malformed != "" { // that source may well have the object intact, so it is not unfound
		rec.setAside(tr, tr.malformed)
		return
	}
	rec.endTransfer(tr)
	k, corrupt := tr.key, len(tr.corruptAt) > 0 || tr.corrupt
	lost := lostObject{need: tr.need, corrupt: corrupt, replies: tr.replies}
	switch {
	case tr.reverts:
	case tr.outdated: // the new replica may have the object itself; each replica that appears causes one more attempt
		rec.startPull(&transfer{key: k, need: tr.need, source: storedAs{k, tr.need}, client: tr.client})
	case tr.rescue != nil:
		rec.continueRescue(tr)
	case tr.isPlain() && rec.mayBeCloned(k, &lost):
		rec.pullClone(tr, tr.need, &rescue{lost: lost})
	case tr.isPlain() && rec.own.equalsOldHead(k):
		head := storedAs{k.Head(), wire.PGVersion(k.Clone)}
		rec.startPull(&transfer{key: k, need: tr.need, source: head, client: tr.client, corrupt: corrupt})
	default:
		rec.markUnfound(k, lost)
	}
}

// nextSource returns an OSD that may hold an intact copy of the current part, or NoOSD if there is none. Remote OSDs
// are preferred over the local one.
func (rec *recovery) nextSource(tr *transfer) osdmap.OSDID {
	for _, id := range append(rec.sources(tr.source.key), rec.cfg.OSD) {
		if !slices.Contains(tr.tried, id) && !slices.Contains(tr.corruptAt, id) {
			return id
		}
	}
	return osdmap.NoOSD
}

// readOwnPart reads a part from the local replica. It is the fallback when no other replica has an intact copy.
func (rec *recovery) readOwnPart(tr *transfer) {
	at := tr.current
	tr.awaitsReply = false
	rec.host.afterDurable(func() {
		rec.host.read(rec.host.partReader(tr.source.key, tr.source.version, at, 0), func(res any) {
			push, got := &wire.PGPush{Part: at.number}, res.(*partRead)
			rec.own.testify(tr.source.key, tr.source.version, got, push)
			switch {
			case rec.findTransfer(tr.key, nil) != tr:
			case got.corrupt && at.number == 0: // a corrupt record does not show that this OSD ever had the version
				tr.tried, tr.from = append(tr.tried, rec.cfg.OSD), osdmap.NoOSD
				tr.noteReply(rec.cfg.OSD, faultyTestimony)
				rec.pull(tr)
			default:
				rec.acceptPart(tr, push, got.data)
			}
		})
	})
}

// handlePulledPart handles the reply to a pull.
func (rec *recovery) handlePulledPart(id osdmap.OSDID, p *wire.PGPush, bulk []byte) {
	rec.cfg.Parts.note(len(bulk), rec.now.Mono)
	for _, tr := range rec.activeByHash[p.Object.Hash] {
		if tr.to == nil && tr.awaits(id, p) {
			tr.awaitsReply = false
			rec.acceptPart(tr, p, bulk)
			return
		}
	}
}

// acceptPart stores the part that a source has returned, provided that the object is still missing.
func (rec *recovery) acceptPart(tr *transfer, p *wire.PGPush, bulk []byte) {
	var received []byte // the buffer to recycle once the part is stored
	if p.Pulled {
		received = bulk
	}
	if tr.salvage != nil {
		salvager{rec}.acceptRemains(tr, p)
		rec.host.recycle(received)
		return
	}
	rec.backend.preparePart(tr, p, bulk, func(data []byte) { rec.storeWhenAdmitted(tr, p, data, received) })
}

// storeWhenAdmitted stores a pulled part once the store's queue has room for it (16.8).
func (rec *recovery) storeWhenAdmitted(tr *transfer, p *wire.PGPush, data, received []byte) {
	if !rec.host.diskAdmits(len(data)) {
		rec.host.awaitDisk(sched.Waiter{Bytes: len(data), Since: rec.now.Mono, Awaited: tr.client, Resume: func() {
			if slices.Contains(rec.active, tr) {
				rec.storeWhenAdmitted(tr, p, data, received)
			}
		}})
		return
	}
	if rec.own.missing.needs(tr.key, tr.need) && rec.own.expects(tr.key, p) {
		rec.storePart(tr, p, data, received)
	} else {
		rec.endTransfer(tr)
	}
}

// storePart stores a pulled part and requests the next one. If the source reports that the part is corrupt, storePart
// asks another replica instead. Mixing parts from different replicas is safe because replicas with the same version
// have identical content.
func (rec *recovery) storePart(tr *transfer, p *wire.PGPush, bulk, received []byte) {
	isMark := func(a wire.Pair) bool { return a.Name == attrRestoring }
	isHalfRestored := tr.source.key != tr.key && slices.ContainsFunc(p.Attrs, isMark) // see 25.9
	if p.Absent || p.Damaged || isHalfRestored || tr.rescue.rejects(p) {
		rec.skipSource(tr, p)
		return
	}
	k := tr.key
	if growth := rec.host.partGrowth(k, p, bulk); rec.host.isTooFullFor(growth, tr.client) {
		rec.endTransfer(tr)
		rec.rejectedPart, rec.tooFullUntil = max(growth, 1), rec.now.Mono+rec.settings.RetryFull
		return
	}
	if !tr.client {
		rec.rejectedPart = 0
	}
	rec.pace().spend(len(bulk), tr.client)
	rec.counts.recovered += uint64(len(bulk)) + pairsLength(p.Rows)
	tr.bytes += uint64(len(bulk))
	p.Version = tr.need
	if tr.reverts {
		p.Version = tr.source.version
	}
	t := rec.own.addPart(k, p, bulk)
	if !p.Last {
		tr.current = part{p.Part + 1, p.Offset + uint64(len(bulk)), p.NextRow}
		tr.corruptAt, tr.malformed, tr.from = nil, "", osdmap.NoOSD
		rec.host.submit(t, func() { rec.host.recycle(received) })
		rec.host.chargeDisk(len(bulk))
		rec.pull(tr)
		return
	}
	stored := func() {
		rec.pulled(tr)
		rec.host.recycle(received)
	}
	if tr.reverts {
		rec.host.submit(t, stored)
		rec.host.chargeDisk(len(bulk))
		return
	}
	rec.own.deleteMissingRow(t, tr.need)
	rec.host.submitAcrossIntervals(t, stored, func() { rec.own.removeMissing(k, tr.need) })
	rec.host.chargeDisk(len(bulk))
	rec.offerEarly(tr, p, bulk)
}

// skipSource asks the next source for a part that the current one does not have, or has only with corruption.
func (rec *recovery) skipSource(tr *transfer, p *wire.PGPush) {
	k, id, q := tr.key, tr.from, rec.group.peerOf(tr.from)
	if p.Damaged {
		tr.corruptAt = append(tr.corruptAt, id)
	} else {
		tr.tried = append(tr.tried, id)
	}
	tr.noteReply(id, testimonyIn(p, q))
	switch {
	case !tr.isPlain() || q == nil || !q.isMember() || q.target || q.missing.has(k):
	case p.Damaged: // a second replica is corrupt, so the next scrub checks all objects
		rec.scrub.noteCorruptReplica()
	case q.activated && !q.info.Unsure:
		rec.group.markUnsure(q)
	}
	tr.from = osdmap.NoOSD
	rec.pull(tr)
}

// noteReply records why an OSD could not serve the pull.
func (tr *transfer) noteReply(id osdmap.OSDID, t fallback.Testimony) {
	if tr.replies == nil {
		tr.replies = replies{}
	}
	tr.replies[id] = t
}

// pulled completes a pull whose object is durable.
func (rec *recovery) pulled(tr *transfer) {
	tr.stored = true
	rec.countCopy(tr, nil)
	if !tr.reverts && rec.scrub.forgetLost(tr.key) { // an OSD outside the acting set had it
		rec.scrub.noteCorruptReplica()
	}
	rec.endTransfer(tr)
	switch {
	case !tr.client:
		rec.pace().transferred(tr.bytes, tr.startedAt)
		rec.pace().done(tr.startedAt)
	case tr.early == nil || rec.clients.isQueued(tr.key):
		rec.pace().pulledForClient(tr.bytes, tr.startedAt)
	}
	rec.clients.runKey(tr.key)
}
