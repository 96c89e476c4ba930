package pg

import (
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// createDamaged initializes a PG whose record, log or rows cannot be read (5.11).
//
// The copy has forgotten what it had, and may be the only one with an acknowledged write. So it must not count as a copy that
// has nothing: until it has been filled from a complete copy, peering waits for another member of each past interval. It
// assumes all leases that it may have granted (6.4).
//
// The objects stay in the store. Backfill keeps those that are right, and if all other copies are lost, these are the only
// ones. Ceph's OSD does not start with such a PG.
func (pg *PG) createDamaged(t *store.Txn) {
	pg.own.forgetContents(t)
	pg.bounds.assumeAll(pg.own.info.Past)
	pg.rep = newReplica(&pg.own, &pg.bounds) // this run has no part in the interval: the next map begins a new one
}

// forgetContents marks this copy as damaged: it has no log, and its objects may be wrong.
func (c *localCopy) forgetContents(t *store.Txn) {
	c.info.Damaged, c.info.Incomplete, c.info.Cursor = true, true, wire.Cursor{}
	c.info.LastUpdate, c.info.LogTail, c.info.DupTail = wire.PGVersion{}, wire.PGVersion{}, wire.PGVersion{}
	c.log, c.missing, c.results, c.unsure = pglog{}, newMissing(), newResults(), false
	t.RewindLog(c.cfg.PG, store.Version{})
	t.DeleteRows(c.cfg.PG, "", "")
	c.putInfo(t)
	c.submit(t, nil)
}

// restartDamaged marks the primary's own copy as damaged, and starts a new round of peering. It is called when another copy has
// refused a write, which shows that the primary's store has lost an object (7.8). The refused write must not count, and more
// objects may be lost. So the primary forgets its log, which contains that write. Peering then chooses a complete copy as the
// authoritative one, and backfill compares all objects.
func (pg *PG) restartDamaged() {
	round := pg.pri.group.round + 1
	pg.stop(wire.Interrupted.Errorf("pg %v has a new interval", pg.cfg.PG))
	var t store.Txn
	pg.own.forgetContents(&t)
	pg.startPeering(round)
}
