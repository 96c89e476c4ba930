package pgsizes

import (
	"cmp"
	"strconv"

	"zeph/internal/text/mapfile"
	"zeph/pkg/osdmap"
)

// totals is what Ceph says about disk space, apart from the usage of single OSDs, which a report has not had since
// Luminous. All sizes are in bytes, and 0 if unknown.
type totals struct {
	size, used, data float64 // of all OSDs that are in; data is the part of used that objects occupy
	osds             float64 // how many OSDs those sums cover
	devices          map[osdmap.OSDID]device
	pools            map[osdmap.PoolID]allocation
	isStale          bool // the manager has not heard from all PGs, so the pools look too small
	ratios           osdmap.Ratios
}

// device holds the sizes of a BlueStore OSD's main device, and of its separate device for metadata.
type device struct{ main, db float64 }

// allocation is the disk space of all of a pool's replicas. Unlike the pool's size, it reflects compression, holes and
// partly filled blocks.
type allocation struct{ data, omap float64 }

// jewelBackfillFull is the default of the setting that limited backfill before the osdmap had ratios.
const jewelBackfillFull = 850_000

// parseTotals reads "ceph report" and "ceph pg dump". A later text takes precedence.
func parseTotals(ratios osdmap.Ratios, texts ...[]byte) (*totals, error) {
	t := &totals{devices: make(map[osdmap.OSDID]device), pools: make(map[osdmap.PoolID]allocation), ratios: ratios}
	var n numbers
	for _, text := range texts {
		for _, o := range objects(text, "osd_metadata") {
			d := device{main: n.read(o, "bluestore_bdev_size")}
			isShared, _ := o["bluefs_single_shared_device"].Text()
			if db := n.read(o, "bluefs_db_size"); isShared != "1" && db != d.main {
				d.db = db
			}
			if id, ok := o["id"].Int(); ok {
				t.devices[osdmap.OSDID(id)] = d
			}
		}
		if outer, found, _ := mapfile.Find(text, "pool_stats"); found {
			stats, _ := outer.Object()
			t.addStats(stats, &n)
		}
	}
	return t, n.err
}

// addStats reads the object that has pool_stats.
func (t *totals) addStats(stats map[string]mapfile.Value, n *numbers) {
	sum, hasSum := stats["osd_sum"].Object()
	if !hasSum {
		sum, hasSum = stats["osd_stats_sum"].Object()
	}
	if hasSum {
		t.size, t.used, t.data = n.read(sum, "kb")*1024, n.read(sum, "kb_used")*1024, n.read(sum, "kb_used_data")*1024
		t.osds = n.read(sum, "num_osds")
		t.isStale = t.isStale || t.size == 0 || n.read(stats, "num_pg_unknown") > 0
	}
	ratio := func(key string) osdmap.Ratio {
		return osdmap.Ratio(min(1, n.read(stats, key))*float64(osdmap.Whole) + 0.5)
	}
	if full := ratio("full_ratio"); full > 0 {
		t.ratios = osdmap.Ratios{NearFull: ratio("near_full_ratio"), BackfillFull: jewelBackfillFull, Full: full}
	}
	if n.read(sum, "num_per_pool_osds") < n.read(sum, "num_osds") {
		return // the allocations leave out the OSDs that do not count by pool
	}
	pools, _ := stats["pool_stats"].List()
	for _, v := range pools {
		pool, _ := v.Object()
		store, hasStore := pool["store_stats"].Object()
		if id, ok := poolOf(pool["poolid"]); ok && hasStore {
			t.pools[id] = allocation{n.read(store, "allocated"), n.read(store, "omap_allocated")}
		}
	}
}

// numbers reads optional sizes, and keeps the first error.
type numbers struct{ err error }

// read returns a field's number, which may be quoted. It returns 0 if the field is missing, redacted or out of range.
func (n *numbers) read(object map[string]mapfile.Value, key string) float64 {
	n.err = cmp.Or(n.err, rejectWords(object, key))
	text, isQuoted := object[key].Text()
	if !isQuoted {
		text, _ = object[key].Number()
	}
	if x, err := strconv.ParseFloat(text, 64); err == nil && x > 0 && x < maxBytes {
		return x
	}
	return 0
}
