package pg

import (
	"slices"
	"time"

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
	*host
	own      *localCopy
	group    *group
	clients  traffic
	recovery *recovery // carries out the transfers, and has the reservations and the pace

	batches map[osdmap.OSDID]*batch // by target, from the beginning of its backfill on
}

// batch is the present batch of one target.
type batch struct {
	target        *peer
	step          backfillStep
	number        uint64
	keys          keyRange // objects of the batch; they begin at the target's cursor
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

// locks reports whether writes to an object have to wait for a batch.
func (b *batch) locks(k store.Key) bool { return b.step >= draining && b.keys.holds(k) }

// pushDone counts a transfer whose object is stored on the target. Transfers of abandoned batches do not count: otherwise the
// cursor of the next batch could move too early (H23).
func (b *batch) pushDone(tr *transfer) {
	if b.step == pushing && tr.batch == b.number {
		b.pushes--
		b.pushed += tr.bytes
	}
}

// pushFailed counts a transfer that has failed.
func (b *batch) pushFailed(tr *transfer) {
	if b.step == pushing && tr.batch == b.number {
		b.pushes--
		b.failedPush = true
	}
}

// locks reports whether writes to an object have to wait for backfill.
func (f *backfill) locks(k store.Key) bool {
	for _, q := range f.group.members() {
		if !q.target {
			continue
		}
		if b := f.batches[q.id]; b != nil && b.locks(k) {
			return true
		}
		if !q.activated && !isBeyondCursor(q.info, k) { // its activation may show that it lacks the object
			return true
		}
	}
	return false
}

// objectsDone returns the number of objects in the finished batches of a target.
func (f *backfill) objectsDone(q *peer) uint64 {
	if b := f.batches[q.id]; b != nil {
		return b.objectsDone
	}
	return 0
}

// isNeeded reports whether a copy has to be filled.
func (f *backfill) isNeeded() bool {
	return slices.ContainsFunc(f.group.members(), (*peer).needsBackfill)
}

// proceed continues the backfill of each target as far as possible. It abandons a batch that must not continue: the
// interruption may last long, and writes to the objects of the batch would have to wait.
func (f *backfill) proceed() {
	may := f.isAllowed()
	for _, q := range f.group.members() {
		if !q.needsBackfill() {
			continue
		}
		if f.batches == nil {
			f.batches = map[osdmap.OSDID]*batch{}
		}
		if f.batches[q.id] == nil {
			f.batches[q.id] = &batch{target: q}
		}
		switch b := f.batches[q.id]; {
		case may && f.recovery.reservations.isGrantedBy(q):
			f.stepBatch(b)
		case b.step > choosing && b.step < moving:
			f.abandonBatch(b)
		}
	}
}

// isAllowed reports whether the flags of the cluster allow backfill, and this OSD has a reservation for it.
func (f *backfill) isAllowed() bool {
	return f.recovery.reservations.mayStart() && !f.m.Has(osdmap.FlagNoRecover) && !f.m.Has(osdmap.FlagNoBackfill) &&
		!(f.m.Has(osdmap.FlagNoRebalance) && !f.iv.isUndersized())
}

// stepBatch continues a batch.
func (f *backfill) stepBatch(b *batch) {
	switch b.step {
	case idle:
		if f.own.missing.len() > 0 || b.target.missing.len() > 0 || f.now.Mono < b.retry {
			return
		}
		if f.recovery.pace.refill(); f.recovery.pace.hasBudget() {
			f.chooseBatch(b)
		}
	case draining:
		if !f.clients.isWritingTo(b.keys) {
			f.startScan(b)
		}
	case pushing:
		f.pushBatch(b)
	}
}

// chooseBatch chooses the next objects on this copy.
func (f *backfill) chooseBatch(b *batch) {
	b.keys = rangeIn(f.cfg.PG.Pool, b.target.info.Cursor, wire.Cursor{}, true)
	if b.keys.first {
		b.keys.from, _ = f.own.span().Bounds()
	}
	b.step = choosing
	f.own.readPage(b.keys, f.settings.Batch, func(got page) {
		if got.err != nil || len(got.items) == 0 && got.more {
			f.abandonBatch(b)
			return
		}
		b.keys.end = !got.more
		b.keys.to = b.keys.from
		if n := batchLength(got.items); n > 0 {
			b.keys.end = b.keys.end && n == len(got.items)
			b.keys.to = got.items[n-1].Key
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

// startScan lists the objects of the batch on both sides.
func (f *backfill) startScan(b *batch) {
	b.step, b.began = scanning, f.now.Mono
	b.number = f.group.newNumber()
	b.ownObjects, b.targetObjects, b.haveOwn, b.haveTarget, b.failedPush, b.queue, b.pushes, b.pushed = nil, nil, false, false, false, nil, 0, 0
	b.scanFrom = b.target.info.Cursor
	f.requestScan(b)
	from, to := b.keys.bounds(f.own.span())
	number := b.number
	f.read(func(r store.Reader) any { return listAll(r, from, to) }, func(res any) {
		if b.number != number || b.step != scanning {
			return
		}
		items, ok := res.([]store.Item)
		if !ok {
			f.abandonBatch(b)
			return
		}
		b.ownObjects, b.haveOwn = items, true
		f.compareBatch(b)
	})
}

// requestScan requests the next page of the target's objects.
func (f *backfill) requestScan(b *batch) {
	b.lastMessage = f.now.Mono
	f.group.sendTo(b.target.id, wire.Control, wire.TypePGScan, &wire.PGScan{
		Batch: b.number, From: b.scanFrom, To: cursorAt(b.keys.to), End: b.keys.end,
	}, nil)
}

// handleScanned receives a page of the target's objects.
func (f *backfill) handleScanned(from osdmap.OSDID, s *wire.PGScanned) {
	b := f.batches[from]
	if b == nil || b.step != scanning || b.number != s.Batch || s.From != b.scanFrom || b.haveTarget {
		return
	}
	if s.NoRoom {
		f.abandonBatch(b)
		f.recovery.reservations.backOff(b.target)
		return
	}
	b.targetObjects = append(b.targetObjects, s.Objects...)
	if s.More {
		b.scanFrom = s.Upto
		f.requestScan(b)
		return
	}
	b.haveTarget = true
	f.compareBatch(b)
}

// compareBatch queues the objects that differ on the target, and those that it should not have.
func (f *backfill) compareBatch(b *batch) {
	if !b.haveOwn || !b.haveTarget {
		return
	}
	theirs := map[store.Key]wire.PGVersion{}
	for _, o := range b.targetObjects {
		theirs[f.keyOf(o.Object)] = o.Version
	}
	for _, it := range b.ownObjects {
		v := wire.PGVersion(it.Info.Version)
		have, there := theirs[it.Key]
		delete(theirs, it.Key)
		if it.Damaged && isMisnamed(it.Key, &f.pool) {
			continue // this is the damaged record of another object
		}
		if it.Damaged || v.IsZero() {
			f.counts.damaged++
			f.logWarn("pg cannot backfill a damaged object", "object", it.Key.String())
			f.recovery.repairOwn(it.Key)
			f.abandonBatch(b)
			return
		}
		if !there || have != v {
			b.queue = append(b.queue, &transfer{key: it.Key, need: v, to: b.target, batch: b.number})
		}
	}
	for _, k := range sortedKeys(theirs) {
		if f.own.lastLogged(k) == nil && f.group.mayHaveLostObjects() {
			continue // this store may have lost it
		}
		b.queue = append(b.queue, &transfer{key: k, need: theirs[k], to: b.target, batch: b.number, delete: true})
	}
	b.step = pushing
	f.pushBatch(b)
}

// pushBatch starts transfers. It does not wait for the budget, because writes wait for the batch. When the target has stored all
// objects, it moves the cursor.
func (f *backfill) pushBatch(b *batch) {
	rec := f.recovery
	for len(b.queue) > 0 && !b.failedPush && len(rec.active) < 2*f.settings.RecoveryOps {
		tr := b.queue[0]
		b.queue = b.queue[1:]
		b.pushes++
		rec.active = append(rec.active, tr)
		rec.push(tr)
	}
	switch {
	case b.pushes > 0:
	case b.failedPush:
		f.abandonBatch(b)
	case len(b.queue) == 0:
		b.step = moving
		f.requestCursorMove(b)
	}
}

// requestCursorMove asks the target to move the cursor, because it has all objects of the batch.
func (f *backfill) requestCursorMove(b *batch) {
	b.lastMessage = f.now.Mono
	f.group.sendTo(b.target.id, wire.Control, wire.TypePGCursor, &wire.PGCursor{Batch: b.number, To: cursorAt(b.keys.to), Done: b.keys.end}, nil)
}

// abandonBatch ends a batch before it is complete. A new batch starts at the same cursor a moment later.
func (f *backfill) abandonBatch(b *batch) {
	f.recovery.active = slices.DeleteFunc(f.recovery.active, func(tr *transfer) bool { return tr.to == b.target && tr.batch != 0 })
	b.step, b.queue, b.pushes = idle, nil, 0
	b.retry = f.now.Mono + f.settings.Repeat
	f.clients.runAll()
}

// handleCursorAck ends a batch, and reports whether the answer was expected. From now on the target gets all writes to the
// objects of the batch.
func (f *backfill) handleCursorAck(from osdmap.OSDID, a *wire.PGCursorAck) bool {
	b := f.batches[from]
	if b == nil || b.step != moving || b.number != a.Batch {
		return false
	}
	info := *b.target.info
	info.Cursor, info.Incomplete, info.Damaged = a.To, !a.Done, info.Damaged && !a.Done
	b.target.info = &info
	b.step = idle
	b.objectsDone += uint64(len(b.ownObjects))
	f.recovery.pace.copied(b.pushed, b.began)
	if a.Done {
		f.logInfo("pg backfilled", "osd", from)
		f.recovery.reservations.releaseAt(b.target)
	}
	f.clients.runAll()
	return true
}

// tick repeats messages that have no answer.
func (f *backfill) tick() {
	for _, q := range f.group.members() {
		b := f.batches[q.id]
		if b == nil || f.now.Mono < b.lastMessage+2*f.settings.Repeat {
			continue
		}
		switch {
		case b.step == scanning && !b.haveTarget:
			f.requestScan(b)
		case b.step == moving:
			f.requestCursorMove(b)
		}
	}
}
