package health

import (
	"slices"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// blockedPairs collects the PGs of pools with two replicas that do not serve only because one replica is missing. A
// single failure blocks such a PG, so starting the OSD must not be the only advice.
type blockedPairs []blockedPool

type blockedPool struct {
	pool *osdmap.Pool
	down []osdmap.OSDID // the missing OSDs that are still in; may have duplicates
}

// add records a PG if it is a blocked pair. The PGs of a pool must be added consecutively.
func (b *blockedPairs) add(v *softstate.View, one pgWithState, mapping *placement.Mapping) {
	isPair := one.pool.K == 0 && one.pool.Size == 2 && one.pool.MinSize == 2
	if !isPair || !status.HasState(one.state, "peered") || len(mapping.ActingMembers()) != 1 {
		return
	}
	if len(*b) == 0 || (*b)[len(*b)-1].pool.ID != one.pool.ID {
		*b = append(*b, blockedPool{pool: one.pool})
	}
	last := &(*b)[len(*b)-1]
	for _, id := range v.Mappings.Table.Mapper().Upmapped(one.pg, mapping.Raw) {
		if v.Map.IsDown(id) && v.Map.IsIn(id) {
			last.down = append(last.down, id)
		}
	}
}

// advice returns the ways out that remain if the missing OSDs cannot be started, the safe one first.
func (b blockedPairs) advice(v *softstate.View) (steps []advice) {
	works := func(id osdmap.OSDID) bool { return v.Map.IsUp(id) && v.Map.IsIn(id) }
	var replaceable []osdmap.OSDID
	for _, p := range b {
		if placement.NewConstraints(v.Map, p.pool).Capacity(works).Most >= int(p.pool.Size) {
			replaceable = append(replaceable, p.down...)
		}
	}
	slices.Sort(replaceable)
	if ids := slices.Compact(replaceable); len(ids) > 0 {
		steps = append(steps, say("or mark them out, so that the PGs serve again with a second replica elsewhere").
			run("zeph osd out %s", idList(ids[:min(len(ids), maxDetails)])))
	}
	for _, p := range b[:min(len(b), maxDetails)] {
		steps = append(steps, say("as a last resort, serve from one replica, whose new writes are lost if its disk fails").
			run("zeph pool set %s min_size 1", shellWord(p.pool.Name)))
	}
	return steps
}
