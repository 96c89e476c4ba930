package sim

import (
	"fmt"
	"slices"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

const (
	keepsHold = "a hold is never released"

	// hysteresis is how much the OSDs' fills may drift before the balancer wakes up (protocol 22.4).
	hysteresis = osdmap.Whole / 50
	// widestGap is how much emptier an OSD may rest than one that could give it a PG (22.10).
	widestGap = osdmap.Whole/10 + hysteresis
)

// checkHolds checks that no upmap items remain whose removal would fill OSDs that are a tenth emptier than the holders
// (22.10). It tries every subset of a PG's items, and shares no code with the balancer.
func (s *settling) checkHolds(table *placement.Table) {
	m := table.Map()
	sizes, loads := make(map[osdmap.PGID]uint64), make(map[osdmap.OSDID]uint64)
	for _, pg := range s.c.allPGs() {
		sizes[pg] = max(s.c.replicaBytes(pg), smallestLoad)
		for _, id := range s.c.mapping(pg).Up {
			loads[id] += sizes[pg]
		}
	}
	fill := func(id osdmap.OSDID, more uint64) uint64 {
		return (loads[id] + more) * uint64(crush.One) / max(weightOf(m, id), 1)
	}
	less := func(fill uint64, by osdmap.Ratio) uint64 { return fill - fill*uint64(by)/uint64(osdmap.Whole) }

	for pg, items := range m.AllUpmapItems() {
		at, _ := table.PG(pg)
		for kept := range 1<<len(items) - 1 {
			released := withItems(at.Raw, items, kept)
			holders, targets := absentFrom(released, at.Up), absentFrom(at.Up, released)
			isMove := len(targets) > 0 && len(targets) == len(holders) && !slices.ContainsFunc(targets, m.IsDown)
			if !isMove || mappingProblem(m, pg.Pool, released) != "" {
				continue
			}
			isUseful := true
			for _, to := range targets {
				for _, from := range holders {
					isMuchEmptier := fill(to, 0) < less(fill(from, 0), widestGap)
					staysEmptier := fill(to, sizes[pg]) < less(fill(from, 0), hysteresis)
					isUseful = isUseful && isMuchEmptier && staysEmptier
				}
			}
			if isUseful {
				s.violation(keepsHold, fmt.Sprintf("upmaps keep pg %v on %v, although CRUSH chooses the much emptier %v",
					pg, holders, targets))
				return
			}
		}
	}
}

// withItems applies the upmap items whose bits are set to CRUSH's choice.
func withItems(raw []osdmap.OSDID, items []osdmap.UpmapItem, bits int) []osdmap.OSDID {
	mapping := slices.Clone(raw)
	for i, item := range items {
		if at := slices.Index(mapping, item.From); bits&(1<<i) != 0 && at >= 0 && !slices.Contains(mapping, item.To) {
			mapping[at] = item.To
		}
	}
	return mapping
}

// absentFrom returns the OSDs that are not among the others.
func absentFrom(others, osds []osdmap.OSDID) []osdmap.OSDID {
	return slices.DeleteFunc(slices.Clone(osds), func(id osdmap.OSDID) bool { return slices.Contains(others, id) })
}
