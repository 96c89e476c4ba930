package osd

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/pg"
	"zeph/pkg/placement"
	"zeph/pkg/store"
)

// The OSD does not look for the epoch in which pg_num changed. It compares the span of each replica with the osdmap,
// and halves the replica until they agree. So an OSD that missed many splits, or their maps, needs no special case.

// reshape splits the PGs that are too wide for an osdmap. They process the earlier maps first, but not this one.
//
// Unlike catchUp, this cannot wait until the PG's next event. Without a replica of the child, the OSD would tell its
// primary that it has none of the objects, or create an empty one (protocol 21.1).
func (c *Core) reshape(t *placement.Table) {
	epoch := t.Map().Epoch()
	for i := 0; i < len(c.pgs.order); i++ { // a child is inserted behind its parent, so it gets its turn
		s := c.pgs.order[i]
		for s.epoch < epoch && isTooWide(s.pg.Span(), t.Map()) {
			c.catchUpTo(s, epoch-1)
			_, half := s.pg.Span().Halves()
			c.feed(s, pg.Split{Child: c.addPG(half.PG, s.epoch).pg})
		}
	}
}

// isTooWide reports whether a span belongs to several PGs in an osdmap.
func isTooWide(span store.Span, m *osdmap.Map) bool {
	pool, ok := m.Pool(span.PG.Pool)
	return ok && span.PG.Seed < pool.PGNum && span.Bits < osdmap.SpanBits(span.PG.Seed, pool.PGNum)
}

// splitCorrupt splits the stored span of a corrupt PG until it fits the osdmap in force, and returns the resulting PGs,
// which are all corrupt. A split leaves them without an info, so they still count as corrupt if the OSD crashes before
// it has recreated them.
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
