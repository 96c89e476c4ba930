package pg

import (
	"errors"
	"time"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// removal is the state of a replica that is being removed.
type removal struct {
	poolRemoved bool   // the pool no longer exists, so the removal cannot be cancelled
	slice       uint32 // number of objects to remove in the next transaction
}

// Removal proceeds in slices, one transaction each, and the number of objects per slice adapts to how long the previous
// slice took. Slices must be short because all PGs of a removed pool queue their slices in the same store, and a
// client's write waits behind all of them.
const (
	minRemoveSlice   = 2
	firstRemoveSlice = 16
	maxRemoveSlice   = 64
	slowRemoveSlice  = 100 * time.Millisecond
)

// adapt sets the size of the next slice from the latency of the previous one.
func (r *removal) adapt(took time.Duration) {
	switch {
	case took > slowRemoveSlice:
		r.slice = max(minRemoveSlice, r.slice/2)
	case took < slowRemoveSlice/2:
		r.slice = min(maxRemoveSlice, r.slice*2)
	}
}

// removeSliceSize returns the number of objects to remove next.
func (pg *PG) removeSliceSize() uint32 {
	if pg.host.buggify(50) {
		return 1
	}
	return pg.removing.slice
}

// handleRemove removes this replica at the primary's request, provided that this OSD's own map shows it as a stray
// (11.3).
func (pg *PG) handleRemove() {
	if !pg.iv.isStray(pg.cfg.OSD) || pg.removing != nil {
		return
	}
	if pg.kept = pg.isBehindUnprovenGap(); pg.kept {
		return
	}
	pg.host.sometimes("pg stray is removed")
	pg.host.logInfo("removing stray pg replica", "by", pg.iv.Primary)
	pg.startRemoval()
}

// startRemoval starts removing the replica. The first transaction drops its log and marks it incomplete, so that it is
// never mistaken for a complete replica.
func (pg *PG) startRemoval() {
	pg.removing = &removal{slice: firstRemoveSlice}
	pg.own.info.WholeAt, pg.own.info.Removals, pg.own.info.RemovalTail = wire.PGVersion{}, nil, wire.PGVersion{}
	var t store.Txn
	t.RewindLog(pg.cfg.PG, store.Version{})
	t.DeleteRows(pg.cfg.PG, missingPrefix, afterPrefix(missingPrefix))
	t.DeleteRows(pg.cfg.PG, resultPrefix, afterPrefix(resultPrefix))
	pg.own.log, pg.own.missing, pg.own.results = pglog{}, newMissing(), results{}
	pg.own.info.LastUpdate, pg.own.info.LogTail, pg.own.info.DupTail = wire.PGVersion{}, wire.PGVersion{}, wire.PGVersion{}
	pg.own.info.LES, pg.own.info.WholeLES, pg.own.info.Incomplete, pg.own.info.Cursor = 0, 0, true, wire.Cursor{}
	pg.own.info.BeingRemoved = true
	pg.own.putInfo(&t)
	pg.host.submit(&t, nil)
	pg.removeSlice()
}

// resumeRemoval continues removing the replica in a new interval. The previous interval's last transaction may already
// have deleted the PG's record from the store, but the new interval is never told how that transaction ended.
// resumeRemoval therefore recreates the record, so that the next transaction can safely delete it again.
func (pg *PG) resumeRemoval() {
	pg.host.sometimes("pg continues a removal in a new interval")
	var t store.Txn
	t.MakePG(pg.cfg.PG, pg.own.info.PGNum)
	pg.own.putInfo(&t)
	pg.host.submit(&t, nil)
	pg.removeSlice()
}

// removeSlice removes the next slice of objects, and repeats until none are left.
func (pg *PG) removeSlice() {
	var t store.Txn
	t.RemovePG(pg.cfg.PG, pg.removeSliceSize())
	removing, started := pg.removing, pg.now.Mono
	pg.host.submit(&t, func() {
		removing.adapt(pg.now.Mono - started)
		id := pg.cfg.PG
		pg.host.read(func(r store.Reader) any {
			_, err := r.PG(id)
			return errors.Is(err, store.ErrNotFound)
		}, func(res any) {
			if !res.(bool) {
				pg.removeSlice()
				return
			}
			pg.removed = true
			pg.host.emit(Removed{PG: id})
		})
	})
}

// cancelRemoval stops a removal if the new interval needs this replica. The objects that have not been removed yet lie
// beyond the backfill cursor, so backfill replaces or removes them.
func (pg *PG) cancelRemoval(t *store.Txn) {
	if pg.removing == nil || pg.iv.isStray(pg.cfg.OSD) {
		return
	}
	pg.host.sometimes("pg cancels the removal of a copy")
	pg.removing, pg.own.info.BeingRemoved = nil, false
	t.MakePG(pg.cfg.PG, pg.own.info.PGNum) // the last removal transaction may have deleted the PG's record
}

// isDiscarded reports whether this replica has been removed, or its pool is no longer in the map. All messages
// about such a replica are ignored. They can still arrive, because the OSD may have held them back until it received
// the map that removes the pool.
func (pg *PG) isDiscarded() bool {
	goesWithPool := pg.removing != nil && pg.removing.poolRemoved
	isKeptWithoutPool := pg.kept && !pg.m.HasPG(pg.cfg.PG)
	return pg.removed || goesWithPool || isKeptWithoutPool
}

// poolRemoved fails all operations and removes the replica after its pool has been removed (11.4).
func (pg *PG) poolRemoved() {
	if pg.removing != nil && pg.removing.poolRemoved {
		return
	}
	pg.stop(wire.NoPool.Errorf("pool %d was removed", pg.cfg.PG.Pool))
	pg.rep = newReplica(pg)
	if pg.removing == nil {
		pg.startRemoval()
	} else {
		pg.resumeRemoval()
	}
	pg.removing.poolRemoved = true
}
