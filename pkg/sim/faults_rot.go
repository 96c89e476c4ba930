package sim

import (
	"errors"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
)

// rot corrupts an object on one disk.
func (st *striker) rot() { st.damageObject(st.corruptAnyPart) }

// corruptAnyPart corrupts a data block, the object's record, or a bit in the record's key.
func (st *striker) corruptAnyPart(s *mem.Store, key store.Key) bool {
	return st.chance(25) && s.DamageRecord(key) || st.chance(25) && s.DamageKey(key, damagedKey(key)) || st.corruptBlock(s, key)
}

// corruptBlock corrupts a random data block. A shard is shorter than its object, so the first block is the fallback.
func (st *striker) corruptBlock(s *mem.Store, key store.Key) bool {
	info, _ := s.Stat(key)
	return s.Damage(key, uint64(st.rand.IntN(int(info.Size)+1)), 1) || s.Damage(key, 0, 1)
}

// damagedKey returns the key under which an object is stored after its key has been corrupted.
func damagedKey(k store.Key) store.Key {
	k.Name += "?"
	return k
}

// corruptOmap corrupts an entry in an object's omap. In runs with this fault, clients also store their values in omaps.
func (st *striker) corruptOmap() { st.damageObject(corruptValueEntry) }

func corruptValueEntry(s *mem.Store, key store.Key) bool { return s.DamageRow(key, valueAttr) }

// damageFunc corrupts an object in a store. It returns false if the object lacks the part to be corrupted.
type damageFunc func(*mem.Store, store.Key) bool

// damageObject corrupts a random object on one disk.
func (st *striker) damageObject(damage damageFunc) {
	if pg, acting := st.drawActing(); len(acting) > 0 {
		st.damageObjectOn(pick(st.rand, acting...), pg, damage)
	}
}

// corruptEachReplica corrupts a different object in each replica of a PG, so that no replica is intact but together
// they hold all the data (R22).
func (st *striker) corruptEachReplica() {
	pg, acting := st.drawActing()
	for _, o := range acting {
		st.damageObjectOn(o, pg, st.corruptBlock)
	}
}

// damageObjectOn corrupts one of a PG's objects or clones on one disk.
func (st *striker) damageObjectOn(o *Node, pg osdmap.PGID, damage damageFunc) {
	pool, _ := st.c.state().Map().Pool(pg.Pool)
	from, to := store.SpanOf(pg, pool.PGNum).Bounds()
	if items, _, err := o.Store().List(from, to, 0); err == nil && len(items) > 0 && st.c.corrupt(o, pick(st.rand, items...).Key, damage) {
		st.c.callOperator()
	}
}

// corrupt corrupts one of the workload's objects on one disk, if the fault budget allows it, and reports whether it
// did.
func (c *Cluster) corrupt(o *Node, key store.Key, damage damageFunc) bool {
	if _, known := c.nameIndex[key.Name]; !known && !c.load.has(key) || key.Head() != c.keyOf(key.Name) {
		return false
	}
	f := c.faultOf(o, c.pgOf(key.Name), key.Name)
	if !c.affords(f) || !damage(o.Store(), key) {
		return false
	}
	c.charge(f)
	c.damaged = append(c.damaged, damagedObject{o, key, key.Name})
	if _, err := o.Store().Stat(damagedKey(key)); !errors.Is(err, store.ErrNotFound) {
		c.damaged = append(c.damaged, damagedObject{o, damagedKey(key), key.Name})
	}
	c.w.Note(o.name, "rots", key.String())
	return true
}
