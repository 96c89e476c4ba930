package pg

import (
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// handleScan starts a batch on the target and replies with a page of its objects.
func (rr *recoveryReplica) handleScan(s *wire.PGScan) {
	if !rr.own.info.Incomplete || s.Batch < rr.batch {
		return
	}
	reply := &wire.PGScanned{Batch: s.Batch, From: s.From}
	sendReply := func() { rr.host.send(rr.iv.Primary, wire.Data, wire.TypePGScanned, s.Round, reply, nil) }
	if rr.host.isTooFullFor(0, false) {
		reply.NoRoom = true
		sendReply()
		return
	}
	rr.startBatch(s.Batch)
	rr.host.afterDurable(func() {
		rr.own.readPage(rangeIn(rr.cfg.PG.Pool, s.From, s.To, s.End), 0, func(got page) {
			if got.err != nil {
				return // the store has failed, so the OSD is about to exit
			}
			for _, it := range got.items {
				reply.Objects = append(reply.Objects, wire.PGScanObj{
					Object: objectOf(it.Key), Version: wire.PGVersion(it.Info.Version),
					Size: it.Info.Size, Shard: it.Info.Shard,
				})
				reply.Upto = cursorAt(it.Key)
			}
			reply.More, reply.Count = got.more, got.count
			sendReply()
		})
	})
}

// startBatch records the batch number and forgets partial pushes from earlier batches. Recovery pushes are unaffected.
func (rr *recoveryReplica) startBatch(batch uint64) {
	if rr.batch == batch {
		return
	}
	rr.batch = batch
	for _, k := range sortedKeys(rr.incoming) {
		if rr.incoming[k].batch != 0 {
			rr.dropIncoming(k)
		}
	}
}

// handleCursor advances the backfill cursor. The primary sends this message only after this replica has stored the
// whole batch (H23).
func (rr *recoveryReplica) handleCursor(c *wire.PGCursor) {
	if c.Batch != rr.batch {
		return
	}
	if rr.own.info.Incomplete {
		var t store.Txn
		if c.Recount {
			t.MakePG(rr.cfg.PG, rr.own.info.PGNum)
		}
		rr.noteUnfound(&t, c.Unfound)
		rr.own.info.Cursor, rr.own.info.Incomplete = c.To, !c.Done
		if c.Done {
			rr.own.info.Cursor, rr.own.info.Damaged, rr.own.info.WholeLES = wire.Cursor{}, false, 0
			rr.own.confirm()
		}
		rr.own.putInfo(&t)
		rr.host.submit(&t, nil)
	}
	rr.host.afterDurable(func() {
		rr.host.send(rr.iv.Primary, wire.Control, wire.TypePGCursorAck, c.Round, &wire.PGCursorAck{Batch: c.Batch, To: c.To, Done: c.Done}, nil)
	})
}

// noteUnfound adds the unfound objects that a backfill batch skipped to the missing set. It must be called before the
// cursor advances.
func (rr *recoveryReplica) noteUnfound(t *store.Txn, unfound *wire.PGUnfound) {
	if unfound == nil {
		return
	}
	changed := map[store.Key]*wire.PGMissing{}
	for _, m := range unfound.Objects {
		if k := rr.host.keyOf(m.Object); isBeyondCursor(&rr.own.info, k) { // otherwise the message is a duplicate
			changed[k] = &m
			rr.dropIncoming(k)
		}
	}
	rr.own.changeMissing(t, changed)
}
