package pg

import (
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// scrubReplica is the part of a scrub on a copy that is not the primary: it reads chunks, and carries out orders to repair.
type scrubReplica struct {
	*host
	own      *localCopy
	recovery interface{ dropIncoming(store.Key) }

	chunk   uint64             // number of the chunk that was last read
	keys    keyRange           // objects of that chunk
	written bool               // one of them was written since, so orders come too late
	repairs map[store.Key]bool // those that the primary has found wrong
}

// handleScrub sends the primary the objects of a chunk on this copy.
func (s *scrubReplica) handleScrub(q *wire.PGScrub) {
	if q.Chunk < s.chunk {
		return
	}
	keys := rangeIn(s.cfg.PG.Pool, q.From, q.To, q.End)
	if q.Chunk > s.chunk {
		s.chunk, s.keys, s.written, s.repairs = q.Chunk, keys, false, nil
	}
	from, to := keys.bounds(s.own.span())
	s.afterDurable(func() {
		s.read(func(r store.Reader) any { return scrubRange(r, from, to, q.Deep) }, func(res any) {
			objects, ok := res.([]wire.PGScrubObj)
			s.send(s.iv.Primary, wire.Data, wire.TypePGScrubbed, q.Round, &wire.PGScrubbed{Chunk: q.Chunk, Objects: objects, Failed: !ok}, nil)
		})
	})
}

// handleRepair makes a wrong object missing, unless an object of the chunk was written since the chunk was read.
func (s *scrubReplica) handleRepair(q *wire.PGRepair) {
	k := s.keyOf(q.Object)
	ack := &wire.PGRepaired{Chunk: q.Chunk, Object: q.Object}
	switch {
	case q.Chunk != s.chunk || s.written:
		ack.Refused = true
	case !s.repairs[k]:
		if s.repairs == nil {
			s.repairs = map[store.Key]bool{}
		}
		s.repairs[k] = true
		s.own.applyRepair(k, q.Need, q.Delete)
		if !q.Delete {
			s.recovery.dropIncoming(k)
		}
	}
	s.afterDurable(func() { s.send(s.iv.Primary, wire.Control, wire.TypePGRepaired, q.Round, ack, nil) })
}

// noteWrite handles a write to an object of the last chunk: it makes the copy refuse later orders for that chunk. The primary
// holds back writes to a chunk until all of its orders are carried out, so an order after a write is an old one.
func (s *scrubReplica) noteWrite(k store.Key) {
	if !s.written && s.keys.holds(k) {
		s.written, s.repairs = true, nil
	}
}
