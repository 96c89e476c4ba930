package whatif

import (
	"slices"

	"zeph/internal/core/headroom"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
)

// fullOSD is an OSD that would be too full for backfill before all its data has arrived.
type fullOSD struct {
	OSD  osdmap.OSDID   `json:"osd"`
	Used status.Decimal `json:"used_share"`
}

const unmeasuredText = "the space needed is only a guess, because some OSDs have not measured their PGs"

// tooFull returns the OSDs to which a change adds more data than they accept. It applies the OSDs' own limit, which for
// a small OSD is below backfillfull_ratio.
func tooFull(before, after *placement.Table, space placement.Bytes, osds []status.OSDUse) []fullOSD {
	gained := make(map[osdmap.OSDID]int64)
	for _, f := range placement.CompareTables(before, after, space).Flows {
		gained[f.From] -= int64(f.Bytes)
		gained[f.To] += int64(f.Bytes)
	}
	full, pending, limits := []fullOSD{}, pendingGains(before, space), headroom.Of(after.Map())
	for _, o := range osds {
		growth := gained[o.ID] + pending[o.ID]
		if gained[o.ID] <= 0 || growth <= 0 || !o.Known {
			continue
		}
		if used := o.UsedBytes + uint64(growth); limits.StopsRecovery(used, o.SizeBytes) {
			full = append(full, fullOSD{o.ID, status.Share(used, o.SizeBytes)})
		}
	}
	return full
}

// pendingGains returns the space that each OSD has yet to gain or lose through earlier changes. A backfill that is in
// progress counts in full.
func pendingGains(t *placement.Table, space placement.Bytes) map[osdmap.OSDID]int64 {
	gains := make(map[osdmap.OSDID]int64)
	for pool := range t.Map().Pools() {
		for seed, at := range t.Pool(pool.ID) {
			if slices.Equal(at.Up, at.Acting) {
				continue
			}
			size := int64(space(pool.PGOf(uint32(seed))))
			for _, id := range at.Up {
				gains[id] += size
			}
			for _, id := range at.Acting {
				gains[id] -= size
			}
		}
	}
	return gains
}
