package sim

import (
	"fmt"
	"slices"

	"zeph/pkg/history"
	"zeph/pkg/osd"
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

// budget tracks the faults that count against the fault budget.
type budget struct {
	faults  []diskFault
	objects []objectBudget // by object index
	excess
}

// diskFault is a fault from which a PG has not recovered yet.
type diskFault struct {
	node   *Node       // nil if the fault is that the pool was configured without redundancy
	disk   osdmap.UUID // tells a replaced disk from its successor
	span   store.Span  // the PG, including any children that it has since split into
	object string      // the only object that the fault affects; empty if it affects all
}

// overlaps reports whether two faults can affect the same object.
func (f *diskFault) overlaps(g *diskFault) bool {
	contains := func(a, b store.Span) bool { return a.Has(store.Key{Pool: b.PG.Pool, Hash: b.PG.Seed}) }
	return (contains(f.span, g.span) || contains(g.span, f.span)) && (f.object == "" || g.object == "" || f.object == g.object)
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
func (c *Cluster) faultOf(o *Node, id osdmap.PGID, object string) diskFault {
	pool, _ := c.state().Map().Pool(id.Pool)
	f := diskFault{node: o, span: store.SpanOf(id, pool.PGNum), object: object}
	if o != nil {
		f.disk = c.stores[slices.Index(c.osds, o)]
	}
	return f
}

// faultsOf describes a fault of an OSD's whole disk.
func (c *Cluster) faultsOf(o *Node) (all []diskFault) {
	for _, id := range c.allPGs() {
		// A second daemon can also lose the replicas that the first one has yet to receive.
		if o.twin != nil || slices.Contains(c.actingNodes(id), o) || o.holds(id) {
			all = append(all, c.faultOf(o, id, ""))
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
func (c *Cluster) conflictOf(f *diskFault) *diskFault {
	for i := range c.budget.faults {
		if other := &c.budget.faults[i]; other.disk != f.disk && other.overlaps(f) {
			return other
		}
	}
	return nil
}

// affords reports whether the faults are within the budget. A run can still exceed it afterwards, if the faulty disk
// goes on to serve without redundancy.
func (c *Cluster) affords(faults ...diskFault) bool {
	return !slices.ContainsFunc(faults, func(f diskFault) bool {
		return c.conflictOf(&f) != nil || slices.ContainsFunc(c.names, func(name string) bool { return c.exposes(&f, name) })
	})
}

// exposes reports whether a fault strikes a disk that has served an object without redundancy.
func (c *Cluster) exposes(f *diskFault, object string) bool {
	return slices.Contains(c.budgetOf(object).fragileOn, f.disk) && c.affects(f, object)
}

// mayFail reports whether a random fault may strike an OSD's whole disk.
func (c *Cluster) mayFail(o *Node) bool {
	return !c.gone[slices.Index(c.osds, o)] && !c.hasTwins() && c.affords(c.faultsOf(o)...)
}

// charge counts faults against the budget. It must be called before they take effect.
func (c *Cluster) charge(faults ...diskFault) {
	for _, f := range faults {
		if slices.Contains(c.budget.faults, f) {
			continue
		}
		if other := c.conflictOf(&f); other != nil {
			c.exceedInPG(&f, other)
		}
		c.budget.faults = append(c.budget.faults, f)
	}
	for _, name := range c.names {
		c.chargeFragile(name)
	}
}

// affects reports whether a fault affects an object.
func (c *Cluster) affects(f *diskFault, object string) bool {
	return (f.object == "" || f.object == object) && f.span.Has(c.keyOf(object))
}

// chargeFragile takes an object out of the budget if a faulty disk has served it without redundancy.
func (c *Cluster) chargeFragile(object string) {
	for i := range c.budget.faults {
		if f := &c.budget.faults[i]; c.exposes(f, object) {
			c.exceedFor(object, f, fmt.Sprintf("%v, which served %s without redundancy", f, object))
		}
	}
}

func (c *Cluster) budgetOf(object string) *objectBudget {
	return &c.budget.objects[c.nameIndex[object]]
}

// noteReply records how many members stand behind a primary's reply to a read or write.
func (c *Cluster) noteReply(from *Node, about subject, body any) {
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
	if _, known := c.nameIndex[about.object]; !known || primary == nil || primary.PG(about.pg) == nil {
		return
	}
	b, acting := c.budgetOf(about.object), primary.PG(about.pg).History().Interval.Acting
	switch {
	case len(acting) > c.poolOf(about.object).ReadsNeed():
		if isWrite && version.Compare(b.covered) > 0 {
			b.covered, b.fragileOn = version, nil
		}
	case version != b.covered:
		c.noteFragile(about.object, acting)
	}
}

// noteFragile records that an acting set without redundancy has taken on a version of an object.
func (c *Cluster) noteFragile(object string, acting []wire.PGMember) {
	b := c.budgetOf(object)
	for _, m := range acting {
		if !slices.Contains(b.fragileOn, m.Store) {
			b.fragileOn = append(b.fragileOn, m.Store)
		}
	}
	c.chargeFragile(object)
}

// noteInherited handles an erasure-coded PG that serves with only k members. Once all of them have a write, they
// complete it even if it was interrupted, and drop the shards that it has replaced (decision 0047).
func (c *Cluster) noteInherited(object string) {
	id := c.pgOf(object)
	primary := c.mapping(id).ActingPrimary
	if c.osdCore(primary) == nil {
		return
	}
	isAtCovered := func(m wire.PGMember) bool {
		info, err := c.osds[m.OSD].Store().Stat(c.keyOf(object))
		return err != nil || wire.PGVersion(info.Version) == c.budgetOf(object).covered
	}
	h := c.pgHistory(int(primary), id)
	if h != nil && len(h.Interval.Acting) == c.readsNeed(id) && h.HistoryLES >= h.Interval.First &&
		!slices.ContainsFunc(h.Interval.Acting, isAtCovered) {
		c.noteFragile(object, h.Interval.Acting)
	}
}

// noteServedAlone handles the objects that an operator is about to revert, if a single disk has served their PG since
// their last covered write. No other replica can know whether that disk has acknowledged the resend of a later write,
// so the snapshots must report that write as lost (protocol 25.10).
func (c *Cluster) noteServedAlone(id osdmap.PGID) {
	primary := c.osdCore(c.mapping(id).ActingPrimary)
	if primary == nil || primary.PG(id) == nil {
		return
	}
	for _, name := range c.names {
		for _, iv := range primary.PG(id).History().Past {
			servedAlone := iv.Wrote && len(iv.Acting) == 1 && iv.Last >= c.budgetOf(name).covered.Epoch
			if servedAlone && primary.PG(id).Lacks(c.keyOf(name)) {
				c.noteFragile(name, iv.Acting)
			}
		}
	}
}

// noteAcked records a write that a client knows to have succeeded.
func (c *Cluster) noteAcked(op history.Operation, v wire.PGVersion) {
	if _, known := c.nameIndex[op.Object]; known && !c.isBeyondBudget(op.Object) && v.Compare(c.budgetOf(op.Object).covered) <= 0 {
		c.budgetOf(op.Object).lastCovered = &op
	}
}

// hasFaultyDisk reports whether some PG has not recovered from a faulty disk yet.
func (c *Cluster) hasFaultyDisk() bool {
	return slices.ContainsFunc(c.budget.faults, func(f diskFault) bool { return f.node != nil })
}

// renewBudget forgets the faults of PGs that are clean and repaired.
func (c *Cluster) renewBudget() {
	c.budget.faults = slices.DeleteFunc(c.budget.faults, c.isOver)
	for i, name := range c.names {
		if b := &c.budget.objects[i]; b.fragileOn != nil && c.isIntact(c.pgOf(name)) {
			b.fragileOn = nil
		}
		if pool := c.poolOf(name); pool.K > 0 && pool.MinSize <= pool.K {
			c.noteInherited(name)
		}
	}
	for pool := range c.state().Map().Pools() {
		for seed := uint32(0); pool.Size <= pool.ReadsNeed() && seed < pool.PGNum; seed++ {
			if id := (osdmap.PGID{Pool: pool.ID, Seed: seed}); c.pgIndex(id) >= 0 {
				c.charge(c.faultOf(nil, id, ""))
			}
		}
	}
}

// isOver reports whether a fault's PG is clean and repaired.
func (c *Cluster) isOver(f diskFault) bool {
	if o := f.node; o != nil && (o.twin != nil || o.disk.decayed && c.stores[slices.Index(c.osds, o)] == f.disk) {
		return false
	}
	if slices.ContainsFunc(c.pgsIn(f.span), func(id osdmap.PGID) bool { return !c.isIntact(id) }) {
		return false
	}
	if f.object != "" {
		c.forgetRepaired()
	}
	return !slices.ContainsFunc(c.damaged, func(d damagedObject) bool { return d.n == f.node && d.object == f.object })
}
