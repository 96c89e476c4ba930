package pg

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"zeph/internal/text/units"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// An object's projected state does not include its omap's keys, so it counts every key that a write sets as new. That
// bound keeps growing while the object's queue is busy. It is good enough to accept a write, but a write is rejected
// only after its effect has been measured (7.13).

// measuredOmap is the exact size of an omap before and after a write. It is valid only for the object version in base.
type measuredOmap struct {
	base          wire.PGVersion
	before, after omapSize
}

// checkOmap is the step of startWrite that enforces the limits on the size of an omap.
func (ws *writer) checkOmap(w *write) outcome {
	op, next := w.op, &w.next
	limit, advice := ws.backend.omapLimit(w.key)
	m := op.omap
	switch {
	case next.rows <= limit.entries && next.omapBytes <= limit.bytes:
		return undecided
	case m == nil || m.base != w.obj.proj.version:
		ws.measureOmap(w)
		return waiting
	case m.after.entries > limit.entries:
		return ws.queue.failOp(op, wire.TooLarge.Errorf("the omap would have %d entries, but the limit is %d%s",
			m.after.entries, limit.entries, advice))
	case m.after.bytes > limit.bytes:
		return ws.queue.failOp(op, wire.TooLarge.Errorf("the omap would have %d bytes, but the limit is %s%s",
			m.after.bytes, units.SizeText(limit.bytes), advice))
	}
	next.rows, next.omapBytes = m.after.entries, m.after.bytes
	return undecided
}

// measureOmap sets the omap field of a write's operation once the earlier writes are stored, and then retries it.
func (ws *writer) measureOmap(w *write) {
	o, op := w.obj, w.op
	if o.writers > 0 {
		return
	}
	o.readers++
	k, base := o.key, o.proj.version
	var t store.Txn
	addSteps(&t, k, w.sub.Steps, w.bulk)
	ws.host.read(func(r store.Reader) any {
		before, after, err := omapSizes(r, k, t.Ops)
		if err != nil {
			return err
		}
		return &measuredOmap{base, before, after}
	}, func(res any) {
		o.readers--
		if err, failed := res.(error); !failed {
			op.omap = res.(*measuredOmap)
		} else if !ws.queue.handleReadError(k, err) && !op.done {
			ws.queue.endOp(op, nil, nil, wire.Damaged.Errorf("object %v: %v", k, err))
		}
		ws.queue.run(o)
	})
}

// omapSizes returns the size of an object's omap before and after some operations. It reads only the entries that they
// replace or delete. The sizes in bytes are meaningful only for a shard; see store.Info.OmapBytes. It does I/O, so it
// runs outside the state machine.
func omapSizes(r store.Reader, k store.Key, ops []store.Op) (before, after omapSize, err error) {
	info, err := r.Stat(k)
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return before, after, err
	}
	before = omapSize{info.OmapRows, info.OmapBytes}
	written, touched := omapEffect(ops)
	var gone omapSize
	if len(touched) > 0 && touched[0] == (rowRange{}) {
		gone, touched = before, nil
	}
	for _, keys := range touched {
		for more := before.entries > 0; more; {
			var rows []store.Row
			if rows, more, err = r.Omap(k, keys.from, keys.to, 0); err != nil {
				return before, after, err
			}
			for _, row := range rows {
				gone.entries, gone.bytes = gone.entries+1, gone.bytes+uint64(len(row.Key)+len(row.Value))
				keys.from = store.AfterRow(row.Key)
			}
		}
	}
	after.entries = before.entries - min(before.entries, gone.entries) + written.entries
	after.bytes = before.bytes - min(before.bytes, gone.bytes) + written.bytes
	return before, after, nil
}

// rowRange is a range of omap keys. An empty to means that there is no upper bound.
type rowRange struct{ from, to string }

// omapEffect returns the size of the entries that operations would leave in an empty omap, and the keys that they set
// or delete, as sorted and disjoint ranges.
func omapEffect(ops []store.Op) (written omapSize, touched []rowRange) {
	sizes := map[string]int{}
	for _, op := range ops {
		switch op.Kind {
		case store.OpSetOmap:
			for _, row := range op.Rows {
				sizes[row.Key], touched = len(row.Value), append(touched, rowRange{row.Key, store.AfterRow(row.Key)})
			}
		case store.OpDeleteOmap, store.OpRemove:
			touched = append(touched, rowRange{op.From, op.To})
			if op.To == store.AfterRow(op.From) {
				delete(sizes, op.From)
				continue
			}
			maps.DeleteFunc(sizes, func(key string, _ int) bool { return key >= op.From && (op.To == "" || key < op.To) })
		}
	}
	for key, n := range sizes { // the order does not matter
		written.entries, written.bytes = written.entries+1, written.bytes+uint64(len(key)+n)
	}
	return written, mergeRanges(touched)
}

// mergeRanges sorts ranges in place, and merges the ones that overlap.
func mergeRanges(ranges []rowRange) []rowRange {
	slices.SortFunc(ranges, func(a, b rowRange) int { return strings.Compare(a.from, b.from) })
	merged := ranges[:min(1, len(ranges))]
	for _, next := range ranges {
		switch last := &merged[len(merged)-1]; {
		case last.to == "":
		case next.from > last.to:
			merged = append(merged, next)
		case next.to == "" || next.to > last.to:
			last.to = next.to
		}
	}
	return merged
}
