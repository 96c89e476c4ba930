package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A split turns one replica into two, each covering half of the PG's span (21). The span is the PG's range of object
// hashes. Each half looks as if the PG had always had that smaller span. Both halves inherit the parent's history,
// versions, flags and backfill cursor, while the parent's log entries, request results and missing objects are divided
// between them. Every OSD splits its replica independently, regardless of the replica's state, so the subsequent
// peering needs no special rules for splits.

// Split is the event that divides the replica in two. The OSD sends it just before the NewMap event for a map in which
// the PG has a smaller span, and keeps splitting until the spans match that map. The next event for both halves is
// either another Split or that NewMap.
type Split struct {
	Child *PG // receives the second half of Span; must be a new PG that has not processed any event
}

// Span returns the portion of the pool's key space that this replica holds.
func (pg *PG) Span() store.Span { return pg.own.span() }

// split handles a Split event by moving the second half of the replica to child.
func (pg *PG) split(child *PG) {
	pg.host.sometimes("pg splits")
	pg.host.logInfo("pg splits", "child", child.cfg.PG)
	pg.stop(wire.Interrupted.Errorf("pg %v has split", pg.cfg.PG))
	pg.host.settleSubmitted()

	child.now, child.m, child.cause = pg.now, pg.m, pg.cause
	child.bounds.inherit(&pg.bounds)

	var t store.Txn
	if pg.removing != nil { // NewMap resumes or cancels the removal of each half
		pg.host.sometimes("pg splits while it is being removed")
		t.MakePG(pg.cfg.PG, pg.own.info.PGNum) // the last removal transaction may have deleted the PG's record
		child.removing = new(*pg.removing)
	}
	pg.own.split(&t, &child.own)
	pg.host.submit(&t, nil) // the store preserves order, so the child's first transaction waits for this one (5.2)
	child.rejection = pg.rejection
}

// settleSubmitted is called during a split. It immediately applies the in-memory changes that were waiting for
// submitted transactions to become durable, so that the child PG inherits them too. Applying them early is safe,
// because the PG cannot serve clients in the next interval until a later transaction is durable, and transactions
// become durable in order.
func (h *host) settleSubmitted() {
	for i := range h.submitted {
		if s := &h.submitted[i]; s.always != nil {
			s.always()
			s.always = nil
		}
	}
}

// split moves the second half of the replica to child. The parent's stored log and results are not rewritten, so they
// still contain the child's entries. That is harmless, because load filters those entries out and trimming eventually
// removes them.
func (c *localReplica) split(t *store.Txn, child *localReplica) {
	t.SplitPG(c.cfg.PG, c.info.PGNum)
	c.dropUnassignedResults(t)
	c.info.PGNum = 1 << (c.span().Bits + 1)
	c.stats.Objects, c.stats.Bytes = c.stats.Objects/2, c.stats.Bytes/2 // estimated until a primary rereads the stats

	child.info, child.stats, child.unsure = c.info, c.stats, c.unsure
	interrupted, hadMissing := c.missing.interrupted, c.missing.len()
	child.narrow(c.log, c.results.trimmed, c.missing.list())
	c.narrow(c.log, c.results.trimmed, c.missing.list())
	child.missing.interrupted, c.missing.interrupted = interrupted, interrupted

	t.AppendLog(child.cfg.PG, logEntries(child.log.entries)...)
	child.putResults(t)
	child.putMissing(t)
	if c.missing.len() < hadMissing {
		c.putMissing(t)
	}
	child.putInfo(t)
	c.putInfo(t)
}

// narrow initializes the replica's log, results and missing set from the arguments, keeping only the entries that fall
// within the replica's span.
func (c *localReplica) narrow(log pglog, trimmed []wire.PGDup, missing []wire.PGMissing) {
	span := c.span()
	holds := func(hash uint32) bool { return span.Has(store.Key{Pool: span.PG.Pool, Hash: hash}) }

	c.log, c.index = log.narrowed(holds), logIndex{}
	need := map[store.Key]wire.PGMissing{}
	for _, m := range missing {
		if holds(m.Object.Hash) {
			need[c.host.keyOf(m.Object)] = m
		}
	}
	c.missing = missingOf(need)
	isForeign := func(d wire.PGDup) bool { return d.Hash != 0 && !holds(d.Hash) }
	if slices.ContainsFunc(trimmed, isForeign) {
		trimmed = slices.Clone(slices.DeleteFunc(slices.Clone(trimmed), isForeign))
	}
	c.results = results{trimmed: slices.Clip(trimmed)} // both halves may share the array, so an append must copy it
}

// narrowed returns the log without the entries for objects that belong to another PG. If that would drop the last entry
// of an epoch, the entry is kept as a version-only marker, so that pglog.has still recognizes the versions of that
// epoch. If all entries belong to this PG, the log is not copied, which would double the memory that a start needs.
func (l pglog) narrowed(holds func(hash uint32) bool) pglog {
	isForeign := func(e wire.PGEntry) bool { return isMarker(&e) || !holds(e.Object.Hash) }
	if len(l.entries) > 0 && !slices.ContainsFunc(l.entries, isForeign) {
		return l
	}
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

// isMarker reports whether a log entry is a marker, which has only a version. A marker stands for writes to objects
// that a split moved to another PG.
func isMarker(e *wire.PGEntry) bool { return e.Object.Name == "" }

// dropUnassignedResults drops expired request results that were stored by an older release and therefore have no object
// hash. Without a hash, a result cannot be assigned to one half of a split, so both halves would have to keep it and
// every split would double the memory that such results use.
func (c *localReplica) dropUnassignedResults(t *store.Txn) {
	for i, d := range slices.Backward(c.results.trimmed) {
		if d.Hash == 0 && c.isExpired(&d) {
			c.dropResults(t, i+1)
			return
		}
	}
}

// inherit copies the parent's lease bounds, because a lease on the parent covers the child's objects too.
func (lb *leaseBounds) inherit(parent *leaseBounds) { lb.all = slices.Clone(parent.all) }

// spanIn returns this PG's span in a map, or its ancestor's span if the map is older than the PG.
func (pg *PG) spanIn(m *osdmap.Map) store.Span {
	pool, _ := m.Pool(pg.cfg.PG.Pool)
	return store.SpanOf(pool.PGOf(pg.cfg.PG.Seed), pool.PGNum)
}
