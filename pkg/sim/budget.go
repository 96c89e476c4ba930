package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/mon"
	"zeph/pkg/osdmap"
	"zeph/pkg/scenario"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// This file decides which OSDs may be lost without exceeding the fault budget (protocol 18): for every PG and every
// interval that may have accepted writes, at least one intact replica must remain reachable. Within that budget the
// cluster must not lose data, and the checkers expect nothing more.

// loseOSD permanently removes the first OSD, starting at the given id, whose loss stays within the fault budget. It
// does nothing if no OSD qualifies.
func (c *Cluster) loseOSD(from int) {
	for i := range c.osds {
		if id := (from + i) % len(c.osds); c.canLose(id) {
			c.lost, c.gone[id] = id, true
			c.osds[id].Crash(true)
			c.giveUpIfAwaited(id)
			return
		}
	}
	c.cfg.End = scenario.Healed
	c.w.Note("nemesis", "ends", "no osd can be lost")
}

// onlyLostOSDIsUp reports whether the osdmap marks every OSD down except the one that was lost permanently.
func (c *Cluster) onlyLostOSDIsUp() bool {
	for id := range c.osds {
		if o, ok := c.state().Map().OSD(osdmap.OSDID(id)); (ok && o.Up) != (id == c.lost) {
			return false
		}
	}
	return true
}

// gone removes an OSD permanently while other faults continue (R9). A simulated operator marks the OSD out so that
// other OSDs take over its PGs. This happens at most once per run.
func (st *striker) gone() {
	c := st.c
	id := st.rand.IntN(len(c.osds))
	if c.lost >= 0 || c.cfg.End != scenario.Healed || !c.cfg.hasSpareHosts() || c.gone[id] || c.osds[id].twin != nil || !c.canLose(id) {
		return
	}
	c.mayDestroy = false
	c.lost, c.gone[id] = id, true
	c.osds[id].Crash(true)
	st.after(0, 3*time.Second, func() { c.operator.command(nil, "osd out", "id", strconv.Itoa(id)) })
	c.giveUpIfAwaited(id)
}

// giveUpIfAwaited marks a permanently removed OSD as lost, which is what the health message tells an operator to do. It
// does so only once a PG is waiting for that OSD's log in order to verify another replica's unconfirmed log (protocol
// 5.12). The OSD is never marked lost for any other reason, so that the checkers can catch a PG that waits needlessly.
func (c *Cluster) giveUpIfAwaited(id int) {
	c.w.After(time.Second, func() {
		if slices.ContainsFunc(c.allPGs(), func(pgid osdmap.PGID) bool { return c.awaitsSecondWitness(pgid, osdmap.OSDID(id)) }) {
			c.operator.command(nil, "osd lost", "id", strconv.Itoa(id), "yes", "true")
		}
		c.judgeStrandedWrites(id)
		c.giveUpIfAwaited(id)
	})
}

// judgeStrandedWrites checks whether an object is unfound because only a permanently removed OSD stored an
// unacknowledged write to it, which exceeds the fault budget. canLose cannot foresee this if the activation that
// carries the write's log entry is still in flight.
func (c *Cluster) judgeStrandedWrites(lost int) {
	for _, pgid := range c.allPGs() {
		id := c.mapping(pgid).ActingPrimary
		pool, _ := c.state().Map().Pool(pgid.Pool)
		if p := c.osdCore(id); pool.K > 0 || p == nil || p.PG(pgid) == nil || len(p.PG(pgid).Query().Unfound) == 0 {
			continue
		}
		for _, m := range missingObjects(c.osds[id], pgid) {
			key := c.keyOf(m.Object.Name)
			acked, _ := c.mustSurvive(key.Name)
			info, err := c.osds[lost].Store().Stat(key)
			if err == nil && wire.PGVersion(info.Version) == m.Need && m.Need.Compare(acked) > 0 &&
				!c.existsElsewhere(lost, key, m.Need, sameVersion) {
				c.exceedBudget(fmt.Sprintf("only %s had an unacknowledged write to %s", c.osds[lost].name, key.Name))
			}
		}
	}
}

