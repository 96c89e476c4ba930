package sim

import (
	"fmt"
	"maps"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// loadExcess applies the fault budget to the objects of a load. There can be millions of them, so it records only
// those that were written without redundancy.
type loadExcess struct {
	isUsed  bool           // the run has a load
	doubled [][2]diskFault // every pair of faults that has hit a PG at the same time
	// By PG and object, the disks that acknowledged the newest write without redundancy, until the PG is clean.
	fragile map[store.Span]map[store.Key][]osdmap.UUID
	exposed map[store.Key]diskFault // the fault that has hit one of those disks
}

// loadKey returns the key of one of a load's objects.
func (c *Cluster) loadKey(id objectID) store.Key {
	pool, _ := c.state().Map().Pool(id.pool)
	return store.Key{Pool: id.pool, Hash: placement.Object{Name: id.name}.Hash(&pool), Name: id.name}
}

// noteLoadWrite records the acting set that has acknowledged a write.
func (b *budget) noteLoadWrite(about subject, acting []wire.PGMember) {
	pool, exists := b.c.state().Map().Pool(about.pg.Pool)
	isRedundant := len(acting) > int(pool.ReadsNeed())
	if !exists || pool.Size <= pool.ReadsNeed() || (isRedundant && len(b.load.fragile) == 0) {
		return // a pool without redundancy counts as a fault of its own
	}
	key := b.c.loadKey(objectID{pool.ID, about.object})
	if isRedundant {
		for _, objects := range b.load.fragile {
			delete(objects, key)
		}
		return
	}
	span := store.SpanOf(pool.PGOf(key.Hash), pool.PGNum)
	if b.load.fragile[span] == nil {
		b.load.fragile[span] = map[store.Key][]osdmap.UUID{}
	}
	faulty := b.faultyDisks(key)
	var disks []osdmap.UUID
	for _, m := range acting {
		disks = append(disks, m.Store)
		if slices.Contains(faulty, m.Store) {
			b.load.exposed[key] = diskFault{node: b.c.osds[m.OSD]}
		}
	}
	b.load.fragile[span][key] = disks
}

// chargeLoad takes the objects out of the budget that a faulty disk has served without redundancy.
func (b *budget) chargeLoad(f *diskFault) {
	for span, objects := range b.load.fragile { // the order does not matter
		if !f.overlaps(&diskFault{span: span}) {
			continue
		}
		for key, disks := range objects {
			if f.affects(key) && slices.Contains(disks, f.disk) {
				b.load.exposed[key] = *f
			}
		}
	}
}

// renewLoad forgets the writes without redundancy in PGs that are clean again.
func (b *budget) renewLoad() {
	maps.DeleteFunc(b.load.fragile, func(span store.Span, _ map[store.Key][]osdmap.UUID) bool { return b.c.isIntactSpan(span) })
}

// excuseLoadLoss returns the fault that explains why one of a load's objects has lost a write, or nil.
func (b *budget) excuseLoadLoss(key store.Key) *diskFault {
	if f, isExposed := b.load.exposed[key]; isExposed {
		b.exceed(fmt.Sprintf("%v, which served %s without redundancy", &f, key.Name))
		return &f
	}
	for _, pair := range b.load.doubled {
		if pair[0].affects(key) && pair[1].affects(key) {
			return &pair[0]
		}
	}
	return nil
}
