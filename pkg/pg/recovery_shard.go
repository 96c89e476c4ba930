package pg

import (
	"slices"

	"zeph/internal/erasure"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// In an erasure-coded pool, pulls and pushes take the attributes and omap from one replica, as usual. The primary adds
// the data, which it copies or decodes from the other shards (23.15). Each part carries the next range of the
// receiver's shard and the next page of the omap.

// partReader returns a function that reads a part of an object. For a shard, it leaves out the data.
func (h *host) partReader(k store.Key, need wire.PGVersion, at part) func(store.Reader) any {
	if h.isErasure() {
		return func(r store.Reader) any { return readMetadata(r, k, need, at) }
	}
	max := h.settings.PushBytes
	return func(r store.Reader) any { return readPart(r, k, need, at, max) }
}

// readMetadata is like readPart, but reads no data.
func readMetadata(r store.Reader, k store.Key, need wire.PGVersion, at part) *partRead {
	got := &partRead{offset: at.offset, next: part{at.number + 1, at.offset, at.row}}
	rows, more, rowsErr := readRows(r, k, at.row)
	attrs, info, err := r.Attrs(k) // last, so that the version check covers the omap too
	if got.check(info, err, need); got.absent || got.damaged {
		return got
	}
	if rowsErr != nil {
		return &partRead{damaged: true}
	}
	for _, a := range attrs {
		if at.number == 0 {
			got.attrs = append(got.attrs, wire.Pair{Name: a.Name, Value: a.Value})
		}
	}
	got.addRows(rows, more)
	return got
}

// doubtfulPartBytes is the part size for pushing an object whose last write may still be undone. It is as large as a
// message allows, because a replica of release 0.3 can undo only a single-part push (23.19).
const doubtfulPartBytes = store.MaxWrite - 2*store.MaxPageBytes

// withData fetches the data for the part whose metadata is in p, and passes it to the callback. In a replicated pool,
// the data is already in bulk.
func (rec *recovery) withData(tr *transfer, p *wire.PGPush, bulk []byte, then func(data []byte)) {
	if !rec.isErasure() || p.Absent || p.Damaged {
		then(bulk)
		return
	}
	code, shard := rec.code(), rec.own.info.Shard
	if tr.to != nil {
		shard = tr.to.shard
	}
	if tr.partBytes == 0 { // fixed for the transfer, because a part must be the same when it is sent again
		tr.partBytes = rec.settings.PushBytes / code.K
		if rec.group.inDoubt && !rec.own.isSettled(tr.need) {
			tr.partBytes = doubtfulPartBytes
		}
	}
	columns := erasure.Range{From: p.Offset, To: p.Offset + wholeBlocks(p.Offset, tr.partBytes)}
	columns = code.Clip(columns, int(shard), p.Size)
	p.Last = p.Last && columns.To >= code.Length(int(shard), p.Size)
	rec.gather.readShard(shardedObject{tr.key, tr.need, p.Size}, shard, columns, func(got *gathered) {
		defer got.release()
		switch {
		case !slices.Contains(rec.active, tr): // the transfer's backfill batch was abandoned in the meantime
		case got.outcome == gatherComplete:
			data := make([]byte, columns.Len())
			got.objects[0].ReadShard(data, int(shard), columns)
			then(data)
		case got.outcome == gatherOutdated && tr.to != nil:
			rec.cannotPush(tr, &partRead{damaged: true})
		default:
			rec.endTransfer(tr)
			rec.markUndecodable(tr.key, tr.need, got.corrupt)
			if tr.batch != 0 {
				rec.backfill.batches[tr.to.id].pushUnfound(tr)
			}
		}
	})
}

// isDecodable reports whether all of an object's data has been read from its shards, and otherwise starts reading it.
// If that fails, the object becomes unfound.
func (rec *recovery) isDecodable(k store.Key) bool {
	if done, started := rec.decoded[k]; started || rec.isUnfound(k) {
		return done
	}
	if rec.decoded == nil {
		rec.decoded = map[store.Key]bool{}
	}
	rec.decoded[k] = false
	rec.read(func(r store.Reader) any { return statShard(r, k) }, func(res any) {
		own := res.(storedShard) // without a record, the size is 0 and there is nothing to read
		rec.decodeFrom(shardedObject{k, wire.PGVersion(own.Version), own.Size}, 0)
	})
	return false
}

// decodeFrom reads an object from an offset to its end, one part at a time.
func (rec *recovery) decodeFrom(o shardedObject, offset uint64) {
	if offset == o.size {
		rec.decoded[o.key] = true
		return
	}
	end := min(o.size, offset+wholeBlocks(offset, rec.settings.PushBytes))
	rec.gather.readRanges(o, []erasure.Range{{From: offset, To: end}}, func(got *gathered) {
		if got.release(); got.outcome == gatherUndecodable {
			delete(rec.decoded, o.key) // so that it is tried again if another replica appears
		} else {
			rec.decodeFrom(o, end)
		}
	})
}

// passesUnfound reports whether backfill may skip unfound objects. Only a serving PG can give them up, so a replicated
// PG below min_size has to be backfilled first (10.2). Targets of older releases might not record them as missing.
func (rec *recovery) passesUnfound() bool {
	isOlderTarget := func(q *peer) bool { return q.target && !q.keeps }
	return rec.isErasure() || rec.iv.isBelowMinSize() && !slices.ContainsFunc(rec.group.members(), isOlderTarget)
}

// isRecovered reports whether recovery has done all it can for a replica's missing objects. If backfill may skip them,
// unfound objects are ignored once the primary is no longer waiting for any OSD that might have them. A PG that has
// lost more than m shards can thus be backfilled to min_size, and an operator can then delete those objects (23.16).
func (rec *recovery) isRecovered(m *missing) bool {
	if len(rec.unfound) == 0 || !rec.passesUnfound() {
		return m.len() == 0
	}
	if slices.ContainsFunc(m.keys, func(k store.Key) bool { return !rec.isUnfound(k) }) {
		return false
	}
	// One corrupt object must not prevent the other objects from regaining their redundancy.
	onlyCorrupt := !slices.ContainsFunc(rec.unfoundKeys(), func(k store.Key) bool { return !rec.unfound[k].damaged })
	return onlyCorrupt || len(rec.mayHaveUnfound()) == 0
}

// hasRecoveredActing reports whether isRecovered holds for all acting OSDs.
func (rec *recovery) hasRecoveredActing() bool {
	isRecovering := func(q *peer) bool { return !q.target && !rec.isRecovered(&q.missing) }
	return rec.isRecovered(&rec.own.missing) && !slices.ContainsFunc(rec.group.members(), isRecovering)
}

// pushUnfound records that a transfer's object cannot be decoded, so the target will record it as missing.
func (b *batch) pushUnfound(tr *transfer) {
	if b.step == pushing && tr.batch == b.number {
		b.pushes--
		b.unfound = append(b.unfound, *damagedHere(tr.key, tr.need))
	}
}

// wouldOverwriteSource reports whether a batch would replace a copy that recovery may still need. In a replicated pool,
// that is so if an object has gone missing on the primary since the batch was chosen (10.2).
//
// A renumbered target keeps the shards of its old number until backfill replaces them. While an acting member is
// missing an object, the target's old shard may be one of only k that exist (23.2).
func (f *backfill) wouldOverwriteSource(b *batch) bool {
	if !f.isErasure() {
		return !f.recovery.isRecovered(&f.own.missing)
	}
	return slices.ContainsFunc(b.targetObjects, func(o wire.PGScanObj) bool {
		isMissing := func(q *peer) bool { return !q.target && q.missing.has(f.keyOf(o.Object)) }
		return o.Shard != b.target.shard && slices.ContainsFunc(f.group.members(), isMissing)
	})
}

// passUnfound removes the unfound objects from a batch's listings, and notes them for the target. The primary may have
// no copy of such an object, so comparing the listings would delete the target's copy.
func (f *backfill) passUnfound(b *batch) {
	b.unfound = nil
	if !f.recovery.passesUnfound() {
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
			f.sometimes("pg backfill passes an unfound object")
			m := wire.PGMissing{Object: objectOf(k), Need: passed[k]}
			if f.isErasure() { // the target's shard may have the right version, and must be overwritten in place
				m = *damagedHere(k, passed[k])
			}
			b.unfound = append(b.unfound, m)
		}
	}
	isPassed := func(k store.Key) bool { return !passed[k].IsZero() }
	b.ownObjects = slices.DeleteFunc(b.ownObjects, func(it store.Item) bool { return isPassed(it.Key) })
	b.targetObjects = slices.DeleteFunc(b.targetObjects, func(o wire.PGScanObj) bool {
		return isPassed(f.keyOf(o.Object))
	})
}

// noteUnfound adds the unfound objects that a backfill batch skipped to the missing set. It must be called before the
// cursor advances.
func (rr *recoveryReplica) noteUnfound(t *store.Txn, unfound *wire.PGUnfound) {
	if unfound == nil {
		return
	}
	changed := map[store.Key]*wire.PGMissing{}
	for i, m := range unfound.Objects {
		if k := rr.keyOf(m.Object); isBeyondCursor(&rr.own.info, k) { // otherwise the message is a duplicate
			changed[k] = &unfound.Objects[i]
			rr.dropIncoming(k)
		}
	}
	rr.own.changeMissing(t, changed)
}
