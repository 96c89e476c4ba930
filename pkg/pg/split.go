package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A split turns one replica into two, each with half the span (21). Both halves are what the replica would have been if
// the PG had always had that span: they share its history, its versions, its flags and its backfill cursor, and divide
// its log entries, results and missing objects. Every OSD splits on its own, in whatever state its replica is, and the
// peering that follows needs no rule for it.

// Split halves the replica. The OSD sends it just before the NewMap of a map in which the PG has a smaller span, and
// repeats it until the spans fit. The next event of both halves is another Split or that NewMap.
type Split struct {
	Child *PG // a new PG for the second half of Span, which has not had any event
}

// Span returns the part of the pool that this replica holds.
func (pg *PG) Span() store.Span { return pg.own.span() }

// split handles a Split.
func (pg *PG) split(child *PG) {
	pg.sometimes("pg splits")
	pg.logInfo("pg splits", "child", child.cfg.PG)
	pg.stop(wire.Interrupted.Errorf("pg %v has split", pg.cfg.PG))
	pg.settleSubmitted()

	child.now, child.m, child.cause = pg.now, pg.m, pg.cause
	child.bounds.inherit(&pg.bounds)

	var t store.Txn
	if pg.removing != nil { // NewMap resumes or cancels the removal of each half
		pg.sometimes("pg splits while it is being removed")
		t.MakePG(pg.cfg.PG, pg.own.info.PGNum) // the last slice may have removed the record
		child.removing = new(*pg.removing)
	}
	hadMissing := pg.own.missing.len()
	pg.own.split(&t, &child.own)
	pg.submit(&t, nil) // the store keeps the order, so the child's first transaction waits for this one (5.2)

	if pg.own.missing.len() < hadMissing { // separately, because both sets together may exceed a transaction
		var t store.Txn
		pg.own.putMissing(&t)
		pg.submit(&t, nil)
	}
}

// settleSubmitted applies now what was to change in memory once the submitted transactions are durable, so that the
// child gets it too. Nothing depends on it too early: the next interval serves only after a later transaction is
// durable.
func (h *host) settleSubmitted() {
	for i := range h.submitted {
		if s := &h.submitted[i]; s.always != nil {
			s.always()
			s.always = nil
		}
	}
}

// maxInheritedLog limits the log entries of a child, which must fit into one transaction. A log grows that long only
// while unfound objects keep it from being trimmed.
const maxInheritedLog = 16_000

// split moves the second half of the replica to child. The parent's stored log and results stay as they are, because
// load narrows them again, and trimming removes them in time.
func (c *localCopy) split(t *store.Txn, child *localCopy) {
	t.SplitPG(c.cfg.PG, c.info.PGNum)
	c.dropUnassignedResults(t)
	c.info.PGNum = 1 << (c.span().Bits + 1)
	c.stats.Objects, c.stats.Bytes = c.stats.Objects/2, c.stats.Bytes/2 // an estimate, until a primary reads them

	child.info, child.stats, child.unsure = c.info, c.stats, c.unsure
	child.narrow(c.log, c.results.trimmed, c.missing.list())
	c.narrow(c.log, c.results.trimmed, c.missing.list())

	if extra := len(child.log.entries) - maxInheritedLog; extra > 0 {
		child.trim(new(store.Txn), child.log.entries[extra-1].Version) // in memory only: nothing is stored yet
	}
	t.AppendLog(child.cfg.PG, logEntries(child.log.entries)...)
	child.putResults(t)
	child.putMissing(t)
	child.putInfo(t)
	c.putInfo(t)
}

// narrow sets the log, the results and the missing set to the part of the given ones that lies in the replica's span.
func (c *localCopy) narrow(log pglog, trimmed []wire.PGDup, missing []wire.PGMissing) {
	span := c.span()
	holds := func(hash uint32) bool { return span.Has(store.Key{Pool: span.PG.Pool, Hash: hash}) }

	c.log, c.index = log.narrowed(holds), logIndex{}
	c.missing = newMissing()
	for _, m := range missing {
		if holds(m.Object.Hash) {
			c.missing.set(c.keyOf(m.Object), m)
		}
	}
	c.results = newResults()
	for _, d := range trimmed {
		if d.Hash == 0 || holds(d.Hash) {
			c.results.trimmed = append(c.results.trimmed, d)
			c.results.byAsker[d.Asker] = result{d.Version, d.Code}
		}
	}
	c.addResults(c.log.entries)
}

// narrowed returns the log without the entries of objects that another PG holds. The last entry of each epoch stays as
// a marker, which is all that has needs.
func (l pglog) narrowed(holds func(hash uint32) bool) pglog {
	kept := pglog{tail: l.tail}
	for i, e := range l.entries {
		switch {
		case !isMarker(&e) && holds(e.Object.Hash):
			kept.entries = append(kept.entries, e)
		case i == len(l.entries)-1 || l.entries[i+1].Version.Epoch != e.Version.Epoch:
			kept.entries = append(kept.entries, wire.PGEntry{Version: e.Version})
		}
	}
	return kept
}

// isMarker reports whether a log entry has only a version. It stands for writes to objects that a split gave to another
// PG.
func isMarker(e *wire.PGEntry) bool { return e.Object.Name == "" }

// dropUnassignedResults drops the expired results that have no hash, because an older release stored them. Both halves
// would have to keep these, which doubles their memory with every split.
func (c *localCopy) dropUnassignedResults(t *store.Txn) {
	for i, d := range slices.Backward(c.results.trimmed) {
		if d.Hash == 0 && c.isExpired(&d) {
			c.dropResults(t, i+1)
			return
		}
	}
}

// inherit takes over the leases that other incarnations may hold on the parent, since these cover the child's objects
// too.
func (lb *leaseBounds) inherit(parent *leaseBounds) { lb.all = slices.Clone(parent.all) }

// spanIn returns the span of this PG in a map, or that of its ancestor if the map is older than the PG.
func (pg *PG) spanIn(m *osdmap.Map) store.Span {
	pool, _ := m.Pool(pg.cfg.PG.Pool)
	return store.SpanOf(pool.PGOf(pg.cfg.PG.Seed), pool.PGNum)
}
