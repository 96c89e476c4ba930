package health

import (
	"fmt"
	"strings"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/status"
)

// checkOSDFlags reports the OSDs and buckets that have their own noout flag.
func checkOSDFlags(v *softstate.View) *check {
	groups := v.FlagGroups()
	if len(groups) == 0 {
		return nil
	}
	c := &check{
		Code: "OSD_FLAGS", Severity: status.Warn, Next: []advice{run("zeph flag ls")},
		Why: "these OSDs are not marked out while they are down, so their replicas are not rebuilt elsewhere",
	}
	var d details
	var names []string
	for _, g := range groups {
		name := strings.TrimSpace(g.Type + " " + g.Name)
		names = append(names, name)
		leave := "zeph flag unset noout " + g.Name
		if len(g.OSDs) == 0 {
			d.add("%s has the noout flag, but no OSDs", name)
		} else {
			d.add("%s: noout applies to %s", name, status.OSDNames(g.OSDs))
		}
		if g.Type != "" {
			leave = "zeph host maintenance exit " + g.Name
		}
		if len(c.Next) <= maxDetails {
			c.Next = append(c.Next, say("when the work is done").run("%s", leave))
		}
	}
	c.Detail = d.list()
	c.Summary = names[0] + " is in maintenance (noout)"
	if len(names) > 1 {
		c.Summary = fmt.Sprintf("%s and %d more are in maintenance (noout)", names[0], len(names)-1)
	}
	return c
}
