package pg

import (
	"fmt"
	"slices"

	"zeph/internal/core"
	"zeph/internal/core/erasure"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Messages from other OSDs are validated before they are used, because their lengths and shard numbers index slices and
// size buffers, and because an OSD exits if its store rejects a transaction (4.5).

// rejectMalformed rejects a message that no correct OSD would send, and reports whether it did.
func (pg *PG) rejectMalformed(r core.Received) bool {
	err := pg.checkMessage(r)
	if err == nil {
		return false
	}
	pg.host.logWarn("pg rejects a malformed message",
		"from", r.From.Entity.String(), "type", r.Type.String(), "error", err.Error())
	if push, ok := r.Body.(*wire.PGPush); ok {
		_, from, _ := pg.headFor(r)
		pg.rejectPush(from, push, err)
	}
	if r.Request != 0 {
		pg.host.fail(r.Request, wire.Malformed.Errorf("pg %v: %v: %v", pg.cfg.PG, r.Type, err))
	}
	return true
}

func (pg *PG) checkMessage(r core.Received) error {
	switch b := r.Body.(type) {
	case *wire.SubWrite:
		return pg.host.checkSubWrite(b, r.Bulk)
	case *wire.SubRead:
		if b.Offset > store.MaxObject || b.Length > store.MaxWrite {
			return fmt.Errorf("cannot read %d bytes at offset %d of a shard", b.Length, b.Offset)
		}
	case *wire.PGPush:
		return pg.checkPush(b, r.Bulk)
	case *wire.PGBundle:
		return pg.checkBundle(b, r.Bulk)
	case *wire.PGNotify:
		return pg.host.checkShardNumber(b.Info.Shard)
	case *wire.PGLog:
		return pg.host.checkShardNumber(b.Info.Shard)
	case *wire.PGActivated:
		return pg.host.checkShardNumber(b.Info.Shard)
	case *wire.PGActivate:
		if b.Shard == 0 && pg.host.isErasure() {
			return fmt.Errorf("no shard number, but pool %d is erasure-coded", pg.cfg.PG.Pool)
		}
		return pg.host.checkShardNumber(b.Shard)
	case *wire.PGScrubbed: // a wrong shard number on an object is left for the scrub to report and repair
		for _, o := range b.Objects {
			if len(o.Fold) > 0 && (len(o.Fold) != erasure.FoldSize || o.Shard == 0) {
				return fmt.Errorf("shard %d of %v has a fold of %d bytes", o.Shard, pg.host.keyOf(o.Object), len(o.Fold))
			}
		}
	}
	return nil
}

// checkShardNumber returns an error if the pool has no such shard. It accepts 0, which means none.
func (h *host) checkShardNumber(shard uint8) error {
	if shard != 0 && (!h.isErasure() || int(shard) > h.code().Shards()) {
		return fmt.Errorf("pool %d has no shard %d", h.cfg.PG.Pool, shard)
	}
	return nil
}

// checkSubWrite returns an error if a sub-write has steps that no correct primary would send, or that the store would
// reject.
func (h *host) checkSubWrite(w *wire.SubWrite, bulk []byte) error {
	if w.EntryOnly { // the steps are not applied
		return nil
	}
	if w.Replaces && !startsWithRemoval(w.Steps) {
		return fmt.Errorf("the replacement of %q does not start with its removal", w.Object)
	}
	left := uint64(len(bulk))
	for i, s := range w.Steps {
		isChange := s.Op.ReplicatedSince() > 0
		switch s.Op {
		case wire.StepXor:
			isChange = h.isErasure()
		case wire.StepClone, wire.StepCloneOmap:
			isChange = !h.isErasure()
		case wire.StepRestore:
			isChange = !h.isErasure() && i == 0 && w.Clone.IsZero() && !w.Source.IsZero()
		}
		if !isChange {
			return fmt.Errorf("step %d is %v", i, s.Op)
		}
		if s.Op.Uses()&wire.SendsBulk == 0 {
			continue
		}
		if s.Length > left {
			return fmt.Errorf("step %d (%v) needs %d bytes, but the payload has %d left", i, s.Op, s.Length, left)
		}
		left -= s.Length
	}
	if left > 0 {
		return fmt.Errorf("the steps leave %d bytes of the payload unused", left)
	}
	t := h.cfg.Txns.get()
	defer h.cfg.Txns.put(t)
	addSteps(t, h.keyOf(wire.PGObject{Namespace: w.Namespace, Name: w.Object, Clone: w.Clone}), w.Steps, bulk)
	return t.Check()
}

// checkPush returns an error unless a part lies within its object or shard, and the store accepts it.
func (pg *PG) checkPush(p *wire.PGPush, bulk []byte) error {
	if pg.pri != nil && (p.Absent || p.Damaged) { // a pull reply for an absent or corrupt object has no data to check
		return nil
	}
	end := uint64(store.MaxObject)
	if rep := pg.rep; pg.host.isErasure() && rep != nil && rep.activated && rep.round == p.Round && len(bulk) > 0 {
		end = pg.host.code().Length(int(pg.own.info.Shard), p.Size)
	}
	if p.Size > store.MaxObject || p.Offset > end || uint64(len(bulk)) > end-p.Offset {
		return fmt.Errorf("%d bytes at offset %d do not fit an object of %d bytes", len(bulk), p.Offset, p.Size)
	}
	t := pg.cfg.Txns.get()
	defer pg.cfg.Txns.put(t)
	addPart(t, pg.host.keyOf(p.Object), p, bulk, 0)
	return t.Check()
}

// checkBundle returns an error unless a bundle is meant for this OSD's role, its objects account for the whole payload,
// and the store accepts them in one transaction.
func (pg *PG) checkBundle(b *wire.PGBundle, bulk []byte) error {
	expected := []wire.Bundling{wire.BundlePull, wire.BundlePush}
	if pg.pri != nil {
		expected = []wire.Bundling{wire.BundlePulled, wire.BundlePushed}
	}
	if pg.host.isErasure() || !slices.Contains(expected, b.Step) {
		return fmt.Errorf("unexpected bundle of kind %d", b.Step)
	}
	left, attrs := uint64(len(bulk)), 0
	for i := range b.Objects {
		o := &b.Objects[i]
		if o.Size > min(left, bundledBytes) {
			return fmt.Errorf("object %d has %d bytes, and the payload has %d left", i, o.Size, left)
		}
		if o.Batch != 0 && (b.Step == wire.BundlePull || b.Step == wire.BundlePulled) {
			return fmt.Errorf("object %d is pulled, but belongs to backfill batch %d", i, o.Batch)
		}
		left, attrs = left-o.Size, attrs+len(o.Attrs)
	}
	if left > 0 || attrs > bundleObjects*bundledAttrs {
		return fmt.Errorf("the objects have %d attributes, and leave %d bytes of the payload unused", attrs, left)
	}
	if b.Step == wire.BundlePull || b.Step == wire.BundlePushed {
		return nil
	}
	t := pg.cfg.Txns.getLarge()
	defer pg.cfg.Txns.put(t)
	for o, data := range unbundle(b, bulk) {
		addBundled(t, pg.host.keyOf(o.Object), o, data)
	}
	return t.Check()
}

// areValidRanges reports whether the corrupt ranges in a sub-read reply lie within the requested range of the shard,
// and there are no more of them than there are blocks.
func areValidRanges(corruption []wire.PGDamage, columns erasure.Range) bool {
	const partialBlocks = 2 // the range may start and end in the middle of a block
	return uint64(len(corruption)) <= columns.Len()/store.BlockSize+partialBlocks &&
		!slices.ContainsFunc(corruption, func(d wire.PGDamage) bool {
			return d.Length > 0 && (d.Offset < columns.From || d.Offset > columns.To || d.Length > columns.To-d.Offset)
		})
}
