package mon

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// reportLifetime is how long a failure report stays valid unless the reporter sends it again.
const reportLifetime = 10 * time.Second

// Each check goes through all reports, and a lost rack causes thousands. So between two ticks, the leader checks after
// each of the first checkedReports reports, and then only once per reportBatch. The next tick checks the rest.
const checkedReports, reportBatch = 64, 32

// failure handles a failure report or its withdrawal. Neither changes the map directly, so it replies immediately. The
// epoch in the reply tells the reporter whether its map is stale.
func (l *leader) failure(a asker, f *wire.Failure) {
	l.c.reply(a, &wire.Done{Epoch: l.c.st.Epoch()}, nil)
	if !l.soft.Failure(l.c.st.m, l.c.now.Mono, f) {
		return
	}
	l.reportsSinceTick++
	if l.reportsSinceTick <= checkedReports || l.reportsSinceTick%reportBatch == 0 {
		l.markReportedDown(l.view())
	}
}

// markReportedDown marks down the OSDs that have been reported from enough failure domains (protocol 15.3).
func (l *leader) markReportedDown(v *softstate.View) {
	if v.Map.Has(osdmap.FlagNoDown) {
		return
	}
	j := reportCheck{View: v, isLarge: core.IsLarge(v.Map)}
	j.findUnreachable()
	// OSDs that are already queued to be marked down. Skipping them avoids formatting the reason again on every failure
	// report.
	queued := make(map[osdmap.OSDID]bool)
	for _, in := range l.queue {
		if w, ok := in.(*markDown); ok {
			queued[w.osd] = true
		}
	}
	for _, id := range j.confirmed {
		if !queued[id] {
			s := v.OSDs[id]
			why := "reported by " + j.describe(s)
			if j.leaderAgrees(id) {
				why += ", and no beacon for " + units.TenthsText(j.Now.Mono-j.LastContact(s))
			}
			l.enqueue(&markDown{osd: id, gid: s.GID, why: why, how: strongestReason(s)}, gathered)
		}
	}
}

// reportCheck evaluates all failure reports to decide which OSDs are unreachable.
type reportCheck struct {
	*softstate.View
	isLarge   bool           // see core.IsLarge
	confirmed []osdmap.OSDID // OSDs confirmed as unreachable; reports sent by them are ignored
}

// findUnreachable confirms an OSD as unreachable if it has been reported from enough failure domains. A confirmed OSD
// no longer counts as a possible reporter, so each confirmation can lower the number of reporters required for the
// remaining OSDs. In a cluster of three hosts, reports from the last surviving host are therefore enough to mark the
// OSDs on the other two hosts down.
//
// If two OSDs report each other, the one with more reports against it is confirmed as unreachable first, which voids
// its own reports. This singles out an OSD whose own link is broken, since it reports all of its peers and they all
// report it. In a tie, the OSD that became unreachable earlier is confirmed first.
func (j *reportCheck) findUnreachable() {
	var reported []osdmap.OSDID
	for id, s := range j.OSDs {
		if s.Up && len(s.Reports) > 0 {
			reported = append(reported, id)
		}
	}
	slices.Sort(reported)
	slices.SortStableFunc(reported, func(a, b osdmap.OSDID) int {
		return cmp.Or(cmp.Compare(len(j.OSDs[b].Reports), len(j.OSDs[a].Reports)), cmp.Compare(j.firstReport(a), j.firstReport(b)))
	})
	for again := true; again; {
		again = false
		for _, id := range reported {
			if !slices.Contains(j.confirmed, id) && j.hasEnoughReports(id) {
				j.confirmed, again = append(j.confirmed, id), true
			}
		}
	}
}

// strongestReason returns the most conclusive reason given in the failure reports about an OSD. From strongest to
// weakest, the reasons are: connection refused, no response, blocked, and no progress.
func strongestReason(s *softstate.OSD) wire.Reason {
	how := wire.NoProgress
	for _, r := range s.Reports {
		switch {
		case r.Reason == wire.Refused:
			return wire.Refused
		case r.Reason == wire.Silent:
			how = wire.Silent
		case r.Reason == wire.Blocked && how != wire.Silent:
			how = wire.Blocked
		}
	}
	return how
}

// firstReport returns when an OSD became unreachable, according to the earliest report.
func (j *reportCheck) firstReport(id osdmap.OSDID) time.Duration {
	first := j.OSDs[id].Reports[0].Since
	for _, r := range j.OSDs[id].Reports {
		first = min(first, r.Since)
	}
	return first
}

