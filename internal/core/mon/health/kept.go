package health

import (
	"fmt"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// checkKept finds the data that OSDs keep because its removal is not proven (protocol 11.5).
func checkKept(v *softstate.View) *check {
	var ids []osdmap.OSDID
	var d details
	total := 0
	for _, id := range v.SortedOSDs() {
		if s := v.OSDs[id]; s.Up && s.Beacon.KeptPGs > 0 {
			ids, total = append(ids, id), total+int(s.Beacon.KeptPGs)
			d.add("%s: %s", withHost(v, id), units.CountText(int(s.Beacon.KeptPGs), "PG replica"))
		}
	}
	if total == 0 {
		return nil
	}
	return &check{
		Code: "OSD_KEPT_PGS", Severity: status.Warn, Detail: d.list(),
		Summary: fmt.Sprintf("obsolete data is kept in %s on %s", units.CountText(total, "PG replica"), status.OSDNames(ids)),
		Why: "a pool or snapshot was removed, or a PG moved, in epochs that these OSDs missed and that the monitors have " +
			"no record of. Monitors with an old state would look the same, so the data is kept",
		Next: []advice{
			run("zeph pool ls"),
			say("if no pool, snapshot or object is missing, free the space").
				run("zeph osd release %d --yes", int32(ids[0])),
		},
	}
}
