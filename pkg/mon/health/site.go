package health

import (
	"fmt"
	"slices"
	"strings"

	"zeph/pkg/mon/soft"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// checkHosts finds OSDs whose disk has moved to another machine, but which are still in their old CRUSH host.
func checkHosts(v *soft.View) *status.Check {
	strays := v.Strays()
	if len(strays) == 0 {
		return nil
	}
	c := &status.Check{
		Code: "OSD_HOST_MISMATCH", Severity: status.Warn, Next: []string{"zeph osd tree"},
		Why: "CRUSH counts one machine as two hosts, so a PG can have several replicas on it, and lose them all if it fails",
	}
	var ids []osdmap.OSDID
	var d details
	for _, s := range strays {
		ids = append(ids, s.OSD)
		d.add("%s now runs on machine %s, together with %s", withHost(v, s.OSD), s.Machine.Name, withHost(v, s.Neighbor))
		if len(c.Next) <= maxDetails {
			c.Next = append(c.Next, fmt.Sprintf("correct its location, which moves data: zeph crush move %v %s", s.OSD, newLocation(v, s)))
		}
	}
	c.Summary = aboutOSDs(ids, "has moved to another machine, but is still in its old CRUSH host",
		"have moved to other machines, but are still in their old CRUSH hosts")
	c.Detail, c.Next = d.list(), append(c.Next, "or, if the disks will move back soon: zeph health mute OSD_HOST_MISMATCH")
	return c
}

// newLocation returns where a stray OSD belongs, as arguments of a command. If its machine has no CRUSH host yet, the
// new one goes next to the OSD's old host.
func newLocation(v *soft.View, s soft.Stray) string {
	if s.Settled {
		return shellWord("host=" + v.Tree.Name(s.Neighbor, "host"))
	}
	at := v.Tree.Location(s.OSD)
	at = at[slices.Index(at, "host="+v.Tree.Name(s.OSD, "host")):]
	at[0] = "host=" + s.Machine.Host
	for i := range at {
		at[i] = shellWord(at[i])
	}
	return strings.Join(at, " ")
}
