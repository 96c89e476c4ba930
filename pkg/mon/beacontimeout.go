package mon

import (
	"fmt"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/units"
	"zeph/pkg/wire"
)

// silentOSDs returns the OSDs that are up, but have not sent a beacon for mon_osd_report_timeout.
func (l *leader) silentOSDs() []osdmap.OSDID {
	limit := l.c.st.duration("mon_osd_report_timeout")
	var list []osdmap.OSDID
	for _, id := range l.sortedOSDs() {
		if s := l.osds[id]; s.up && l.c.now.After(l.lastContact(s)+limit) {
			list = append(list, id)
		}
	}
	return list
}

// markSilentDown marks silent OSDs down, because there may be no OSD left that could report them (protocol 15.4). If too few
// OSDs would stay up, it is more likely that this monitor is cut off. Then it marks none down: OSDs that can reach the monitor
// report those that they miss.
func (l *leader) markSilentDown() {
	if l.c.st.m.Has(osdmap.FlagNoDown) {
		return
	}
	silent := l.silentOSDs()
	held := l.whySilentStayUp(silent)
	if held != l.silentStayUp && held != "" {
		l.c.log(core.Warn, "silent osds are not marked down", "err", held)
	}
	if l.silentStayUp = held; held != "" {
		return
	}
	for _, id := range silent {
		s := l.osds[id]
		why := "no beacon for " + units.TenthsText(l.c.now.Mono-l.lastContact(s))
		l.enqueue(&markDown{osd: id, gid: s.gid, why: why, how: wire.Silent}, gathered)
	}
}

// whySilentStayUp returns why silent OSDs are not marked down; empty if they are. The limit is that of Ceph's
// OSDMonitor::can_mark_down.
func (l *leader) whySilentStayUp(silent []osdmap.OSDID) string {
	all, up := uint64(0), uint64(0)
	for _, o := range l.c.st.m.OSDs() {
		all++
		if o.Up {
			up++
		}
	}
	stay, least := up-uint64(len(silent)), l.c.st.share("mon_osd_min_up_ratio")
	if len(silent) == 0 || stay*uint64(osdmap.Whole) >= all*uint64(least) {
		return ""
	}
	return fmt.Sprintf("only %d of %d osds would stay up, and mon_osd_min_up_ratio is %v", stay, all, least)
}

func checkSilent(l *leader) *status.Check {
	silent := l.silentOSDs()
	held := l.whySilentStayUp(silent)
	if held == "" {
		return nil
	}
	c := &status.Check{
		Code: "OSD_SILENT", Severity: status.Warn,
		Summary: aboutOSDs(silent, "sends no beacons, but stays up", "send no beacons, but stay up"),
		Why:     "the leader, mon." + l.c.cfg.Name + ", gets no beacons from there, but marks nothing down: " + held + ". More likely, the network to the leader is broken",
		Next: []string{
			"zeph heartbeat matrix",
			"look at the network between these OSDs and mon." + l.c.cfg.Name,
			"let another monitor lead: zeph mon transfer",
			"if they are really down, mark them down: zeph osd down " + idList(silent[:min(len(silent), maxDetails)]),
		},
	}
	var d details
	for _, id := range silent {
		d.add("%s: no beacon for %s", l.withHost(id), durationText(l.c.now.Mono-l.lastContact(l.osds[id])))
	}
	c.Detail = d.list()
	return c
}
