package pg

import (
	"slices"

	"zeph/pkg/core"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// handleScrub sends the primary the objects of a chunk on this copy.
func (pg *PG) handleScrub(r core.Received, q *wire.PGScrub) {
	id, _ := pg.osdOf(r.From)
	if pg.rep == nil || !pg.rep.activated || id != pg.iv.Primary || q.Round != pg.rep.round || q.Chunk < pg.rep.chunk {
		return
	}
	from, to := pg.own.span().Bounds()
	if q.From != (wire.Cursor{}) {
		from = keyAt(pg.cfg.PG.Pool, q.From).Next()
	}
	if !q.End {
		to = keyAt(pg.cfg.PG.Pool, q.To).Next()
	}
	if rep := pg.rep; q.Chunk > rep.chunk {
		rep.chunk, rep.chunkFrom, rep.chunkEnd, rep.chunkDone, rep.repairs = q.Chunk, from, to, false, nil
	}
	pg.afterDurable(func() {
		pg.read(func(r store.Reader) any { return scrubRange(r, from, to, q.Deep) }, func(res any) {
			objects, ok := res.([]wire.PGScrubObj)
			pg.send(id, wire.Data, wire.TypePGScrubbed, q.Round, &wire.PGScrubbed{Chunk: q.Chunk, Objects: objects, Failed: !ok}, nil)
		})
	})
}

// handleRepair makes a wrong object missing, unless an object of the chunk was written since the chunk was read.
func (pg *PG) handleRepair(r core.Received, q *wire.PGRepair) {
	id, _ := pg.osdOf(r.From)
	if pg.rep == nil || !pg.rep.activated || id != pg.iv.Primary || q.Round != pg.rep.round {
		return
	}
	k := pg.keyOf(q.Object)
	ack := &wire.PGRepaired{Chunk: q.Chunk, Object: q.Object}
	switch {
	case q.Chunk != pg.rep.chunk || pg.rep.chunkDone:
		ack.Refused = true
	case !pg.rep.repairs[k]:
		if pg.rep.repairs == nil {
			pg.rep.repairs = map[store.Key]bool{}
		}
		pg.rep.repairs[k] = true
		var t store.Txn
		pg.applyRepair(&t, k, q.Need, q.Delete)
		pg.submit(&t, nil)
	}
	pg.afterDurable(func() { pg.send(id, wire.Control, wire.TypePGRepaired, q.Round, ack, nil) })
}

// handleRepaired receives the answer to an order. If the copy has noted the object as missing, recovery copies it.
func (pg *PG) handleRepaired(r core.Received, a *wire.PGRepaired) {
	id, _ := pg.osdOf(r.From)
	if pg.pri == nil || a.Round != pg.pri.group.round || a.Chunk != pg.pri.scrub.chunk {
		return
	}
	q, k := pg.pri.group.peerOf(id), pg.keyOf(a.Object)
	for _, o := range slices.Clone(pg.pri.scrub.orders) {
		if o.osd != id || o.key != k || q == nil {
			continue
		}
		if a.Refused {
			pg.pri.scrub.repairRefused(k)
		} else if !o.delete {
			q.missing.set(k, wire.PGMissing{Object: a.Object, Need: o.need})
		}
		pg.endOrder(o)
	}
	if pg.pri.scrub.step == scrubRepairing {
		pg.orderRepairs()
	}
}

// repairRefused notes that a copy has refused an order, because the order arrived too late.
func (s *scrubber) repairRefused(k store.Key) {
	for i := range s.found {
		if s.found[i].key == k {
			s.found[i].Repaired = false
		}
	}
	s.repaired--
}

// noteWrite handles a write to an object of the last chunk: it makes the copy refuse later orders for that chunk. The primary
// holds back writes to a chunk until all of its orders are carried out, so an order after a write is an old one.
func (r *replica) noteWrite(k store.Key) {
	if !r.chunkDone && k.Compare(r.chunkFrom) >= 0 && k.Compare(r.chunkEnd) < 0 {
		r.chunkDone, r.repairs = true, nil
	}
}
