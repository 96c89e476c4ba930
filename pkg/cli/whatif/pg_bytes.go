package whatif

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"zeph/pkg/cli/app"
	"zeph/pkg/cli/cmdline"
	"zeph/pkg/cli/localfile"
	"zeph/pkg/cli/mapinput"
	"zeph/pkg/mapfile"
	"zeph/pkg/osdmap"
	"zeph/pkg/units"
)

// dataFlags holds the flags that describe the amount of data.
type dataFlags struct {
	pools  []string // POOL=SIZE
	shards []string // POOL=K
	pgDump string
}

func (f *dataFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&f.pools, "bytes", nil, "amount of data in a pool, before replication, as `POOL=SIZE`, such as rbd=10T; it is assumed to be spread evenly over the PGs")
	cmd.Flags().StringVar(&f.pgDump, "pg-dump", "", "`FILE` with the size of each PG: the output of \"zeph pg dump -o json\" or \"ceph pg dump -f json\"")
	cmd.Flags().StringArrayVar(&f.shards, "data-shards", nil, "number of data shards of an erasure-coded pool, as `POOL=K`")
}

// givenSizes returns the PG sizes that the flags describe. Without flags, the sizes are unknown.
func givenSizes(a *app.App, m *osdmap.Map, f *dataFlags) (sizes, error) {
	if len(f.pools) == 0 && f.pgDump == "" {
		return sizes{}, nil
	}
	byPG, err := readPGDump(a, f.pgDump)
	if err != nil {
		return sizes{}, err
	}
	byPool, err := perPool(m, "--bytes", f.pools, units.ParseSize)
	if err != nil {
		return sizes{}, err
	}
	shards, err := perPool(m, "--data-shards", f.shards, func(s string) (uint64, error) { return strconv.ParseUint(s, 10, 8) })
	if err != nil {
		return sizes{}, err
	}
	var unknown []string
	for pool := range m.Pools() {
		_, dumped := byPG[osdmap.PGID{Pool: pool.ID}]
		_, given := byPool[pool.ID]
		if pool.CanShift() {
			shards[pool.ID] = 1
		}
		if !dumped && !given || shards[pool.ID] == 0 {
			unknown = append(unknown, pool.Name)
		}
	}
	return sizes{unknown: unknown, of: func(pg osdmap.PGID) uint64 {
		k := shards[pg.Pool]
		if k == 0 {
			return 0
		}
		if n, ok := byPG[pg]; ok {
			return n / k
		}
		pool, _ := m.Pool(pg.Pool)
		return byPool[pg.Pool] / uint64(pool.PGNum) / k
	}}, nil
}

// perPool parses the values of a flag of the form POOL=VALUE.
func perPool(m *osdmap.Map, flag string, values []string, parse func(string) (uint64, error)) (map[osdmap.PoolID]uint64, error) {
	all := make(map[osdmap.PoolID]uint64)
	for _, v := range values {
		name, text, ok := strings.Cut(v, "=")
		if !ok {
			return nil, cmdline.Usage(fmt.Errorf("%s %q: expected POOL=VALUE", flag, v))
		}
		n, err := parse(text)
		if err != nil {
			return nil, cmdline.Usage(fmt.Errorf("%s %q: %w", flag, v, err))
		}
		pool, err := mapinput.FindPool(m, name)
		if err != nil {
			return nil, err
		}
		if _, twice := all[pool.ID]; twice {
			return nil, cmdline.Usage(fmt.Errorf("%s %q: pool %s is given twice", flag, v, pool.Name))
		}
		all[pool.ID] = n
	}
	return all, nil
}

// readPGDump reads the size of each PG from the JSON of "zeph pg dump" or "ceph pg dump". Depending on its version,
// Ceph writes pg_stats at the top level or below pg_map.
func readPGDump(a *app.App, path string) (map[osdmap.PGID]uint64, error) {
	if path == "" {
		return nil, nil
	}
	src, err := mapinput.ReadFile(a, path)
	if err != nil {
		return nil, err
	}
	bytes, err := parsePGDump(src)
	if err != nil {
		return nil, localfile.Error(path, err)
	}
	return bytes, nil
}

func parsePGDump(src []byte) (map[osdmap.PGID]uint64, error) {
	text, err := mapfile.Text(src)
	if err != nil {
		return nil, err
	}
	list, idKey, size := "pg_stats", "pgid", cephPGSize
	dump, found, err := mapfile.Find(text, list)
	if !found && err == nil {
		list, idKey, size = "pgs", "pg", zephPGSize
		dump, found, err = mapfile.Find(text, list)
	}
	if err != nil && !errors.Is(err, mapfile.ErrNoJSON) {
		return nil, err
	}
	fields, _ := dump.Object()
	stats, _ := fields[list].List()
	if !found || len(stats) == 0 {
		return nil, errors.New("no sizes of PGs: expected the output of \"zeph pg dump -o json\" or \"ceph pg dump -f json\"")
	}
	bytes := make(map[osdmap.PGID]uint64, len(stats))
	for _, s := range stats {
		fields, _ := s.Object()
		id, _ := fields[idKey].Text()
		pg, err := osdmap.ParsePGID(id)
		if err != nil {
			return nil, s.Errorf("%v", err)
		}
		value, key := size(fields)
		n, ok := value.Int()
		if !ok || n < 0 {
			return nil, s.Errorf("pg %s: no %s", id, key)
		}
		bytes[pg] = uint64(n)
	}
	return bytes, nil
}

// cephPGSize returns the size of a PG in the output of "ceph pg dump", and its key.
func cephPGSize(pg map[string]mapfile.Value) (size mapfile.Value, key string) {
	sum, _ := pg["stat_sum"].Object()
	return sum["num_bytes"], "stat_sum.num_bytes"
}

// zephPGSize returns the size of a PG in the output of "zeph pg dump", and its key.
func zephPGSize(pg map[string]mapfile.Value) (size mapfile.Value, key string) {
	return pg["bytes"], "bytes"
}
