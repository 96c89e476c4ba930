package sim

import (
	"fmt"
	"slices"
	"time"

	"zeph/pkg/osd"
	"zeph/pkg/osdmap"
	"zeph/pkg/pg"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// copies holds the PG checker's state for all replicas.
type copies struct {
	nextFullLook time.Duration  // when the next full check is due
	records      [][]copyRecord // by OSD, then by PG index
	judged       []judged       // by PG index, the newest interval whose activation has been checked
	looks        uint64         // number of full scans of an OSD's replicas so far
	seen         []seenOSD      // by OSD

	contents [][]content                  // by object index, the object's contents on each disk
	maps     map[osdmap.Epoch]*osdmap.Map // by epoch, the first map seen on any OSD
}

// content is an object on one disk.
type content struct {
	verified store.Verified
	node     *Node
	object   string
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

// judged records the newest interval for which a PG's activation has been checked.
type judged struct {
	pg       osdmap.PGID
	interval osdmap.Epoch
}

// copyRecord is a replica's state at the last poll. It is used to check that the replica never loses an acknowledged
// write that it once had.
type copyRecord struct {
	pg       osdmap.PGID
	machine  *pg.PG // the PG state machine that was last checked
	steps    uint64
	store    osdmap.UUID
	acked    wire.PGVersion // newest acknowledged write in its log; zero if none
	removing bool
	seenAt   uint64 // number of the last scan that found the replica
}

// judgeCopies checks the PG replicas (I1, I2, I4, I10). A PG activation is checked at the first poll after it happens,
// and the remaining checks run once a second.
func (c *Cluster) judgeCopies() {
	k := &c.copies
	if k.maps == nil {
		k.maps = make(map[osdmap.Epoch]*osdmap.Map)
	}
	for len(k.records) < len(c.osds) { // OSDs may have been added since the last poll
		k.records, k.seen = append(k.records, make([]copyRecord, len(k.judged))), append(k.seen, seenOSD{})
	}
	if added := c.pgCount() - len(k.judged); added > 0 { // PGs may have split
		k.judged = append(k.judged, make([]judged, added)...)
		for id := range k.records {
			k.records[id] = append(k.records[id], make([]copyRecord, added)...)
		}
	}
	all := c.w.now >= k.nextFullLook
	if all {
		k.nextFullLook = c.w.now + time.Second
	}
	if all {
		c.judgeContents()
	}
	var acked map[osdmap.PGID][]write // computed on first use
	for id := range c.osds {
		core := c.osdCore(osdmap.OSDID(id))
		if core == nil {
			continue
		}
		was, now := k.seen[id], seenOSD{heldPGs{core, core.IsUp(), core.Dropped()}, core.Given()}
		k.seen[id] = now
		// If no PG was dropped, it is enough to check the PGs that have received new events.
		some := !all && now.heldPGs == was.heldPGs
		if some && now.eventsGiven == was.eventsGiven {
			continue
		}
		look := func(pgid osdmap.PGID, p *pg.PG) {
			pgIndex := c.pgIndex(pgid)
			if pgIndex < 0 {
				return
			}
			last := c.recordOf(id, pgIndex, pgid)
			last.seenAt = k.looks
			news := c.hasNews(id, pgIndex, pgid, p)
			last.machine, last.steps = p, p.Steps()
			if !news && !all {
				return
			}
			if acked == nil {
				acked = c.ackedByPG()
			}
			var writes []write
			for _, part := range c.pgsIn(p.Span()) {
				writes = append(writes, acked[part]...)
			}
			if !news && len(writes) == 0 && last.acked.IsZero() && last.store == c.stores[id] {
				return // the OSD has no data to lose
			}
			c.judgeCopy(id, pgIndex, pgid, p, writes, all)
		}
		if some {
			core.EachSince(was.eventsGiven, look)
			continue
		}
		if all {
			c.judgeMap(id, core.Map())
		}
		k.looks++
		core.Each(look)
		// An OSD that is not up yet may not have loaded its PGs, so its replicas would wrongly appear to have vanished.
		if core.IsUp() {
			c.judgeVanishedCopies(id)
		}
	}
}

// judgeVanishedCopies checks replicas that were removed entirely between two polls.
func (c *Cluster) judgeVanishedCopies(id int) {
	for pgIndex := range c.copies.records[id] {
		was := &c.copies.records[id][pgIndex]
		if was.acked.IsZero() || was.seenAt == c.copies.looks {
			continue
		}
		if was.store == c.stores[id] {
			c.judgeRemoval(id, was.pg, c.ackedByPG()[was.pg])
		}
		*was = copyRecord{}
	}
}

// hasNews reports whether a replica must be checked immediately, because it has just become active, its removal has
// started, or its log head has moved backwards.
func (c *Cluster) hasNews(id, pgIndex int, pgid osdmap.PGID, p *pg.PG) bool {
	was := c.recordOf(id, pgIndex, pgid)
	if was.machine == p && was.steps == p.Steps() {
		return false
	}
	now := p.Look()
	return now.Active && now.Interval > c.copies.newestJudged(pgIndex, pgid) || now.Removing != was.removing || now.Head.Compare(was.acked) < 0
}

// recordOf returns a replica's record, resetting it first if it belongs to a PG whose pool no longer exists.
func (c *Cluster) recordOf(id, pgIndex int, pgid osdmap.PGID) *copyRecord {
	was := &c.copies.records[id][pgIndex]
	if was.pg != pgid {
		*was = copyRecord{pg: pgid}
	}
	return was
}

// newestJudged returns the newest interval for which the PG's activation has been checked.
func (k *copies) newestJudged(pgIndex int, pgid osdmap.PGID) osdmap.Epoch {
	if j := &k.judged[pgIndex]; j.pg == pgid {
		return j.interval
	}
	return 0
}

// intervalOf returns the first epoch of the current interval of an object's PG.
func (c *Cluster) intervalOf(object string) osdmap.Epoch {
	id := c.pgOf(object)
	if core := c.osdCore(c.mapping(id).ActingPrimary); core != nil && core.PG(id) != nil {
		return core.PG(id).Look().Interval
	}
	return c.state().Epoch()
}

// write pairs an object with its newest acknowledged write.
type write struct {
	object string
	ackedWrite
}

// ackedByPG returns each PG's acknowledged writes in object name order, omitting objects that may have been removed
// since.
func (c *Cluster) ackedByPG() map[osdmap.PGID][]write {
	by := make(map[osdmap.PGID][]write)
	for _, name := range c.names {
		if v, known := c.acked[name]; known && !v.removed && !c.mayHaveBeenRemoved(name) {
			id := c.pgOf(name)
			by[id] = append(by[id], write{name, v})
		}
	}
	return by
}

// lateOperation is the maximum delay with which an operation can still take effect.
const lateOperation = 30 * time.Second

// mayHaveBeenRemoved reports whether an object may have been removed. That is the case if a client tried to remove it
// recently, or if a remove had an unknown outcome and no acknowledged write is known to have followed it.
func (c *Cluster) mayHaveBeenRemoved(name string) bool {
	at, ever := c.lastRemove[name]
	began, unknown := c.unknownRemoves[name]
	return ever && c.w.now < at+lateOperation || unknown && c.acked[name].begun < began+lateOperation
}

// judgeCopy checks one replica of a PG. If all is set, it also runs the expensive checks.
func (c *Cluster) judgeCopy(id, pgIndex int, pgid osdmap.PGID, p *pg.PG, acked []write, all bool) {
	k := &c.copies
	now := p.Look()
	if now.Active {
		c.judgeRedundancy(pgid, p, acked)
	}
	if now.Active && now.Interval > k.newestJudged(pgIndex, pgid) {
		k.judged[pgIndex] = judged{pgid, now.Interval}
		c.judgeActivation(id, pgid, p, acked)
	}
	was := c.recordOf(id, pgIndex, pgid)
	if was.store != c.stores[id] {
		*was = copyRecord{pg: pgid, store: c.stores[id], seenAt: was.seenAt}
	}
	recreated := now.Head.IsZero() && !was.acked.IsZero() // the replica was removed and recreated since the last poll
	if now.Removing && !was.removing || recreated {
		c.judgeRemoval(id, pgid, acked)
	}
	was.removing = now.Removing
	if now.Removing || now.Incomplete || recreated {
		was.acked = wire.PGVersion{}
	} else if now.Head.Compare(was.acked) < 0 {
		c.violation("a log lost what was acknowledged (I4)", fmt.Sprintf("%s, pg %v: its log ends at %v, but had the acknowledged write %v", c.osds[id].name, pgid, now.Head, was.acked), subject{pg: pgid})
		was.acked = wire.PGVersion{}
	}
	if all && len(acked) > 0 && !now.Removing && !now.Incomplete {
		// Count only writes that are on this disk, because a hung disk may never persist a write that was acknowledged
		// through the other replicas.
		onDisk, _ := c.osds[id].Store().PG(pgid)
		for _, w := range acked {
			// An OSD that is still in an older interval may roll back a write that was acknowledged in a later one.
			switch {
			case w.version.Compare(was.acked) <= 0 || !p.Knows(w.version):
			case store.Version(w.version).Compare(onDisk.Head) > 0:
				c.countRareState("a replica has an acknowledged write that is not on its disk")
			case now.Interval < w.interval:
				c.countRareState("a replica has a write that only a later interval acknowledged")
			default:
				was.acked = w.version
			}
		}
		if now.Active && c.osdCore(osdmap.OSDID(id)).Serves(pgid, c.osds[id].Time()) {
			c.judgePrimary(id, pgid, p, acked)
		}
	}
}

// judgeActivation checks that a PG has every acknowledged write in its log when it activates (I2). Writes from later
// intervals, which this OSD does not know about yet, are ignored.
func (c *Cluster) judgeActivation(id int, pgid osdmap.PGID, p *pg.PG, acked []write) {
	for _, w := range acked {
		if w.version.Epoch <= p.Epoch() && !p.Knows(w.version) {
			look := p.Look()
			c.violation("active without an acknowledged write (I2)", fmt.Sprintf("%s, pg %v, interval %v: %v of %s is not in the log after %v up to %v",
				c.osds[id].name, pgid, look.Interval, w.version, w.object, look.Tail, look.Head), subject{pg: pgid, object: w.object})
			return
		}
	}
}

// judgePrimary checks that, for every acknowledged write, a serving primary either stores the write or lists the object
// in its missing set (I1).
func (c *Cluster) judgePrimary(id int, pgid osdmap.PGID, p *pg.PG, acked []write) {
	for _, w := range acked {
		key := c.keyOf(w.object)
		info, err := c.osds[id].Store().Stat(key)
		if slices.Contains(c.damaged, damagedObject{c.osds[id], key, w.object}) {
			continue // the object's record is corrupt on this OSD, so reads are served from another replica
		}
		if (err != nil || info.Version.Compare(store.Version(w.version)) < 0) && !p.Lacks(key) {
			c.violation(writeIsGone, fmt.Sprintf("%s serves pg %v with %s at %v (%v), but %v was acknowledged",
				c.osds[id].name, pgid, w.object, info.Version, err, w.version), subject{pg: pgid, object: w.object})
			return
		}
	}
}

// judgeRemoval checks that a replica is removed only when enough other disks have every acknowledged write (I10).
func (c *Cluster) judgeRemoval(id int, pgid osdmap.PGID, acked []write) {
	if c.hasFaultyDisk() {
		return
	}
	for _, w := range acked {
		key, have := c.keyOf(w.object), holders{}
		for other, o := range c.osds {
			if info, err := o.Store().Stat(key); other != id && err == nil && info.Version.Compare(store.Version(w.version)) >= 0 {
				have.add(&info)
			}
		}
		if have.count() < c.minSize(w.object) {
			c.violation("a copy is removed that is needed (I10)", fmt.Sprintf("%s, pg %v: %v of %s is on %d other disks",
				c.osds[id].name, pgid, w.version, w.object, have.count()), subject{pg: pgid, object: w.object})
			return
		}
	}
}

// judgeMap checks that all OSDs have the same map for a given epoch (I6).
func (c *Cluster) judgeMap(id int, m *osdmap.Map) {
	if m == nil || len(c.osds) > 50 { // encoding a large cluster's map is too slow
		return
	}
	other := c.copies.maps[m.Epoch()]
	if other == nil {
		c.copies.maps[m.Epoch()] = m
		return
	}
	if other == m {
		return
	}
	a, err1 := m.Encode()
	b, err2 := other.Encode()
	if err1 != nil || err2 != nil || string(a) != string(b) {
		c.violation("two maps of one epoch (I6)", fmt.Sprintf("the map e%[2]d of %[1]s differs from another OSD's", c.osds[id].name, m.Epoch()), subject{})
	}
}

// judgeContents checks that disks holding the same version of an object hold the same bytes (I9), which is true if
// recovery copies data correctly and no version is assigned to two writes. Replicas that report corruption are skipped.
func (c *Cluster) judgeContents() {
	if len(c.osds) > 50 || c.load != nil { // reading every object is too slow
		return
	}
	k := &c.copies
	if k.contents == nil {
		k.contents = make([][]content, len(c.names))
	}
	for i := range k.contents {
		k.contents[i] = k.contents[i][:0]
	}
	bad := false
	for _, o := range c.osds {
		o.Store().EachVerified(func(key store.Key, v store.Verified) {
			i, known := c.nameIndex[key.Name]
			// Skip objects without a version: an object that recovery pushes in chunks gets its version only with the
			// last chunk.
			if !known || bad || key != c.keyOf(key.Name) || len(v.Damage) > 0 || v.Info.Version == (store.Version{}) {
				return
			}
			for _, other := range k.contents[i] {
				otherData := other.verified.Data != v.Data && other.verified.Info.Shard == v.Info.Shard
				if other.verified.Info.Version == v.Info.Version && (otherData || other.verified.Attrs != v.Attrs || other.verified.Omap != v.Omap) {
					c.violation("one version, two contents (I9)", fmt.Sprintf("%s at %v: %s has data %08x attrs %08x, %s has data %08x attrs %08x",
						key.Name, v.Info.Version, other.node.name, other.verified.Data, other.verified.Attrs, o.name, v.Data, v.Attrs), c.objectSubject(key.Name))
					bad = true
					return
				}
			}
			k.contents[i] = append(k.contents[i], content{v, o, key.Name})
		})
	}
	for i, name := range c.names {
		if c.poolOf(name).K > 0 {
			c.judgeShards(name, k.contents[i])
		}
	}
}