// hasEnoughReports reports whether valid reports about an OSD come from enough failure domains.
func (j *reportCheck) hasEnoughReports(id osdmap.OSDID) bool {
	s := j.OSDs[id]
	needed := j.reportersNeeded(id)
	if needed > 1 && j.leaderAgrees(id) {
		needed--
	}
	var domains []crush.ItemID
	for _, r := range s.Reports {
		if d := j.Tree.Domain(r.From, j.Settings.ReporterLevel); j.isValid(s, r) && !slices.Contains(domains, d) {
			if domains = append(domains, d); len(domains) == needed {
				return true
			}
		}
	}
	return false
}

// leaderAgrees reports whether the leader counts as one of the reporters of an OSD, because it has missed the OSD's
// beacons for most of the time that the reports cover (protocol 15.18). In a large cluster, few OSDs ping an idle one,
// and all but one of them may have failed with it.
func (j *reportCheck) leaderAgrees(id osdmap.OSDID) bool {
	if !j.isLarge {
		return false
	}
	silence := j.Now.Mono - j.LastContact(j.OSDs[id])
	isBeaconOverdue := silence >= j.Settings.BeaconInterval*3/2
	return isBeaconOverdue && silence >= (j.Now.Mono-j.firstReport(id))*3/4
}

// isValid reports whether a failure report counts. The reporter must itself be up and reachable, and must have repeated
// the report recently. Unless connections are being refused, the failure must also have lasted longer than the target's
// grace period.
func (j *reportCheck) isValid(target *softstate.OSD, r *softstate.Report) bool {
	now := j.Now
	if !j.IsUp(r.From, r.GID) || slices.Contains(j.confirmed, r.From) || now.After(r.RepeatedAt+reportLifetime) {
		return false
	}
	return r.Reason == wire.Refused || now.After(r.Since+j.Grace(target))
}

// reportersNeeded returns the number of failure domains that must report an OSD: mon_osd_min_down_reporters, capped at
// the number of other domains that contain an OSD capable of reporting.
func (j *reportCheck) reportersNeeded(id osdmap.OSDID) int {
	own := j.Tree.Domain(id, j.Settings.ReporterLevel)
	var domains []crush.ItemID
	for other, s := range j.OSDs {
		if !s.Up || other == id || slices.Contains(j.confirmed, other) || j.Now.After(j.LastContact(s)+softstate.ContactLifetime) {
			continue
		}
		if d := j.Tree.Domain(other, j.Settings.ReporterLevel); d != own && !slices.Contains(domains, d) {
			// Stop early, because this runs for every reported OSD whenever a report arrives.
			if domains = append(domains, d); len(domains) >= j.Settings.MinReporters {
				break
			}
		}
	}
	return max(1, len(domains))
}

// describe returns a human-readable list of the valid reports about an OSD.
func (j *reportCheck) describe(s *softstate.OSD) string {
	var words []string
	for _, r := range s.Reports {
		if !j.isValid(s, r) {
			continue
		}
		what := softstate.DescribeReason(r.Reason, r.Class)
		if r.Reason != wire.Refused {
			what += " for " + units.TenthsText(j.Now.Mono-r.Since)
		}
		where := ""
		if host := j.Tree.Name(r.From, j.Settings.ReporterLevel); host != "" {
			where = j.Settings.ReporterLevel + " " + host + ", "
		}
		words = append(words, fmt.Sprintf("%v (%s%s)", r.From, where, what))
	}
	return strings.Join(words, ", ")
}

// markDown is an intent (a queued state change) that marks an unreachable OSD down.
type markDown struct {
	osd osdmap.OSDID
	gid wire.GID
	why string
	how wire.Reason
}

func (w *markDown) absorb(_ *leader, other intent) bool {
	o, ok := other.(*markDown)
	return ok && o.osd == w.osd
}

func (*markDown) cancel(*leader, *wire.Error) {}

func (w *markDown) plan(l *leader, d *draft) verdict {
	o, _ := d.m.OSD(w.osd)
	switch {
	case !softstate.IsUp(l.c.st.m, w.osd, w.gid) || d.m.Has(osdmap.FlagNoDown):
		return done
	case d.touches(w.osd) && !o.Up:
		return done // the draft already marks the OSD down
	case d.touches(w.osd):
		return later // the draft records the OSD's up_thru, which must not share an epoch with marking it down
	}
	if err := d.editOSD(w.osd, func(c *osdmap.OSDChange) { c.Down = true }); err != nil {
		return later
	}
	host := ""
	if name := l.treeOf(d).Name(w.osd, "host"); name != "" {
		host = " (host " + name + ")"
	}
	d.note("warn", l.c.entity.String(), fmt.Sprintf("%v%s is down: %s", w.osd, host, w.why))
	d.onCommit = append(d.onCommit, func(e osdmap.Epoch) { l.story.failover.noteDown(w.osd, e, l.c.now.Mono) })
	s := l.soft.OSD(w.osd)
	s.WhyDown, s.Reason = w.why, w.how
	return planned
}
