package pg

import (
	"maps"
	"slices"

	"zeph/internal/erasure"
	"zeph/pkg/store"
	"zeph/pkg/units"
	"zeph/pkg/wire"
)

// In an erasure-coded pool, the primary translates a planned write into different steps for each shard (23.4). Some
// writes must first read from the object. That read waits for earlier writes and locks the object against later ones,
// because parity that is computed from stale bytes would be wrong (23.5).

// encoding holds the data gathered so far to erasure-code a write. It is valid only for the object version in base.
type encoding struct {
	base     wire.PGVersion
	omap     *omapSize // exact size of the omap after the write; nil until it is measured
	replaced [][]byte  // see erasure.Code.Replaced; nil until the bytes are read
}

// omapSize is the number of entries in an omap, and the total length of their keys and values.
type omapSize struct{ entries, bytes uint64 }

// encode returns the write for each shard, or nil if the changes are the same for all shards. If ready is false, the
// operation has failed or must wait. If a write has to wait after it was encoded, it is encoded again later, because
// its shards are not charged to the memory limit until the write is ordered.
func (ws *writer) encode(o *object, op *operation, next *projected,
	changes []wire.Step, data []byte) (shards []erasure.Write, ready bool) {
	if !ws.isErasure() {
		return nil, true
	}
	if op.encoding == nil || op.encoding.base != o.proj.version {
		op.encoding = &encoding{base: o.proj.version}
	}
	enc := op.encoding
	if !ws.checkOmap(o, op, next, changes, data) {
		return nil, false
	}
	if !slices.ContainsFunc(changes, changesData) {
		return nil, true
	}
	if enc.replaced == nil {
		if ranges := ws.code().Replaced(o.proj.size, changes, data); len(ranges) > 0 {
			ws.readReplaced(o, op, ranges)
			return nil, false
		}
	}
	if ws.awaitTargets() || ws.awaitMemory() {
		return nil, false
	}
	shards = ws.code().Encode(o.proj.size, changes, data, enc.replaced, ws.buffer)
	for _, shard := range shards {
		if err := checkSize(o.key, shard.Steps, shard.Bulk); err != nil {
			ws.queue.endOp(op, nil, nil, err)
			return nil, false
		}
	}
	return shards, true
}

func changesData(s wire.Step) bool {
	return s.Op == wire.StepWrite || s.Op == wire.StepWriteFull || s.Op == wire.StepZero || s.Op == wire.StepTruncate
}

// buffer returns n bytes with undefined contents, which can be recycled later.
func (h *host) buffer(n int) []byte {
	if h.cfg.Buffer != nil {
		return h.cfg.Buffer(n)
	}
	return make([]byte, n)
}

// readReplaced reads the old bytes that a write overwrites in partially modified stripes, and then retries the write.
func (ws *writer) readReplaced(o *object, op *operation, ranges []erasure.Range) {
	sum := uint64(0)
	for _, r := range ranges {
		sum += r.Len()
	}
	if sum > store.MaxWrite {
		ws.queue.endOp(op, nil, nil, wire.TooLarge.Errorf("the steps change %s in partial stripes, the limit is %s",
			units.SizeText(sum), units.SizeText(store.MaxWrite)))
		return
	}
	if o.writers > 0 {
		return
	}
	o.readers++
	enc := op.encoding
	ws.queue.gather.readRanges(shardedObject{o.key, o.proj.version, o.proj.size}, ranges, func(got *gathered) {
		if got.outcome == gatherComplete {
			for i, r := range ranges {
				enc.replaced = append(enc.replaced, make([]byte, r.Len()))
				got.objects[i].Read(enc.replaced[i], r)
			}
		} else {
			o.known = false
		}
		got.release()
		o.readers--
		ws.queue.run(o)
	})
}

