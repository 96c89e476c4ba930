// Package pgsizes determines how much data each PG holds, using command-line flags, PG dumps or a running cluster.
package pgsizes

import (
	"errors"
	"fmt"
	"maps"
	"math/bits"
	"strings"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/cli/mapinput"
	"zeph/internal/core/balance"
	"zeph/internal/text/mapfile"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// Sizes describes how much data each PG holds.
type Sizes struct {
	Of         placement.Bytes // size of one replica or shard of a PG; nil if unknown
	Unknown    []string        // names of pools of unknown size, which count as empty
	Averaged   bool            // some PG sizes are estimated from the pool totals in "ceph report"
	Incomplete bool            // some OSDs have not reported to the monitor leader yet

	Unmeasured bool            // the disk space of some PGs is a guess; see status.PG.IsMeasured
	onDisk     placement.Bytes // nil unless the sizes come from a cluster

	Disks map[osdmap.OSDID]balance.Disk // capacity and usage of the OSDs, as measured or estimated
	Usage *Usage                        // nil unless files give the sizes of the OSDs

	reported placement.Bytes // like Of, but --bytes does not override the files
	sources  [][]byte        // the texts of the files, of which a later one takes precedence
}

// Contents returns the objects and bytes of the pools for which the files count any objects. It ignores --bytes.
func (s *Sizes) Contents() (map[osdmap.PoolID]Contents, error) {
	all := make(map[osdmap.PoolID]Contents)
	for _, text := range s.sources {
		some, err := parseContents(text)
		if err != nil {
			return nil, fmt.Errorf("object counts: %w", err)
		}
		maps.Copy(all, some)
	}
	return all, nil
}

// Flags holds the flags that describe the amount of data.
type Flags struct {
	pools  []string // POOL=SIZE
	shards []string // POOL=K
	pgDump string
}

// Add adds the flags to a command.
func (f *Flags) Add(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&f.pools, "bytes", nil, "amount of data in a pool before replication, as `POOL=SIZE`, such as rbd=10T; assumed to be spread evenly over the PGs")
	cmd.Flags().StringVar(&f.pgDump, "pg-dump", "",
		"`FILE` with the size of each PG: the output of \"zeph pg dump -o json\" or \"ceph pg dump -f json\"")
	cmd.Flags().StringArrayVar(&f.shards, "data-shards", nil, "number of data shards of an erasure-coded pool, as `POOL=K`")
}

// ReadFiles reads the maps that the flags name, and all that the files and flags say about data and disks. Every command
// that needs more than the maps of a "ceph report" reads it here. If only the sizes are invalid, the map is not nil.
func (f *Flags) ReadFiles(a *app.App, cmd *cobra.Command, files *mapinput.Flags) (*osdmap.Map, Sizes, error) {
	m, err := mapinput.ReadMaps(a, cmd, files)
	if err != nil {
		return nil, Sizes{}, err
	}
	s, err := f.read(a, m, files.Source())
	if err != nil || s.Of == nil {
		return m, s, err
	}
	if err := s.addUsage(m); err != nil {
		return m, Sizes{}, fmt.Errorf("sizes of the OSDs: %w", err)
	}
	return m, s, nil
}

// Read returns the sizes that the flags give for a map that does not come from a file.
func (f *Flags) Read(a *app.App, m *osdmap.Map) (Sizes, error) { return f.read(a, m, nil) }

