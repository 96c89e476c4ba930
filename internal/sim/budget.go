package sim

import (
	"errors"
	"fmt"
	"slices"

	"zeph/internal/core/osd"
	"zeph/internal/sim/history"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// The fault budget is what a cluster must survive (docs/internals/invariants.md): any crashes and network faults, plus
// one faulty disk per PG until that PG is clean and repaired. If a PG serves without redundancy, which a low min_size
// allows, then its writes are not protected against a fault of the disks that stored them.
//
// The budget depends only on the faults that were injected and on how many members acknowledged each write. It never
// asks which disks hold the data, because a bug that destroys a good replica would then excuse itself.

// budget tracks the disk faults that count against the fault budget, and the writes that are lost beyond it.
type budget struct {
	c      *Cluster
	ledger *ledger
	story  *story

	faults     []diskFault
	corrupted  []corruptObject // objects that may not have been repaired yet
	objects    []objectBudget  // by object index
	lostWrites []LostWrite
	isRuined   bool // checkRuin has corrupted its object on several disks
	excess
}

// diskFault is a fault from which a PG has not recovered yet.
type diskFault struct {
	node   *Node       // nil if the fault is that the pool was configured without redundancy
	disk   osdmap.UUID // tells a replaced disk from its successor
	span   store.Span  // the PG, including any children that it has since split into
	object string      // the only object that the fault affects; empty if it affects all
	// The object's record is corrupt, so the disk can no longer vouch for the absence of any object in the PG (8.5).
	inRecord bool
}

// overlaps reports whether two faults can affect the same object.
func (f *diskFault) overlaps(g *diskFault) bool {
	contains := func(a, b store.Span) bool { return a.Has(store.Key{Pool: b.PG.Pool, Hash: b.PG.Seed}) }
	return (contains(f.span, g.span) || contains(g.span, f.span)) && (f.object == "" || g.object == "" || f.object == g.object)
}

// affects reports whether a fault affects the object with the given key.
func (f *diskFault) affects(key store.Key) bool {
	return (f.object == "" || f.object == key.Name) && f.span.Has(key)
}

func (f *diskFault) String() string {
	if f.node == nil {
		return "a pool without redundancy"
	}
	return "a faulty disk in " + f.node.name
}

// objectBudget tracks how well an object's writes are protected.
type objectBudget struct {
	covered     wire.PGVersion     // newest version that a redundant acting set acknowledged
	lastCovered *history.Operation // newest such write whose acknowledgement reached its client; may be nil
	// The disks that have served a later version without redundancy. The list is cleared when the PG is clean.
	fragileOn []osdmap.UUID
}

// faultOf describes a fault of an OSD's disk that affects one object, or the whole PG if object is empty.
func (b *budget) faultOf(o *Node, id osdmap.PGID, object string) diskFault {
	pool, _ := b.c.state().Map().Pool(id.Pool)
	f := diskFault{node: o, span: store.SpanOf(id, pool.PGNum), object: object}
	if o != nil {
		f.disk = b.c.stores[slices.Index(b.c.osds, o)]
	}
	return f
}

// faultsOf describes a fault of an OSD's whole disk.
func (b *budget) faultsOf(o *Node) (all []diskFault) {
	for _, id := range b.c.allPGs() {
		// A second daemon can also lose the replicas that the first one has yet to receive.
		if o.twin != nil || slices.Contains(b.c.actingNodes(id), o) || o.holds(id) {
			all = append(all, b.faultOf(o, id, ""))
		}
	}
	return all
}

// holds reports whether the node's disk has a replica of a PG, even a corrupt one.
func (n *Node) holds(id osdmap.PGID) bool {
	stored, _ := n.Store().PGs()
	return slices.Contains(stored, id) || len(storedReplicaOf(n.Store(), id).Info) > 0
}

// conflictOf returns a fault of another disk that affects the same objects as f, or nil.
func (b *budget) conflictOf(f *diskFault) *diskFault {
	for i := range b.faults {
		if other := &b.faults[i]; other.conflictsWith(f) {
			return other
		}
	}
	return nil
}

// conflictsWith reports whether two faults on different disks together exceed the budget.
func (f *diskFault) conflictsWith(other *diskFault) bool {
	return f.disk != other.disk && f.overlaps(other)
}

// affords reports whether the faults are within the budget. A run can still exceed it afterwards, if the faulty disk
// goes on to serve without redundancy.
func (b *budget) affords(faults ...diskFault) bool {
	return !slices.ContainsFunc(faults, func(f diskFault) bool {
		return b.conflictOf(&f) != nil || slices.ContainsFunc(b.c.names, func(name string) bool { return b.exposes(&f, name) })
	})
}

// exposes reports whether a fault hits a disk that has served an object without redundancy.
func (b *budget) exposes(f *diskFault, object string) bool {
	if !slices.Contains(b.of(object).fragileOn, f.disk) {
		return false
	}
	isRemoved := b.ledger.acked[object].removed || b.ledger.mayHaveBeenRemoved(object)
	return b.affects(f, object) || (f.inRecord && isRemoved && f.span.Has(b.c.keyOf(object)))
}

// mayFail reports whether a random fault may hit an OSD's whole disk.
func (b *budget) mayFail(o *Node) bool {
	return !b.c.gone[slices.Index(b.c.osds, o)] && !b.hasTwins() && b.affords(b.faultsOf(o)...)
}

// charge counts faults against the budget. It must be called before they take effect.
func (b *budget) charge(faults ...diskFault) {
	for _, f := range faults {
		if slices.Contains(b.faults, f) {
			continue
		}
		for i := range b.faults { // the earlier faults may affect different objects
			if other := &b.faults[i]; other.conflictsWith(&f) {
				b.exceedInPG(&f, other)
			}
		}
		b.faults = append(b.faults, f)
		b.chargeLoad(&f)
	}
	for _, name := range b.c.names {
		b.chargeFragile(name)
	}
}

// affects reports whether a fault affects an object.
func (b *budget) affects(f *diskFault, object string) bool { return f.affects(b.c.keyOf(object)) }

// chargeFragile takes an object out of the budget if a faulty disk has served it without redundancy.
func (b *budget) chargeFragile(object string) {
	for i := range b.faults {
		if f := &b.faults[i]; b.exposes(f, object) {
			b.exceedFor(object, f, fmt.Sprintf("%v, which served %s without redundancy", f, object))
		}
	}
}

func (b *budget) of(object string) *objectBudget {
	return &b.objects[b.c.nameIndex[object]]
}

// noteReply records how many members stand behind a primary's reply to a read or write.
func (b *budget) noteReply(from *Node, about subject, body any) {
	var version wire.PGVersion
	isWrite := false
	switch reply := body.(type) {
	case *wire.WriteReply:
		version, isWrite = reply.Version, !refused(reply)
	case *wire.ReadReply:
		version = reply.Version
	default:
		return
	}
	primary, _ := from.Core().(*osd.Core)
	if primary == nil || primary.PG(about.pg) == nil {
		return
	}
	acting := primary.PG(about.pg).History().Interval.Acting
	if isWrite && b.load.isUsed {
		b.noteLoadWrite(about, acting)
	}
	if _, known := b.c.nameIndex[about.object]; !known {
		return
	}
	ob := b.of(about.object)
	switch {
	case len(acting) > b.c.poolOf(about.object).ReadsNeed():
		if isWrite && version.Compare(ob.covered) > 0 {
			ob.covered, ob.fragileOn = version, nil
		}
	case version != ob.covered:
		b.noteFragile(about.object, acting)
	}
}

// noteFragile records that an acting set without redundancy has taken on a version of an object.
func (b *budget) noteFragile(object string, acting []wire.PGMember) {
	ob := b.of(object)
	for _, m := range acting {
		if !slices.Contains(ob.fragileOn, m.Store) {
			ob.fragileOn = append(ob.fragileOn, m.Store)
		}
	}
	b.chargeFragile(object)
}

// noteInherited handles an erasure-coded PG that serves with only k members. Once all of them have a write, they
// complete it even if it was interrupted, and drop the shards that it has replaced (docs/design/replication.md). A
// member does not count if a fault has filled its disk, and it is still missing the object (protocol 23.10).
func (b *budget) noteInherited(object string) {
	id := b.c.pgOf(object)
	primary := b.c.mapping(id).ActingPrimary
	if b.c.osdCore(primary) == nil {
		return
	}
	isAtCovered := func(m wire.PGMember) bool {
		info, err := b.c.osds[m.OSD].Store().Stat(b.c.keyOf(object))
		return err != nil || wire.PGVersion(info.Version) == b.of(object).covered
	}
	isTooFull := func(m wire.PGMember) bool {
		running := b.c.osdCore(m.OSD)
		return b.c.osds[m.OSD].wasLimited && running != nil && running.PG(id) != nil && running.PG(id).Lacks(b.c.keyOf(object))
	}
	h := b.c.pgHistory(int(primary), id)
	if h == nil || h.HistoryLES < h.Interval.First {
		return
	}
	members := slices.DeleteFunc(slices.Clone(h.Interval.Acting), isTooFull)
	if len(members) == b.c.readsNeed(id) && !slices.ContainsFunc(members, isAtCovered) {
		b.noteFragile(object, members)
	}
}

// noteAcked records a write that a client knows to have succeeded.
func (b *budget) noteAcked(op history.Operation, v wire.PGVersion) {
	if _, known := b.c.nameIndex[op.Object]; known && !b.isBeyond(op.Object) && v.Compare(b.of(op.Object).covered) <= 0 {
		b.of(op.Object).lastCovered = &op
	}
}

// hasFaultyDisk reports whether some PG has not recovered from a faulty disk yet.
func (b *budget) hasFaultyDisk() bool {
	return b.isRuined || slices.ContainsFunc(b.faults, func(f diskFault) bool { return f.node != nil })
}

// faultyDisks returns the disks whose faults affect an object.
func (b *budget) faultyDisks(key store.Key) (disks []osdmap.UUID) {
	for i := range b.faults {
		if f := &b.faults[i]; f.node != nil && f.affects(key) && !slices.Contains(disks, f.disk) {
			disks = append(disks, f.disk)
		}
	}
	return disks
}

// mayFailReads reports whether a fault may make reads of an object fail for now. A corrupt record does that to its whole
// PG, because a primary that serves alone can then no longer tell which objects and clones exist (protocol 8.5, row 7).
func (b *budget) mayFailReads(key store.Key) bool {
	hidesObjects := func(f diskFault) bool { return f.inRecord && f.span.Has(key) }
	pool, _ := b.c.state().Map().Pool(key.Pool)
	return len(b.faultyDisks(key)) > 0 || (pool.MinSize == 1 && slices.ContainsFunc(b.faults, hidesObjects))
}

// renew forgets the faults of PGs that are clean and repaired.
func (b *budget) renew() {
	b.findSplitBrains()
	b.faults = slices.DeleteFunc(b.faults, b.isOver)
	b.renewLoad()
	for i, name := range b.c.names {
		if ob := &b.objects[i]; ob.fragileOn != nil && b.c.isIntact(b.c.pgOf(name)) {
			ob.fragileOn = nil
		}
		if pool := b.c.poolOf(name); pool.K > 0 && pool.MinSize <= pool.K {
			b.noteInherited(name)
		}
	}
	for pool := range b.c.state().Map().Pools() {
		for seed := uint32(0); pool.Size <= pool.ReadsNeed() && seed < pool.PGNum; seed++ {
			if id := (osdmap.PGID{Pool: pool.ID, Seed: seed}); b.c.pgIndex(id) >= 0 {
				b.charge(b.faultOf(nil, id, ""))
			}
		}
	}
}

// isOver reports whether a fault's PG is clean and repaired.
func (b *budget) isOver(f diskFault) bool {
	if o := f.node; o != nil {
		if o.twin != nil {
			return false
		}
		stillCorrupt := o.disk.corruptMetadata && b.c.stores[slices.Index(b.c.osds, o)] == f.disk
		if stillCorrupt {
			return false
		}
	}
	if !b.c.isIntactSpan(f.span) {
		return false
	}
	if f.object != "" {
		b.forgetRepaired()
	}
	return !slices.ContainsFunc(b.corrupted, func(d corruptObject) bool { return d.n == f.node && d.object == f.object })
}

// corruptObject is an object that was corrupted on one disk.
type corruptObject struct {
	n      *Node
	key    store.Key
	object string // the name that clients use, which differs from key.Name if the key is corrupt
}

// isCorrupt reports whether the object still exists and is corrupt, or may become corrupt when a write is undone.
func (d corruptObject) isCorrupt() bool {
	if d.hasCorruptRelative() {
		return true
	}
	v, err := d.n.Store().Verify(d.key)
	versions := len(d.n.Store().Versions(d.key))
	if errors.Is(err, store.ErrNotFound) {
		return versions > 0
	}
	return err != nil || len(v.Damage) > 0 || versions > 1
}

// hasCorruptRelative reports whether corruption has spread within an object's family on the same disk: to a clone, or
// by a rollback to the head.
func (d corruptObject) hasCorruptRelative() bool {
	end := d.key.Head()
	end.Clone = store.LastVersion
	items, _, _ := d.n.Store().List(d.key.Head(), end, 0)
	return slices.ContainsFunc(items, func(it store.Item) bool {
		v, err := d.n.Store().Verify(it.Key)
		return err != nil || len(v.Damage) > 0
	})
}

// forgetRepaired drops repaired objects from b.corrupted.
func (b *budget) forgetRepaired() {
	b.corrupted = slices.DeleteFunc(b.corrupted, func(d corruptObject) bool {
		onLostOSD := b.c.lost >= 0 && d.n == b.c.osds[b.c.lost]
		return onLostOSD || !d.isCorrupt()
	})
}

// mayCopyDisk reports whether a fault may copy an OSD's disk in order to bring the copy back later. The copy must not
// contain corruption, which would reappear after its repair.
func (b *budget) mayCopyDisk(o *Node) bool {
	b.forgetRepaired()
	return o.Up() && !o.disk.corruptMetadata && !slices.ContainsFunc(b.corrupted, func(d corruptObject) bool { return d.n == o })
}

// hasCorrupted reports whether a fault has corrupted an object, and it is not known to be repaired.
func (b *budget) hasCorrupted(o corruptObject) bool { return slices.Contains(b.corrupted, o) }

// hasTwins reports whether any OSD has a second daemon, which could still take over the id with its stale disk.
func (b *budget) hasTwins() bool {
	return slices.ContainsFunc(b.c.osds, func(o *Node) bool { return o.twin != nil })
}
