package pg

import (
	"slices"
	"time"

	"zeph/internal/core/pg/fallback"
	"zeph/internal/core/sched"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// backfill rebuilds a replica that cannot be recovered from the log. It compares all objects in store order, one batch
// at a time (10.2):
//
//	idle ─▶ choosing ─▶ draining ─▶ scanning ─▶ pushing ─▶ moving ─▶ idle …
//	        list the    wait for    list both   copy or    move the cursor,
//	        next keys   writes to   sides       delete     when the target has
//	                    the batch               objects    stored the batch
//
// From the draining step until the batch completes, writes to the batch's objects are blocked.
type backfill struct {
	*env
	own      *localReplica
	group    *group
	clients  traffic
	recovery *recovery // performs the object transfers, and owns the reservations and the pace

	batches map[osdmap.OSDID]*batch // keyed by target; created when its backfill starts
}

// batch is the current backfill batch of one target.
type batch struct {
	target        *peer
	step          backfillStep
	number        uint64
	keys          keyRange // objects in the batch, starting at the target's cursor
	ownObjects    []store.Item
	targetObjects []wire.PGScanObj
	corrupt       []store.Key      // the primary's corrupt records that last made it compare the replicas
	scanFrom      wire.Cursor      // where the next page of the target's listing starts
	haveOwn       bool             // the batch's objects on the primary have all been listed
	haveTarget    bool             // the batch's objects on the target have all been listed
	queue         []*transfer      // objects to push or delete
	unfound       []wire.PGMissing // objects that cannot be decoded, which the target records as missing
	pushes        int              // number of transfers in flight
	cost          uint64           // of the completed transfers; see sched.Batch
	failedPush    bool             // a transfer failed, so the batch must restart
	startedAt     time.Duration    // when the batch started
	lastMessage   time.Duration    // when the last message was sent
	retry         time.Duration    // the next batch does not start before this time
	objectsDone   uint64           // number of objects in completed batches
	counts        countCheck
}

// backfillStep is the stage that a batch has reached.
type backfillStep uint8

const (
	idle backfillStep = iota
	choosing
	draining
	scanning
	pushing
	rewinding // replaces pushing if the object counts differ; see backfill_count.go
	moving
)

// locks reports whether writes to an object have to wait for a batch.
func (b *batch) locks(k store.Key) bool { return b.step >= draining && b.keys.holds(k) }

// pushDone records that the target has stored a transfer's object. Transfers from abandoned batches are ignored,
// because counting them could advance the next batch's cursor too early (H23).
func (b *batch) pushDone(tr *transfer) {
	if b.step == pushing && tr.batch == b.number {
		b.pushes--
		b.cost += tr.bytes + sched.ObjectCost
	}
}

// pushFailed records a failed transfer.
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
		// Block the write until the target has acknowledged its activation, because until then the primary does not
		// know whether the target is missing the object.
		if !q.activated && !isBeyondCursor(q.info, k) {
			return true
		}
	}
	return false
}

// objectsDone returns the number of objects in a target's completed batches.
func (f *backfill) objectsDone(q *peer) uint64 {
	if b := f.batches[q.id]; b != nil {
		return b.objectsDone
	}
	return 0
}

// isNeeded reports whether any replica needs backfill and the cluster flags allow it. If a flag forbids backfill,
// isNeeded returns false so that the PG releases its reservations, which degraded PGs may be waiting for.
func (f *backfill) isNeeded() bool {
	isDue := func(q *peer) bool { return q.needsBackfill() && !f.isHeld(q) }
	return slices.ContainsFunc(f.group.members(), isDue) && !f.isHeldByFlag()
}

// proceed advances each target's backfill as far as possible. If backfill is no longer allowed, the current batch is
// abandoned, because it would otherwise block writes to its objects for as long as backfill is paused.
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

// isAllowed reports whether the cluster flags allow backfill and this OSD holds a reservation for it.
func (f *backfill) isAllowed() bool { return f.recovery.reservations.mayStart() && !f.isHeldByFlag() }

// isHeldByFlag reports whether a cluster flag forbids this PG's backfill.
func (f *backfill) isHeldByFlag() bool {
	isHeldRebalance := f.m.Has(osdmap.FlagNoRebalance) && !f.iv.isUndersized()
	return f.m.Has(osdmap.FlagNoRecover) || f.m.Has(osdmap.FlagNoBackfill) || isHeldRebalance
}

