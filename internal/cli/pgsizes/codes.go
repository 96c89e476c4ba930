package pgsizes

import (
	"fmt"
	"maps"
	"strconv"

	"zeph/internal/text/mapfile"
	"zeph/internal/text/shell"
	"zeph/pkg/osdmap"
)

// DataShards returns, for each pool, the number of shards that can restore all others, whichever they are. If that is
// unknown, the pool has an entry in unknown instead, which names the missing input. osdmapFile is as for read.
func (f *Flags) DataShards(m *osdmap.Map, osdmapFile []byte) (known map[osdmap.PoolID]int, unknown map[osdmap.PoolID]error, err error) {
	given, err := f.givenShards(m)
	if err != nil {
		return nil, nil, err
	}
	text, _ := mapfile.Text(osdmapFile) // cannot fail, because the file has already been parsed as a map
	shards, plugins := parseDataShards(text), profileValues(text, "plugin")
	maps.Copy(shards, given)
	known, unknown = make(map[osdmap.PoolID]int), make(map[osdmap.PoolID]error)
	for pool := range m.Pools() {
		k, isGiven := shards[pool.ID], given[pool.ID] > 0
		if !pool.ShardsByPosition() {
			k = uint64(pool.ReadsNeed())
		}
		switch plugin := plugins[pool.ID]; {
		case isGiven && (given[pool.ID] != k || k > uint64(pool.Size)):
			return nil, nil, fmt.Errorf("--data-shards %s=%d does not fit that pool, which is %v with size %d", pool.Name, given[pool.ID], pool.Type, pool.Size)
		case k == 0 || k > uint64(pool.Size):
			unknown[pool.ID] = fmt.Errorf("the input lacks its erasure code profile: add --data-shards %s=K", shell.Quote(pool.Name))
		case !isGiven && (plugin == "lrc" || plugin == "shec"):
			unknown[pool.ID] = fmt.Errorf("its %s code cannot be read from just any k shards: add --data-shards %s=K, with a K that always suffices", plugin, shell.Quote(pool.Name))
		default:
			known[pool.ID] = int(k)
		}
	}
	return known, unknown, nil
}

func (f *Flags) givenShards(m *osdmap.Map) (map[osdmap.PoolID]uint64, error) {
	return perPool(m, "--data-shards", f.shards, func(s string) (uint64, error) { return strconv.ParseUint(s, 10, 8) })
}
