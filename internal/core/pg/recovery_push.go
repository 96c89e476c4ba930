package pg

import (
	"errors"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// push reads the next part of an object and sends it.
func (rec *recovery) push(tr *transfer) {
	if tr.reading {
		return
	}
	tr.reading, tr.awaitsReply = true, false
	if tr.round == 0 {
		rec.pushRounds++
		tr.round = rec.pushRounds
	}
	if tr.delete {
		rec.pushDelete(tr)
		return
	}
	if rec.backend.bundle(tr, tr.to) || !rec.takeTurn(tr) {
		return
	}
	at := tr.current
	rec.host.read(rec.host.partReader(tr.key, tr.need, at, tr.partBytes), func(res any) {
		got := res.(*partRead)
		if got.absent || got.corrupt || got.truncated {
			rec.cannotPush(tr, got)
			return
		}
		push := &wire.PGPush{Part: at.number}
		got.fill(push)
		rec.backend.preparePart(tr, push, got.data, func(data []byte) {
			tr.reading, tr.next = false, part{got.next.number, at.offset + uint64(len(data)), got.next.row}
			rec.sendPush(tr, push, data)
		})
	})
}

// isIntact reads a whole object, and reports whether it exists and has no corruption. It does I/O, so it runs outside
// the state machine.
func isIntact(r store.Reader, k store.Key) bool {
	v, err := r.Verify(k)
	return err == nil && len(v.Damage) == 0
}

// pushDelete tells a replica to delete an object that did not appear in the primary's listing. It first confirms that
// the object really does not exist on the primary.
func (rec *recovery) pushDelete(tr *transfer) {
	k := tr.key
	rec.host.read(func(r store.Reader) any {
		_, err := r.Stat(k)
		return errors.Is(err, store.ErrNotFound)
	}, func(res any) {
		tr.reading = false
		if !res.(bool) || rec.own.missing.has(k) {
			rec.cannotPush(tr, &partRead{corrupt: true})
			return
		}
		rec.sendPush(tr, &wire.PGPush{Delete: true, Last: true}, nil)
	})
}

// sendPush sends a part of an object, or a request to delete it.
func (rec *recovery) sendPush(tr *transfer, push *wire.PGPush, data []byte) {
	push.Object, push.Version, push.Batch, push.Go = objectOf(tr.key), tr.need, tr.batch, tr.round
	push.Urgent, tr.growth = tr.client, rec.host.partGrowth(tr.key, push, data)
	tr.sentLast, tr.probed = push.Last, false
	rec.pace().spend(len(data), tr.client)
	tr.bytes = push.Offset + uint64(len(data))
	if kept, isCopy := omitZeros(push, data); isCopy {
		rec.host.recycle(data)
		data = kept
	}
	tr.sent, tr.sentBytes, tr.awaitsReply = rec.now.Mono, len(data), true
	rec.group.sendTo(tr.to.id, wire.Bulk, wire.TypePGPush, push, data)
	tr.omapBytes = pairsLength(push.Rows)
}

// cannotPush aborts a transfer because the local object is corrupt or has the wrong version, and starts repairing the
// object.
func (rec *recovery) cannotPush(tr *transfer, got *partRead) {
	rec.endTransfer(tr)
	if tr.batch != 0 {
		rec.backfill.batches[tr.to.id].pushFailed(tr)
	} else {
		rec.delayPush(tr.key)
	}
	if got.absent {
		rec.host.logWarn("pg cannot push an object: the stored version is different", "object", tr.key.String(), "need", tr.need.String())
	} else {
		rec.counts.corrupt++
	}
	last := rec.own.lastLogged(tr.key)
	isLoggedVersion := last != nil && tr.batch == 0 && last.Version == tr.need
	// A member has made up the version that it needs, so no entry of a longer log can account for it (H202).
	isUnlogged := last == nil || tr.need.Seq >= unknownSeq
	switch {
	case tr.batch != 0 && !got.absent && rec.scrub.isUnrepairable(tr.key):
		rec.searchBeyondActing(tr.key, tr.need)
	// The log has an entry for the object, but the local store has lost that write.
	case last != nil && (!got.absent || isLoggedVersion):
		rec.repairOwn(tr.key)
	case isUnlogged && tr.batch == 0 && !rec.own.missing.has(tr.key) && !rec.scrub.isUnrepairable(tr.key) && len(rec.sources(tr.key)) > 0:
		rec.makeMissing(tr.key, tr.need)
	case !got.absent:
		rec.repairOwn(tr.key)
	}
}

// delayPush keeps recovery from pushing an object again immediately.
func (rec *recovery) delayPush(k store.Key) {
	if rec.pushNotBefore == nil {
		rec.pushNotBefore = map[store.Key]time.Duration{}
	}
	rec.pushNotBefore[k] = rec.now.Mono + rec.settings.Repeat
}

// handlePushed handles the acknowledgement or rejection of a pushed part.
func (rec *recovery) handlePushed(id osdmap.OSDID, a *wire.PGPushed) {
	q, k := rec.group.peerOf(id), rec.host.keyOf(a.Object)
	if q == nil {
		return
	}
	tr := rec.findTransfer(k, q)
	if tr != nil && a.Malformed != "" && tr.round == a.Go && tr.awaitsReply {
		rec.setAside(tr, a.Malformed)
		return
	}
	if tr == nil || !tr.awaitsReply {
		return
	}
	isSameTransfer := tr.need == a.Version && tr.batch == a.Batch && tr.round == a.Go
	isAboutCurrentPart := a.Refused || a.Part == tr.current.number
	if !isSameTransfer || !isAboutCurrentPart {
		return
	}
	if a.Resend {
		if tr.probed { // otherwise an earlier reply has already caused a resend
			rec.push(tr)
		}
		return
	}
	rec.cfg.Parts.note(tr.sentBytes, rec.now.Mono)
	if !a.Refused && !a.NoRoom {
		rec.counts.recovered += tr.omapBytes
	}
	hasItAlready := a.Refused && tr.batch == 0
	switch {
	case a.NoRoom:
		rec.endTransfer(tr)
		rec.reservations.backOff(q, tr.growth)
		q.missing.interrupted = false // the objects will not be recovered soon, so they count as degraded (10.7)
		// Back off, because the settler would otherwise request this push again after every event.
		if rec.group.inDoubt {
			rec.delayPush(k)
		}
		if tr.batch != 0 {
			rec.backfill.batches[id].pushFailed(tr)
		}
	case a.Last || hasItAlready: // the replica is no longer missing the object
		rec.endTransfer(tr)
		rec.counts.recovered += tr.bytes
		rec.countCopy(tr, q)
		if tr.batch != 0 {
			rec.pace().transferred(tr.bytes, tr.startedAt)
			rec.backfill.batches[id].pushDone(tr)
			return
		}
		if !tr.client {
			rec.pace().transferred(tr.bytes, tr.startedAt)
			rec.pace().done(tr.startedAt)
		}
		q.missing.remove(k)
		q.complete = completeUpto(q.acked, &q.missing)
		rec.writes.completeWrites()
		rec.clients.runKey(k)
	case a.Refused:
		rec.endTransfer(tr)
		rec.backfill.batches[id].pushFailed(tr)
	default:
		tr.current = tr.next
		rec.push(tr)
	}
}