// stepBatch advances a batch to its next step if possible.
func (f *backfill) stepBatch(b *batch) {
	switch b.step {
	case idle:
		// The target's copy may be the last one of an object that the primary is missing (10.2).
		if !f.recovery.isRecovered(&f.own.missing) || !f.recovery.isRecovered(&b.target.missing) ||
			f.now.Mono < b.retry || f.recovery.pausesBackfill(b.target) {
			return
		}
		if !f.isHeld(b.target) && !f.awaitsAudit() && f.recovery.pace().mayStart() {
			f.chooseBatch(b)
		}
	case draining:
		if !f.clients.isWritingTo(b.keys) {
			f.startScan(b)
		}
	case pushing:
		f.pushBatch(b)
	case rewinding:
		f.rewind(b)
	}
}

// chooseBatch picks the next batch of objects from the local replica.
func (f *backfill) chooseBatch(b *batch) {
	b.keys = rangeIn(f.cfg.PG.Pool, b.target.info.Cursor, wire.Cursor{}, true)
	if b.keys.first {
		b.keys.from, _ = f.own.span().Bounds()
	}
	b.step = choosing
	limits := f.recovery.backend.batchLimits(b.target)
	f.own.readPage(b.keys, limits.objects, func(got page) {
		madeNoProgress := len(got.items) == 0 && got.more
		if got.err != nil || madeNoProgress {
			f.abandonBatch(b)
			return
		}
		b.keys.end = !got.more
		b.keys.to = b.keys.from
		if n := batchLength(got.items, max(1, uint64(f.pool.K)), limits.bytes); n > 0 {
			b.keys.end = b.keys.end && n == len(got.items)
			b.keys.to = got.items[n-1].Key
		}
		b.step = draining
	})
}

// batchLength returns how many of the leading items fit in one batch. The target receives 1/k of each object.
func batchLength(items []store.Item, k, bytes uint64) int {
	var sum uint64
	for i, it := range items {
		if sum += it.Info.Size / k; sum > bytes {
			return max(i, 1)
		}
	}
	return len(items)
}

