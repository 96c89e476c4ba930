package workload

import (
	"slices"

	"zeph/internal/core"
	"zeph/internal/sim/realmap"
	"zeph/internal/sim/scenario"
)

// objectsOfMap returns the objects of a scenario's map, or nil if it has none. Unless pool is -1, only that pool's
// count. Their order is random, so that the popular ones are not all in the first pool.
func objectsOfMap(m *scenario.Map, pool int, seed uint64) []realmap.Object {
	if m == nil || m.Cluster == nil {
		return nil
	}
	all, r := m.Cluster.Objects(objectPrefix, m.Scale), core.RandFor(seed, "map")
	all = slices.DeleteFunc(all, func(o realmap.Object) bool { return pool >= 0 && o.Pool != pool })
	for i := range all {
		j := r.IntN(i + 1)
		all[i], all[j] = all[j], all[i]
	}
	return all
}