// awaitsSecondWitness reports whether a PG is down because of an unconfirmed log and is waiting only for this OSD. An
// erasure-coded PG in this situation is peered rather than down, and has a write that it cannot decode (protocol
// 23.18).
func (c *Cluster) awaitsSecondWitness(pgid osdmap.PGID, id osdmap.OSDID) bool {
	primary := c.osdCore(c.mapping(pgid).ActingPrimary)
	if primary == nil || primary.PG(pgid) == nil || primary.PG(pgid).IsActive() {
		return false
	}
	q := primary.PG(pgid).Query()
	inDoubt := false
	for o := range c.osds { // the replica with the suspect log may have left the acting set since
		if h := c.pgHistory(o, pgid); h != nil && h.Adopted && len(q.Unfound) > 0 {
			inDoubt = true
		}
	}
	return (len(q.Unconfirmed) > 0 || inDoubt) && slices.Equal(q.Blocked, []osdmap.OSDID{id})
}

// canLose reports whether an OSD may be removed permanently. Three conditions must hold: every replica destroyed
// earlier has been restored, no PG needs the OSD in order to peer, and other disks hold every acknowledged write and
// every object that another OSD is still missing.
//
// With few replicas, canLose is often false. For example, suppose that an in-flight write has overwritten the
// acknowledged version on one OSD, and a second OSD has not recovered that version yet. The third OSD then holds the
// only copy and cannot be removed.
func (c *Cluster) canLose(id int) bool {
	return c.mayDestroy && !c.isOnlyWitness(id) && c.hasBackups(id, sameVersion, func(string) bool { return false })
}

// sameVersion and notOlder report whether the object version on another disk is an acceptable substitute for the wanted
// version. Removing an OSD requires sameVersion, because a newer version may still be rolled back. notOlder is
// sufficient when checking a replica that the cluster itself chose to discard.
func sameVersion(has, wanted store.Version) bool { return has == wanted }
func notOlder(has, wanted store.Version) bool    { return has.Compare(wanted) >= 0 }

// judgeDamagedCopies checks whether a corrupt replica has become the last one holding an acknowledged write, which
// would exceed the fault budget. The other replicas were intact when the corruption was injected. Since then, however,
// each of them may have been overwritten by an unacknowledged write that was later rolled back.
func (c *Cluster) judgeDamagedCopies() {
	for _, r := range c.damaged {
		if r.key.IsClone() {
			continue
		}
		v, exists := c.mustSurvive(r.key.Name)
		if exists && !c.existsElsewhere(slices.Index(c.osds, r.n), r.key, v, notOlder) {
			c.exceedBudget(fmt.Sprintf("only %s has %s at %v, but that replica is corrupt", r.n.name, r.key.Name, v))
		}
	}
}

// hasBackups reports whether disks other than the given OSD's hold every acknowledged object and every object that some
// OSD is missing. The counts callback decides which versions are acceptable, and the without callback selects objects
// to skip.
func (c *Cluster) hasBackups(id int, counts func(has, wanted store.Version) bool, without func(object string) bool) bool {
	for _, name := range c.names {
		if v, exists := c.mustSurvive(name); exists && !without(name) && !c.existsElsewhere(id, c.keyOf(name), v, counts) {
			return false
		}
	}
	for other, o := range c.osds {
		for _, pg := range c.allPGs() {
			for _, m := range missingObjects(o, pg) {
				key := store.Key{Pool: pg.Pool, Hash: m.Object.Hash, Namespace: m.Object.Namespace, Name: m.Object.Name,
					Clone: store.Version(m.Object.Clone)}
				if other == id || m.Delete || without(key.Name) || c.removedSince(key.Name, m.Need) {
					continue
				}
				if !c.existsElsewhere(id, key, m.Need, counts) {
					return false
				}
			}
		}
	}
	return true
}

// removedSince reports whether an object was removed after version v. An OSD that has been down may still list that
// version as missing, because it has not yet learned of the removal.
func (c *Cluster) removedSince(object string, v wire.PGVersion) bool {
	w := c.acked[object]
	return w.removed && w.version.Compare(v) > 0
}

// existsElsewhere reports whether another OSD has the object at a version that the counts callback accepts. In an
// erasure pool, the other OSDs must have k shards of that version.
func (c *Cluster) existsElsewhere(except int, key store.Key, v wire.PGVersion, counts func(has, wanted store.Version) bool) bool {
	if pool, _ := c.state().Map().Pool(key.Pool); pool.K > 0 {
		return c.isDecodable(except, key, func(has store.Version) bool { return counts(has, store.Version(v)) })
	}
	for id, o := range c.osds {
		if id != except && !c.gone[id] {
			if info, err := o.Store().Stat(key); err == nil && counts(info.Version, store.Version(v)) {
				return true
			}
		}
	}
	return false
}

