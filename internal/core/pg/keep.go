package pg

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Gaps records what an OSD knows about the epochs that it has skipped. Its PGs read it before they remove a replica
// or a clone (11.5). The zero value proves no removal.
type Gaps struct {
	// Removed lists the pools that were removed in skipped epochs, or that an operator has released.
	Removed []osdmap.PoolID `cbor:"1,keyasint,omitempty"`
	// Unproven is the newest epoch that the OSD skipped to without proof that it descends from its own maps, or 0.
	Unproven osdmap.Epoch `cbor:"2,keyasint,omitzero"`
	// Snaps lists the snapshots that disappeared in such unproven gaps.
	Snaps []osdmap.Snap `cbor:"3,keyasint,omitempty"`
}

// GapsChanged tells the PG that Config.Gaps may now allow the removal of what it has kept.
type GapsChanged struct{}

// IsKept reports whether the replica, or some of its clones, seem to be obsolete but are kept because that is not
// proven.
func (pg *PG) IsKept() bool {
	keepsClones := pg.pri != nil && pg.pri.queue.trimmer.hasKept()
	return pg.kept || keepsClones
}

// poolAbsent handles a map that does not have the PG. witnessed is set if the preceding epoch's map had it, which proves
// that this epoch removed the pool.
func (pg *PG) poolAbsent(witnessed bool) {
	if witnessed || pg.removing != nil || slices.Contains(pg.cfg.Gaps.Removed, pg.cfg.PG.Pool) {
		pg.kept = false
		pg.poolRemoved()
		return
	}
	if !pg.kept {
		pg.host.logInfo("keeping a pg replica: its pool is not in the map, but nothing proves that it was removed")
	}
	pg.stop(wire.NoPool.Errorf("pool %d is not in the osdmap", pg.cfg.PG.Pool))
	pg.rep, pg.kept = newReplica(pg), true
}

// isBehindUnprovenGap reports whether the replica last served in epochs that the current map may not descend from. Its
// primary may then be unaware of the writes that it holds.
func (pg *PG) isBehindUnprovenGap() bool {
	return pg.own.info.LES != 0 && pg.own.info.LES < pg.cfg.Gaps.Unproven
}

// keeps reports whether a clone that serves no current snapshot serves one whose removal is not proven.
func (tr *trimmer) keeps(it *store.Item) bool {
	serves := func(s osdmap.Snap) bool { return s.Pool == tr.cfg.PG.Pool && itemServes(it, s.ID) }
	return slices.ContainsFunc(tr.cfg.Gaps.Snaps, serves)
}

// reviewKept removes what the PG has kept, if that is now allowed.
func (pg *PG) reviewKept() {
	switch {
	case pg.pri != nil:
		pg.pri.queue.trimmer.review()
	case !pg.kept:
	case pg.m.HasPG(pg.cfg.PG):
		pg.handleRemove()
	default:
		pg.poolAbsent(false)
	}
}
