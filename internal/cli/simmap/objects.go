package simmap

import (
	"strings"

	"zeph/internal/cli/pgsizes"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
)

// objectSizes returns the size of the objects in each pool, with notes on the sizes that are not the real ones. If
// given is not 0, it applies to all pools.
func objectSizes(m *osdmap.Map, sizes *pgsizes.Sizes, given int) (map[osdmap.PoolID]int, []string, error) {
	contents, err := sizes.Contents()
	if err != nil {
		return nil, nil, err
	}
	all := make(map[osdmap.PoolID]int)
	var assumed, capped, omaps []string
	for pool := range m.Pools() {
		all[pool.ID] = scenario.MaxPut
		switch has, holdsData := contents[pool.ID], hasData(&pool, sizes); {
		case !holdsData && has.Objects > 0 && has.Bytes == 0:
			omaps = append(omaps, pool.Name)
		case !holdsData:
		case given != 0:
			all[pool.ID] = given
		case has.Objects == 0 || has.Bytes == 0:
			assumed = append(assumed, pool.Name)
		case has.Bytes/has.Objects > scenario.MaxPut:
			capped = append(capped, pool.Name)
		default:
			all[pool.ID] = int(max(1, (has.Bytes+has.Objects/2)/has.Objects))
		}
	}
	var notes []string
	note := func(text string, pools []string) {
		if pools != nil {
			notes = append(notes, text+": "+strings.Join(pools, ", "))
		}
	}
	note("objects of 4 MiB are assumed for the pools whose number of objects is unknown", assumed)
	if assumed != nil {
		notes[0] += "; smaller objects take far longer to move, so set their size with --object-size or map.object_size"
	}
	note("the objects of these pools are divided into chunks of 4 MiB", capped)
	note("these pools have only omaps or empty objects, which the run leaves out", omaps)
	return all, notes, nil
}

func hasData(pool *osdmap.Pool, sizes *pgsizes.Sizes) bool {
	for seed := range pool.PGNum {
		if sizes.Of(osdmap.PGID{Pool: pool.ID, Seed: seed}) > 0 {
			return true
		}
	}
	return false
}
