package softstate

import (
	"fmt"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// OrphanRecord is what the monitors store about an OSD that keeps objects outside any PG.
type OrphanRecord struct {
	Store string         `json:"store"` // the record does not apply to another store with the same OSD id
	Pools []wire.Orphans `json:"pools"`
}

// OrphansOf returns the objects outside any PG that an OSD's store had when it last reported to any leader.
func (v *View) OrphansOf(id osdmap.OSDID) []wire.Orphans {
	o, _ := v.Map.OSD(id)
	if o.Destroyed {
		return nil
	}
	if r := v.Orphans[id]; r.Store == o.Store.String() {
		return r.Pools
	}
	return v.OSD(id).Beacon.Orphans // not stored yet
}

// WhyKeepOrphans explains why an OSD's orphans forbid giving up its disk, or returns "" if it has none.
func (v *View) WhyKeepOrphans(id osdmap.OSDID) string {
	if len(v.OrphansOf(id)) == 0 {
		return ""
	}
	return fmt.Sprintf("%v holds objects outside any PG: export or discard them with zeph-osd store orphans, "+
		"and start it once more after the discard", id)
}
