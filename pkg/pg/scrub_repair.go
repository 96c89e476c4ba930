package pg

import (
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// repairOrder is an order to a copy whose object is wrong.
type repairOrder struct {
	osd    osdmap.OSDID
	key    store.Key
	need   wire.PGVersion // version that the copy should have
	delete bool           // the copy should not have the object
	sent   time.Duration
}

// orderRepairs sends orders to the copies that have wrong objects. They note these as missing, and recovery copies them. The
// chunk stays locked until all copies have done that, so that no write is ordered in the meantime (10.1).
func (s *scrubber) orderRepairs() {
	for _, o := range slices.Clone(s.orders) {
		if o.osd == s.cfg.OSD {
			s.own.applyRepair(o.key, o.need, o.delete)
			if !o.delete {
				s.clients.invalidate(o.key)
			}
			s.endOrder(o)
			continue
		}
		if s.now.Mono >= o.sent+2*s.settings.Repeat {
			o.sent = s.now.Mono
			s.group.sendTo(o.osd, wire.Control, wire.TypePGRepair, &wire.PGRepair{
				Chunk: s.chunk, Object: objectOf(o.key), Need: o.need, Delete: o.delete,
			}, nil)
		}
	}
	if len(s.orders) > 0 {
		return
	}
	if s.keys.end {
		s.finish()
		return
	}
	s.keys.from, s.keys.first = s.keys.to, false
	s.chooseChunk()
	s.clients.runAll()
}

// endOrder removes an order that was carried out.
func (s *scrubber) endOrder(o *repairOrder) {
	s.orders = slices.DeleteFunc(s.orders, func(other *repairOrder) bool { return other == o })
	s.repaired++
}

// handleRepaired receives the answer to an order. If the copy has noted the object as missing, recovery copies it.
func (s *scrubber) handleRepaired(id osdmap.OSDID, a *wire.PGRepaired) {
	if a.Chunk != s.chunk {
		return
	}
	q, k := s.group.peerOf(id), s.keyOf(a.Object)
	for _, o := range slices.Clone(s.orders) {
		if o.osd != id || o.key != k || q == nil {
			continue
		}
		if a.Refused {
			s.repairRefused(k)
		} else if !o.delete {
			q.missing.set(k, wire.PGMissing{Object: a.Object, Need: o.need})
		}
		s.endOrder(o)
	}
	if s.step == scrubRepairing {
		s.orderRepairs()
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
