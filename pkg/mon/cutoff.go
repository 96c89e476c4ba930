package mon

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/units"
	"zeph/pkg/wire"
)

// Clients report OSDs that they cannot reach, although the map shows them as up. Other OSDs do not notice this, because they
// use other ports, and perhaps another network. Clients are not trusted: their reports mark no OSD down, the addresses shown
// are those in the map, and the number of stored reports is limited.

// cutOff is a client's report that it cannot reach an OSD.
type cutOff struct {
	by    wire.GID // the run of the client
	osd   osdmap.OSDID
	gid   wire.GID
	since time.Duration // when the OSD became unreachable
	at    time.Duration // when the report last arrived
}

const (
	cutOffFor  = 12 * time.Second // how long a report stays valid; clients repeat it every 5 s, so two may get lost
	maxCutOffs = 1000             // how many reports are stored; further ones are ignored
	minCutOff  = 3 * time.Second  // shorter interruptions cause no warning
)

// cutOff handles a client's report.
func (l *leader) cutOff(a asker, r *wire.CutOff) {
	l.c.reply(a, &wire.Done{Epoch: l.c.st.Epoch()}, nil)
	if !l.isUp(r.OSD, r.GID) {
		return // the client has an old map, and learns that from the epoch in the answer
	}
	l.cutOffs = slices.DeleteFunc(l.cutOffs, l.isVoid)
	now := l.c.now.Mono
	report := cutOff{by: a.key.GID, osd: r.OSD, gid: r.GID, since: now - time.Duration(r.For)*time.Millisecond, at: now}
	i := slices.IndexFunc(l.cutOffs, func(o cutOff) bool { return o.by == report.by && o.osd == report.osd })
	switch {
	case i >= 0:
		l.cutOffs[i] = report
	case len(l.cutOffs) < maxCutOffs:
		l.cutOffs = append(l.cutOffs, report)
	}
}

// isVoid reports whether a client's report no longer counts.
func (l *leader) isVoid(r cutOff) bool { return l.c.now.After(r.at+cutOffFor) || !l.isUp(r.osd, r.gid) }

// checkUnreachable finds OSDs that clients cannot reach.
func checkUnreachable(l *leader) *status.Check {
	by := map[osdmap.OSDID][]cutOff{}
	for _, r := range l.cutOffs {
		if !l.isVoid(r) && l.c.now.Mono-r.since >= minCutOff {
			by[r.osd] = append(by[r.osd], r)
		}
	}
	if len(by) == 0 {
		return nil
	}
	var ids []osdmap.OSDID
	var d details
	for _, id := range l.sortedOSDs() {
		reports := by[id]
		if len(reports) == 0 {
			continue
		}
		ids = append(ids, id)
		since := slices.MinFunc(reports, func(a, b cutOff) int { return int(a.since - b.since) }).since
		d.add("%s at %s: no connection from %s for %s", l.withHost(id), l.publicAddr(id), units.CountText(len(reports), "client"), durationText(l.c.now.Mono-since))
	}
	host, port := "HOST", "PORT"
	if h, p, ok := cutLast(l.publicAddr(ids[0]), ":"); ok {
		host, port = strings.Trim(h, "[]"), p
	}
	return &status.Check{
		Code: "OSD_UNREACHABLE", Severity: status.Warn, Summary: "clients cannot reach " + status.OSDNames(ids), Detail: d.list(),
		Why: "other OSDs reach them, so they stay up; operations of the clients that cannot reach them wait, and time out",
		Next: []string{
			"zeph heartbeat matrix",
			fmt.Sprintf("try from a client whether a firewall blocks the port: nc -vz %s %s", host, port),
			fmt.Sprintf("try from a client whether the network loses full packets: ping -M do -s 1472 %s", host),
		},
	}
}

// cutLast cuts a text around the last separator.
func cutLast(s, sep string) (before, after string, found bool) {
	if i := strings.LastIndex(s, sep); i >= 0 {
		return s[:i], s[i+len(sep):], true
	}
	return s, "", false
}

// publicAddr returns the address at which an OSD receives data from clients, by the map.
func (l *leader) publicAddr(id osdmap.OSDID) string { return l.addr(id, "public."+wire.Data.String()) }

// addr returns one of the addresses of an OSD in the map, for people.
func (l *leader) addr(id osdmap.OSDID, name string) string {
	o, _ := l.c.st.m.OSD(id)
	for _, a := range o.Addrs {
		if a.Name == name {
			return strings.TrimPrefix(a.Addr, "tcp://")
		}
	}
	return "an unknown address"
}
