package mon

import (
	"fmt"

	"zeph/pkg/mon/soft"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/units"
)

// checkUnmapped finds PGs with too few OSDs in their mapping, although no OSD that is in is down. The OSDs that could hold the
// other copies are out. Such an OSD keeps the copies that it has, for as long as it runs. (Ceph only shows such PGs as
// remapped, for ever.)
func checkUnmapped(v *soft.View) *status.Check {
	m := v.Map
	var out []osdmap.OSDID
	for id, o := range m.OSDs() {
		if o.Weight > 0 && o.Up {
			continue
		}
		if w, held := soft.CrushWeight(m.Crush(), id); !held || w == 0 {
			continue
		}
		if o.Weight > 0 {
			return nil // that OSD is still part of the mapping: see OSD_DOWN
		}
		out = append(out, id)
	}
	if len(out) == 0 {
		return nil // the CRUSH hierarchy itself is too small: see POOL_TOO_FEW_PLACES
	}
	c := &status.Check{
		Code: "PG_NO_PLACE", Severity: status.Warn,
		Why:  "CRUSH finds too few OSDs that are in; an OSD that is out keeps the copies that it has, but if it stops, they are not replaced",
		Next: []string{"zeph osd tree", "mark OSDs in again that are out: zeph osd in " + idList(out[:min(len(out), maxDetails)]), "or add OSDs that the rule can choose"},
	}
	var d details
	for pool := range m.Pools() {
		if v.Mappings.HasTooFewDomains(pool.ID) {
			continue
		}
		for seed, mapping := range v.Mappings.Table.Pool(pool.ID) {
			up := 0
			for _, id := range mapping.Up {
				if id != osdmap.NoOSD {
					up++
				}
			}
			if up >= int(pool.Size) {
				continue
			}
			if d.next() {
				pg := osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}
				d.lines = append(d.lines, fmt.Sprintf("pg %v of %s: CRUSH finds OSDs for %d of %d copies, up %v, acting %v", pg, pool.Name, up, pool.Size, status.IDs(mapping.Up), status.IDs(mapping.Acting)))
			}
		}
	}
	if d.all == 0 {
		return nil
	}
	c.Summary, c.Detail = fmt.Sprintf("CRUSH finds too few OSDs for the copies of %s", units.CountText(d.all, "PG")), d.list()
	return c
}
