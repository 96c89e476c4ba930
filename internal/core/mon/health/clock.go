package health

import (
	"fmt"
	"strings"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

func checkMonClocks(v *softstate.View) *check {
	c := &check{
		Code: "MON_CLOCK_SKEW", Severity: status.Warn,
		Why:  "the cluster uses the median of the monitors' clocks, so it believes a wrong time that most share",
		Next: []advice{run("zeph mon ls"), say("synchronize the clocks of all machines (NTP)")},
	}
	var names []string
	for _, m := range v.Monmap {
		if skew := v.ProvenSkew(m.Name); skew.Abs() > v.Settings.ClockDrift && v.MonResponds(m.Name) {
			names = append(names, "mon."+m.Name)
			c.Detail = append(c.Detail,
				fmt.Sprintf("the clock of mon.%s is %s the leader, mon.%s", m.Name, skewText(skew), v.Self.Name))
		}
	}
	switch len(names) {
	case 0:
		return nil
	case 1:
		c.Summary = fmt.Sprintf("the clock of %s differs from the leader's", names[0])
	default:
		c.Summary = fmt.Sprintf("the clocks of %d monitors differ from the leader's: %s",
			len(names), strings.Join(names, ", "))
	}
	return c
}

func checkOSDClocks(v *softstate.View) *check {
	var ids []osdmap.OSDID
	var d details
	for _, id := range v.SortedOSDs() {
		if skew := v.OSDs[id].Skew(); skew != 0 {
			ids = append(ids, id)
			d.add("the clock of %s is %s the monitors", withHost(v, id), skewText(skew))
		}
	}
	if len(ids) == 0 {
		return nil
	}
	return &check{
		Code: "OSD_CLOCK_SKEW", Severity: status.Warn, Detail: d.list(),
		Summary: aboutOSDs(ids, "has a clock that is far from the monitors' time",
			"have clocks that are far from the monitors' time"),
		Why:  "an OSD's clock dates the objects that it writes, and its scrubs",
		Next: []advice{run("zeph osd tree"), say("synchronize the clocks of all machines (NTP), including the monitors'")},
	}
}

// skewText returns a phrase such as "3.0 s ahead of".
func skewText(skew time.Duration) string {
	if skew < 0 {
		return durationText(-skew) + " behind"
	}
	return durationText(skew) + " ahead of"
}
