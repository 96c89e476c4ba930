package mon

import (
	"fmt"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/units"
)

// whyUnknown returns why the leader does not know the state of all PGs yet; empty if it does.
func (l *leader) whyUnknown() string {
	waiting := l.unreported()
	if len(waiting) == 0 {
		return ""
	}
	return fmt.Sprintf("%v became the leader %s ago, and has no complete report yet from %s", l.c.entity, units.TenthsText(l.c.now.Mono-l.since.Mono), status.OSDNames(waiting))
}

// okToStop returns whether all PGs would continue to serve without some OSDs.
func (l *leader) okToStop(a args) (*status.OkToStop, error) {
	ids, err := a.existingOSDs(l.c.st.m)
	if err != nil {
		return nil, err
	}
	r := &status.OkToStop{OSDs: ids, Bad: []status.PGRisk{}, Unknown: l.whyUnknown()}
	for pool := range l.c.st.m.Pools() {
		for seed, mapping := range l.mappings.table.Pool(pool.ID) {
			pg := osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}
			without, live := 0, 0
			for _, id := range mapping.Acting {
				switch {
				case slices.Contains(ids, id):
					without++
				case id != osdmap.NoOSD:
					live++
				}
			}
			if without == 0 {
				continue
			}
			r.PGs++
			if why := l.riskToStop(&pool, pg, live); why != "" {
				r.Bad = append(r.Bad, status.PGRisk{PG: pg.String(), Why: why})
			} else {
				r.Degraded++
			}
		}
	}
	r.OK = len(r.Bad) == 0 && r.Unknown == ""
	return r, nil
}

// riskToStop returns why a PG might not serve with only this number of live copies; empty if it would serve.
func (l *leader) riskToStop(pool *osdmap.Pool, pg osdmap.PGID, live int) string {
	state := l.pgState(pg)
	switch {
	case live < int(pool.MinSize):
		return fmt.Sprintf("%s would be left, and pool %s needs %d to serve", status.CopiesText(uint64(live)), pool.Name, pool.MinSize)
	case state != "unknown" && !status.HasState(state, "active"):
		return "it is " + state + " now"
	case status.HasState(state, "recovering") || status.HasState(state, "degraded"):
		return "it is " + state + ": the remaining copies may lack objects"
	}
	return ""
}

func (l *leader) safeToDestroy(a args) (*status.SafeToDestroy, error) {
	ids, err := a.existingOSDs(l.c.st.m)
	if err != nil {
		return nil, err
	}
	return l.safety(ids), nil
}

// safety returns whether the data of some OSDs is not needed any more. Three things must hold: no PG is mapped to them; no PG
// that is not clean may need their data; and those that are up hold no copies.
func (l *leader) safety(ids []osdmap.OSDID) *status.SafeToDestroy {
	r := &status.SafeToDestroy{OSDs: ids, Bad: []status.PGRisk{}, Unknown: l.whyUnknown()}
	down := false
	for _, id := range ids {
		s := l.osd(id)
		down = down || !s.up
		if s.up && s.beacon.Copies > 0 {
			r.Bad = append(r.Bad, status.PGRisk{PG: "-", Why: fmt.Sprintf("%v still holds copies of %s", id, units.CountText(int(s.beacon.Copies), "PG"))})
		}
		if o, _ := l.c.st.m.OSD(id); o.GID == 0 {
			down = down && len(ids) > 1 // it never had any data
		}
	}
	for pool := range l.c.st.m.Pools() {
		for seed, mapping := range l.mappings.table.Pool(pool.ID) {
			pg := osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}
			state := l.pgState(pg)
			why := ""
			for _, id := range ids {
				if slices.Contains(mapping.Up, id) || slices.Contains(mapping.Acting, id) {
					why = fmt.Sprintf("%v serves it", id)
				}
			}
			if why == "" && down && (!status.HasState(state, "active") || !status.HasState(state, "clean")) {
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

// pgState returns the state of a PG, as far as it is known. That is what its primary reported, unless the PG has moved since.
func (l *leader) pgState(pg osdmap.PGID) string {
	p := l.pgs[pg]
	mapping, _ := l.mappings.table.PG(pg)
	switch {
	case p == nil && mapping.ActingPrimary == osdmap.NoOSD:
		return "stale+unknown"
	case p == nil:
		return "unknown"
	case !l.isUp(p.primary, p.gid):
		if mapping.ActingPrimary != osdmap.NoOSD {
			return "peering" // the new primary has not reported yet
		}
		return "stale+" + p.State
	case p.primary != mapping.ActingPrimary || p.Interval < l.mappings.intervalStart[pg] && l.mappings.intervalStart[pg] > l.mappings.firstEpoch:
		return "peering"
	}
	return p.State
}
