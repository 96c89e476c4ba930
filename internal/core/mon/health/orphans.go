package health

import (
	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// checkOrphans finds the OSDs that store objects outside any PG, including OSDs that are down.
func checkOrphans(v *softstate.View) *check {
	var ids []osdmap.OSDID
	var d details
	for _, id := range v.SortedOSDs() {
		orphans := v.OrphansOf(id)
		if len(orphans) == 0 {
			continue
		}
		ids = append(ids, id)
		for _, o := range orphans {
			name := "a removed pool"
			if pool, ok := v.Map.Pool(o.Pool); ok {
				name = "pool " + pool.Name
			}
			d.add("%s: %s (%s) of %s (id %d)",
				withHost(v, id), units.CountText(int(o.Objects), "object"), units.SizeText(o.Bytes), name, o.Pool)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	return &check{
		Code: "OSD_ORPHANED_OBJECTS", Severity: status.Warn, Detail: d.list(),
		Summary: "objects outside any PG are kept on " + status.OSDNames(ids),
		Why: "on arm64, releases up to 0.7 moved the last PG of a pool without its objects. Clients cannot read the " +
			"objects that were left behind, and these may be the only copies",
		Next: []advice{
			run("zeph osd tree"),
			say("stop %v, and save them on its host", ids[0]).
				run("zeph-osd store orphans export --data DIR DESTINATION"),
			say("put them back, as docs/reference/arm64.md describes"),
			say("then free the space").run("zeph-osd store orphans discard --data DIR --yes"),
			say("start the OSD again, so that it reports that they are gone"),
		},
	}
}
