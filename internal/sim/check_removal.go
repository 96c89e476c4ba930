package sim

import (
	"fmt"
	"maps"
	"slices"

	"zeph/internal/core"
	"zeph/internal/core/mon"
	"zeph/internal/core/osd"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

const (
	removedWithoutOrder = "removed without an order (I15)"
	idIsReused          = "an id is used for two things (I15)"
)

// removalChecker checks that only what a client has ordered to be removed is ever deleted, and that an id means one
// thing to all OSDs (I15). The fault budget excuses none of this.
type removalChecker struct {
	checker
	removed map[thing]removal             // what the monitors have removed on a client's order
	gone    map[osdmap.PoolID]osdmap.Pool // the pool that was last removed under each id

	// What the OSDs have acted on.
	maps   map[*Node]*osdmap.Map // the last map of each OSD that was recorded
	pools  map[osdmap.PoolID]osdmap.Pool
	snaps  []osdmap.Snap
	stores map[osdmap.OSDID][]osdmap.UUID

	redundant []wire.PGEntry // the deletions of clones whose head still had the same content

	markers map[cloneVersion]osdmap.Epoch // the last epoch that each loss marker serves
}

// cloneVersion is a clone, as one log entry has left it.
type cloneVersion struct {
	key     store.Key
	version store.Version
}

// lossMarkers is the modification time of a loss marker for epoch 0 (protocol 25.10).
const lossMarkers osdmap.UnixMilli = 1 << 56

// removal is the commit that removed a pool or a snapshot.
type removal struct {
	epoch osdmap.Epoch
	// If stale monitors have committed it, the recovery that they started from, counting from 1. It holds only as long
	// as they run, or if the OSDs go on to follow them.
	staleSince int
}

func newRemovalChecker(base checker) *removalChecker {
	return &removalChecker{checker: base, removed: map[thing]removal{}, maps: map[*Node]*osdmap.Map{},
		pools: map[osdmap.PoolID]osdmap.Pool{}, stores: map[osdmap.OSDID][]osdmap.UUID{},
		markers: map[cloneVersion]osdmap.Epoch{}, gone: map[osdmap.PoolID]osdmap.Pool{}}
}

// checkCommit matches the pools and snapshots that a committed command removes with the clients' orders.
func (ck *removalChecker) checkCommit(before, after core.State) {
	old, m := before.(*mon.State).Map(), after.(*mon.State).Map()
	if old == nil || old == m {
		return
	}
	match := func(t thing, name orderName) {
		r := removal{epoch: m.Epoch()}
		if ck.c.followed != nil {
			r.staleSince = ck.c.recoveries
		}
		if ck.ledger.orders.open[name] == 0 {
			ck.wrongData(removedWithoutOrder, fmt.Sprintf("epoch %d removes %+v", m.Epoch(), name))
		} else if !ck.has(t) {
			ck.removed[t] = r
		}
	}
	for p := range old.Pools() {
		if _, exists := m.Pool(p.ID); !exists {
			match(thingOf(&p, 0), orderName{pool: p.Name})
			ck.gone[p.ID] = p
			if _, known := ck.pools[p.ID]; !known && ck.c.followed == nil {
				ck.pools[p.ID] = p // an OSD may create and delete its PGs in a single step
			}
			continue
		}
		for _, s := range old.Snaps(p.ID) {
			if !m.HasSnap(p.ID, s.ID) {
				match(thingOf(&p, s.ID), orderName{p.Name, s.Name})
			}
		}
	}
}

// isRemoved reports whether a client has had a pool removed, or one of its snapshots if snap is not 0.
func (ck *removalChecker) isRemoved(id osdmap.PoolID, snap osdmap.Epoch) bool {
	p, known := ck.pools[id]
	if !known { // stale monitors have removed it before any OSD was seen to have it
		p = ck.gone[id]
	}
	return ck.has(thingOf(&p, 0)) || ck.has(thingOf(&p, snap))
}

func (ck *removalChecker) has(t thing) bool {
	r, ok := ck.removed[t]
	return ok && (r.staleSince == 0 || r.staleSince == ck.c.recoveries)
}

// checkIDs records the maps of all OSDs.
func (ck *removalChecker) checkIDs() {
	for _, o := range ck.c.osds {
		ck.record(o)
	}
}

// record notes the pools, snapshots and stores in an OSD's map, and returns that map. It returns nil if there is none.
func (ck *removalChecker) record(o *Node) *osdmap.Map {
	running, _ := o.Core().(*osd.Core)
	if running == nil {
		return nil
	}
	m := running.Map()
	if m == nil || m == ck.maps[o] {
		return m
	}
	ck.maps[o] = m
	// Stale monitors may have misled this OSD, which staleWatch decides at its next poll.
	if ck.c.followed != nil && !ck.c.isFollowed(m) {
		return m
	}
	for p := range m.Pools() {
		if first, known := ck.pools[p.ID]; known && first.Created != p.Created {
			ck.wrongData(idIsReused, fmt.Sprintf("pool %d was %s of epoch %d, but is %s of epoch %d on %s",
				p.ID, first.Name, first.Created, p.Name, p.Created, o.name))
		}
		ck.pools[p.ID] = p
		for _, s := range m.Snaps(p.ID) {
			if !slices.Contains(ck.snaps, s) {
				ck.snaps = append(ck.snaps, s)
			}
		}
	}
	if len(ck.c.osds) > 50 { // too slow for every map of every OSD
		return m
	}
	for id, entry := range m.OSDs() {
		if entry.Store.IsZero() || slices.Contains(ck.stores[id], entry.Store) {
			continue
		}
		if len(ck.stores[id]) > ck.ledger.orders.released[id.String()] {
			ck.wrongData(idIsReused, fmt.Sprintf("%v had the stores %v, but has %v on %s",
				id, ck.stores[id], entry.Store, o.name))
		}
		ck.stores[id] = append(ck.stores[id], entry.Store)
	}
	return m
}

// forgetAfter forgets the later epochs, which no disk has any more. The current monitors' epochs take their place.
func (ck *removalChecker) forgetAfter(e osdmap.Epoch) {
	for t, r := range ck.removed { // the order does not matter
		if r.staleSince == ck.c.recoveries {
			ck.removed[t] = removal{epoch: r.epoch}
		} else if r.epoch > e {
			delete(ck.removed, t)
		}
	}
	ck.snaps = slices.DeleteFunc(ck.snaps, func(s osdmap.Snap) bool { return s.ID > e })
	maps.DeleteFunc(ck.pools, func(_ osdmap.PoolID, p osdmap.Pool) bool { return p.Created > e })
}

// checkEffect checks the transactions in which an OSD deletes a PG or a clone.
func (ck *removalChecker) checkEffect(n *Node, effect core.Effect) {
	e, ok := effect.(core.Submit)
	if !ok {
		return
	}
	removesClone := false
	for i := range e.Txn.Ops {
		switch op := &e.Txn.Ops[i]; {
		case op.Kind == store.OpMakePG:
			ck.record(n)
			ck.ledger.side.noteReplica(op.PG.Pool, n)
		case op.Kind == store.OpRemovePG:
			ck.checkPG(n, op.PG)
		case op.Kind == store.OpRemove && op.Key.IsClone():
			removesClone = true
		case op.Kind == store.OpSetVersion && op.Key.IsClone() && op.Modified >= lossMarkers:
			ck.markers[cloneVersion{op.Key, op.Version}] = osdmap.Epoch(op.Modified - lossMarkers)
		case op.Kind == store.OpAppendLog && removesClone && len(op.Entries) == 1:
			ck.checkTrim(n, op.PG.Pool, op.Entries[0].Entry)
		}
	}
}

// checkPG checks the deletion of a PG's replica. Unless its pool was removed, it must be a stray of a pool that the OSD
// knows, whose objects are on other disks. For the workload's objects, replicaChecker checks the latter (I10).
func (ck *removalChecker) checkPG(n *Node, id osdmap.PGID) {
	m := ck.record(n)
	if ck.isRemoved(id.Pool, 0) {
		ck.c.countRareState("pg of a removed pool is deleted")
		return
	}
	if p, exists := m.Pool(id.Pool); !exists || p.Created != ck.pools[id.Pool].Created {
		ck.wrongData(removedWithoutOrder, fmt.Sprintf("%s deletes pg %v in epoch %d, but no client has removed pool %s",
			n.name, id, m.Epoch(), ck.pools[id.Pool].Name))
		return
	}
	state, _ := n.Store().PG(id)
	for _, key := range ck.ledger.side.objects {
		has := func(o *Node) bool { return o != n && o.hasVersion(key, wire.PGVersion{}) }
		if state.Span.Has(key) && n.hasVersion(key, wire.PGVersion{}) &&
			!slices.ContainsFunc(ck.c.osds, has) && !ck.ledger.side.hasLostDisk(key.Pool) {
			ck.wrongData(removedWithoutOrder, fmt.Sprintf("%s deletes the last copy of %v with pg %v", n.name, key, id))
		}
	}
}

// checkTrim checks the log entry that goes with the deletion of a clone. A clone serves the snapshots after its own
// epoch, up to its last write's epoch. A loss marker names the last epoch that it serves.
func (ck *removalChecker) checkTrim(n *Node, pool osdmap.PoolID, encoded []byte) {
	var e wire.PGEntry
	if err := wire.ParseBody(encoded, &e, false); err != nil || !e.Delete || e.Object.Clone.IsZero() {
		return
	}
	ck.record(n)
	clone := headOf(pool, &e.Object)
	clone.Clone = store.Version(e.Object.Clone)
	until, isMarker := ck.markers[cloneVersion{clone, store.Version(e.Prior)}]
	if !isMarker {
		until = e.Prior.Epoch
	}
	for _, s := range ck.snaps {
		isServed := s.Pool == pool && e.Object.Clone.Epoch < s.ID && s.ID <= until
		if isServed && !ck.isRemoved(pool, s.ID) && !ck.isRedundant(n, pool, &e) {
			ck.wrongData(removedWithoutOrder, fmt.Sprintf("%s deletes clone %v of %s, but no client has removed snapshot %d",
				n.name, e.Object.Clone, e.Object.Name, s.ID))
		}
	}
}

// isRedundant reports whether the head had a clone's content when the primary deleted the clone, so that the head serves
// its snapshots (protocol 25.3). The primary logs a deletion before its replicas do.
func (ck *removalChecker) isRedundant(n *Node, pool osdmap.PoolID, e *wire.PGEntry) bool {
	if slices.ContainsFunc(ck.redundant, func(r wire.PGEntry) bool { return r.Version == e.Version && r.Object == e.Object }) {
		return true
	}
	head, err := n.Store().Stat(headOf(pool, &e.Object))
	if err != nil || head.Version != store.Version(e.Object.Clone) {
		return false
	}
	ck.redundant = append(ck.redundant, *e)
	return true
}

func headOf(pool osdmap.PoolID, o *wire.PGObject) store.Key {
	return store.Key{Pool: pool, Hash: o.Hash, Namespace: o.Namespace, Name: o.Name}
}

// checkMonitors checks that the monitors have every pool and snapshot that an OSD has acted on and that no client has
// removed.
func (ck *removalChecker) checkMonitors() {
	m := ck.c.state().Map()
	for _, id := range slices.Sorted(maps.Keys(ck.pools)) {
		if p, _ := m.Pool(id); p.Created != ck.pools[id].Created && !ck.isRemoved(id, 0) {
			ck.wrongData(doesNotLeadBack, fmt.Sprintf("the recovered map lacks pool %d, %s", id, ck.pools[id].Name))
		}
	}
	for _, s := range ck.snaps {
		if !m.HasSnap(s.Pool, s.ID) && !ck.isRemoved(s.Pool, s.ID) {
			ck.wrongData(doesNotLeadBack, fmt.Sprintf("the recovered map lacks snapshot %d of pool %d", s.ID, s.Pool))
		}
	}
}

// continueAfter prepares the checkers for recovered monitors, whose history has only the first states in common with
// the one that was checked so far.
func (ck *checkers) continueAfter(common int) {
	last := ck.mons.c.states()[common-1].(*mon.State)
	*ck.mons = monChecker{checker: ck.mons.checker, mappings: ck.mappings, nextState: common, done: map[wire.Asker]uint64{}}
	ck.mappings.table = must(placement.NewTable(last.Map()))
	maps.DeleteFunc(ck.replicas.maps, func(e osdmap.Epoch, _ *osdmap.Map) bool { return e > last.Epoch() })
	ck.removals.forgetAfter(last.Epoch())
	ck.removals.checkMonitors()
}
