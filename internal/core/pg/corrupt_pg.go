package pg

import (
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// createCorrupt initializes a PG whose record, log or key-value entries are unreadable (5.11).
//
// The replica no longer knows which writes it holds, yet it may have been the only holder of an acknowledged write, so
// it must not be mistaken for an empty replica. Until it has been backfilled from a complete replica, peering waits for
// another member of each past interval. The corrupt replica also assumes that every lease it might have granted is
// still valid (6.4).
//
// The objects stay in the store: backfill reuses the intact ones, and they are the only remaining data if every other
// replica is lost. (A Ceph OSD would fail to start with such a PG.)
func (pg *PG) createCorrupt(t *store.Txn) {
	pg.own.forgetContents(t)
	pg.bounds.assumeAll(pg.own.info.Past)
	// This incarnation of the OSD is not a member of the stored interval, so the PG takes the non-primary role until
	// the next map starts a new interval.
	pg.rep = newReplica(pg)
}

// forgetContents marks this replica as corrupt, which discards its log and means that its objects are no longer
// trusted.
func (c *localReplica) forgetContents(t *store.Txn) {
	c.info.Damaged, c.info.Incomplete, c.info.Cursor, c.info.WholeLES = true, true, wire.Cursor{}, 0
	c.info.LastUpdate, c.info.LogTail, c.info.DupTail = wire.PGVersion{}, wire.PGVersion{}, wire.PGVersion{}
	c.info.WholeAt, c.info.Removals, c.info.RemovalTail = wire.PGVersion{}, nil, wire.PGVersion{}
	c.log, c.missing, c.results, c.unsure = pglog{}, newMissing(), results{}, false
	t.RewindLog(c.cfg.PG, store.Version{})
	t.DeleteRows(c.cfg.PG, "", "")
	c.putInfo(t)
	c.host.submit(t, nil)
}

// restartCorrupt marks the primary's own replica as corrupt and starts a new round of peering. It is called when
// another replica rejects a write, which shows that the primary's store has lost an object (7.8). The primary discards
// its log for two reasons: the rejected write must not take effect, and more objects may have been lost. Peering then
// picks a complete replica as authoritative, and backfill compares all objects.
func (pg *PG) restartCorrupt() {
	round := pg.pri.group.round + 1
	pg.stop(wire.Interrupted.Errorf("pg %v has a new interval", pg.cfg.PG))
	var t store.Txn
	pg.own.forgetContents(&t)
	pg.startPeering(round)
}
