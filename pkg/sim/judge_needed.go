package sim

import (
	"cmp"
	"fmt"
	"slices"

	"zeph/pkg/core"
	"zeph/pkg/mon"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// The checkers in this file decide whether an OSD is needed: the monitors must not give up one that is (I10), and a PG
// must not wait for one that is not (I7).

// hasBackups reports whether disks other than the given OSD's hold every acknowledged object and every object that some
// OSD is missing. It skips objects that may have been removed.
func (c *Cluster) hasBackups(id int) bool {
	for _, name := range c.names {
		if v, exists := c.mustSurvive(name); exists && !c.mayHaveBeenRemoved(name) && !c.existsElsewhere(id, c.keyOf(name), v) {
			return false
		}
	}
	for other, o := range c.osds {
		for _, pg := range c.allPGs() {
			for _, m := range missingObjects(o, pg) {
				key := store.Key{Pool: pg.Pool, Hash: m.Object.Hash, Namespace: m.Object.Namespace, Name: m.Object.Name,
					Clone: store.Version(m.Object.Clone)}
				if other == id || m.Delete || c.mayHaveBeenRemoved(key.Name) || c.removedSince(key.Name, m.Need) {
					continue
				}
				if !c.existsElsewhere(id, key, m.Need) {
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

// existsElsewhere reports whether another OSD has the object at version v or later. In an erasure pool, the other OSDs
// must have k shards of one such version.
func (c *Cluster) existsElsewhere(except int, key store.Key, v wire.PGVersion) bool {
	if pool, _ := c.state().Map().Pool(key.Pool); pool.K > 0 {
		return c.isDecodable(except, key, v)
	}
	for id, o := range c.osds {
		if id != except && !c.gone[id] && o.hasVersion(key, v) {
			return true
		}
	}
	return false
}

// hasVersion reports whether the node's disk has an object at version v or later.
func (n *Node) hasVersion(key store.Key, v wire.PGVersion) bool {
	info, err := n.Store().Stat(key)
	return err == nil && info.Version.Compare(store.Version(v)) >= 0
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

// judgeWaitsFor checks that each PG that is down because of a lost OSD really needs it (I7). Without this check, an
// operator who marks the OSD lost would hide a PG that could have peered without it.
func (c *Cluster) judgeWaitsFor(lost osdmap.OSDID) {
	for _, id := range c.allPGs() {
		primary := c.osdCore(c.mapping(id).ActingPrimary)
		if primary == nil || primary.PG(id) == nil || !status.HasState(primary.PG(id).State(), "down") {
			continue
		}
		// An unconfirmed log needs a second one (protocol 5.12).
		q, h := primary.PG(id).Query(), primary.PG(id).History()
		if !slices.Equal(q.Blocked, []osdmap.OSDID{lost}) || len(q.Unconfirmed) > 0 {
			continue
		}
		if !slices.ContainsFunc(h.Past, func(iv wire.PGInterval) bool {
			return iv.Last >= h.HistoryLES && c.mayHaveWritten(&iv) && c.survivorsOf(&iv) < c.readsNeed(id)
		}) {
			c.violation("a PG waits needlessly (I7)", fmt.Sprintf("pg %v waits for %v: %s", id, lost, q.Why), subject{pg: id})
		}
	}
}

// mayHaveWritten reports whether a past interval may have accepted writes (protocol 4.2). It consults the maps as well,
// because the OSD's record of the interval may be wrong.
func (c *Cluster) mayHaveWritten(iv *wire.PGInterval) bool {
	at, known := slices.BinarySearchFunc(c.log.states, iv.Last, func(s core.State, e osdmap.Epoch) int { return cmp.Compare(s.(*mon.State).Epoch(), e) })
	if iv.CutOff || !known {
		return iv.Wrote
	}
	o, _ := c.log.states[at].(*mon.State).Map().OSD(iv.Primary)
	return iv.Wrote && len(iv.Acting) >= int(iv.MinSize) && o.UpFrom <= iv.First && iv.First <= o.UpThru
}

// survivorsOf counts the members of an interval whose disks still exist.
func (c *Cluster) survivorsOf(iv *wire.PGInterval) (n int) {
	for _, m := range iv.Acting {
		if int(m.OSD) != c.lost && m.Store == c.stores[m.OSD] {
			n++
		}
	}
	return n
}
