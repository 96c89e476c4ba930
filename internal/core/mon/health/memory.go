package health

import (
	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// memoryPerPG is how much of an OSD's memory limit to allow for each PG. Only a part of the limit goes to PG logs.
const memoryPerPG = 2 << 20

// checkPGMemory finds the OSDs on which even the shortest PG logs would exceed their budget (protocol 9.10).
func checkPGMemory(v *softstate.View) *check {
	var ids []osdmap.OSDID
	var d details
	var most uint32
	for _, id := range v.SortedOSDs() {
		s := v.OSDs[id]
		if b := &s.Beacon; s.Up && b.MaxCopies > 0 && b.Copies > b.MaxCopies {
			ids, most = append(ids, id), max(most, b.Copies)
			d.add("%s has %s, and memory for %d", withHost(v, id), units.CountText(int(b.Copies), "PG"), b.MaxCopies)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	return &check{
		Code: "OSD_TOO_MANY_PGS", Severity: status.Warn, Detail: d.list(),
		Summary: "the memory limit is too low for the number of PGs on " + status.OSDNames(ids),
		Why:     "each PG keeps a log of its recent writes in memory, so an OSD may be killed once these logs have filled",
		Next: []advice{
			run("zeph osd df"),
			say("raise the memory limit of these OSDs to at least %s, and restart them one at a time",
				units.SizeText(uint64(most)*memoryPerPG)),
			say("or add OSDs, so that each has fewer PGs"),
		},
	}
}
