package sim

import (
	"errors"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
)

// corruptAnyObject corrupts an object on one disk.
func corruptAnyObject(f *fault) { f.corruptObject(f.corruptAnyPart) }

// corruptAnyPart corrupts a data block, the object's record, or a bit in the record's key.
func (f *fault) corruptAnyPart(s *mem.Store, key store.Key) bool {
	if f.chance(25) && s.DamageRecord(key) {
		return true
	}
	if f.chance(25) && s.DamageKey(key, corruptKey(key)) {
		return true
	}
	return f.corruptBlock(s, key)
}

// corruptBlock corrupts a random data block. A shard is shorter than its object, so the first block is the fallback.
func (f *fault) corruptBlock(s *mem.Store, key store.Key) bool {
	info, _ := s.Stat(key)
	return s.Damage(key, uint64(f.rand.IntN(int(info.Size)+1)), 1) || s.Damage(key, 0, 1)
}

// corruptKey returns the key under which an object is stored after its key has been corrupted.
func corruptKey(k store.Key) store.Key {
	k.Name += "?"
	return k
}

// corruptOmap corrupts an entry in an object's omap. In runs with this fault, clients also store their values in omaps.
func corruptOmap(f *fault) { f.corruptObject(corruptValueEntry) }

func corruptValueEntry(s *mem.Store, key store.Key) bool { return s.DamageRow(key, valueAttr) }

// corruptFunc corrupts an object in a store. It returns false if the object lacks the part to be corrupted.
type corruptFunc func(*mem.Store, store.Key) bool

// corruptObject corrupts a random object on one disk.
func (f *fault) corruptObject(corrupt corruptFunc) {
	if pg, acting := f.pickActing(); len(acting) > 0 {
		f.corruptObjectOn(pick(f.rand, acting...), pg, corrupt)
	}
}

// corruptEachReplica corrupts a different object in each replica of a PG, so that no replica is intact but together
// they hold all the data.
func corruptEachReplica(f *fault) {
	pg, acting := f.pickActing()
	for _, o := range acting {
		f.corruptObjectOn(o, pg, f.corruptBlock)
	}
}

// corruptObjectOn corrupts one of a PG's objects or clones on one disk.
func (f *fault) corruptObjectOn(o *Node, pg osdmap.PGID, corrupt corruptFunc) {
	pool, _ := f.c.state().Map().Pool(pg.Pool)
	from, to := store.SpanOf(pg, pool.PGNum).Bounds()
	if items, _, err := o.Store().List(from, to, 0); err == nil && len(items) > 0 && f.corrupt(o, pick(f.rand, items...).Key, corrupt) {
		f.operator.alert()
	}
}

// corrupt corrupts one of the workload's objects on one disk, if the fault budget allows it, and reports whether it
// did.
func (inj *injector) corrupt(o *Node, key store.Key, corrupt corruptFunc) bool {
	_, known := inj.c.nameIndex[key.Name]
	inWorkload := known || inj.clients.load.has(key)
	if !inWorkload || key.Head() != inj.c.keyOf(key.Name) {
		return false
	}
	f := inj.budget.faultOf(o, inj.c.pgOf(key.Name), key.Name)
	if !inj.budget.affords(f) || !corrupt(o.Store(), key) {
		return false
	}
	_, err := o.Store().Stat(key)
	f.inRecord = err != nil
	inj.budget.charge(f)
	inj.budget.corrupted = append(inj.budget.corrupted, corruptObject{o, key, key.Name})
	if _, err := o.Store().Stat(corruptKey(key)); !errors.Is(err, store.ErrNotFound) {
		inj.budget.corrupted = append(inj.budget.corrupted, corruptObject{o, corruptKey(key), key.Name})
	}
	o.disk.wasCorrupted = true
	inj.c.w.Note(o.name, "rots", key.String())
	return true
}
