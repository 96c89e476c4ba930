package query

import (
	"fmt"
	"slices"

	"zeph/internal/core/guard"
	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// OkToStop reports whether every PG would keep serving if the given OSDs stopped.
func OkToStop(v *softstate.View, ids []osdmap.OSDID) *status.OkToStop {
	r := &status.OkToStop{OSDs: ids, Bad: []status.PGRisk{}, Unknown: v.WhyUnknown()}
	unavoidable := 0
	for pool := range v.Map.Pools() {
		for seed, mapping := range v.Mappings.Table.Pool(pool.ID) {
			pg := osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}
			acting := mapping.ActingMembers()
			left := slices.DeleteFunc(slices.Clone(acting), func(id osdmap.OSDID) bool { return slices.Contains(ids, id) })
			if len(left) == len(acting) {
				continue
			}
			r.PGs++
			if why := riskToStop(v, &pool, pg, left); why != "" {
				r.Bad = append(r.Bad, status.PGRisk{PG: pg.String(), Why: why})
			} else {
				r.Degraded++
			}
			isStaying := slices.ContainsFunc(ids, func(id osdmap.OSDID) bool { return slices.Contains(mapping.Up, id) })
			if pool.MinSize == pool.Size && isStaying && riskOfState(v, pg, left) == "" {
				unavoidable++
			}
		}
	}
	r.OK = len(r.Bad) == 0 && r.Unknown == ""
	r.Unavoidable = len(r.Bad) > 0 && unavoidable == len(r.Bad) && r.Unknown == ""
	return r
}

// riskToStop explains why a PG might stop serving, or returns "" if it would keep serving on the OSDs that
// are left.
func riskToStop(v *softstate.View, pool *osdmap.Pool, pg osdmap.PGID, left []osdmap.OSDID) string {
	if len(left) >= int(pool.MinSize) {
		return riskOfState(v, pg, left)
	}
	remaining := status.CopiesText(uint64(len(left)))
	if pool.K > 0 {
		remaining = fmt.Sprintf("%d of %d shards", len(left), pool.Size)
	}
	why := fmt.Sprintf("%s would be left, and pool %s needs %d to serve", remaining, pool.Name, pool.MinSize)
	if pool.MinSize == pool.Size && pool.Size > 1 {
		why += "; that is all it has, so stopping one always blocks I/O"
	}
	return why
}

// riskOfState explains why this is a bad time to leave a PG with only these OSDs, regardless of their number. It
// returns "" if it is not.
func riskOfState(v *softstate.View, pg osdmap.PGID, left []osdmap.OSDID) string {
	state, complete := v.PGState(pg), v.CompleteOSDs(pg)
	switch {
	case state == "unknown" && v.WhyUnknown() != "":
		return "" // OkToStop.Unknown gives the reason for all such PGs
	case !status.HasState(state, "active"):
		return "it is " + state + " now"
	case status.HasState(state, "undersized"), // one outage at a time, so that a rolling restart waits for each OSD
		slices.ContainsFunc(left, func(id osdmap.OSDID) bool { return !slices.Contains(complete, id) }):
		return "it is " + state + ": the remaining replicas may be missing objects"
	}
	return ""
}

// SafeToDestroy reports whether the data on the given OSDs is no longer needed. This is the case if no PG is mapped to
// these OSDs, no unclean PG might need their data, and none of the OSDs that are up holds a replica.
func SafeToDestroy(v *softstate.View, ids []osdmap.OSDID) *status.SafeToDestroy {
	r := &status.SafeToDestroy{OSDs: ids, Bad: []status.PGRisk{}, Unknown: v.WhyUnknown()}
	down, emptied := false, true
	for _, id := range ids {
		s := v.OSD(id)
		o, _ := v.Map.OSD(id)
		wasUp := o.GID != 0 // an OSD that was never up has no data
		down = down || (!s.Up && wasUp)
		weight, _ := softstate.CrushWeight(v.Map.Crush(), id)
		emptied = emptied && (weight == 0 || v.Map.IsOut(id))
		if why := v.WhyKeepOrphans(id); why != "" {
			r.Bad = append(r.Bad, status.PGRisk{PG: "-", Why: why})
		}
		if s.Up && s.Beacon.Copies > 0 {
			r.Bad = append(r.Bad, status.PGRisk{PG: "-", Why: fmt.Sprintf("%v still holds replicas of %s", id, units.CountText(int(s.Beacon.Copies), "PG"))})
		}
	}
	for pool := range v.Map.Pools() {
		for seed, mapping := range v.Mappings.Table.Pool(pool.ID) {
			pg := osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}
			state := v.PGState(pg)
			why := ""
			for _, id := range ids {
				if slices.Contains(mapping.Up, id) || slices.Contains(mapping.Acting, id) {
					why = fmt.Sprintf("%v serves it", id)
				}
			}
			if why == "" && down && !needsNoOtherOSD(v, &pool, pg, emptied) {
				why = "it is " + state + ", and may need this data"
			}
			if why != "" {
				r.Bad = append(r.Bad, status.PGRisk{PG: pg.String(), Why: why})
			}
		}
	}
	r.Safe = len(r.Bad) == 0 && r.Unknown == ""
	return r
}

// needsNoOtherOSD reports whether a PG is known to need nothing from OSDs that are down. Other PGs may be moving for
// hours, so for OSDs that are drained or out it is enough that the PG has all its replicas, and all are complete.
func needsNoOtherOSD(v *softstate.View, pool *osdmap.Pool, pg osdmap.PGID, areEmptied bool) bool {
	state, complete := v.PGState(pg), len(v.CompleteOSDs(pg))
	if status.HasState(state, "clean") {
		return complete > 0
	}
	return areEmptied && status.HasState(state, "active") && complete == int(pool.Size)
}

// MonOkToStop reports whether a monitor can safely stop now.
func MonOkToStop(v *softstate.View, name string) *status.MonOkToStop {
	why := whyNeeded(v, name)
	return &status.MonOkToStop{OK: why == "", Mon: name, Why: why}
}

// MonMayClaimStop is like MonOkToStop, for a monitor that stops as soon as it gets permission. A new leader does not
// know whom its predecessor has given permission, so it waits until that has expired.
func MonMayClaimStop(v *softstate.View, name string) *status.MonOkToStop {
	r := MonOkToStop(v, name)
	if r.OK && v.HasPredecessor && !v.Now.After(v.Since+stopTurnLifetime) {
		r.OK, r.Why = false, "the leader is new, and another monitor may be about to stop"
	}
	return r
}

// stopTurnLifetime is how long one monitor's permission to stop prevents other monitors from getting the same
// permission. It is long enough for the leader to notice that the first monitor has stopped.
const stopTurnLifetime = 2 * softstate.ContactLifetime

// whyNeeded explains why a monitor should not stop now. It returns "" if all other monitors are responding, none of
// them is about to stop, and they are a quorum.
func whyNeeded(v *softstate.View, name string) string {
	if t := v.StopTurn; t.Name != "" && t.Name != name && !v.Now.After(t.At+stopTurnLifetime) {
		return fmt.Sprintf("mon.%s is about to stop", t.Name)
	}
	for _, m := range v.Monmap {
		if m.Name != name && !v.MonHeard(m.Name) && !v.IsLearner(m.Name) {
			return fmt.Sprintf("mon.%s is not responding", m.Name)
		}
	}
	if v.MonCounts().Total == 1 && !v.IsLearner(name) {
		return "it is the only monitor"
	}
	return guard.QuorumWithout(MonList(v), name)
}
