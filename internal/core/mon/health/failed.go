package health

import (
	"fmt"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// checkFailedReplicas finds the replicas that are down because a transaction was rejected (protocol 5.15).
func checkFailedReplicas(v *softstate.View) *check {
	var ids []osdmap.OSDID
	var d details
	total := 0
	for _, id := range v.SortedOSDs() {
		s := v.OSDs[id]
		if !s.Up || s.Beacon.FailedPGs == 0 {
			continue
		}
		ids, total = append(ids, id), total+int(s.Beacon.FailedPGs)
		for _, f := range s.Beacon.FailedSome {
			d.add("pg %v on %v: a transaction was rejected: %s", osdmap.PGID(f.PG), id, printable(f.Why))
		}
	}
	if total == 0 {
		return nil
	}
	d.all = max(d.all, total) // include the replicas that were counted but not named
	return &check{
		Code: "PG_REPLICA_FAILED", Severity: status.Err, Detail: d.list(),
		Summary: fmt.Sprintf("%s failed on %s", units.CountText(total, "PG replica"), status.OSDNames(ids)),
		Why: "a transaction was invalid or broke an invariant, which is a bug in Zeph. The replica keeps its data, but " +
			"counts as down until its OSD restarts",
		Next: []advice{
			run("zeph osd stats %d", int32(ids[0])),
			say("restart %s to reload the replica", withHost(v, ids[0])),
			say(`report the line "pg replica failed" from that OSD's log`),
		},
	}
}
