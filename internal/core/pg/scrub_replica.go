package pg

import (
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// scrubReplica is the non-primary side of a scrub. It reads chunks and executes repair orders.
type scrubReplica struct {
	*env
	own      *localReplica
	recovery interface{ dropIncoming(store.Key) }

	chunk   uint64             // number of the chunk that was last read
	keys    keyRange           // objects in that chunk
	written bool               // an object in the chunk was written after the read, so repair orders are stale
	repairs map[store.Key]bool // objects that the primary has identified as bad
}

// handleScrub sends the primary this replica's listing of a chunk.
func (s *scrubReplica) handleScrub(q *wire.PGScrub) {
	if q.Chunk < s.chunk {
		return
	}
	if q.Chunk > s.chunk {
		s.chunk, s.keys, s.written, s.repairs = q.Chunk, rangeIn(s.cfg.PG.Pool, q.From, q.To, q.End), false, nil
	}
	s.sendListing(q)
}

// sendListing reads a chunk and sends the result to the primary.
func (s *scrubReplica) sendListing(q *wire.PGScrub) {
	from, to := rangeIn(s.cfg.PG.Pool, q.From, q.To, q.End).bounds(s.own.span())
	s.host.afterDurable(func() {
		s.host.read(func(r store.Reader) any { return scrubReply(r, from, to, q) }, func(res any) {
			reply := res.(*wire.PGScrubbed)
			if !s.iv.isActing(s.cfg.OSD) {
				reply.Removals, reply.RemovalTail = s.own.lastRemovals()
			}
			s.host.send(s.iv.Primary, wire.Data, wire.TypePGScrubbed, q.Round, reply, nil)
		})
	})
}

// scrubReply reads a chunk, unless it has more objects than the primary accepts. It does I/O, so it runs outside the
// state machine.
func scrubReply(r store.Reader, from, to store.Key, q *wire.PGScrub) *wire.PGScrubbed {
	if q.Limit > 0 {
		if items, more, err := r.List(from, to, int(min(q.Limit, store.MaxPage))); err == nil && more && len(items) > 0 {
			return &wire.PGScrubbed{Chunk: q.Chunk, Upto: cursorAt(items[len(items)-1].Key)}
		}
	}
	objects, ok := scrubRange(r, from, to, q.Deep).([]wire.PGScrubObj)
	return &wire.PGScrubbed{Chunk: q.Chunk, Objects: objects, Failed: !ok}
}

// handleRepair marks a bad object as missing, unless an object in the chunk has been written since the chunk was read.
func (s *scrubReplica) handleRepair(q *wire.PGRepair) {
	k := s.host.keyOf(q.Object)
	ack := &wire.PGRepaired{Chunk: q.Chunk, Object: q.Object}
	switch {
	case q.Chunk != s.chunk || s.written:
		ack.Refused = true
	case !s.repairs[k]:
		if s.repairs == nil {
			s.repairs = map[store.Key]bool{}
		}
		s.repairs[k] = true
		s.own.applyRepair(k, q.Need, q.Delete, q.Discard)
		if !q.Delete {
			s.recovery.dropIncoming(k)
		}
	}
	s.host.afterDurable(func() { s.host.send(s.iv.Primary, wire.Control, wire.TypePGRepaired, q.Round, ack, nil) })
}

// noteWrite records a write to k. If k is in the most recently scrubbed chunk, the replica rejects any further repair
// orders for that chunk. Such orders must be stale, because the primary blocks writes to a chunk until all of the
// chunk's repair orders have been executed.
func (s *scrubReplica) noteWrite(k store.Key) {
	if !s.written && s.keys.holds(k) {
		s.written, s.repairs = true, nil
	}
}
