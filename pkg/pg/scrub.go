package pg

import (
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// scrubber compares the copies of a PG, chunk by chunk (12.1). A light scrub compares versions, sizes and attributes. A deep
// scrub reads every byte from disk.
//
//	choosing ─▶ draining ─▶ comparing ─▶ repairing ─▶ choosing …
//	list the    wait for    read the     order copies to note wrong
//	next keys   writes to   acting       objects as missing, so that
//	            the chunk   copies       recovery replaces them
//
// A copy of an object is right if its checksums are correct and it has the authoritative version: that in the log, or otherwise
// the highest one. The primary's copy is no exception (12.2, H29). If right copies differ, people have to decide.
type scrubber struct {
	*host
	own      *localCopy
	group    *group
	peering  progress
	clients  traffic
	recovery repairs

	scrub        // the one that is under way or requested
	schedule     schedule
	reservations reservations
	last         []Inconsistency    // found by the last complete scrub, and by earlier deep ones if that was a light one
	unrepairable map[store.Key]bool // objects that it could not repair, not even by combining damaged copies
}

// scrub is one pass over the PG. The zero value stands for none.
type scrub struct {
	scrubKind
	requested bool // it should begin
	scheduled bool // it was due, and no operator requested it
	urgent    bool // clients wait for it
	step      scrubStep
	chunk     uint64   // number of the chunk
	keys      keyRange // objects of the chunk
	copies    []chunkCopy
	orders    []*repairOrder
	found     []Inconsistency
	repaired  uint64 // number of copies of objects that were repaired
}

// scrubKind says what a scrub does besides comparing versions, sizes and attributes.
type scrubKind struct {
	deep   bool // it reads every byte
	repair bool // it replaces wrong copies
}

// scrubStep is the progress of a chunk.
type scrubStep uint8

const (
	scrubIdle scrubStep = iota
	scrubChoosing
	scrubDraining
	scrubComparing
	scrubRepairing
)

// chunkCopy has the objects of the chunk on one acting OSD.
type chunkCopy struct {
	osd       osdmap.OSDID
	received  bool          // objects is set
	requested time.Duration // when the objects were last requested
	objects   map[store.Key]wire.PGScrubObj
}

// These are the numbers of objects in a chunk. Deep scrubs use smaller chunks, because they read every byte.
const (
	scrubChunk     = 64
	scrubChunkDeep = 8
)

// states returns the states that a scrub adds to those of the PG.
func (s *scrubber) states() states {
	if s.step == scrubIdle && (!s.requested || s.scheduled) {
		return 0
	}
	st := sScrubbing
	if s.deep {
		st |= sDeep
	}
	if s.repair {
		st |= sRepair
	}
	return st
}

// isIdle reports whether no scrub is under way or about to be requested.
func (s *scrubber) isIdle() bool {
	return s.step == scrubIdle && !s.requested && s.reservations.isIdle() && !s.schedule.damagedCopy && !s.group.anyCopyUnsure()
}

// isUnrepairable reports whether the last scrub has found that all copies together do not give an intact object.
func (s *scrubber) isUnrepairable(k store.Key) bool { return s.unrepairable[k] }

// locks reports whether writes to an object have to wait for the chunk.
func (s *scrubber) locks(k store.Key) bool {
	return s.step >= scrubDraining && s.keys.holds(k)
}

// tick continues a scrub, and repeats messages that have no answer.
func (s *scrubber) tick() {
	if s.step != scrubIdle {
		s.reservations.renew()
		if s.scheduled && !s.mayScrub(s.deep) {
			s.interrupt()
			return
		}
	}
	switch s.step {
	case scrubIdle:
		s.requestIfDue()
		if !s.requested || !s.peering.isActive() || s.group.someMissing() {
			s.reservations.release()
			return
		}
		if !s.urgent {
			s.reservations.renew()
			s.reservations.request()
		}
		if s.urgent || s.reservations.mayStart() {
			s.requested, s.keys.first, s.found, s.repaired = false, true, nil, 0
			s.keys.from, _ = s.own.span().Bounds()
			s.logInfo("pg scrub begins", "deep", s.deep, "repair", s.repair)
			s.chooseChunk()
		}
	case scrubDraining:
		s.drainChunk()
	case scrubComparing:
		s.requestChunk()
	case scrubRepairing:
		s.orderRepairs()
	}
}

// handleLocalGrant receives the reservation of this OSD. It reports false if that is not wanted any more.
func (s *scrubber) handleLocalGrant() bool {
	if !s.reservations.handleLocalGrant() {
		return false
	}
	s.tick()
	return true
}

// handleReserve receives a member's answer to the request for a reservation.
func (s *scrubber) handleReserve(from osdmap.OSDID, v *wire.PGReserve) {
	if s.reservations.handleAnswer(from, v.Step) {
		s.tick()
	}
}

// chooseChunk chooses the next objects on this copy.
func (s *scrubber) chooseChunk() {
	s.step = scrubChoosing
	chunk := s.renumberChunk()
	n := scrubChunk
	if s.deep {
		n = scrubChunkDeep
	}
	s.own.readPage(s.keys.rest(), n, func(got page) {
		if s.step != scrubChoosing || s.chunk != chunk {
			return // that scrub was interrupted
		}
		if got.err != nil {
			s.interrupt()
			return
		}
		s.keys.end, s.keys.to = !got.more, s.keys.from
		if len(got.items) > 0 {
			s.keys.to = got.items[len(got.items)-1].Key
		}
		s.step = scrubDraining
		s.drainChunk()
	})
}

// renumberChunk gives the chunk a new number, and returns it. So answers for the old number are ignored.
func (s *scrubber) renumberChunk() uint64 {
	s.chunk = s.group.newNumber()
	return s.chunk
}

// drainChunk waits until no write to the chunk is under way, and then starts to read all copies.
func (s *scrubber) drainChunk() {
	if s.clients.isWritingTo(s.keys) {
		return
	}
	s.step = scrubComparing
	chunk := s.renumberChunk()
	s.copies = []chunkCopy{{osd: s.cfg.OSD}}
	for _, q := range s.group.members() {
		if !q.target {
			s.copies = append(s.copies, chunkCopy{osd: q.id, requested: never})
		}
	}
	from, to := s.keys.bounds(s.own.span())
	deep := s.deep
	s.read(func(r store.Reader) any { return scrubRange(r, from, to, deep) }, func(res any) {
		if s.chunk == chunk {
			s.chunkReceived(s.cfg.OSD, res)
		}
	})
	s.requestChunk()
}

// requestChunk requests the objects of the chunk from the acting OSDs that have not answered.
func (s *scrubber) requestChunk() {
	from := wire.Cursor{}
	if !s.keys.first {
		from = cursorAt(s.keys.from)
	}
	for i := range s.copies {
		c := &s.copies[i]
		if c.received || c.osd == s.cfg.OSD || s.now.Mono < c.requested+4*s.settings.Repeat {
			continue
		}
		c.requested = s.now.Mono
		s.group.sendTo(c.osd, wire.Control, wire.TypePGScrub, &wire.PGScrub{
			Chunk: s.chunk, From: from, To: cursorAt(s.keys.to), End: s.keys.end, Deep: s.deep,
		}, nil)
	}
}

// handleScrubbed receives the objects of a chunk from another copy.
func (s *scrubber) handleScrubbed(id osdmap.OSDID, a *wire.PGScrubbed) {
	if a.Chunk != s.chunk || s.step != scrubComparing {
		return
	}
	if a.Failed {
		s.interrupt()
		return
	}
	s.chunkReceived(id, a.Objects)
}

// chunkReceived receives the objects of one copy. After the last copy it compares them.
func (s *scrubber) chunkReceived(id osdmap.OSDID, res any) {
	objects, ok := res.([]wire.PGScrubObj)
	if !ok {
		s.interrupt()
		return
	}
	waiting := false
	for i := range s.copies {
		c := &s.copies[i]
		if c.osd == id && !c.received {
			c.received, c.objects = true, map[store.Key]wire.PGScrubObj{}
			for _, o := range objects {
				c.objects[s.keyOf(o.Object)] = o
			}
		}
		waiting = waiting || !c.received
	}
	if waiting {
		return
	}
	all := map[store.Key]bool{}
	for _, c := range s.copies {
		for k := range c.objects {
			all[k] = true
		}
	}
	for _, k := range sortedKeys(all) {
		s.compareCopies(k)
	}
	s.removeLeftovers(all)
	s.step = scrubRepairing
	s.orderRepairs()
}

// finish ends a scrub that has compared all chunks, and stores the result.
func (s *scrubber) finish() {
	again := s.learnSchedule().repeatDeep
	s.keepDeepFindings()
	s.last = s.found
	left := uint64(0)
	if again && !s.deep {
		left = s.own.info.Inconsistent // those of an earlier primary, which the next deep scrub will find again
	}
	s.unrepairable = map[store.Key]bool{}
	for _, in := range s.found {
		if !in.Repaired {
			left++
		}
		if in.lost {
			s.unrepairable[in.key] = true
		}
	}
	s.own.info.Inconsistent = left
	// The time must rise with each scrub, because copies take over the highest one, whatever their clocks show.
	s.own.info.Scrubbed = max(uint64(s.now.Wall), s.own.info.Scrubbed+1)
	if s.deep {
		s.own.info.DeepScrubbed = s.own.info.Scrubbed
	}
	s.group.historyChanged()
	var t store.Txn
	if s.repair {
		s.group.copiesCompared(&t, left)
	}
	s.own.putInfo(&t)
	s.submit(&t, nil)
	s.logInfo("pg scrub ends", "deep", s.deep, "inconsistent", len(s.found), "copies_repaired", s.repaired)
	s.scheduleNext()
	s.end()
}

// interrupt ends a scrub before it is complete. A scheduled one starts again after a while.
func (s *scrubber) interrupt() {
	s.learnSchedule().nextCheck = s.now.Mono + s.settings.RetryFull
	s.end()
}

// end releases the reservations, and the operations that wait for the scrub.
func (s *scrubber) end() {
	s.reservations.release()
	s.scrub = scrub{}
	s.recovery.scrubEnded()
	s.clients.runAll()
}
