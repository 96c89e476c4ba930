package softstate

import (
	"slices"

	"zeph/internal/core/shortpool"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// Misfit is a pool in which some PGs are not mapped as its CRUSH rule requires, although the hierarchy has enough
// failure domains for all replicas. A pool with too few failure domains is a ShortPool instead.
type Misfit struct {
	Pool   osdmap.Pool
	PGs    []osdmap.PGID
	Cause  string
	Remedy Remedy
	OSDs   []osdmap.OSDID // for MarkIn, the OSDs that are out
}

// Remedy is the kind of change that would fix a Misfit.
type Remedy uint8

// The remedies.
const (
	MarkIn      Remedy = iota // mark OSDs in
	RemoveUpmap               // remove the upmap of the first PG in Misfit.PGs
	MoreTries                 // raise the number of CRUSH retries
	EditCrush                 // change the hierarchy or the rule
	MoveItems                 // put the items that are outside the rule's failure domains into one
)

// badPGs returns the PGs of a pool that have too few OSDs, or OSDs that the rule does not permit. It examines each
// mapping as it is before down OSDs are filtered out and pg_temp is applied, because either step would hide the
// problem.
func badPGs(t *placement.Table, pool *osdmap.Pool, rule *placement.Constraints) []osdmap.PGID {
	var bad []osdmap.PGID
	for seed, at := range t.Pool(pool.ID) {
		pg := osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}
		if osds := t.Mapper().Upmapped(pg, at.Raw); !isComplete(pool, osds) || !rule.Allows(osds) {
			bad = append(bad, pg)
		}
	}
	return bad
}

// isComplete reports whether a mapping has an OSD for each replica.
func isComplete(pool *osdmap.Pool, osds []osdmap.OSDID) bool {
	return len(osds) >= int(pool.Size) && !slices.Contains(osds, osdmap.NoOSD)
}

// explainMisfit diagnoses why the first PG in bad is not mapped as its pool's CRUSH rule requires.
func explainMisfit(t *placement.Table, pool *osdmap.Pool, rule *placement.Constraints, bad []osdmap.PGID) Misfit {
	m := t.Map()
	f := Misfit{Pool: *pool, PGs: bad, Remedy: EditCrush}
	at, _ := t.PG(bad[0])
	room := rule.Capacity(m.IsIn)
	out, outsiders := reached(m, rule, m.IsOut), shortpool.Outsiders(m, pool)
	switch {
	case isComplete(pool, at.Raw) && rule.Allows(at.Raw):
		f.Cause, f.Remedy = "an upmap overrides the rule", RemoveUpmap
	case len(outsiders) > 0 && !isComplete(pool, at.Raw):
		f.Cause, f.Remedy = outsiders[0].String(), MoveItems
	case room.Least < int(pool.Size) && rule.Capacity(m.Exists) != room:
		f.Cause, f.Remedy, f.OSDs = room.Limit+", and "+areText(out)+" out", MarkIn, out
	case room.Least < int(pool.Size):
		f.Cause = room.Limit
	case isComplete(pool, at.Raw):
		f.Cause = rule.Check(at.Raw).Error()
	default:
		f.Cause, f.Remedy = "CRUSH runs out of tries", MoreTries
		if len(out) > 0 {
			f.Cause, f.Remedy, f.OSDs = f.Cause+" while "+areText(out)+" out", MarkIn, out
		}
	}
	return f
}

// reached returns the OSDs that the CRUSH rule can reach and for which match returns true.
func reached(m *osdmap.Map, rule *placement.Constraints, match func(osdmap.OSDID) bool) []osdmap.OSDID {
	var ids []osdmap.OSDID
	for id := range m.OSDs() {
		if rule.Reaches(id) && match(id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// Drained returns the OSDs that a pool's rule could choose if their CRUSH weight were not zero.
func Drained(m *osdmap.Map, pool *osdmap.Pool) []osdmap.OSDID {
	rule := placement.NewConstraints(m, pool)
	return reached(m, rule, func(id osdmap.OSDID) bool {
		return !slices.ContainsFunc(rule.Takes(), func(t placement.Take) bool { return t.Weight(id) > 0 })
	})
}

// areText formats a list of OSDs followed by "is" or "are", such as "osd.1 is" or "osd.1, osd.2 are".
func areText(ids []osdmap.OSDID) string {
	if len(ids) == 1 {
		return ids[0].String() + " is"
	}
	return status.OSDNames(ids) + " are"
}
