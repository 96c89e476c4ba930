package mon

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/units"
	"zeph/pkg/wire"
)

// report is an OSD's message that it cannot reach another one.
type report struct {
	from       osdmap.OSDID // the OSD that sent the report
	gid        wire.GID     // its run
	reason     wire.Reason
	class      wire.Class    // the class that is blocked, if reason is wire.Blocked
	since      time.Duration // when the other OSD became unreachable
	repeatedAt time.Duration // when it last arrived
}

// reportLifetime is how long a report stays valid unless it is repeated.
const reportLifetime = 10 * time.Second

// failure stores a failure report, or removes one that is withdrawn. Neither changes the map by itself, so the answer is sent
// at once. The epoch in it shows the reporter whether its map is old.
func (l *leader) failure(a asker, f *wire.Failure) {
	l.c.reply(a, &wire.Done{Epoch: l.c.st.Epoch()}, nil)
	if !l.isUp(f.OSD, f.GID) || !l.isUp(f.Target, f.TargetGID) {
		return // reports by or about a run that is not up are void (protocol 15.2)
	}
	s := l.osd(f.Target)
	i, found := slices.BinarySearchFunc(s.reports, f.OSD, func(r *report, id osdmap.OSDID) int { return cmp.Compare(r.from, id) })
	if f.Withdraw {
		if found {
			s.reports = slices.Delete(s.reports, i, i+1)
		}
		return
	}
	r := &report{f.OSD, f.GID, f.Reason, f.Class, l.c.now.Mono - time.Duration(f.For)*time.Millisecond, l.c.now.Mono}
	if found {
		s.reports[i] = r
	} else {
		s.reports = slices.Insert(s.reports, i, r)
	}
	l.markReportedDown()
}

// isUp reports whether the map shows this run of an OSD as up.
func (l *leader) isUp(id osdmap.OSDID, gid wire.GID) bool {
	o, ok := l.c.st.m.OSD(id)
	return ok && o.Up && wire.GID(o.GID) == gid
}

// markReportedDown marks OSDs down that are reported from enough failure domains (protocol 15.3).
func (l *leader) markReportedDown() {
	m := l.c.st.m
	if m.Has(osdmap.FlagNoDown) {
		return
	}
	j := reportCheck{l: l, level: l.c.st.word("mon_osd_reporter_subtree_level"), tree: l.tree.of(m.Crush())}
	j.findUnreachable()
	for _, id := range j.confirmed {
		s := l.osds[id]
		l.enqueue(&markDown{osd: id, gid: s.gid, why: "reported by " + j.describe(s), how: s.strongestReason()}, gathered)
	}
}

// reportCheck decides which OSDs are unreachable, from the failure reports about all OSDs.
type reportCheck struct {
	l         *leader
	level     string // type of the failure domains in which reporters are counted
	tree      *tree
	confirmed []osdmap.OSDID // OSDs that are unreachable: their own reports do not count
}

