package pg

import (
	"errors"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// push reads the next part of an object, and sends it.
func (pg *PG) push(tr *transfer) {
	if tr.reading {
		return
	}
	tr.reading, tr.awaitsAnswer = true, false
	if tr.round == 0 {
		pg.pri.recovery.pushRounds++
		tr.round = pg.pri.recovery.pushRounds
	}
	if tr.delete {
		pg.pushDelete(tr)
		return
	}
	k, need, at, max := tr.key, tr.need, tr.current, pg.settings.PushBytes
	pg.read(func(r store.Reader) any { return readPart(r, k, need, at, max) }, func(res any) {
		tr.reading = false
		got := res.(*partRead)
		if got.absent || got.damaged || got.truncated {
			pg.cannotPush(tr, got)
			return
		}
		push := &wire.PGPush{Part: at.number}
		got.fill(push)
		tr.next = got.next
		pg.sendPush(tr, push, got.data)
	})
}

// pushDelete orders a copy to delete an object that this store did not list. First it checks that the store really does not
// have the object.
func (pg *PG) pushDelete(tr *transfer) {
	k := tr.key
	pg.read(func(r store.Reader) any {
		_, err := r.Stat(k)
		return errors.Is(err, store.ErrNotFound)
	}, func(res any) {
		tr.reading = false
		if !res.(bool) {
			pg.cannotPush(tr, &partRead{damaged: true})
			return
		}
		pg.sendPush(tr, &wire.PGPush{Delete: true, Last: true}, nil)
	})
}

// sendPush sends a part of an object, or the order to delete it.
func (pg *PG) sendPush(tr *transfer, push *wire.PGPush, data []byte) {
	push.Object, push.Version, push.Batch, push.Go = objectOf(tr.key), tr.need, tr.batch, tr.round
	tr.sent, tr.awaitsAnswer = pg.now.Mono, true
	pg.spendBudget(len(data))
	pg.pri.group.sendTo(tr.to.id, wire.Bulk, wire.TypePGPush, push, data)
	tr.bytes = push.Offset + uint64(len(data))
}

// cannotPush ends a transfer because this copy of the object is damaged or has another version, and starts to repair it.
func (pg *PG) cannotPush(tr *transfer, got *partRead) {
	pg.endTransfer(tr)
	if tr.batch != 0 {
		tr.to.backfill.pushFailed(tr)
	} else {
		if pg.pri.recovery.pushNotBefore == nil {
			pg.pri.recovery.pushNotBefore = map[store.Key]time.Duration{}
		}
		pg.pri.recovery.pushNotBefore[tr.key] = pg.now.Mono + pg.settings.Repeat
	}
	if got.absent {
		pg.logWarn("pg cannot push an object: it has another version", "object", tr.key.String(), "need", tr.need.String())
	} else {
		pg.counts.damaged++
	}
	last := pg.own.lastLogged(tr.key)
	switch {
	case last != nil && (!got.absent || tr.batch == 0 && last.Version == tr.need): // this store has lost a write
		pg.repairOwn(tr.key)
	case last == nil && tr.batch == 0 && !pg.own.missing.has(tr.key) && !pg.pri.scrub.isUnrepairable(tr.key) && len(pg.sources(tr.key)) > 0:
		pg.makeMissing(tr.key, tr.need)
	case !got.absent:
		pg.repairOwn(tr.key)
	}
}

// handlePush receives a part of an object. It is applied only while the object is missing at exactly that version (10.1), or
// while its batch of backfill is under way and the object is beyond the cursor (10.2). Otherwise a late push could restore what
// a newer write has replaced (H25).
func (pg *PG) handlePush(r core.Received, p *wire.PGPush) {
	id, _ := pg.osdOf(r.From)
	if pg.pri != nil {
		if p.Pulled && p.Round == pg.pri.group.round {
			pg.handlePulledPart(id, p, r.Bulk)
		}
		return
	}
	if pg.rep == nil || !pg.rep.activated || id != pg.iv.Primary || p.Round != pg.rep.round {
		return
	}
	k := pg.keyOf(p.Object)
	ack := &wire.PGPushed{Object: p.Object, Version: p.Version, Batch: p.Batch, Part: p.Part, Last: p.Last, Go: p.Go}
	sendAck := func() { pg.send(id, wire.Bulk, wire.TypePGPushed, p.Round, ack, nil) }
	if !pg.acceptsPush(k, p) {
		ack.Refused = true
		pg.afterDurable(sendAck)
		return
	}
	if !p.Delete && pg.isTooFullFor(len(r.Bulk)) {
		ack.NoRoom = true
		sendAck()
		return
	}
	in := pg.rep.incoming[k]
	if in != nil && p.Go < in.round {
		return // that transfer has been replaced by a newer one
	}
	if whole := in != nil && in.done && in.version == p.Version && in.batch == p.Batch; in == nil || in.round != p.Go && !whole {
		in = &incoming{version: p.Version, batch: p.Batch, round: p.Go}
		if pg.rep.incoming == nil {
			pg.rep.incoming = map[store.Key]*incoming{}
		}
		pg.rep.incoming[k] = in
	}
	switch {
	case p.Part < in.nextPart || in.done: // a repeated part: acknowledge it again
		pg.afterDurable(sendAck)
		return
	case p.Part > in.nextPart:
		return // an earlier part was lost
	}
	in.nextPart++
	var t store.Txn
	if p.Delete {
		t.Remove(k)
	} else {
		addPart(&t, k, p, r.Bulk, false)
	}
	if !p.Last {
		pg.submit(&t, sendAck)
		return
	}
	in.done = true
	if p.Batch != 0 {
		pg.submit(&t, sendAck)
		return
	}
	pg.own.deleteMissingRow(&t, k, p.Version)
	rep := pg.rep
	pg.submitAcrossIntervals(&t, sendAck, func() {
		pg.own.removeMissing(k, p.Version)
		if rep.incoming[k] == in { // a later push of the same version has to be accepted
			delete(rep.incoming, k)
		}
	})
}

// incoming is an object that is being pushed to this copy.
type incoming struct {
	version  wire.PGVersion
	batch    uint64
	round    uint64 // see transfer.round; a push of a lower round is late, and ignored
	nextPart uint64 // number of the part that is expected
	done     bool   // all parts have arrived
}

// acceptsPush reports whether a push may be applied.
func (pg *PG) acceptsPush(k store.Key, p *wire.PGPush) bool {
	if p.Batch != 0 {
		return pg.own.info.Incomplete && p.Batch == pg.rep.batch && isBeyondCursor(&pg.own.info, k)
	}
	m, ok := pg.own.missing.need[k]
	return ok && m.Need == p.Version
}

// handlePushed receives the acknowledgement or refusal of a part.
func (pg *PG) handlePushed(r core.Received, a *wire.PGPushed) {
	id, _ := pg.osdOf(r.From)
	if pg.pri == nil || a.Round != pg.pri.group.round {
		return
	}
	q, k := pg.pri.group.peerOf(id), pg.keyOf(a.Object)
	if q == nil {
		return
	}
	tr := pg.findTransfer(k, q)
	if tr == nil || tr.need != a.Version || tr.batch != a.Batch || tr.round != a.Go || !tr.awaitsAnswer || !a.Refused && a.Part != tr.current.number {
		return
	}
	switch {
	case a.NoRoom:
		pg.endTransfer(tr)
		pg.pri.recovery.reservations.backOff(q)
		if tr.batch != 0 {
			q.backfill.pushFailed(tr)
		}
	case a.Last || a.Refused && tr.batch == 0: // the copy does not lack the object any more
		pg.endTransfer(tr)
		pg.counts.recovered += tr.bytes
		if tr.batch != 0 {
			q.backfill.pushDone(tr)
			return
		}
		pg.transferred(tr)
		q.missing.remove(k)
		q.complete = completeUpto(q.acked, &q.missing)
		pg.completeWrites()
		pg.runKey(k)
	case a.Refused:
		pg.endTransfer(tr)
		q.backfill.pushFailed(tr)
	default:
		tr.current = tr.next
		pg.push(tr)
	}
}
