package softstate

import (
	"fmt"
	"time"

	"zeph/internal/text/units"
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

// heardFor returns how long an OSD counts as heard after a beacon. That has to outlast the interval between beacons,
// with a margin for late ones, or the leader would take itself for partitioned in each interval.
func (v *View) heardFor() time.Duration {
	timeout, interval := v.Settings.ReportTimeout, v.Settings.BeaconInterval
	return min(timeout, max(timeout/2, interval+interval/4))
}

// hearsTooFew reports whether the leader hears from too few OSDs to tell their failure from its own partition. The
// limit is the minimum ratio of Ceph's OSDMonitor::can_mark_down.
//
// The beacons of a partition expire one by one, so an OSD stops counting as heard well before it counts as silent. One
// that is waiting to boot counts too: it reaches the leader, and may be waiting for the silent OSDs' replies (15.8).
func (v *View) hearsTooFew() (heard, all uint64, tooFew bool) {
	for id, o := range v.Map.OSDs() {
		all++
		s := v.OSDs[id]
		if s == nil {
			continue
		}
		sendsBeacons := o.Up && !v.Now.After(v.LastContact(s)+v.heardFor())
		waitsToBoot := !o.Up && s.BootWaitReason(v.Now.Mono) != ""
		if sendsBeacons || waitsToBoot {
			heard++
		}
	}
	return heard, all, heard*uint64(osdmap.Whole) < all*uint64(v.Settings.MinUpRatio)
}

// NoteIsolation records whether the leader hears from too few OSDs at the time of a view.
func (s *State) NoteIsolation(v *View) {
	if _, _, tooFew := v.hearsTooFew(); tooFew {
		s.isolatedAt = v.Now.Mono
	}
}

// WhySilentStayUp explains why OSDs that have stopped sending beacons are not being marked down, or returns "" if they
// can be. After a partition, the OSDs return one by one, so the last of them gets a full timeout (H350).
func (v *View) WhySilentStayUp(silent []osdmap.OSDID) string {
	if len(silent) == 0 {
		return ""
	}
	if heard, all, tooFew := v.hearsTooFew(); tooFew {
		return fmt.Sprintf("it hears from only %d of %d OSDs, and mon_osd_min_up_ratio is %v", heard, all, v.Settings.MinUpRatio)
	}
	if timeout := v.Settings.ReportTimeout; v.isolatedAt > 0 && !v.Now.After(v.isolatedAt+timeout) {
		return "it heard from too few OSDs until recently, and gives the rest " + units.TenthsText(timeout) + " to return"
	}
	return ""
}
