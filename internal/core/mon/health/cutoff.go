package health

import (
	"slices"
	"strings"
	"time"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// minCutOff is how long a client must be unable to reach an OSD before a warning is raised.
const minCutOff = 3 * time.Second

// checkUnreachable finds OSDs that clients cannot reach.
func checkUnreachable(v *softstate.View) *check {
	by := map[osdmap.OSDID][]softstate.CutOff{}
	for _, r := range v.CutOffs {
		if !r.IsVoid(v.Map, v.Now) && v.Now.Mono-r.Since >= minCutOff {
			by[r.OSD] = append(by[r.OSD], r)
		}
	}
	if len(by) == 0 {
		return nil
	}
	var ids []osdmap.OSDID
	var d details
	for _, id := range v.SortedOSDs() {
		reports := by[id]
		if len(reports) == 0 {
			continue
		}
		ids = append(ids, id)
		since := slices.MinFunc(reports, func(a, b softstate.CutOff) int { return int(a.Since - b.Since) }).Since
		d.add("%s at %s: no connection from %s for %s", withHost(v, id), publicAddr(v, id), units.CountText(len(reports), "client"), durationText(v.Now.Mono-since))
	}
	host, port := "HOST", "PORT"
	if h, p, ok := cutLast(publicAddr(v, ids[0]), ":"); ok {
		host, port = strings.Trim(h, "[]"), p
	}
	c := &check{
		Code: "OSD_UNREACHABLE", Severity: status.Warn, Summary: "clients cannot reach " + status.OSDNames(ids), Detail: d.list(),
		Why: "other OSDs can reach them, so they stay up, but operations from the affected clients block and time out",
		Next: []advice{
			run("zeph heartbeat matrix"),
			say("from a client, check whether a firewall blocks the port").
				run("nc -vz %s %s", host, port),
			say("from a client, check whether the network drops full-size packets").
				run("ping -M do -s 1472 %s", host),
		},
	}
	reported := func(id osdmap.OSDID, a osdmap.Addr) bool { return by[id] != nil && a.Name == "public.data" }
	if fix := lostAddrAdvice(v, ids...).or(loopbackAdvice(v, reported)); fix.text != "" {
		c.Next = []advice{c.Next[0], fix}
	}
	return c
}

// cutLast is like strings.Cut, but splits at the last separator.
func cutLast(s, sep string) (before, after string, found bool) {
	if i := strings.LastIndex(s, sep); i >= 0 {
		return s[:i], s[i+len(sep):], true
	}
	return s, "", false
}

// publicAddr returns an OSD's client data address from the map.
func publicAddr(v *softstate.View, id osdmap.OSDID) string {
	return addr(v, id, "public."+wire.Data.String())
}

// addr returns the named address of an OSD, formatted for display.
func addr(v *softstate.View, id osdmap.OSDID, name string) string {
	o, _ := v.Map.OSD(id)
	for _, a := range o.Addrs {
		if a.Name == name {
			return strings.TrimPrefix(a.Addr, "tcp://")
		}
	}
	return "an unknown address"
}
