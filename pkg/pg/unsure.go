package pg

import "zeph/pkg/store"

// A copy is unsure if its store may have lost objects (8.5). Either a record does not match its checksum, so that its key may
// be wrong, too. Or there are fewer objects than the store has counted. Or the disk has lost a write.
//
// Only the other copies know which objects are lost. So the primary compares all copies as soon as possible, and repairs them.
// Until then, a primary that is unsure does not answer "not found", creates no objects, and answers no listings.

// findUnsure reads the records of all objects, and sets Unsure if some may be lost.
func (img *Image) findUnsure(r store.Reader) error {
	if img.Info.Incomplete || img.Info.BeingRemoved { // backfill compares all objects, or the copy is not needed any more
		return nil
	}
	count := uint64(0)
	from, to := store.SpanOf(img.PG, img.Info.PGNum).Bounds()
	for more := true; more; {
		var items []store.Item
		var err error
		if items, more, err = r.List(from, to, 0); isCorrupt(err) {
			img.Unsure = true
			return nil
		} else if err != nil {
			return err
		}
		for i := range items {
			img.Unsure = img.Unsure || items[i].Damaged
			from = items[i].Key
		}
		from = from.Next()
		count += uint64(len(items))
	}
	img.Unsure = img.Unsure || count != img.Stats.Objects
	return nil
}

// mayHaveLostObjects reports whether the primary's own copy is unsure, and has not been compared with the others since.
func (g *group) mayHaveLostObjects() bool {
	return g.own.unsure && !g.compared && g.iv.Size > 1
}

// anyCopyUnsure reports whether an acting copy is unsure, and the copies have not been compared since.
func (g *group) anyCopyUnsure() bool {
	if g.compared || len(g.iv.Acting) < 2 {
		return false
	}
	unsure := g.own.unsure
	for _, q := range g.members() {
		unsure = unsure || !q.target && q.activated && q.info.Unsure
	}
	return unsure
}

// markUnsure notes that a member may have lost objects; nil stands for this OSD.
func (g *group) markUnsure(q *peer) {
	if q == nil {
		g.own.unsure = true
	} else {
		info := *q.info
		info.Unsure = true
		q.info = &info
	}
	g.compared = false
}

// copiesCompared notes that a scrub has repaired the copies as far as possible. left is the number of objects that are still
// inconsistent.
func (g *group) copiesCompared(t *store.Txn, left uint64) {
	g.compared = true
	if left == 0 {
		g.own.clearUnsure(t)
	}
}

// clearUnsure notes that this copy has the same objects as the others. The store counts them again.
func (c *localCopy) clearUnsure(t *store.Txn) {
	if c.unsure {
		c.unsure = false
		t.MakePG(c.cfg.PG, c.info.PGNum)
	}
}
