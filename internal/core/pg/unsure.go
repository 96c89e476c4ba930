package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// A replica is "unsure" if its store may have lost objects (8.5). That happens when a record fails its checksum (so its
// key may be wrong too), when there are fewer objects than the store has counted, or when the disk has lost a write.
//
// Only the other replicas can reveal which objects were lost, so the primary compares and repairs all replicas as soon
// as possible. Until that comparison is done, a primary whose own replica is unsure does not reply "not found", create
// objects or serve listings.

// findUnsure scans all object records and sets Unsure if any may have been lost.
func (img *Image) findUnsure(r store.Reader) error {
	if img.Info.Incomplete || img.Info.BeingRemoved { // every object will be backfilled or removed anyway
		return nil
	}
	count, expected := uint64(0), img.expectedObjects()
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
			delete(expected, from)
		}
		from = from.Next()
		count += uint64(len(items))
	}
	img.mislisted = len(expected) > 0 || int64(count) > int64(img.Stats.Objects) // removals can make a count negative
	img.Unsure = img.Unsure || count != img.Stats.Objects
	return nil
}

// mayHaveLostObjects reports whether the primary's own store may have lost objects (its replica is "unsure") and the
// replica has not yet been compared with the others.
func (g *group) mayHaveLostObjects() bool {
	return g.own.unsure && !g.compared && g.iv.Size > 1
}

// anyReplicaUnsure reports whether any acting replica may have lost objects (is "unsure") and the replicas have not yet
// been compared.
func (g *group) anyReplicaUnsure() bool {
	if g.compared || len(g.iv.Acting) < 2 {
		return len(g.toConsult()) > 0
	}
	unsure := g.own.unsure
	for _, q := range g.members() {
		isActing := !q.target && q.activated
		if isActing && q.info.Unsure {
			unsure = true
		}
	}
	return unsure
}

// awaitsComparison reports whether backfill must wait because the primary may have lost objects. The target would
// become complete without those objects, or with deleted ones that a later repair takes for lost (H130).
//
// A primary without other acting members has nobody to compare with, so it waits while a former member may still
// rejoin. A comparison with the target would prove nothing, and would let the PG discard that member's replica (H151).
// It then waits for the scrub that consults them, unless unfound objects keep that scrub from starting.
func (f *backfill) awaitsComparison() bool {
	g, mayRejoin := f.group, f.recovery.backend.mayRejoin
	if !g.mayHaveLostObjects() {
		return false
	}
	if len(f.iv.Acting) > 1 {
		return true
	}
	awaitsFormerMember := len(g.awaitedForComparison()) > 0 || slices.ContainsFunc(g.peers, mayRejoin)
	awaitsScrub := len(g.toConsult()) > 0 && len(f.recovery.unfound) == 0
	return awaitsFormerMember || awaitsScrub
}

// canCatchUp reports whether a peer is no member, but has a complete replica that can be recovered from the log.
func (g *group) canCatchUp(q *peer) bool {
	return q.info != nil && !q.isMember() && !q.failed && !q.hasNoReplica && !q.info.Incomplete &&
		q.info.LastUpdate.Compare(g.own.log.tail) >= 0
}

// awaitedForComparison returns the former members that an unsure primary without other acting members is waiting for.
func (g *group) awaitedForComparison() []osdmap.OSDID {
	if !g.mayHaveLostObjects() || len(g.iv.Acting) > 1 {
		return nil
	}
	return g.unaskedSince(0)
}

// listWithCorruptNeighbors is like listAll. It adds the corrupt records just outside a range that share a hash with one
// of its bounds, because they may hide objects inside it (H184).
func listWithCorruptNeighbors(r store.Reader, keys keyRange, span store.Span) any {
	from, to := keys.bounds(span)
	items, ok := listAll(r, from, to).([]store.Item)
	if !ok {
		return nil
	}
	const neighbors = 16
	add := func(from, to store.Key) {
		page, _, _ := r.List(from, to, neighbors)
		items = append(items, slices.DeleteFunc(page, func(it store.Item) bool {
			return !it.Damaged || it.Key.Hash != from.Hash || !span.Has(it.Key)
		})...)
	}
	if !keys.first {
		add(store.Key{Pool: keys.from.Pool, Hash: keys.from.Hash}, keys.from.Head())
	}
	if !keys.end {
		add(cloneKey(keys.to, wire.PGVersion(store.LastVersion)), store.Key{Pool: keys.to.Pool + 1})
	}
	return items
}

// noteCorruptRecords makes the primary unsure if one of its records has a corrupt key, which hides the record's object.
// Without other acting members any corrupt record counts, because only a former member can tell the object's version.
// An earlier comparison does not cover a record that has been corrupted since, so each one is compared once (H166).
func (f *backfill) noteCorruptRecords(b *batch) {
	var corrupt []store.Key
	for _, it := range b.ownObjects {
		if it.Damaged && (len(f.iv.Acting) == 1 || isMisnamed(it.Key, &f.pool)) {
			corrupt = append(corrupt, it.Key)
		}
	}
	isNew := func(k store.Key) bool { return !f.own.unsure || !slices.Contains(b.corrupt, k) }
	if slices.ContainsFunc(corrupt, isNew) {
		f.group.markUnsure(nil)
		if !f.recovery.scrub.isRunning() { // a running scrub may have passed these records
			b.corrupt = corrupt
		}
	}
}

// markUnsure records that a member may have lost objects. A nil peer means this OSD.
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

// isComparisonConclusive reports whether a scrub of the acting members reveals the objects that one of them has lost. A
// primary that scrubs alone learns nothing, so it must have consulted every other replica (H163).
func (g *group) isComparisonConclusive(consulted []osdmap.OSDID) bool {
	if len(g.iv.Acting) > 1 {
		return true
	}
	isLeftOut := func(q *peer) bool { return q.hasReplica() && !slices.Contains(consulted, q.id) }
	return len(g.awaitedForComparison()) == 0 && !slices.ContainsFunc(g.peers, isLeftOut)
}

// replicasCompared records that a scrub has repaired the replicas as far as possible. left is the number of objects
// that are still inconsistent.
func (g *group) replicasCompared(t *store.Txn, left uint64) {
	g.compared = true
	if left == 0 {
		g.own.clearUnsure(t)
	}
}

// clearUnsure records that this replica is now known to have the same objects as the other replicas, and makes the
// store recount its objects.
func (c *localReplica) clearUnsure(t *store.Txn) {
	if c.unsure {
		c.unsure = false
		if c.missing.len() > 0 { // it may have lost its older copies of these objects, which must not look like removals
			c.info.WholeAt = wire.PGVersion{}
		}
		t.MakePG(c.cfg.PG, c.info.PGNum)
	}
}
