package sim

import (
	"cmp"
	"fmt"
	"slices"

	"zeph/internal/core"
	"zeph/internal/core/mon"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// needChecker decides whether an OSD is needed: the monitors must not give up one that is (I10), and a PG must not
// wait for one that is not (I7).
type needChecker struct{ checker }

// hasBackups reports whether disks other than the given OSD's hold every acknowledged object and every object that some
// OSD is missing. It skips objects that may have been removed, and those that a faulty disk affects.
func (ck *needChecker) hasBackups(id int) bool {
	if !ck.hasAcknowledged(id) {
		return false
	}
	for other, o := range ck.c.osds {
		for _, pg := range ck.c.allPGs() {
			for _, m := range missingObjects(o, pg) {
				key := store.Key{Pool: pg.Pool, Hash: m.Object.Hash, Namespace: m.Object.Namespace, Name: m.Object.Name,
					Clone: store.Version(m.Object.Clone)}
				if other == id || m.Delete || ck.isExcused(key) || ck.ledger.removedSince(key.Name, m.Need) {
					continue
				}
				if !ck.c.existsElsewhere(id, key, m.Need) {
					return false
				}
			}
		}
	}
	return true
}

// hasAcknowledged is the part of hasBackups that covers the acknowledged objects.
func (ck *needChecker) hasAcknowledged(except int) bool {
	return !slices.ContainsFunc(ck.c.names, func(name string) bool {
		v, exists := ck.ledger.mustSurvive(name)
		return exists && !ck.isExcused(ck.c.keyOf(name)) && !ck.c.existsElsewhere(except, ck.c.keyOf(name), v)
	})
}

// isExcused reports whether an object may have been removed, or a faulty disk affects it.
func (ck *needChecker) isExcused(key store.Key) bool {
	return ck.ledger.mayHaveBeenRemoved(key.Name) || ck.budget.isBeyond(key.Name) || len(ck.budget.faultyDisks(key)) > 0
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

// checkWaitsFor checks that each PG that is down because of a lost OSD really needs it (I7). Without this check, an
// operator who marks the OSD lost would hide a PG that could have peered without it.
func (ck *needChecker) checkWaitsFor(lost osdmap.OSDID) {
	for _, id := range ck.c.allPGs() {
		primary := ck.c.osdCore(ck.c.mapping(id).ActingPrimary)
		if primary == nil || primary.PG(id) == nil || !status.HasState(primary.PG(id).State(), "down") {
			continue
		}
		// An unconfirmed log needs a second one (protocol 5.12), but only an unclean stop can leave a log unconfirmed.
		stoppedUncleanly := func(id osdmap.OSDID) bool { return ck.c.osds[id].disk.uncleanStops > 0 }
		q, h := primary.PG(id).Query(), primary.PG(id).History()
		if !slices.Equal(q.Blocked, []osdmap.OSDID{lost}) || slices.ContainsFunc(q.Unconfirmed, stoppedUncleanly) {
			continue
		}
		if !slices.ContainsFunc(h.Past, func(iv wire.PGInterval) bool {
			return iv.Last >= h.HistoryLES && ck.mayHaveWritten(&iv) && ck.survivorsOf(&iv) < ck.c.readsNeed(id)
		}) {
			ck.violation("a PG waits needlessly (I7)", fmt.Sprintf("pg %v waits for %v: %s", id, lost, q.Why), subject{pg: id})
		}
	}
}

// mayHaveWritten reports whether a past interval may have accepted writes (protocol 4.2). It consults the maps as well,
// because the OSD's record of the interval may be wrong.
func (ck *needChecker) mayHaveWritten(iv *wire.PGInterval) bool {
	at, known := slices.BinarySearchFunc(ck.c.states(), iv.Last, func(s core.State, e osdmap.Epoch) int { return cmp.Compare(s.(*mon.State).Epoch(), e) })
	if iv.CutOff || !known {
		return iv.Wrote
	}
	o, _ := ck.c.states()[at].(*mon.State).Map().OSD(iv.Primary)
	return iv.Wrote && len(iv.Acting) >= int(iv.MinSize) && o.UpFrom <= iv.First && iv.First <= o.UpThru
}

// survivorsOf counts the members of an interval whose disks still exist.
func (ck *needChecker) survivorsOf(iv *wire.PGInterval) (n int) {
	for _, m := range iv.Acting {
		if int(m.OSD) != ck.c.lost && m.Store == ck.c.stores[m.OSD] {
			n++
		}
	}
	return n
}