// missingObjects returns the objects that appear in an OSD's PG log but are missing from its disk.
func missingObjects(o *Node, id osdmap.PGID) []wire.PGMissing {
	rows, _, err := o.Store().Rows(id, "missing/", "missing0", 0)
	if err != nil {
		return nil // the OSD has no replica of the PG
	}
	var all []wire.PGMissing
	for _, row := range rows {
		var m wire.PGMissing
		if err := wire.ParseBody(row.Value, &m, false); err != nil {
			panic("sim: " + err.Error())
		}
		all = append(all, m)
	}
	return all
}

// isOnlyWitness reports whether some PG would be down without this OSD. That happens if the OSD is the last surviving
// member of an interval that may have accepted writes and that no later interval supersedes (protocol 5.3).
func (c *Cluster) isOnlyWitness(id int) bool {
	return slices.ContainsFunc(c.allPGs(), func(pgid osdmap.PGID) bool {
		pool, _ := c.state().Map().Pool(pgid.Pool)
		mapping := c.mapping(pgid)
		acting := slices.DeleteFunc(slices.Clone(mapping.Acting), func(o osdmap.OSDID) bool { return !c.state().Map().IsUp(o) })
		if len(acting) >= int(pool.MinSize) && !c.hasOthers(pgid, acting, id) {
			return true
		}
		var past []wire.PGInterval
		var started osdmap.Epoch // latest activation known to other OSDs; intervals that ended earlier are superseded
		for other := range c.osds {
			if h := c.pgHistory(other, pgid); h != nil && !c.gone[other] {
				for i := range h.Past {
					if c.mayHaveWritten(&h.Past[i]) {
						past = append(past, h.Past[i])
					}
				}
				if h.Interval.MinSize > 0 && len(h.Interval.Acting) >= int(h.Interval.MinSize) {
					past = append(past, h.Interval)
					past[len(past)-1].Last, past[len(past)-1].Wrote = c.state().Epoch(), true
				}
				if other != id {
					started = max(started, h.HistoryLES, h.LEC)
				}
			}
		}
		return slices.ContainsFunc(past, func(iv wire.PGInterval) bool {
			var members []osdmap.OSDID
			for _, m := range iv.Acting {
				if m.Store == c.stores[m.OSD] {
					members = append(members, m.OSD)
				}
			}
			return iv.Wrote && iv.Last >= started && slices.Contains(members, osdmap.OSDID(id)) && !c.hasOthers(pgid, members, id)
		})
	})
}

// mayHaveWritten reports whether a past interval may have accepted writes (protocol 4.2), according to both the OSD's
// record of the interval and the OSD maps. Checking the maps as well exposes incorrect records: if a record wrongly
// claims that writes were possible, the simulator may remove that interval's OSDs. The PG then waits for them forever,
// and the checkers report it as stuck.
func (c *Cluster) mayHaveWritten(iv *wire.PGInterval) bool {
	at, known := slices.BinarySearchFunc(c.log.states, iv.Last, func(s core.State, e osdmap.Epoch) int { return cmp.Compare(s.(*mon.State).Epoch(), e) })
	if iv.CutOff || !known {
		return iv.Wrote
	}
	o, _ := c.log.states[at].(*mon.State).Map().OSD(iv.Primary)
	return iv.Wrote && len(iv.Acting) >= int(iv.MinSize) && o.UpFrom <= iv.First && iv.First <= o.UpThru
}

// hasOthers reports whether the given members of a PG include enough OSDs to read an object, not counting OSD id or any
// permanently removed OSD.
func (c *Cluster) hasOthers(pgid osdmap.PGID, of []osdmap.OSDID, id int) bool {
	others := slices.DeleteFunc(slices.Clone(of), func(o osdmap.OSDID) bool { return int(o) == id || c.gone[o] })
	return len(others) >= c.readsNeed(pgid)
}

// pgHistory returns what an OSD knows about a PG's history, or nil. If the OSD is down, the history is read from its
// disk.
func (c *Cluster) pgHistory(id int, pgid osdmap.PGID) *wire.PGInfo {
	if core := c.osdCore(osdmap.OSDID(id)); core != nil {
		if p := replicaOf(core, pgid); p != nil {
			return p.History()
		}
		return nil
	}
	state := storedReplicaOf(c.osds[id].Store(), pgid)
	var info wire.PGInfo
	if len(state.Info) == 0 || wire.ParseBody(state.Info, &info, false) != nil {
		return nil
	}
	return &info
}
