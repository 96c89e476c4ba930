package sim

import (
	"errors"
	"slices"
	"strings"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
)

// rot corrupts an object on one disk: a data block, the object's record, or a bit in the record's key.
func (st *striker) rot() {
	st.damageObject(func(s *mem.Store, key store.Key) bool {
		return st.chance(25) && s.DamageRecord(key) || st.chance(25) && s.DamageKey(key, damagedKey(key)) || s.Damage(key, 0, 1)
	})
}

// damagedKey returns the key under which an object is stored after its key has been corrupted.
func damagedKey(k store.Key) store.Key {
	k.Name += "?"
	return k
}

// corruptOmap corrupts an entry in an object's omap. In runs with this fault, clients also store their values in omaps.
func (st *striker) corruptOmap() {
	st.damageObject(func(s *mem.Store, key store.Key) bool { return s.DamageRow(key, valueAttr) })
}

// damageObject corrupts an object on one disk, provided that all other replicas are intact.
func (st *striker) damageObject(damage func(*mem.Store, store.Key) bool) {
	if !st.c.mayDestroy || !st.c.allIntact() {
		return
	}
	// Require at least three replicas, or two parity shards. With only two replicas, a write that is never acknowledged
	// could overwrite the only intact one.
	if pg, acting := st.drawActing(); len(acting) > st.c.readsNeed(pg)+1 {
		st.damageObjectOn(acting[st.rand.IntN(len(acting))], pg, acting, damage)
	}
}

// corruptEachReplica corrupts a different object in each replica of a PG, so that no replica is intact but together
// they hold all the data (R22).
func (st *striker) corruptEachReplica() {
	if !st.c.mayDestroy || !st.c.allIntact() {
		return
	}
	if pg, acting := st.drawActing(); len(acting) > st.c.readsNeed(pg)+1 {
		for _, o := range acting {
			st.damageObjectOn(o, pg, acting, func(s *mem.Store, key store.Key) bool { return s.Damage(key, 0, 1) })
		}
	}
}

// damageObjectOn corrupts one of a PG's objects on one disk, provided that the object's other replicas are intact.
func (st *striker) damageObjectOn(o *Node, pg osdmap.PGID, acting []*Node, damage func(*mem.Store, store.Key) bool) {
	c := st.c
	pool, _ := c.state().Map().Pool(pg.Pool)
	from, to := store.SpanOf(pg, pool.PGNum).Bounds()
	items, _, err := o.Store().List(from, to, 0)
	if err != nil || len(items) == 0 {
		return
	}
	item := items[st.rand.IntN(len(items))]
	key := item.Key
	switch {
	// Skip append-only objects, because the next append would build on the corrupt data.
	case strings.HasPrefix(key.Name, "log."):
	case !st.allHave(key, item.Info.Version, acting):
		// Skip the object, because a write is in flight and this may be the only replica with this version.
	case slices.ContainsFunc(c.damaged, func(r damagedObject) bool { return r.key == key }):
	case damage(o.Store(), key):
		c.mayDestroy = false
		c.damaged = append(c.damaged, damagedObject{o, key})
		if _, err := o.Store().Stat(damagedKey(key)); !errors.Is(err, store.ErrNotFound) {
			c.damaged = append(c.damaged, damagedObject{o, damagedKey(key)})
		}
		c.w.Note(o.name, "rots", key.String())
	}
}
