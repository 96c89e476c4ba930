package osd

import (
	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
)

// To detect PG splits, the OSD does not look for the epoch in which pg_num changed. Instead it compares each replica's
// span (the range of object hashes that it covers) with the osdmap, and halves the replica until the span matches. This
// works even if the OSD has missed several splits, or never received the maps that contained them.

// reshape splits the PGs whose span (hash range) covers more than one PG in the given osdmap. Before it is split, each
// PG processes every osdmap up to, but not including, the given one.
//
// Unlike processing an epoch (see catchUp), splitting cannot be deferred until the PG's next event. Until the split,
// this OSD has no replica of the child PG, so it would either wrongly tell the child's primary that it has none of the
// child's objects, or create an empty replica (protocol 21.1).
func (c *Core) reshape(t *placement.Table) {
	epoch := t.Map().Epoch()
	for i := 0; i < len(c.pgs.order); i++ { // children are inserted after their parent, so the loop visits them too
		s := c.pgs.order[i]
		for s.epoch < epoch && isTooWide(s.pg.Span(), t.Map()) {
			c.catchUpTo(s, epoch-1)
			_, half := s.pg.Span().Halves()
			c.feed(s, pg.Split{Child: c.addPG(half.PG, s.epoch).pg})
		}
	}
}

// isTooWide reports whether a span covers more than one PG in the given osdmap.
func isTooWide(span store.Span, m *osdmap.Map) bool {
	pool, ok := m.Pool(span.PG.Pool)
	return ok && span.PG.Seed < pool.PGNum && span.Bits < osdmap.SpanBits(span.PG.Seed, pool.PGNum)
}

// splitCorrupt splits a corrupt PG's stored hash range until it matches the current osdmap, and returns the resulting
// PGs, which are all corrupt. The split writes no PG info record for them, so they are still recognized as corrupt if
// the OSD crashes before recreating them.
func (c *Core) splitCorrupt(span store.Span) []osdmap.PGID {
	if !isTooWide(span, c.cur.Map()) {
		return []osdmap.PGID{span.PG}
	}
	t := new(store.Txn)
	t.SplitPG(span.PG, 1<<span.Bits)
	c.submit(t, func() {})
	parent, child := span.Halves()
	return append(c.splitCorrupt(parent), c.splitCorrupt(child)...)
}
