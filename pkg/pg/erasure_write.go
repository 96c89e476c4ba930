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

// erasureIO is the ioBackend of an erasure-coded pool.
type erasureIO struct {
	*writer
	gather shardReads
}

// encoding holds the data gathered so far to erasure-code a write. It is valid only for the object version in base.
type encoding struct {
	base     wire.PGVersion
	omap     *omapSize // exact size of the omap after the write; nil until it is measured
	replaced [][]byte  // see erasure.Code.Replaced; nil until the bytes are read
}

// encode sets w.shards, unless the changes are the same for all shards. If the write has to wait afterward, it is
// encoded again later, because its shards are not charged to the memory limit until it is ordered.
func (ws *erasureIO) encode(w *write) outcome {
	o, op, changes, data := w.obj, w.op, w.sub.Steps, w.bulk
	if op.encoding == nil || op.encoding.base != o.proj.version {
		op.encoding = &encoding{base: o.proj.version}
	}
	if out := ws.checkOmap(w); out != undecided || !slices.ContainsFunc(changes, changesData) {
		return out
	}
	if op.encoding.replaced == nil {
		if ranges := ws.code().Replaced(o.proj.size, changes, data); len(ranges) > 0 {
			return ws.readReplaced(o, op, ranges)
		}
	}
	if ws.awaitTargets() || ws.awaitMemory() {
		return waiting
	}
	w.shards = ws.code().Encode(o.proj.size, changes, data, op.encoding.replaced, ws.buffer)
	for _, shard := range w.shards {
		if err := checkSize(o.key, shard.Steps, shard.Bulk); err != nil {
			return ws.queue.failOp(op, err)
		}
	}
	return undecided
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
func (ws *erasureIO) readReplaced(o *object, op *operation, ranges []erasure.Range) outcome {
	sum := uint64(0)
	for _, r := range ranges {
		sum += r.Len()
	}
	if sum > store.MaxWrite {
		return ws.queue.failOp(op, wire.TooLarge.Errorf("the steps change %s in partial stripes, the limit is %s",
			units.SizeText(sum), units.SizeText(store.MaxWrite)))
	}
	if o.writers > 0 {
		return waiting
	}
	o.readers++
	enc := op.encoding
	ws.gather.readRanges(shardedObject{o.key, o.proj.version, o.proj.size}, ranges, func(got *gathered) {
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
	return waiting
}

// checkOmap enforces the limits on the size of an omap, which keep a write small enough to be undone. The projected
// size is only an upper bound, so the omap is measured before a write is rejected.
func (ws *erasureIO) checkOmap(w *write) outcome {
	op, next := w.op, &w.next
	size, most := op.encoding.omap, store.MaxShardOmapRows(w.key)
	switch {
	case next.omapBytes <= store.MaxShardOmap && next.rows <= most:
		return undecided
	case size == nil:
		ws.measureOmap(w.obj, op, w.sub.Steps, w.bulk)
		return waiting
	case size.bytes > store.MaxShardOmap:
		return ws.queue.failOp(op, wire.TooLarge.Errorf(
			"the omap would have %d bytes, but the limit in an erasure-coded pool is %s; use a replicated pool",
			size.bytes, units.SizeText(store.MaxShardOmap)))
	case size.entries > most:
		return ws.queue.failOp(op, wire.TooLarge.Errorf("the omap would have %d entries, but the limit in an "+
			"erasure-coded pool is %d for a name of this length; use a replicated pool", size.entries, most))
	}
	next.rows, next.omapBytes = size.entries, size.bytes
	return undecided
}

// measureOmap computes the size that the omap will have after a write, and then retries the write.
func (ws *erasureIO) measureOmap(o *object, op *operation, changes []wire.Step, data []byte) {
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

// finalize lets a write settle the earlier ones that all acting OSDs have stored, and replaces its steps and payload
// with those for the primary's own shard. The client's payload has been copied into the shards, so it is released.
func (ws *erasureIO) finalize(w *write) {
	if w.sub.Settled = ws.mayBeSettled(); w.shards == nil {
		return
	}
	own := w.shards[ws.own.info.Shard-1]
	w.sub.Steps, w.bulk = own.Steps, own.Bulk
	ws.chargeShards(w)
	ws.recycle(w.op.bulk)
	w.op.bulk, w.op.encoding = nil, nil
}

// toleratesLack is false with only k members. The next peering then undoes the write along with all later ones, so
// those must not be acknowledged (23.21).
func (ws *erasureIO) toleratesLack() bool { return len(ws.iv.Acting) > ws.code().K }

// isPushable keeps a push from being decoded from shards that do not have the write yet.
func (ws *erasureIO) isPushable(w *write) bool {
	return ws.storedOnActing().Compare(w.sub.Version) >= 0
}