// checkOmap enforces the limits on the size of an omap, which keep a write small enough to be undone. It returns false
// if the operation has failed or must wait. The projected size is only an upper bound, so the omap is measured before a
// write is rejected.
func (ws *writer) checkOmap(o *object, op *operation, next *projected, changes []wire.Step, data []byte) bool {
	size, most := op.encoding.omap, store.MaxShardOmapRows(o.key)
	switch {
	case next.omapBytes <= store.MaxShardOmap && next.rows <= most:
		return true
	case size == nil:
		ws.measureOmap(o, op, changes, data)
		return false
	case size.bytes > store.MaxShardOmap:
		ws.queue.endOp(op, nil, nil, wire.TooLarge.Errorf(
			"the omap would have %d bytes, but the limit in an erasure-coded pool is %s; use a replicated pool",
			size.bytes, units.SizeText(store.MaxShardOmap)))
		return false
	case size.entries > most:
		ws.queue.endOp(op, nil, nil, wire.TooLarge.Errorf("the omap would have %d entries, but the limit in an "+
			"erasure-coded pool is %d for a name of this length; use a replicated pool", size.entries, most))
		return false
	}
	next.rows, next.omapBytes = size.entries, size.bytes
	return true
}

// measureOmap computes the size that the omap will have after a write, and then retries the write.
func (ws *writer) measureOmap(o *object, op *operation, changes []wire.Step, data []byte) {
	if o.writers > 0 {
		return
	}
	o.readers++
	k, enc, exists := o.key, op.encoding, o.proj.exists
	var t store.Txn
	addSteps(&t, k, changes, data)
	ws.read(func(r store.Reader) any {
		sizes := map[string]int{}
		for from, more := "", exists; more; {
			rows, again, err := r.Omap(k, from, "", 0)
			if err != nil {
				return err
			}
			for _, row := range rows {
				sizes[row.Key], from = len(row.Value), store.AfterRow(row.Key)
			}
			more = again
		}
		return omapSizeAfter(sizes, &t)
	}, func(res any) {
		o.readers--
		if err, failed := res.(error); !failed {
			enc.omap = new(res.(omapSize))
		} else if !ws.queue.handleReadError(k, err) && !op.done {
			ws.queue.endOp(op, nil, nil, wire.Damaged.Errorf("object %v: %v", k, err))
		}
		ws.queue.run(o)
	})
}

// omapSizeAfter returns the size of an omap after a transaction is applied to it. sizes maps each omap key to the
// length of its value.
func omapSizeAfter(sizes map[string]int, t *store.Txn) (size omapSize) {
	for _, op := range t.Ops {
		switch {
		case op.Kind == store.OpSetOmap:
			for _, row := range op.Rows {
				sizes[row.Key] = len(row.Value)
			}
		case op.Kind == store.OpDeleteOmap && op.To == store.AfterRow(op.From):
			delete(sizes, op.From)
		case op.Kind == store.OpDeleteOmap || op.Kind == store.OpRemove:
			maps.DeleteFunc(sizes, func(key string, _ int) bool {
				return key >= op.From && (op.To == "" || key < op.To)
			})
		}
	}
	for key, n := range sizes { // the order does not matter
		size.entries, size.bytes = size.entries+1, size.bytes+uint64(len(key)+n)
	}
	return size
}

// largest returns the steps and payload that take the most space on any member. For an encoded write, these belong to a
// parity shard.
func largest(shards []erasure.Write, changes []wire.Step, data []byte) ([]wire.Step, []byte) {
	if shards == nil {
		return changes, data
	}
	return shards[len(shards)-1].Steps, shards[len(shards)-1].Bulk
}

// useShards replaces a write's steps and payload with those for the primary's own shard. The client's payload has been
// copied into the shards, so it is released.
func (ws *writer) useShards(w *write, shards []erasure.Write) {
	if shards == nil {
		return
	}
	own := shards[ws.own.info.Shard-1]
	w.shards, w.sub.Steps, w.bulk = shards, own.Steps, own.Bulk
	ws.chargeShards(w)
	ws.recycle(w.op.bulk)
	w.op.bulk, w.op.encoding = nil, nil
}

// stepsFor returns the steps and payload of a member's sub-write.
func (w *write) stepsFor(q *peer) ([]wire.Step, []byte) {
	if w.shards == nil {
		return w.sub.Steps, w.bulk
	}
	return w.shards[q.shard-1].Steps, w.shards[q.shard-1].Bulk
}

// storedOnActing returns the newest version whose log entry is durable on all acting OSDs. Unlike completeOnAll, it
// ignores missing objects, because a single unfound object would otherwise prevent deletions from freeing any space
// (23.6).
func (ws *writer) storedOnActing() wire.PGVersion {
	low := ws.durableHead()
	for _, q := range ws.group.peers {
		if q.isMember() && !q.target {
			low = earlier(low, q.acked)
		}
	}
	return low
}
