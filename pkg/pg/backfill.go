package pg

import (
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// backfill fills a copy that cannot be recovered by log. It compares all objects in the store's order, batch by batch (10.2):
//
//	idle ─▶ choosing ─▶ draining ─▶ scanning ─▶ pushing ─▶ moving ─▶ idle …
//	        list the    wait for    list both   copy or    move the cursor,
//	        next keys   writes to   sides       delete     when the target has
//	                    the batch               objects    stored the batch
//
// Writes to the batch wait from draining on.
type backfill struct {
	step          backfillStep
	batch         uint64    // number of the batch
	from          store.Key // the cursor: the batch begins after this key
	to            store.Key // last key of the batch
	end           bool      // the batch ends with the PG
	ownObjects    []store.Item
	targetObjects []wire.PGScanObj
	scanFrom      wire.Cursor   // where the next page of the target's list begins
	haveOwn       bool          // ownObjects is complete
	haveTarget    bool          // targetObjects is complete
	queue         []*transfer   // objects that have to be pushed or deleted
	pushes        int           // transfers that are under way
	pushed        uint64        // bytes of the objects that the target has stored
	failedPush    bool          // a transfer has failed, so the batch starts again
	began         time.Duration // when the batch began
	lastMessage   time.Duration // when the last message was sent
	retry         time.Duration // earliest time of the next batch
	objectsDone   uint64        // number of objects in the finished batches
}

// backfillStep is the progress of a batch.
type backfillStep uint8

const (
	idle backfillStep = iota
	choosing
	draining
	scanning
	pushing
	moving
)

// locks reports whether writes to an object have to wait for the batch.
func (b *backfill) locks(k store.Key) bool { return b != nil && b.step >= draining && b.holds(k) }

// holds reports whether an object belongs to the batch.
func (b *backfill) holds(k store.Key) bool {
	return k.Compare(b.from) > 0 && (b.end || k.Compare(b.to) <= 0)
}

// pushDone counts a transfer whose object is stored on the target. Transfers of abandoned batches do not count: otherwise the
// cursor of the next batch could move too early (H23).
func (b *backfill) pushDone(tr *transfer) {
	if b.step == pushing && tr.batch == b.batch {
		b.pushes--
		b.pushed += tr.bytes
	}
}

// pushFailed counts a transfer that has failed.
func (b *backfill) pushFailed(tr *transfer) {
	if b.step == pushing && tr.batch == b.batch {
		b.pushes--
		b.failedPush = true
	}
}

// backfilling reports whether a copy has to be filled.
func (pg *PG) backfilling() bool {
	return slices.ContainsFunc(pg.pri.group.members(), func(q *peer) bool { return q.target && q.activated && q.info.Incomplete })
}

// continueBackfill continues the backfill of each target as far as possible. It abandons a batch that must not continue: the
// interruption may last long, and writes to the objects of the batch would have to wait.
func (pg *PG) continueBackfill() {
	may := pg.mayBackfill()
	for _, q := range pg.pri.group.members() {
		if !q.target || !q.activated || !q.info.Incomplete {
			continue
		}
		if q.backfill == nil {
			q.backfill = &backfill{}
		}
		switch b := q.backfill; {
		case may && pg.pri.recovery.reservations.isGrantedBy(q):
			pg.stepBackfill(q, b)
		case b.step > choosing && b.step < moving:
			pg.abandonBatch(q, b)
		}
	}
}

// mayBackfill reports whether the flags of the cluster allow backfill, and this OSD has a reservation for it.
func (pg *PG) mayBackfill() bool {
	return pg.pri.recovery.reservations.mayStart() && !pg.m.Has(osdmap.FlagNoRecover) && !pg.m.Has(osdmap.FlagNoBackfill) &&
		!(pg.m.Has(osdmap.FlagNoRebalance) && !pg.iv.isUndersized())
}

// stepBackfill continues a batch.
func (pg *PG) stepBackfill(q *peer, b *backfill) {
	switch b.step {
	case idle:
		if pg.own.missing.len() > 0 || q.missing.len() > 0 || pg.now.Mono < b.retry {
			return
		}
		if pg.refillBudget(); pg.hasBudget() {
			pg.chooseBatch(q, b)
		}
	case draining:
		if pg.drained(b) {
			pg.startScan(q, b)
		}
	case pushing:
		pg.pushBatch(q, b)
	}
}

// chooseBatch chooses the next objects on this copy.
func (pg *PG) chooseBatch(q *peer, b *backfill) {
	from, to := pg.own.span().Bounds()
	b.from = from
	if q.info.Cursor != (wire.Cursor{}) {
		b.from = keyAt(pg.cfg.PG.Pool, q.info.Cursor)
		from = b.from.Next()
	}
	b.step = choosing
	n := pg.settings.Batch
	type page struct {
		items []store.Item
		more  bool
		err   error
	}
	pg.read(func(r store.Reader) any {
		items, more, err := r.List(from, to, n)
		return page{items, more, err}
	}, func(res any) {
		got := res.(page)
		if got.err != nil || len(got.items) == 0 && got.more {
			pg.abandonBatch(q, b)
			return
		}
		b.end = !got.more
		b.to = b.from
		if n := batchLength(got.items); n > 0 {
			b.end = b.end && n == len(got.items)
			b.to = got.items[n-1].Key
		}
		b.step = draining
	})
}

// batchBytes limits the size of a batch, because writes to its objects wait. A longer object is a batch of its own.
const batchBytes = 4 << 20

// batchLength returns how many of the next objects belong to a batch.
func batchLength(items []store.Item) int {
	var sum uint64
	for i, it := range items {
		if sum += it.Info.Size; sum > batchBytes {
			return max(i, 1)
		}
	}
	return len(items)
}

// drained reports whether all members have stored all writes to objects of the batch.
func (pg *PG) drained(b *backfill) bool {
	return !slices.ContainsFunc(pg.pri.writes.inFlight, func(w *write) bool { return b.holds(w.key) })
}

// startScan lists the objects of the batch on both sides.
func (pg *PG) startScan(q *peer, b *backfill) {
	b.step, b.began = scanning, pg.now.Mono
	b.batch = pg.pri.group.newNumber()
	b.ownObjects, b.targetObjects, b.haveOwn, b.haveTarget, b.failedPush, b.queue, b.pushes, b.pushed = nil, nil, false, false, false, nil, 0, 0
	b.scanFrom = q.info.Cursor
	pg.requestScan(q, b)
	from, to := b.bounds(pg.own.span())
	batch := b.batch
	pg.read(func(r store.Reader) any { return listAll(r, from, to) }, func(res any) {
		if b.batch != batch || b.step != scanning {
			return
		}
		items, ok := res.([]store.Item)
		if !ok {
			pg.abandonBatch(q, b)
			return
		}
		b.ownObjects, b.haveOwn = items, true
		pg.compareBatch(q, b)
	})
}

// bounds returns the first key of the batch, and the first key after it.
func (b *backfill) bounds(span store.Span) (from, to store.Key) {
	from, to = span.Bounds()
	if b.from.Compare(from) > 0 {
		from = b.from.Next()
	}
	if !b.end {
		to = b.to.Next()
	}
	return from, to
}

// requestScan requests the next page of the target's objects.
func (pg *PG) requestScan(q *peer, b *backfill) {
	b.lastMessage = pg.now.Mono
	pg.pri.group.sendTo(q.id, wire.Control, wire.TypePGScan, &wire.PGScan{
		Batch: b.batch, From: b.scanFrom, To: cursorAt(b.to), End: b.end,
	}, nil)
}

// handleScanned receives a page of the target's objects.
func (pg *PG) handleScanned(r core.Received, s *wire.PGScanned) {
	id, _ := pg.osdOf(r.From)
	if pg.pri == nil || s.Round != pg.pri.group.round {
		return
	}
	q := pg.pri.group.peerOf(id)
	if q == nil || q.backfill == nil || q.backfill.step != scanning || q.backfill.batch != s.Batch || s.From != q.backfill.scanFrom || q.backfill.haveTarget {
		return
	}
	b := q.backfill
	if s.NoRoom {
		pg.abandonBatch(q, b)
		pg.pri.recovery.reservations.backOff(q)
		return
	}
	b.targetObjects = append(b.targetObjects, s.Objects...)
	if s.More {
		b.scanFrom = s.Upto
		pg.requestScan(q, b)
		return
	}
	b.haveTarget = true
	pg.compareBatch(q, b)
}

// compareBatch queues the objects that differ on the target, and those that it should not have.
func (pg *PG) compareBatch(q *peer, b *backfill) {
	if !b.haveOwn || !b.haveTarget {
		return
	}
	theirs := map[store.Key]wire.PGVersion{}
	for _, o := range b.targetObjects {
		theirs[pg.keyOf(o.Object)] = o.Version
	}
	for _, it := range b.ownObjects {
		v := wire.PGVersion(it.Info.Version)
		have, there := theirs[it.Key]
		delete(theirs, it.Key)
		if it.Damaged && isMisnamed(it.Key, &pg.pool) {
			continue // this is the damaged record of another object
		}
		if it.Damaged || v.IsZero() {
			pg.counts.damaged++
			pg.logWarn("pg cannot backfill a damaged object", "object", it.Key.String())
			pg.repairOwn(it.Key)
			pg.abandonBatch(q, b)
			return
		}
		if !there || have != v {
			b.queue = append(b.queue, &transfer{key: it.Key, need: v, to: q, batch: b.batch})
		}
	}
	for _, k := range sortedKeys(theirs) {
		if pg.own.lastLogged(k) == nil && pg.pri.group.mayHaveLostObjects() {
			continue // this store may have lost it
		}
		b.queue = append(b.queue, &transfer{key: k, need: theirs[k], to: q, batch: b.batch, delete: true})
	}
	b.step = pushing
	pg.pushBatch(q, b)
}

// pushBatch starts transfers. It does not wait for the budget, because writes wait for the batch. When the target has stored all
// objects, it moves the cursor.
func (pg *PG) pushBatch(q *peer, b *backfill) {
	r := &pg.pri.recovery
	for len(b.queue) > 0 && !b.failedPush && len(r.active) < 2*pg.settings.RecoveryOps {
		tr := b.queue[0]
		b.queue = b.queue[1:]
		b.pushes++
		r.active = append(r.active, tr)
		pg.push(tr)
	}
	switch {
	case b.pushes > 0:
	case b.failedPush:
		pg.abandonBatch(q, b)
	case len(b.queue) == 0:
		b.step = moving
		pg.requestCursorMove(q, b)
	}
}

// requestCursorMove asks the target to move the cursor, because it has all objects of the batch.
func (pg *PG) requestCursorMove(q *peer, b *backfill) {
	b.lastMessage = pg.now.Mono
	pg.pri.group.sendTo(q.id, wire.Control, wire.TypePGCursor, &wire.PGCursor{Batch: b.batch, To: cursorAt(b.to), Done: b.end}, nil)
}

// abandonBatch ends a batch before it is complete. A new batch starts at the same cursor a moment later.
func (pg *PG) abandonBatch(q *peer, b *backfill) {
	pg.pri.recovery.active = slices.DeleteFunc(pg.pri.recovery.active, func(tr *transfer) bool { return tr.to == q && tr.batch != 0 })
	b.step, b.queue, b.pushes = idle, nil, 0
	b.retry = pg.now.Mono + pg.settings.Repeat
	pg.runAll()
}

// handleCursorAck ends a batch. From now on the target gets all writes to its objects.
func (pg *PG) handleCursorAck(r core.Received, a *wire.PGCursorAck) {
	id, _ := pg.osdOf(r.From)
	if pg.pri == nil || a.Round != pg.pri.group.round {
		return
	}
	q := pg.pri.group.peerOf(id)
	if q == nil || q.backfill == nil || q.backfill.step != moving || q.backfill.batch != a.Batch {
		return
	}
	info := *q.info
	info.Cursor, info.Incomplete, info.Damaged = a.To, !a.Done, info.Damaged && !a.Done
	q.info = &info
	q.backfill.step = idle
	q.backfill.objectsDone += uint64(len(q.backfill.ownObjects))
	pg.copied(q.backfill.pushed, q.backfill.began)
	if a.Done {
		pg.logInfo("pg backfilled", "osd", q.id)
		pg.pri.recovery.reservations.releaseAt(q)
	}
	pg.runAll()
	pg.advance()
}

// tickBackfill repeats messages that have no answer.
func (pg *PG) tickBackfill() {
	for _, q := range pg.pri.group.members() {
		b := q.backfill
		if b == nil || pg.now.Mono < b.lastMessage+2*pg.settings.Repeat {
			continue
		}
		switch {
		case b.step == scanning && !b.haveTarget:
			pg.requestScan(q, b)
		case b.step == moving:
			pg.requestCursorMove(q, b)
		}
	}
}

// ---- The target

// handleScan begins a batch on the target, and sends a page of its objects.
func (pg *PG) handleScan(r core.Received, s *wire.PGScan) {
	id, _ := pg.osdOf(r.From)
	if pg.rep == nil || !pg.rep.activated || id != pg.iv.Primary || s.Round != pg.rep.round || !pg.own.info.Incomplete || s.Batch < pg.rep.batch {
		return
	}
	reply := &wire.PGScanned{Batch: s.Batch, From: s.From}
	sendReply := func() { pg.send(id, wire.Data, wire.TypePGScanned, s.Round, reply, nil) }
	if pg.isTooFullFor(0) {
		reply.NoRoom = true
		sendReply()
		return
	}
	pg.rep.beginBatch(s.Batch)
	from, to := pg.own.span().Bounds()
	if s.From != (wire.Cursor{}) {
		from = keyAt(pg.cfg.PG.Pool, s.From).Next()
	}
	if !s.End {
		to = keyAt(pg.cfg.PG.Pool, s.To).Next()
	}
	type page struct {
		items []store.Item
		more  bool
		err   error
	}
	pg.afterDurable(func() {
		pg.read(func(r store.Reader) any {
			items, more, err := r.List(from, to, 0)
			return page{items, more, err}
		}, func(res any) {
			got := res.(page)
			if got.err != nil {
				return // the store has failed, and the run will end
			}
			for _, it := range got.items {
				reply.Objects = append(reply.Objects, wire.PGScanObj{Object: objectOf(it.Key), Version: wire.PGVersion(it.Info.Version), Size: it.Info.Size})
				reply.Upto = cursorAt(it.Key)
			}
			reply.More = got.more
			sendReply()
		})
	})
}

// beginBatch notes the number of a batch, and drops incomplete objects of earlier batches. It keeps those of recovery.
func (r *replica) beginBatch(batch uint64) {
	if r.batch == batch {
		return
	}
	r.batch = batch
	for k, in := range r.incoming {
		if in.batch != 0 {
			delete(r.incoming, k)
		}
	}
}

// handleCursor moves the cursor. The primary sends this after the batch was stored here (H23).
func (pg *PG) handleCursor(r core.Received, c *wire.PGCursor) {
	id, _ := pg.osdOf(r.From)
	if pg.rep == nil || !pg.rep.activated || id != pg.iv.Primary || c.Round != pg.rep.round || c.Batch != pg.rep.batch {
		return
	}
	if pg.own.info.Incomplete {
		pg.own.info.Cursor, pg.own.info.Incomplete = c.To, !c.Done
		if c.Done {
			pg.own.info.Cursor, pg.own.info.Damaged = wire.Cursor{}, false
		}
		var t store.Txn
		pg.own.putInfo(&t)
		pg.submit(&t, nil)
	}
	pg.afterDurable(func() {
		pg.send(id, wire.Control, wire.TypePGCursorAck, c.Round, &wire.PGCursorAck{Batch: c.Batch, To: c.To, Done: c.Done}, nil)
	})
}
