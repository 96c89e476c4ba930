package health

import (
	"strings"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// checkSplitBrains finds the OSDs of which a rejected directory may hold acknowledged writes (protocol 1.7).
func checkSplitBrains(v *softstate.View) *check {
	if len(v.SplitBrains) == 0 {
		return nil
	}
	var ids []osdmap.OSDID
	var d details
	for _, id := range v.SortedOSDs() {
		record, ok := v.SplitBrains[id]
		if !ok {
			continue
		}
		ids = append(ids, id)
		where := ""
		if record.Host != "" {
			where = " on " + printable(record.Host)
		}
		d.add("%v: the rejected directory%s may have served %s alone: %s",
			id, where, units.CountText(len(record.PGs), "PG"), strings.Join(record.PGs, " "))
	}
	if len(ids) == 0 {
		return nil
	}
	return &check{
		Code: "OSD_SPLIT_BRAIN", Severity: status.Warn, Detail: d.list(),
		Summary: "a rejected directory of " + status.OSDNames(ids) + " may hold acknowledged writes",
		Why: "an OSD's directory was copied or restored, and the cluster has continued with the other one. With min_size 1, " +
			"the rejected directory could acknowledge writes by itself, and the cluster does not have those",
		Next: []advice{
			run("zeph pool ls"),
			say("keep the directory, and write again what clients have stored since it was copied; to compare an object").
				run("zeph-osd store inspect --data DIR POOL-ID/OBJECT"),
			say("to keep this from happening again, give the pools of these PGs min_size 2"),
			say("then clear this warning").run("zeph osd dismiss %d --yes", int32(ids[0])),
		},
	}
}
