package sim

import (
	"fmt"
	"time"

	"zeph/internal/core/osd"
	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// replicaChecker checks the log and the state of each PG replica.
type replicaChecker struct {
	checker
	contents   *contentChecker
	redundancy *redundancyChecker

	nextFullCheck time.Duration                // when the next full check is due
	records       [][]replicaRecord            // by OSD, then by PG index
	checked       []checkedInterval            // by PG index, the newest interval whose activation has been checked
	scans         uint64                       // number of full scans of an OSD's replicas so far
	seen          []seenOSD                    // by OSD
	maps          map[osdmap.Epoch]*osdmap.Map // by epoch, the first map seen on any OSD
}

// seenOSD is the state of an OSD when its PGs were last checked.
type seenOSD struct {
	heldPGs     heldPGs
	eventsGiven uint64 // number of events delivered to its PGs
}

// heldPGs is a fingerprint that changes whenever an OSD may have dropped a PG.
type heldPGs struct {
	core    *osd.Core
	up      bool
	dropped uint64
}

// checkedInterval records the newest interval for which a PG's activation has been checked.
type checkedInterval struct {
	pg       osdmap.PGID
	interval osdmap.Epoch
}

// replicaRecord is a replica's state at the last poll. It is used to check that the replica never loses an acknowledged
// write that it once had.
type replicaRecord struct {
	pg       osdmap.PGID
	machine  *pg.PG // the PG state machine that was last checked
	steps    uint64
	store    osdmap.UUID
	acked    wire.PGVersion // newest acknowledged write in its log; zero if none
	object   string         // the object of that write
	removing bool
	seenAt   uint64 // number of the last scan that found the replica
}

// checkReplicas checks the PG replicas (I1, I2, I4, I10). A PG activation is checked at the first poll after it
// happens, and the remaining checks run once a second.
func (ck *replicaChecker) checkReplicas() {
	for len(ck.records) < len(ck.c.osds) { // OSDs may have been added since the last poll
		ck.records, ck.seen = append(ck.records, make([]replicaRecord, len(ck.checked))), append(ck.seen, seenOSD{})
	}
	if added := ck.c.pgCount() - len(ck.checked); added > 0 { // PGs may have split
		ck.checked = append(ck.checked, make([]checkedInterval, added)...)
		for id := range ck.records {
			ck.records[id] = append(ck.records[id], make([]replicaRecord, added)...)
		}
	}
	all := ck.c.w.now >= ck.nextFullCheck
	if all {
		ck.nextFullCheck = ck.c.w.now + time.Second
		if !ck.c.isLarge() && ck.c.cfg.LoadKeys() == nil { // otherwise the objects are compared only at the end
			ck.contents.checkContents()
		}
	}
	var acked map[osdmap.PGID][]write // computed on first use
	for id := range ck.c.osds {
		core := ck.c.osdCore(osdmap.OSDID(id))
		if core == nil {
			continue
		}
		was, now := ck.seen[id], seenOSD{heldPGs{core, core.IsUp(), core.Dropped()}, core.Given()}
		ck.seen[id] = now
		// If no PG was dropped, it is enough to check the PGs that have received new events.
		some := !all && now.heldPGs == was.heldPGs
		if some && now.eventsGiven == was.eventsGiven {
			continue
		}
		check := func(pgid osdmap.PGID, p *pg.PG) {
			pgIndex := ck.c.pgIndex(pgid)
			if pgIndex < 0 {
				return
			}
			last := ck.recordOf(id, pgIndex, pgid)
			last.seenAt = ck.scans
			changed := ck.hasChanged(id, pgIndex, pgid, p)
			last.machine, last.steps = p, p.Steps()
			if !changed && !all {
				return
			}
			if acked == nil {
				acked = ck.ledger.ackedByPG()
			}
			var writes []write
			for _, part := range ck.c.pgsIn(p.Span()) {
				writes = append(writes, acked[part]...)
			}
			if !changed && len(writes) == 0 && last.acked.IsZero() && last.store == ck.c.stores[id] {
				return // the OSD has no data to lose
			}
			ck.checkReplica(id, pgIndex, pgid, p, writes, all)
		}
		if some {
			core.EachSince(was.eventsGiven, check)
			continue
		}
		if all && !ck.c.isLarge() {
			ck.checkMap(id, core.Map())
		}
		ck.scans++
		core.Each(check)
		// An OSD that is not up yet may not have loaded its PGs, so its replicas would wrongly appear to have vanished.
		if core.IsUp() {
			ck.checkVanished(id)
		}
	}
}

// checkVanished checks replicas that were removed entirely between two polls.
func (ck *replicaChecker) checkVanished(id int) {
	for pgIndex := range ck.records[id] {
		was := &ck.records[id][pgIndex]
		if was.acked.IsZero() || was.seenAt == ck.scans {
			continue
		}
		if was.store == ck.c.stores[id] {
			ck.checkRemoval(id, was.pg, ck.ledger.ackedByPG()[was.pg])
		}
		*was = replicaRecord{}
	}
}

// hasChanged reports whether a replica must be checked immediately, because it has just become active, its removal has
// started, or its log head has moved backwards.
func (ck *replicaChecker) hasChanged(id, pgIndex int, pgid osdmap.PGID, p *pg.PG) bool {
	was := ck.recordOf(id, pgIndex, pgid)
	if was.machine == p && was.steps == p.Steps() {
		return false
	}
	now := p.Look()
	newlyActive := now.Active && now.Interval > ck.newestChecked(pgIndex, pgid)
	return newlyActive || now.Removing != was.removing || now.Head.Compare(was.acked) < 0
}

// recordOf returns a replica's record, resetting it first if it belongs to a PG whose pool no longer exists.
func (ck *replicaChecker) recordOf(id, pgIndex int, pgid osdmap.PGID) *replicaRecord {
	was := &ck.records[id][pgIndex]
	if was.pg != pgid {
		*was = replicaRecord{pg: pgid}
	}
	return was
}

// newestChecked returns the newest interval for which the PG's activation has been checked.
func (ck *replicaChecker) newestChecked(pgIndex int, pgid osdmap.PGID) osdmap.Epoch {
	if j := &ck.checked[pgIndex]; j.pg == pgid {
		return j.interval
	}
	return 0
}

// checkReplica checks one replica of a PG. If all is set, it also runs the expensive checks.
func (ck *replicaChecker) checkReplica(id, pgIndex int, pgid osdmap.PGID, p *pg.PG, acked []write, all bool) {
	now := p.Look()
	if now.Active {
		ck.redundancy.checkRedundancy(pgid, p, acked)
	}
	if now.Active && now.Interval > ck.newestChecked(pgIndex, pgid) {
		ck.checked[pgIndex] = checkedInterval{pgid, now.Interval}
		ck.checkActivation(id, pgid, p, acked)
	}
	was := ck.recordOf(id, pgIndex, pgid)
	if was.store != ck.c.stores[id] {
		*was = replicaRecord{pg: pgid, store: ck.c.stores[id], seenAt: was.seenAt}
	}
	recreated := now.Head.IsZero() && !was.acked.IsZero() // the replica was removed and recreated since the last poll
	startedRemoval := now.Removing && !was.removing
	if startedRemoval || recreated {
		ck.checkRemoval(id, pgid, acked)
	}
	was.removing = now.Removing
	if now.Removing || now.Incomplete || recreated {
		was.acked = wire.PGVersion{}
	} else if now.Head.Compare(was.acked) < 0 {
		ck.wrongData("a log lost what was acknowledged (I4)", fmt.Sprintf("%s, pg %v: its log ends at %v, but had the acknowledged write %v", ck.c.osds[id].name, pgid, now.Head, was.acked), subject{pgid, was.object})
		was.acked = wire.PGVersion{}
	}
	if all && len(acked) > 0 && !now.Removing && !now.Incomplete {
		// Count only writes that are on this disk, because a hung disk may never persist a write that was acknowledged
		// through the other replicas.
		onDisk, _ := ck.c.osds[id].Store().PG(pgid)
		for _, w := range acked {
			// An OSD that is still in an older interval may roll back a write that was acknowledged in a later one.
			switch {
			case w.version.Compare(was.acked) <= 0 || !p.Knows(w.version):
			case store.Version(w.version).Compare(onDisk.Head) > 0:
				ck.c.countRareState("a replica has an acknowledged write that is not on its disk")
			case now.Interval < w.interval:
				ck.c.countRareState("a replica has a write that only a later interval acknowledged")
			default:
				was.acked, was.object = w.version, w.object
			}
		}
		if now.Active && ck.c.osdCore(osdmap.OSDID(id)).Serves(pgid, ck.c.osds[id].Time()) {
			ck.checkPrimary(id, pgid, p, acked)
		}
	}
}

// checkActivation checks that a PG has every acknowledged write in its log when it activates (I2). Writes from later
// intervals, which this OSD does not know about yet, are ignored.
func (ck *replicaChecker) checkActivation(id int, pgid osdmap.PGID, p *pg.PG, acked []write) {
	for _, w := range acked {
		if w.version.Epoch <= p.Epoch() && !p.Knows(w.version) {
			look := p.Look()
			if ck.wrongData("active without an acknowledged write (I2)", fmt.Sprintf("%s, pg %v, interval %v: %v of %s is not in the log after %v up to %v",
				ck.c.osds[id].name, pgid, look.Interval, w.version, w.object, look.Tail, look.Head), subject{pg: pgid, object: w.object}) {
				return
			}
		}
	}
}

// checkPrimary checks that, for every acknowledged write, a serving primary either stores the write or lists the object
// in its missing set (I1).
func (ck *replicaChecker) checkPrimary(id int, pgid osdmap.PGID, p *pg.PG, acked []write) {
	for _, w := range acked {
		key := ck.c.keyOf(w.object)
		info, err := ck.c.osds[id].Store().Stat(key)
		if ck.budget.hasCorrupted(corruptObject{ck.c.osds[id], key, w.object}) {
			continue // the object's record is corrupt on this OSD, so reads are served from another replica
		}
		if (err != nil || info.Version.Compare(store.Version(w.version)) < 0) && !p.Lacks(key) {
			if ck.wrongData(writeIsGone, fmt.Sprintf("%s serves pg %v with %s at %v (%v), but %v was acknowledged",
				ck.c.osds[id].name, pgid, w.object, info.Version, err, w.version), subject{pg: pgid, object: w.object}) {
				return
			}
		}
	}
}

// checkRemoval checks that a replica is removed only when enough other disks have every acknowledged write (I10).
func (ck *replicaChecker) checkRemoval(id int, pgid osdmap.PGID, acked []write) {
	for _, w := range acked {
		key, have := ck.c.keyOf(w.object), holders{}
		for other, o := range ck.c.osds {
			if info, err := o.Store().Stat(key); other != id && err == nil && info.Version.Compare(store.Version(w.version)) >= 0 {
				have.add(&info)
			}
		}
		if have.count()+len(ck.budget.faultyDisks(key)) < ck.c.minSize(w.object) {
			if ck.wrongData("a copy is removed that is needed (I10)", fmt.Sprintf("%s, pg %v: %v of %s is on %d other disks",
				ck.c.osds[id].name, pgid, w.version, w.object, have.count()), subject{pg: pgid, object: w.object}) {
				return
			}
		}
	}
}

// isLarge reports whether the cluster has too many OSDs to read all objects and encode all maps every second.
func (c *Cluster) isLarge() bool { return len(c.osds) > 50 }

// checkMaps checks the current map of every OSD.
func (ck *replicaChecker) checkMaps() {
	for id := range ck.c.osds {
		if core := ck.c.osdCore(osdmap.OSDID(id)); core != nil {
			ck.checkMap(id, core.Map())
		}
	}
}

// checkMap checks that all OSDs have the same map for a given epoch (I6).
func (ck *replicaChecker) checkMap(id int, m *osdmap.Map) {
	if m == nil {
		return
	}
	other := ck.maps[m.Epoch()]
	if other == nil {
		ck.maps[m.Epoch()] = m
		return
	}
	if other == m {
		return
	}
	a, err1 := m.Encode()
	b, err2 := other.Encode()
	if err1 != nil || err2 != nil || string(a) != string(b) {
		ck.violation("two maps of one epoch (I6)", fmt.Sprintf("the map e%[2]d of %[1]s differs from another OSD's", ck.c.osds[id].name, m.Epoch()), subject{})
	}
}

// forgetDisk is called when a fault has exchanged an OSD's disk for an older copy, whose logs may be shorter.
func (ck *replicaChecker) forgetDisk(id int) { clear(ck.records[id]) }