// read returns the sizes that the flags describe. If osdmapFile is not nil, it is the file that the map was read from,
// and supplies values that the flags do not give: "ceph osd dump" has erasure code profiles, and "ceph report" also has
// the sizes of pools.
func (f *Flags) read(a *app.App, m *osdmap.Map, osdmapFile []byte) (Sizes, error) {
	givenPools, err := perPool(m, "--bytes", f.pools, units.ParseSize)
	if err != nil {
		return Sizes{}, err
	}
	givenShards, err := f.givenShards(m)
	if err != nil {
		return Sizes{}, err
	}
	text, _ := mapfile.Text(osdmapFile) // cannot fail, because the file has already been parsed as a map
	byPool, err := parsePoolSizes(text)
	if err != nil {
		return Sizes{}, fmt.Errorf("pool sizes in the report: %w", err)
	}
	shards := parseDataShards(text)
	reportedPools := maps.Clone(givenPools)
	maps.Copy(reportedPools, byPool)
	maps.Copy(byPool, givenPools)
	maps.Copy(shards, givenShards)

	var byPG map[osdmap.PGID]uint64
	sources := [][]byte{text}
	if f.pgDump != "" {
		if byPG, text, err = readPGDump(a, f.pgDump); err != nil {
			return Sizes{}, err
		}
		sources = append(sources, text)
	} else {
		// Only old Ceph releases include a PG dump in "ceph report", and that dump does not always have sizes.
		if byPG, err = parsePGDump(text); errors.As(err, new(bareWordError)) {
			return Sizes{}, fmt.Errorf("PG sizes in the report: %w", err)
		}
	}
	reported := combine(m, maps.Clone(byPG), reportedPools, shards).Of
	if f.pgDump == "" {
		maps.DeleteFunc(byPG, func(pg osdmap.PGID, _ uint64) bool { _, given := givenPools[pg.Pool]; return given })
	}
	if len(byPG)+len(byPool) == 0 {
		return Sizes{}, nil
	}
	s := combine(m, byPG, byPool, shards)
	s.sources, s.reported = sources, reported
	if s.Disks, err = parseDisks(text); err != nil {
		return Sizes{}, fmt.Errorf("osd_stats: %w", err)
	}
	s.Averaged = len(byPG) == 0 && len(byPool) > len(givenPools)
	return s, nil
}

// combine returns the size of one replica or shard of each PG. It uses the PG's own size where that is known, and
// derives it from the pool's size otherwise.
func combine(m *osdmap.Map, byPG map[osdmap.PGID]uint64, byPool, shards map[osdmap.PoolID]uint64) Sizes {
	var unknown []string
	for pool := range m.Pools() {
		_, dumped := byPG[osdmap.PGID{Pool: pool.ID}]
		_, given := byPool[pool.ID]
		if !pool.ShardsByPosition() {
			shards[pool.ID] = uint64(pool.ReadsNeed())
		}
		if (!dumped && !given) || shards[pool.ID] == 0 {
			unknown = append(unknown, pool.Name)
		}
	}
	return Sizes{Unknown: unknown, Of: func(pg osdmap.PGID) uint64 {
		k := shards[pg.Pool]
		if k == 0 {
			return 0
		}
		if n, ok := byPG[pg]; ok {
			return n / k
		}
		pool, _ := m.Pool(pg.Pool)
		return ShareOf(byPool[pg.Pool], &pool, pg.Seed) / k
	}}
}

// ShareOf returns a PG's share of its pool's bytes. If pg_num is not a power of two, the PGs that have not been split
// yet are twice as large as those that have.
func ShareOf(bytes uint64, pool *osdmap.Pool, seed uint32) uint64 {
	width := bits.Len32(pool.PGNum - 1)
	if half := uint32(1) << width >> 1; seed < half && seed+half >= pool.PGNum {
		width--
	}
	return bytes >> width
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

// readPGDump reads a PG dump file and returns the PG sizes along with the file's text.
func readPGDump(a *app.App, path string) (byPG map[osdmap.PGID]uint64, text []byte, err error) {
	src, err := mapinput.ReadFile(a, path)
	if err != nil {
		return nil, nil, err
	}
	if text, err = mapfile.Text(src); err == nil {
		byPG, err = parsePGDump(text)
	}
	if err != nil {
		return nil, nil, localfile.Error(path, err)
	}
	return byPG, text, nil
}