// startScan lists the batch's objects on both the primary and the target.
func (f *backfill) startScan(b *batch) {
	b.step, b.startedAt, b.cost = scanning, f.now.Mono, 0
	b.number = f.group.newNumber()
	b.ownObjects, b.targetObjects, b.haveOwn, b.haveTarget, b.failedPush, b.queue, b.pushes = nil, nil, false, false, false, nil, 0
	b.scanFrom = b.target.info.Cursor
	f.requestScan(b)
	number, keys, span := b.number, b.keys, f.own.span()
	type result struct {
		listing any
		count   wire.PGCount
	}
	count := f.own.counter(keys.end)
	f.host.read(func(r store.Reader) any { return result{listWithCorruptNeighbors(r, keys, span), count(r)} }, func(res any) {
		if b.number != number || b.step != scanning {
			return
		}
		items, ok := res.(result).listing.([]store.Item)
		if !ok {
			f.abandonBatch(b)
			return
		}
		b.ownObjects, b.haveOwn, b.counts.own = items, true, res.(result).count
		f.noteCorruptRecords(b)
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
		f.recovery.reservations.backOff(b.target, 0)
		return
	}
	b.targetObjects = append(b.targetObjects, s.Objects...)
	if upto := keyAt(f.cfg.PG.Pool, s.Upto); s.More && len(b.targetObjects) >= f.settings.PageItems && b.keys.holds(upto) {
		f.host.sometimes("pg shortens a backfill batch")
		b.keys.to, b.keys.end = upto, false // the target has many objects that were deleted while it was away
	} else if s.More {
		b.scanFrom = s.Upto
		f.requestScan(b)
		return
	}
	b.haveTarget, b.counts.target = true, s.Count
	f.compareBatch(b)
}

// compareBatch queues a push for each object that differs on the target, and a deletion for each object that the target
// should not have.
func (f *backfill) compareBatch(b *batch) {
	if !b.haveOwn || !b.haveTarget {
		return
	}
	b.ownObjects = slices.DeleteFunc(b.ownObjects, func(it store.Item) bool { return !b.keys.holds(it.Key) })
	if f.recovery.backend.wouldOverwriteSource(b) {
		f.host.sometimes("pg backfill waits for recovery to read a shard")
		f.abandonBatch(b)
		return
	}
	f.passUnfound(b)
	if f.awaitsComparison() {
		f.host.sometimes("pg backfill waits for a comparison of the replicas")
		f.abandonBatch(b)
		return
	}
	theirs := map[store.Key]wire.PGVersion{}
	for _, o := range b.targetObjects {
		// A corrupt key may be all that is left of an object behind the cursor, so it stays for a scrub to find (H185).
		k := f.host.keyOf(o.Object)
		if o.Version.IsZero() && !b.keys.first && o.Object.Hash == b.keys.from.Hash && isMisnamed(k, &f.pool) {
			f.host.sometimes("pg backfill keeps a corrupt key on the target")
			continue
		}
		if o.Shard != b.target.shard { // the object is left over from another shard number, so no version matches
			o.Version = wire.PGVersion{}
		}
		theirs[k] = o.Version
	}
	for _, it := range b.ownObjects {
		v := wire.PGVersion(it.Info.Version)
		have, there := theirs[it.Key]
		delete(theirs, it.Key)
		if it.Damaged && isMisnamed(it.Key, &f.pool) {
			continue // the record's key is corrupt, so it does not name a real object
		}
		if it.Damaged || v.IsZero() {
			f.counts.corrupt++
			f.host.logWarn("pg cannot backfill a corrupt object", "object", it.Key.String())
			if !f.recovery.repairOwn(it.Key) {
				f.recovery.searchUnknownVersion(it.Key, max(have.Epoch, f.own.info.Created))
			}
			f.abandonBatch(b)
			return
		}
		if !there || have != v {
			b.queue = append(b.queue, &transfer{key: it.Key, need: v, to: b.target, batch: b.number})
		}
	}
	for _, k := range sortedKeys(theirs) {
		if f.absenceOf(k).ShowsRemovalOf(theirs[k]) {
			b.queue = append(b.queue, &transfer{key: k, need: theirs[k], to: b.target, batch: b.number, delete: true})
		}
	}
	f.recovery.pace().compared(len(b.ownObjects), len(b.queue))
	if !f.checkCounts(b) {
		return
	}
	b.step = pushing
	f.pushBatch(b)
}

// absenceOf returns the primary's testimony about an object that only the target has. The primary is up to date, so the
// object has been removed, unless the local store may have lost it.
func (f *backfill) absenceOf(k store.Key) fallback.Testimony {
	e := f.own.lastLogged(k)
	isLogged := e != nil && e.Delete
	return fallback.Testimony{
		Kind: fallback.Absent, Whole: wire.PGVersion(store.LastVersion), Faulty: !isLogged && f.group.mayHaveLostObjects(),
	}
}

// pushBatch starts transfers and, once the target has stored every object, advances the cursor. It does not wait for
// the clients' turn or a rate limit, because client writes to the batch's objects are blocked until the batch completes.
func (f *backfill) pushBatch(b *batch) {
	rec := f.recovery
	if f.holdsUpWrite(b) {
		f.shortenBatch(b)
	}
	limits := rec.backend.batchLimits(b.target)
	for len(b.queue) > 0 && !b.failedPush && len(rec.active) < limits.transfers {
		tr := b.queue[0]
		b.queue = b.queue[1:]
		b.pushes, tr.startedAt = b.pushes+1, f.now.Mono
		tr.partBytes = limits.partBytes
		rec.addTransfer(tr)
		rec.push(tr)
	}
	switch {
	case b.pushes > 0:
	case b.failedPush:
		f.abandonBatch(b)
	case len(b.queue) == 0:
		// Once its backfill is complete, the target may join the acting set. It must therefore have every acknowledged
		// write before the last batch completes (H61).
		b.target.finishing = b.keys.end
		if b.keys.end && rec.writes.isLagging(b.target) {
			return
		}
		b.step = moving
		f.requestCursorMove(b)
	}
}

// holdsUpWrite reports whether a write is waiting for a batch that has yet to start some of its transfers, and that is
// slow because large parts are queueing for the disks or links.
func (f *backfill) holdsUpWrite(b *batch) bool {
	isSlow := f.now.Mono > b.startedAt+f.settings.Repeat && f.cfg.Parts.isBusy(f.now.Mono)
	return isSlow && len(b.queue) > 0 && f.clients.isQueuedIn(b.keys)
}

// shortenBatch ends a batch before the first object whose push has not started, and leaves the rest to the next batch
// (10.2). Writes to the rest proceed at once, and the others wait only for the transfers in flight.
func (f *backfill) shortenBatch(b *batch) {
	next := b.queue[0] // pushes come first, in store order
	n := slices.IndexFunc(b.ownObjects, func(it store.Item) bool { return it.Key == next.key })
	if n <= 0 { // only deletions are left, or the batch would be empty
		return
	}
	b.ownObjects = b.ownObjects[:n]
	b.keys.to, b.keys.end = b.ownObjects[n-1].Key, false
	b.queue = slices.DeleteFunc(b.queue, func(tr *transfer) bool { return !b.keys.holds(tr.key) })
	b.unfound = slices.DeleteFunc(b.unfound, func(m wire.PGMissing) bool { return !b.keys.holds(f.host.keyOf(m.Object)) })
	f.clients.runAll()
}

// requestCursorMove tells the target to advance its cursor, now that it has every object in the batch.
func (f *backfill) requestCursorMove(b *batch) {
	b.lastMessage = f.now.Mono
	cursor := &wire.PGCursor{Batch: b.number, To: cursorAt(b.keys.to), Done: b.keys.end}
	if b.counts.rewinds {
		cursor.Done, cursor.Recount = false, true
	}
	if len(b.unfound) > 0 {
		cursor.Unfound = &wire.PGUnfound{Objects: b.unfound}
	}
	f.group.sendTo(b.target.id, wire.Control, wire.TypePGCursor, cursor, nil)
}

// abandonBatch aborts a batch. A new batch starts from the same cursor after a short delay.
func (f *backfill) abandonBatch(b *batch) {
	for _, tr := range slices.Clone(f.recovery.active) {
		if tr.to == b.target && tr.batch != 0 {
			f.recovery.endTransfer(tr)
		}
	}
	b.step, b.queue, b.pushes = idle, nil, 0
	b.retry = f.now.Mono + f.settings.Repeat
	f.clients.runAll()
}

// handleCursorAck completes a batch and reports whether the acknowledgement was expected. Once a batch is complete, the
// target applies all writes to the objects in it.
func (f *backfill) handleCursorAck(from osdmap.OSDID, a *wire.PGCursorAck) bool {
	b := f.batches[from]
	if b == nil || b.step != moving || b.number != a.Batch {
		return false
	}
	info := *b.target.info
	info.Cursor, info.Incomplete, info.Damaged = a.To, !a.Done, info.Damaged && !a.Done
	b.target.info = &info
	for _, m := range b.unfound {
		b.target.missing.set(f.host.keyOf(m.Object), m)
		info.Held = info.Settled // what it reported at activation did not account for this object
	}
	b.step = idle
	b.objectsDone += uint64(len(b.ownObjects))
	f.recovery.pace().batchDone(len(b.ownObjects), b.startedAt)
	now := f.now.Mono
	f.cfg.Sched.NoteBatch(from, sched.Batch{Cost: b.cost, Took: now - b.startedAt, Commit: now - b.lastMessage})
	if b.counts.rewinds {
		f.rewound(b)
	}
	if a.Done {
		f.host.logInfo("pg backfilled", "osd", from)
		f.recovery.reservations.releaseAt(b.target)
	}
	f.clients.runAll()
	return true
}

// tick resends unanswered messages.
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

// passUnfound removes the unfound objects from a batch's listings, and notes them for the target. The primary may have
// no copy of such an object, so comparing the listings would delete the target's copy.
func (f *backfill) passUnfound(b *batch) {
	b.unfound = nil
	if !f.recovery.backend.passesUnfound() {
		return
	}
	passed := map[store.Key]wire.PGVersion{}
	for _, k := range f.own.missing.keys {
		passed[k] = f.own.missing.need[k].Need
	}
	for _, k := range f.recovery.unfoundKeys() {
		passed[k] = f.recovery.unfound[k].need
	}
	for _, k := range sortedKeys(passed) {
		if b.keys.holds(k) {
			f.host.sometimes("pg backfill passes an unfound object")
			b.unfound = append(b.unfound, f.recovery.backend.asMissing(k, passed[k]))
		}
	}
	isPassed := func(k store.Key) bool { return !passed[k].IsZero() }
	b.ownObjects = slices.DeleteFunc(b.ownObjects, func(it store.Item) bool { return isPassed(it.Key) })
	b.targetObjects = slices.DeleteFunc(b.targetObjects, func(o wire.PGScanObj) bool {
		return isPassed(f.host.keyOf(o.Object))
	})
}
