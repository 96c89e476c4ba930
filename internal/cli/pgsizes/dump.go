package pgsizes

import (
	"cmp"
	"errors"
	"maps"
	"strconv"

	"zeph/internal/core/balance"
	"zeph/internal/text/mapfile"
	"zeph/pkg/osdmap"
)

// bareWordError reports an unquoted JSON token, such as nan, in a numeric field that this package reads.
type bareWordError struct{ error }

func (e bareWordError) Unwrap() error { return e.error }

// parsePGDump reads the size of each PG from the JSON of "zeph pg dump" or "ceph pg dump". Depending on its version,
// Ceph writes pg_stats at the top level or below pg_map.
func parsePGDump(text []byte) (map[osdmap.PGID]uint64, error) {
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
		return nil, errors.New("no PG sizes: expected the output of \"zeph pg dump -o json\" or \"ceph pg dump -f json\"")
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
		if value.IsBareWord() {
			return nil, bareWordError{value.Errorf("pg %s: %s: %v: expected a whole number", id, key, value)}
		}
		if !ok || n < 0 {
			return nil, s.Errorf("pg %s: no %s", id, key)
		}
		bytes[pg] = uint64(n)
	}
	return bytes, nil
}

// cephPGSize extracts a PG's size from "ceph pg dump" output, and returns it with its JSON key.
func cephPGSize(pg map[string]mapfile.Value) (size mapfile.Value, key string) {
	sum, _ := pg["stat_sum"].Object()
	return sum["num_bytes"], "stat_sum.num_bytes"
}

// zephPGSize extracts a PG's size from "zeph pg dump" output, and returns it with its JSON key.
func zephPGSize(pg map[string]mapfile.Value) (size mapfile.Value, key string) {
	return pg["bytes"], "bytes"
}

// objects returns the JSON objects in the list under the given key, or nil if there is no such list. The lists that
// callers ask for are optional and differ between Ceph releases.
func objects(text []byte, key string) []map[string]mapfile.Value {
	outer, found, _ := mapfile.Find(text, key)
	if !found {
		return nil
	}
	fields, _ := outer.Object()
	list, _ := fields[key].List()
	var all []map[string]mapfile.Value
	for _, v := range list {
		if o, ok := v.Object(); ok {
			all = append(all, o)
		}
	}
	return all
}

// rejectWords returns an error if one of the named fields holds an unquoted JSON token, such as nan, instead of a
// number.
func rejectWords(object map[string]mapfile.Value, keys ...string) error {
	for _, key := range keys {
		if value := object[key]; value.IsBareWord() {
			return value.Errorf("%s: %v: expected a whole number", key, value)
		}
	}
	return nil
}

// parseDisks reads the capacity and usage of OSDs from "ceph pg dump".
func parseDisks(text []byte) (map[osdmap.OSDID]balance.Disk, error) {
	disks := make(map[osdmap.OSDID]balance.Disk)
	for _, o := range objects(text, "osd_stats") {
		if err := rejectWords(o, "osd", "kb", "kb_used"); err != nil {
			return nil, err
		}
		id, ok := o["osd"].Int()
		size, _ := o["kb"].Int()
		used, _ := o["kb_used"].Int()
		if ok && id >= 0 && id < osdmap.MaxOSDs && size > 0 && used >= 0 && max(size, used) < 1<<52 {
			disks[osdmap.OSDID(id)] = balance.Disk{Size: uint64(size) << 10, Used: uint64(used) << 10}
		}
	}
	return disks, nil
}

// parsePoolSizes reads the size of each pool from "ceph report".
func parsePoolSizes(text []byte) (map[osdmap.PoolID]uint64, error) {
	sizes := make(map[osdmap.PoolID]uint64)
	for _, o := range objects(text, "pool_stats") {
		sum, _ := o["stat_sum"].Object()
		if err := cmp.Or(rejectWords(o, "poolid"), rejectWords(sum, "num_bytes")); err != nil {
			return nil, err
		}
		id, ok := o["poolid"].Int()
		if n, known := sum["num_bytes"].Int(); ok && known && n >= 0 {
			sizes[osdmap.PoolID(id)] = uint64(n)
		}
	}
	return sizes, nil
}

// Contents is what a pool holds.
type Contents struct{ Objects, Bytes uint64 }

// parseContents reads the pools' objects and bytes from "ceph report" or a PG dump. It leaves out the pools for which
// the text has no object counts.
func parseContents(text []byte) (map[osdmap.PoolID]Contents, error) {
	all := make(map[osdmap.PoolID]Contents)
	// Ceph's dumps may have both pools and PGs, so a later list replaces an earlier one.
	for _, list := range []struct{ name, id, within, objects, bytes string }{
		{"pgs", "pg", "", "objects", "bytes"},
		{"pg_stats", "pgid", "stat_sum", "num_objects", "num_bytes"},
		{"pool_stats", "poolid", "stat_sum", "num_objects", "num_bytes"},
	} {
		sums := make(map[osdmap.PoolID]Contents)
		for _, o := range objects(text, list.name) {
			pool, hasPool := poolOf(o[list.id])
			if list.within != "" {
				o, _ = o[list.within].Object()
			}
			if err := rejectWords(o, list.objects); err != nil {
				return nil, err
			}
			n, hasObjects := o[list.objects].Int()
			bytes, hasBytes := o[list.bytes].Int()
			if hasPool && hasObjects && hasBytes && n > 0 && bytes >= 0 {
				sums[pool] = Contents{sums[pool].Objects + uint64(n), sums[pool].Bytes + uint64(bytes)}
			}
		}
		maps.Copy(all, sums)
	}
	return all, nil
}

// poolOf returns the pool that the id of a pool or PG refers to.
func poolOf(id mapfile.Value) (osdmap.PoolID, bool) {
	if text, ok := id.Text(); ok {
		pg, err := osdmap.ParsePGID(text)
		return pg.Pool, err == nil
	}
	n, ok := id.Int()
	return osdmap.PoolID(n), ok
}

// parseDataShards reads each erasure pool's data shard count from its profile in "ceph osd dump".
func parseDataShards(text []byte) map[osdmap.PoolID]uint64 {
	shards := make(map[osdmap.PoolID]uint64)
	for id, k := range profileValues(text, "k") {
		if n, err := strconv.ParseUint(k, 10, 8); err == nil {
			shards[id] = n
		}
	}
	return shards
}

// profileValues returns, by pool, the value of one key of its erasure code profile in "ceph osd dump".
func profileValues(text []byte, key string) map[osdmap.PoolID]string {
	dump, _, _ := mapfile.Find(text, "pools", "erasure_code_profiles")
	fields, _ := dump.Object()
	profiles, _ := fields["erasure_code_profiles"].Object()
	pools, _ := fields["pools"].List()
	values := make(map[osdmap.PoolID]string)
	for _, v := range pools {
		pool, _ := v.Object()
		id, _ := pool["pool"].Int()
		name, _ := pool["erasure_code_profile"].Text()
		profile, _ := profiles[name].Object()
		values[osdmap.PoolID(id)], _ = profile[key].Text()
	}
	return values
}
