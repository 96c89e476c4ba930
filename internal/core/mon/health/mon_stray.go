package health

import (
	"fmt"
	"slices"
	"strings"

	"zeph/internal/core/mon/softstate"
	"zeph/pkg/status"
)

// isLeaderStray reports whether most monitors differ from the leader.
func isLeaderStray(v *softstate.View) bool { return len(v.Self.Strays) > len(v.Monmap)/2 }

// checkStrayMons finds monitors whose state comes from another log (protocol 14.25).
func checkStrayMons(v *softstate.View) *check {
	strays := v.Self.Strays
	if len(strays) == 0 {
		return nil
	}
	if isLeaderStray(v) {
		strays = []string{v.Self.Name}
	}
	refresh := "zeph mon refresh"
	for _, m := range v.Monmap {
		if addr, ok := strings.CutPrefix(m.Control, "tcp://"); ok && !slices.Contains(strays, m.Name) {
			refresh += " --from " + shellWord(addr)
			break
		}
	}
	c := &check{
		Code: "MON_STRAY", Severity: status.Err, Count: len(strays),
		Summary: fmt.Sprintf("mon.%s has a different state from the other monitors", strays[0]),
		Why: "a monitor that starts with an empty directory and an outdated cluster file founds a cluster of its own; " +
			"the quorum cannot rely on it, and clients that reach it may not see your pools",
		Next: []advice{
			run("zeph mon ls"),
			say("stop mon.%s, and move its data directory aside", strays[0]),
			say("update the cluster file on its host").run("%s", refresh),
			say("start mon.%s with an empty directory, and it joins as a new member", strays[0]),
		},
	}
	if len(strays) > 1 {
		c.Summary = fmt.Sprintf("mon.%s have a different state from the other monitors", strings.Join(strays, ", mon."))
	}
	if len(v.Monmap)-len(strays) <= len(v.Monmap)/2 {
		c.Detail = []string{"without a stray, the other monitors have no quorum, so recover the one that has your pools first: " +
			"see docs/operate/recover.md"}
	}
	return c
}
