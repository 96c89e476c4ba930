package softstate

import (
	"fmt"

	"zeph/pkg/osdmap"
)

// SilentOSDs returns the OSDs that are up, but have not sent a beacon for mon_osd_report_timeout.
func (v *View) SilentOSDs() []osdmap.OSDID {
	var list []osdmap.OSDID
	for _, id := range v.SortedOSDs() {
		if v.isSilent(id) {
			list = append(list, id)
		}
	}
	return list
}

func (v *View) isSilent(id osdmap.OSDID) bool {
	s := v.OSDs[id]
	return s != nil && s.Up && v.Now.After(v.LastContact(s)+v.Settings.ReportTimeout)
}

// WhySilentStayUp explains why OSDs that have stopped sending beacons are not being marked down, or returns "" if they
// can be. It applies the same minimum ratio of up OSDs as Ceph's OSDMonitor::can_mark_down. An OSD that is waiting to
// boot counts as up: it shows that the leader is not cut off, and it may be waiting for the silent OSDs' replies (15.8).
func (v *View) WhySilentStayUp(silent []osdmap.OSDID) string {
	all, up := uint64(0), uint64(0)
	for id, o := range v.Map.OSDs() {
		all++
		s := v.OSDs[id]
		waitsToBoot := !o.Up && s != nil && s.BootWaitReason(v.Now.Mono) != ""
		if o.Up || waitsToBoot {
			up++
		}
	}
	stay, least := up-uint64(len(silent)), v.Settings.MinUpRatio
	if len(silent) == 0 || stay*uint64(osdmap.Whole) >= all*uint64(least) {
		return ""
	}
	return fmt.Sprintf("only %d of %d OSDs would stay up, and mon_osd_min_up_ratio is %v", stay, all, least)
}
