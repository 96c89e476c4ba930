package health

import (
	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// checkWeights finds OSDs whose disk has grown or shrunk since their CRUSH weight was set.
func checkWeights(v *softstate.View) *check {
	resized := v.ResizedOSDs()
	if len(resized) == 0 {
		return nil
	}
	c := &check{
		Code: "OSD_WEIGHT_MISMATCH", Severity: status.Warn, Next: []advice{run("zeph osd df")},
		Why: "OSDs receive data in proportion to their CRUSH weights, so a disk that has grown stays partly unused, and one that has shrunk fills up first",
	}
	var ids []osdmap.OSDID
	var d details
	for _, r := range resized {
		ids = append(ids, r.OSD)
		w, how := softstate.WeightOf(r.Size), "grown"
		if w < r.Weight {
			how = "shrunk"
		}
		d.add("%s has %s to %s, but its weight %v is for %s", withHost(v, r.OSD), how, units.SizeText(r.Size), r.Weight, units.SizeText(uint64(r.Weight)<<24))
		if len(c.Next) <= maxDetails {
			c.Next = append(c.Next, say("match the weight to the capacity, which moves data").
				run("zeph crush weight %v %v", r.OSD, w))
		}
	}
	c.Summary = aboutOSDs(ids, "has a CRUSH weight that no longer fits its capacity", "have CRUSH weights that no longer fit their capacity")
	c.Detail = d.list()
	c.Next = append(c.Next, say("or keep the current weights").run("zeph health mute OSD_WEIGHT_MISMATCH"))
	return c
}
