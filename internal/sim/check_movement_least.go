package sim

import (
	"slices"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// placedPG is a PG with the OSDs that serve it.
type placedPG struct {
	pool  osdmap.PoolID
	osds  []osdmap.OSDID
	bytes uint64 // of one replica
}

// leastMoved returns a lower bound on the bytes that must be copied to make each OSD as full as it is afterwards.
//
// Each byte that an OSD gains is copied at least once. But a replica cannot go to a failure domain that has another
// replica of its PG. If a host gains more than the shrinking OSDs can send it, the rest comes from a third OSD, which
// must be refilled, so those bytes count twice.
func leastMoved(m *osdmap.Map, before, after []placedPG) uint64 {
	change := make([]int64, m.MaxOSD())
	add := func(pgs []placedPG, sign int64) {
		for _, pg := range pgs {
			for _, id := range pg.osds {
				change[id] += sign * int64(pg.bytes)
			}
		}
	}
	add(before, -1)
	add(after, 1)
	var gained, lost, direct int64
	growing, parents := map[crush.ItemID][]osdmap.OSDID{}, m.Crush().Parents() // by host
	for id, bytes := range change {
		gained, lost = gained+max(bytes, 0), lost+max(-bytes, 0)
		var host crush.ItemID
		if above := parents[crush.ItemID(id)]; len(above) > 0 {
			host = above[0]
		}
		if bytes > 0 {
			growing[host] = append(growing[host], osdmap.OSDID(id))
		}
	}
	domains := map[osdmap.PoolID]map[osdmap.OSDID]crush.ItemID{}
	for pool := range m.Pools() {
		domains[pool.ID] = choicesOf(m, pool.Rule)[0].domains
	}
	for _, targets := range growing {
		var needed, offered int64
		for _, id := range targets {
			needed += change[id]
		}
		movable := make([]int64, len(change)) // by OSD, the bytes that may go to this host
		for _, pg := range before {
			if pg.mayGoTo(targets, domains[pg.pool], change) {
				for _, id := range pg.osds {
					movable[id] += int64(pg.bytes)
				}
			}
		}
		for id, bytes := range change {
			offered += min(movable[id], max(-bytes, 0))
		}
		direct += min(needed, offered)
	}
	return uint64(gained + max(min(gained, lost)-direct, 0))
}

// mayGoTo reports whether one of the targets is in a failure domain that the PG does not use, or that it uses only on an
// OSD that shrinks.
func (pg *placedPG) mayGoTo(targets []osdmap.OSDID, domains map[osdmap.OSDID]crush.ItemID, change []int64) bool {
	return slices.ContainsFunc(targets, func(target osdmap.OSDID) bool {
		domain, isAllowed := domains[target]
		staysThere := func(id osdmap.OSDID) bool {
			its, isKnown := domains[id]
			return isKnown && its == domain && change[id] >= 0
		}
		return isAllowed && !slices.ContainsFunc(pg.osds, staysThere)
	})
}
