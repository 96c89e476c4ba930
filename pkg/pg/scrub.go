package pg

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/pkg/core"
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
//
// The rest of the package has to know only three things: a scrub may lock objects against writes, needs ticks, and has states.
type scrubber struct {
	scrubKind   // of the scrub under way or requested
	step        scrubStep
	chunk       uint64           // number of the chunk
	from        store.Key        // the chunk begins after this key, unless first is set
	to          store.Key        // last key of the chunk
	end         bool             // the chunk ends with the PG
	first       bool             // the chunk begins with the PG
	requested   bool             // a scrub should begin
	scheduled   bool             // the scrub was due, and no operator requested it
	urgent      bool             // clients wait for it
	reservation localReservation // reservation of this OSD
	copies      []scrubCopy
	orders      []*repairOrder
	found       []Inconsistency // in this scrub
	last        []Inconsistency // found by the last complete scrub, and by earlier deep ones if that was a light one
	repaired    uint64          // number of copies of objects that were repaired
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

// scrubCopy has the objects of the chunk on one acting OSD.
type scrubCopy struct {
	osd       osdmap.OSDID
	received  bool          // objects is set
	requested time.Duration // when the objects were last requested
	objects   map[store.Key]wire.PGScrubObj
}

// repairOrder is an order to a copy whose object is wrong.
type repairOrder struct {
	osd    osdmap.OSDID
	key    store.Key
	need   wire.PGVersion // version that the copy should have
	delete bool           // the copy should not have the object
	sent   time.Duration
}

// Inconsistency is an object of which some copies are wrong, or differ.
type Inconsistency struct {
	Object   string         `json:"object"`
	Version  string         `json:"version"` // authoritative version
	Wrong    []WrongCopy    `json:"wrong"`
	Right    []osdmap.OSDID `json:"right"`
	Repaired bool           `json:"repaired"`
	Why      string         `json:"why,omitempty"` // reason why it cannot be repaired
	key      store.Key
	lost     bool // even all copies combined do not give an intact object
	deep     bool // found by a deep scrub
}

// WrongCopy is a wrong copy of an object.
type WrongCopy struct {
	OSD    osdmap.OSDID `json:"osd"`
	What   string       `json:"what"`
	Offset uint64       `json:"offset,omitempty"`
	Length uint64       `json:"length,omitempty"`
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

// scrubCommand starts a scrub, or lists what the last one found.
func (pg *PG) scrubCommand(to core.Request, c *wire.Command) {
	s := &pg.pri.scrub
	switch c.Name {
	case "pg list-inconsistent":
		pg.listInconsistent(to)
		return
	case "pg scrub", "pg deep-scrub", "pg repair":
	default:
		pg.fail(to, wire.NoHandler.Errorf("unknown command %q", c.Name))
		return
	}
	if s.scheduled && s.step < scrubRepairing { // requests of operators have priority
		pg.endScrub(false)
	}
	if s.step != scrubIdle || s.requested {
		pg.fail(to, wire.Denied.Errorf("pg %v is already being scrubbed", pg.cfg.PG))
		return
	}
	pg.requestScrub(scrubKind{deep: c.Name != "pg scrub", repair: c.Name == "pg repair"})
	pg.answerJSON(to, fmt.Sprintf("pg %v: %s begins", pg.cfg.PG, strings.TrimPrefix(c.Name, "pg ")), struct{}{})
}

// requestScrub makes a scrub begin at the next tick.
func (pg *PG) requestScrub(kind scrubKind) {
	s := &pg.pri.scrub
	s.requested, s.scheduled, s.scrubKind = true, false, kind
}

// scrubLocks reports whether writes to an object have to wait for the chunk.
func (pg *PG) scrubLocks(k store.Key) bool {
	s := &pg.pri.scrub
	return s.step >= scrubDraining && s.holds(k)
}

// holds reports whether an object belongs to the chunk.
func (s *scrubber) holds(k store.Key) bool {
	return (s.first || k.Compare(s.from) > 0) && (s.end || k.Compare(s.to) <= 0)
}

// tickScrub continues a scrub, and repeats messages that have no answer.
func (pg *PG) tickScrub() {
	s := &pg.pri.scrub
	if s.step != scrubIdle {
		pg.renewScrubReservations()
		if s.scheduled && !pg.mayScrub(s.deep) {
			pg.endScrub(false)
			return
		}
	}
	switch s.step {
	case scrubIdle:
		pg.scheduleScrub()
		if !s.requested || pg.pri.phase != active || pg.pri.group.someMissing() {
			pg.releaseScrubReservations()
			return
		}
		pg.requestScrubReservations()
		if pg.holdsScrubReservations() {
			s.requested, s.first, s.found, s.repaired = false, true, nil, 0
			s.from, _ = pg.own.span().Bounds()
			pg.logInfo("pg scrub begins", "deep", s.deep, "repair", s.repair)
			pg.chooseChunk()
		}
	case scrubDraining:
		pg.drainChunk()
	case scrubComparing:
		pg.requestChunk()
	case scrubRepairing:
		pg.orderRepairs()
	}
}

// chooseChunk chooses the next objects on this copy.
func (pg *PG) chooseChunk() {
	s := &pg.pri.scrub
	s.step = scrubChoosing
	chunk := pg.renumberChunk()
	from, to := pg.own.span().Bounds()
	if !s.first {
		from = s.from.Next()
	}
	n := scrubChunk
	if s.deep {
		n = scrubChunkDeep
	}
	type page struct {
		items []store.Item
		more  bool
		err   error
	}
	pg.read(func(r store.Reader) any {
		items, more, err := r.List(from, to, n)
		return page{items, more, err}
	}, func(res any) {
		got := res.(page)
		if s.step != scrubChoosing || s.chunk != chunk {
			return // that scrub was interrupted
		}
		if got.err != nil {
			pg.endScrub(false)
			return
		}
		s.end, s.to = !got.more, s.from
		if len(got.items) > 0 {
			s.to = got.items[len(got.items)-1].Key
		}
		s.step = scrubDraining
		pg.drainChunk()
	})
}

// renumberChunk gives the chunk a new number, and returns it. So answers for the old number are ignored.
func (pg *PG) renumberChunk() uint64 {
	pg.pri.scrub.chunk = pg.pri.group.newNumber()
	return pg.pri.scrub.chunk
}

// drainChunk waits until no write to the chunk is under way, and then starts to read all copies.
func (pg *PG) drainChunk() {
	s := &pg.pri.scrub
	if slices.ContainsFunc(pg.pri.writes.inFlight, func(w *write) bool { return s.holds(w.key) }) {
		return
	}
	s.step = scrubComparing
	chunk := pg.renumberChunk()
	s.copies = []scrubCopy{{osd: pg.cfg.OSD}}
	for _, q := range pg.pri.group.members() {
		if !q.target {
			s.copies = append(s.copies, scrubCopy{osd: q.id, requested: never})
		}
	}
	from, to := s.bounds(pg.own.span())
	deep := s.deep
	pg.read(func(r store.Reader) any { return scrubRange(r, from, to, deep) }, func(res any) {
		if s.chunk == chunk {
			pg.chunkReceived(pg.cfg.OSD, res)
		}
	})
	pg.requestChunk()
}

// bounds returns the first key of the chunk, and the first key after it.
func (s *scrubber) bounds(span store.Span) (from, to store.Key) {
	from, to = span.Bounds()
	if !s.first {
		from = s.from.Next()
	}
	if !s.end {
		to = s.to.Next()
	}
	return from, to
}

// requestChunk requests the objects of the chunk from the acting OSDs that have not answered.
func (pg *PG) requestChunk() {
	s := &pg.pri.scrub
	from := wire.Cursor{}
	if !s.first {
		from = cursorAt(s.from)
	}
	for i := range s.copies {
		c := &s.copies[i]
		if c.received || c.osd == pg.cfg.OSD || pg.now.Mono < c.requested+4*pg.settings.Repeat {
			continue
		}
		c.requested = pg.now.Mono
		pg.pri.group.sendTo(c.osd, wire.Control, wire.TypePGScrub, &wire.PGScrub{
			Chunk: s.chunk, From: from, To: cursorAt(s.to), End: s.end, Deep: s.deep,
		}, nil)
	}
}

// scrubRange reads the objects of a chunk from the store, and returns nil after an error. It runs outside the core.
func scrubRange(r store.Reader, from, to store.Key, deep bool) any {
	items, ok := listAll(r, from, to).([]store.Item)
	if !ok {
		return nil
	}
	objects := make([]wire.PGScrubObj, 0, len(items))
	for _, it := range items {
		o := wire.PGScrubObj{Object: objectOf(it.Key), Version: wire.PGVersion(it.Info.Version), Size: it.Info.Size, Rows: it.Info.OmapRows}
		if it.Damaged {
			o.Damage = []wire.PGDamage{{Part: store.PartObject.String()}}
		} else if deep {
			v, err := r.Verify(it.Key)
			if err != nil {
				o.Damage = []wire.PGDamage{{Part: store.PartObject.String()}}
			}
			o.Attrs, o.Data, o.Omap = v.Attrs, v.Data, v.Omap
			for _, d := range v.Damage {
				o.Damage = append(o.Damage, wire.PGDamage{Part: d.Part.String(), Offset: d.Off, Length: d.Len})
			}
		} else {
			attrs, _, err := r.Attrs(it.Key)
			if err != nil {
				o.Damage = []wire.PGDamage{{Part: store.PartObject.String()}}
			}
			for _, a := range attrs {
				o.Attrs = store.DigestRow(o.Attrs, a.Name, a.Value)
			}
		}
		objects = append(objects, o)
	}
	return objects
}

// handleScrubbed receives the objects of a chunk from another copy.
func (pg *PG) handleScrubbed(r core.Received, a *wire.PGScrubbed) {
	id, _ := pg.osdOf(r.From)
	if pg.pri == nil || a.Round != pg.pri.group.round || a.Chunk != pg.pri.scrub.chunk || pg.pri.scrub.step != scrubComparing {
		return
	}
	if a.Failed {
		pg.endScrub(false)
		return
	}
	pg.chunkReceived(id, a.Objects)
}

// chunkReceived receives the objects of one copy. After the last copy it compares them.
func (pg *PG) chunkReceived(id osdmap.OSDID, res any) {
	s := &pg.pri.scrub
	objects, ok := res.([]wire.PGScrubObj)
	if !ok {
		pg.endScrub(false)
		return
	}
	waiting := false
	for i := range s.copies {
		c := &s.copies[i]
		if c.osd == id && !c.received {
			c.received, c.objects = true, map[store.Key]wire.PGScrubObj{}
			for _, o := range objects {
				c.objects[pg.keyOf(o.Object)] = o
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
		pg.compareCopies(k)
	}
	pg.removeLeftovers(all)
	s.step = scrubRepairing
	pg.orderRepairs()
}

// orderRepairs sends orders to the copies that have wrong objects. They note these as missing, and recovery copies them. The
// chunk stays locked until all copies have done that, so that no write is ordered in the meantime (10.1).
func (pg *PG) orderRepairs() {
	s := &pg.pri.scrub
	for _, o := range slices.Clone(s.orders) {
		if o.osd == pg.cfg.OSD {
			var t store.Txn
			pg.applyRepair(&t, o.key, o.need, o.delete)
			pg.submit(&t, nil)
			pg.endOrder(o)
			continue
		}
		if pg.now.Mono >= o.sent+2*pg.settings.Repeat {
			o.sent = pg.now.Mono
			pg.pri.group.sendTo(o.osd, wire.Control, wire.TypePGRepair, &wire.PGRepair{
				Chunk: s.chunk, Object: objectOf(o.key), Need: o.need, Delete: o.delete,
			}, nil)
		}
	}
	if len(s.orders) > 0 {
		return
	}
	if s.end {
		pg.endScrub(true)
		return
	}
	s.from, s.first = s.to, false
	pg.chooseChunk()
	pg.runAll()
}

// endOrder removes an order that was carried out.
func (pg *PG) endOrder(o *repairOrder) {
	s := &pg.pri.scrub
	s.orders = slices.DeleteFunc(s.orders, func(other *repairOrder) bool { return other == o })
	s.repaired++
}

// applyRepair makes a wrong object on this copy missing, or removes it.
func (pg *PG) applyRepair(t *store.Txn, k store.Key, need wire.PGVersion, del bool) {
	if del {
		t.Remove(k)
		return
	}
	pg.own.changeMissing(t, map[store.Key]*wire.PGMissing{k: damagedHere(k, need)})
	if pg.rep != nil {
		delete(pg.rep.incoming, k)
	}
	if o := pg.objects[k]; o != nil {
		o.known = false
	}
}

// endScrub ends a scrub. whole is false if it was interrupted.
func (pg *PG) endScrub(whole bool) {
	s := &pg.pri.scrub
	again := pg.learnSchedule().repeatDeep
	if whole {
		s.keepDeepFindings()
		s.last = s.found
		left := uint64(0)
		if again && !s.deep {
			left = pg.own.info.Inconsistent // those of an earlier primary, which the next deep scrub will find again
		}
		broken := map[store.Key]bool{}
		for _, in := range s.found {
			if !in.Repaired {
				left++
			}
			if in.lost {
				broken[in.key] = true
			}
		}
		pg.pri.recovery.unrepairable = broken
		pg.own.info.Inconsistent = left
		// The time must rise with each scrub, because copies take over the highest one, whatever their clocks show.
		pg.own.info.Scrubbed = max(uint64(pg.now.Wall), pg.own.info.Scrubbed+1)
		if s.deep {
			pg.own.info.DeepScrubbed = pg.own.info.Scrubbed
		}
		for _, q := range pg.pri.group.members() {
			q.historySent = never
		}
		var t store.Txn
		if s.repair {
			pg.pri.group.copiesCompared(&t, left)
		}
		pg.own.putInfo(&t)
		pg.submit(&t, nil)
		pg.logInfo("pg scrub ends", "deep", s.deep, "inconsistent", len(s.found), "copies_repaired", s.repaired)
	}
	pg.scrubEnded(whole)
	pg.releaseScrubReservations()
	*s = scrubber{last: s.last}
	pg.pri.recovery.repairing = nil
	pg.runAll()
}

// keepDeepFindings adds the findings of earlier deep scrubs that a light scrub cannot see.
func (s *scrubber) keepDeepFindings() {
	if s.deep {
		return
	}
	for _, in := range s.last {
		is := func(other Inconsistency) bool { return other.key == in.key }
		if in.deep && !in.Repaired && !slices.ContainsFunc(s.found, is) {
			s.found = append(s.found, in)
		}
	}
}
