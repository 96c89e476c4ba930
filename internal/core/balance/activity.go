package balance

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// Activity says what the PGs of a running cluster are doing, which decides which of them a plan may touch.
type Activity struct {
	Table *placement.Table
	Of    func(osdmap.PGID) PGState
}

// PGState is what a PG's primary last reported. The zero value stands for a PG that is unknown.
type PGState struct {
	State     string // such as "active+clean"
	IsActive  bool   // the PG serves, and its mapping has not changed since the report
	Objects   uint64
	Misplaced uint64 // replicas of objects that backfill has yet to copy
}

// ActivityOf returns the activity that a reply to "pg dump" describes.
func ActivityOf(t *placement.Table, pgs []status.PG) Activity {
	states := make(map[string]PGState, len(pgs))
	for i := range pgs {
		p := &pgs[i]
		isActive := status.HasState(p.State, "active") && !status.HasState(p.State, "stale")
		states[p.PG] = PGState{State: p.State, IsActive: isActive, Objects: p.Objects, Misplaced: p.Misplaced}
	}
	return Activity{Table: t, Of: func(pg osdmap.PGID) PGState { return states[pg.String()] }}
}

func (p PGState) isShort() bool {
	return status.HasState(p.State, "degraded") || status.HasState(p.State, "undersized")
}

// selectPGs returns the PGs for which matches is true. It passes the number of replicas of objects that the PG's backfill
// copies from start to end.
func (a Activity) selectPGs(matches func(p PGState, whole uint64) bool) map[osdmap.PGID]bool {
	m, selected := a.Table.Map(), make(map[osdmap.PGID]bool)
	for pool := range m.Pools() {
		for seed, mapping := range a.Table.Pool(pool.ID) {
			pg := pool.PGOf(uint32(seed))
			p, whole := a.Of(pg), uint64(0)
			for _, id := range mapping.Up {
				if m.IsUp(id) && !slices.Contains(mapping.Acting, id) {
					whole += p.Objects
				}
			}
			if matches(p, whole) {
				selected[pg] = true
			}
		}
	}
	return selected
}

// RunningBackfills returns the PGs whose backfill is copying data, or has copied some and waits to continue. Remapping
// them would throw that work away.
func (a Activity) RunningBackfills() map[osdmap.PGID]bool {
	return a.selectPGs(func(p PGState, whole uint64) bool {
		isPaused := p.Misplaced > 0 && p.Misplaced < whole && status.HasState(p.State, "backfill_wait")
		return isPaused || status.HasState(p.State, "backfilling")
	})
}

// Unplannable returns the PGs that even a plan for a change of the placement leaves alone: the ones that are not
// active, that are recovering missing replicas, or whose backfill has at most a quarter left.
func (a Activity) Unplannable() map[osdmap.PGID]bool {
	return a.selectPGs(func(p PGState, whole uint64) bool {
		isNearlyDone := whole > 0 && p.Misplaced <= whole/4
		return !p.IsActive || p.isShort() || isNearlyDone
	})
}

func (a Activity) hasInactive() bool {
	return len(a.selectPGs(func(p PGState, _ uint64) bool { return !p.IsActive })) > 0
}

// mayStay reports whether a PG has data, and all of its replicas, so that it loses nothing by waiting for a plan.
func (a Activity) mayStay(pg osdmap.PGID) bool {
	if p := a.Of(pg); p.Objects == 0 || p.isShort() {
		return false
	}
	pool, _ := a.Table.Map().Pool(pg.Pool)
	mapping, _ := a.Table.PG(pg)
	return len(mapping.UpMembers()) == int(pool.Size) && len(mapping.ActingMembers()) == int(pool.Size)
}