// findUnreachable confirms the OSDs that are reported from enough failure domains. A confirmed OSD cannot report others. So each
// one lowers the number of reporters that the others need. In this way, the last of three hosts can still report the other two.
//
// If two OSDs report each other, the one with more reports is found first, and its own reports no longer count. This finds an
// OSD whose own link is broken: it reports all others, and all others report it. If both have equally many reports, the one
// that was unreachable first is found first.
func (j *reportCheck) findUnreachable() {
	var reported []osdmap.OSDID
	for _, id := range j.l.sortedOSDs() {
		if s := j.l.osds[id]; s.up && len(s.reports) > 0 {
			reported = append(reported, id)
		}
	}
	slices.SortStableFunc(reported, func(a, b osdmap.OSDID) int {
		return cmp.Or(cmp.Compare(len(j.l.osds[b].reports), len(j.l.osds[a].reports)), cmp.Compare(j.firstReport(a), j.firstReport(b)))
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

// strongestReason returns the reason that counts most among the OSD's reports: refused, then silent, then blocked, then no
// progress.
func (s *osdStatus) strongestReason() wire.Reason {
	how := wire.NoProgress
	for _, r := range s.reports {
		switch {
		case r.reason == wire.Refused:
			return wire.Refused
		case r.reason == wire.Silent:
			how = wire.Silent
		case r.reason == wire.Blocked && how != wire.Silent:
			how = wire.Blocked
		}
	}
	return how
}

// firstReport returns since when an OSD has been unreachable, by its earliest report.
func (j *reportCheck) firstReport(id osdmap.OSDID) time.Duration {
	first := j.l.osds[id].reports[0].since
	for _, r := range j.l.osds[id].reports {
		first = min(first, r.since)
	}
	return first
}

// hasEnoughReports reports whether valid reports about an OSD come from enough failure domains.
func (j *reportCheck) hasEnoughReports(id osdmap.OSDID) bool {
	s := j.l.osds[id]
	var domains []crush.ItemID
	for _, r := range s.reports {
		if j.isValid(s, r) {
			domains = append(domains, j.tree.domain(r.from, j.level))
		}
	}
	slices.Sort(domains)
	return len(slices.Compact(domains)) >= j.reportersNeeded(id)
}

// isValid reports whether a report counts. It must have been repeated recently, by a run that is up and reachable itself.
// Unless connections are refused, it must also cover more time than the target's grace.
func (j *reportCheck) isValid(target *osdStatus, r *report) bool {
	now := j.l.c.now
	if !j.l.isUp(r.from, r.gid) || slices.Contains(j.confirmed, r.from) || now.After(r.repeatedAt+reportLifetime) {
		return false
	}
	return r.reason == wire.Refused || now.After(r.since+j.l.grace(target))
}

// reportersNeeded returns from how many failure domains an OSD must be reported. That is mon_osd_min_down_reporters, or fewer
// if there are fewer other domains with an OSD that can report.
func (j *reportCheck) reportersNeeded(id osdmap.OSDID) int {
	own := j.tree.domain(id, j.level)
	var domains []crush.ItemID
	for other, s := range j.l.osds {
		if !s.up || other == id || slices.Contains(j.confirmed, other) || j.l.c.now.After(j.l.lastContact(s)+contactLifetime) {
			continue
		}
		if d := j.tree.domain(other, j.level); d != own {
			domains = append(domains, d)
		}
	}
	slices.Sort(domains)
	most := int(j.l.c.st.number("mon_osd_min_down_reporters"))
	return max(1, min(most, len(slices.Compact(domains))))
}

// describe lists the valid reports about an OSD, for people.
func (j *reportCheck) describe(s *osdStatus) string {
	var words []string
	for _, r := range s.reports {
		if !j.isValid(s, r) {
			continue
		}
		what := describeReason(r.reason, r.class)
		if r.reason != wire.Refused {
			what += " for " + units.TenthsText(j.l.c.now.Mono-r.since)
		}
		where := ""
		if host := j.tree.name(r.from, j.level); host != "" {
			where = j.level + " " + host + ", "
		}
		words = append(words, fmt.Sprintf("%v (%s%s)", r.from, where, what))
	}
	return strings.Join(words, ", ")
}

// describeReason returns why an OSD is reported, for people.
func describeReason(r wire.Reason, c wire.Class) string {
	if r == wire.Blocked {
		return "answers pings, but receives nothing by class " + c.String()
	}
	return r.String()
}

// markDown marks an unreachable OSD down.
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
	case !l.isUp(w.osd, w.gid) || d.m.Has(osdmap.FlagNoDown):
		return done
	case d.touches(w.osd) && !o.Up:
		return done // the draft marks it down already
	case d.touches(w.osd):
		return later // the draft records its up_thru: never both in one epoch
	}
	if err := d.editOSD(w.osd, func(c *osdmap.OSDChange) { c.Down = true }); err != nil {
		return later
	}
	host := ""
	if name := l.tree.of(d.m.Crush()).name(w.osd, "host"); name != "" {
		host = " (host " + name + ")"
	}
	d.note("warn", l.c.entity.String(), fmt.Sprintf("%v%s is down: %s", w.osd, host, w.why))
	s := l.osd(w.osd)
	s.whyDown, s.reason = w.why, w.how
	return planned
}
