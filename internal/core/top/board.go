package top

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

const (
	// Interval is how often a busy OSD reports.
	Interval = time.Second
	// maxDelay is how long a report may take to arrive before it is rejected as stale.
	maxDelay = 3 * time.Second
	// shownFor is how long a report stays valid after it arrives. An idle OSD sends nothing, so reports must expire.
	shownFor = 2 * Interval
	// lostAfter is how long an OSD may claim to be sending reports before their absence counts as a fault.
	lostAfter = 3 * time.Second
)

// Board holds the latest report of each OSD. The zero value is ready to use. Times are from the leader's monotonic
// clock.
type Board struct {
	osds map[osdmap.OSDID]*source
}

// source is what the leader knows about the reports of one OSD incarnation.
type source struct {
	gid     wire.GID
	report  *wire.Top // nil if none has arrived
	arrived time.Duration

	enabled bool          // the OSD's latest beacon says that it pushes reports
	awaited bool          // a beacon has announced a report that has not arrived yet
	since   time.Duration // when awaited was set
}

func (b *Board) source(id osdmap.OSDID, gid wire.GID) *source {
	if b.osds == nil {
		b.osds = make(map[osdmap.OSDID]*source)
	}
	if s := b.osds[id]; s == nil || s.gid != gid {
		b.osds[id] = &source{gid: gid}
	}
	return b.osds[id]
}

// Add stores a report from an OSD that is up. It drops a report that is stale or exceeds the limits (protocol 26.3).
func (b *Board) Add(now time.Duration, id osdmap.OSDID, gid wire.GID, t *wire.Top) {
	delay := now.Milliseconds() - int64(t.Clock)
	if delay > maxDelay.Milliseconds() || delay < -maxDelay.Milliseconds() || !withinLimits(t) {
		return
	}
	s := b.source(id, gid)
	s.report, s.arrived, s.awaited = t, now, false
}

func withinLimits(t *wire.Top) bool {
	return t.Interval > 0 && len(t.Pools) <= maxPools && len(t.PGs) <= maxPGs &&
		len(t.Clients) <= maxClients && len(t.Objects) <= maxObjects &&
		!slices.ContainsFunc(t.Objects, func(o wire.TopObject) bool {
			return !(&objectKey{namespace: o.Namespace, name: o.Name}).isValid()
		})
}

// Beacon records the reporting state from the beacon of an OSD that is up.
func (b *Board) Beacon(now time.Duration, id osdmap.OSDID, gid wire.GID, r wire.Reporting) {
	s := b.source(id, gid)
	s.enabled = r.Enabled
	if !s.awaited {
		s.since = now
	}
	s.awaited = r.Active
}

// current returns the source of an OSD's current incarnation, or nil if the leader has not heard from it.
func (b *Board) current(id osdmap.OSDID, o *osdmap.OSD) *source {
	if s := b.osds[id]; s != nil && s.gid == wire.GID(o.GID) {
		return s
	}
	return nil
}

// missing explains which OSDs are up but not included in the statistics. addr is the leader's reports endpoint.
func (b *Board) missing(now time.Duration, m *osdmap.Map, addr string) []string {
	var unheard, lost []string
	for id, o := range m.OSDs() {
		switch s := b.current(id, &o); {
		case !o.Up:
		case s == nil || (!s.enabled && s.report == nil):
			unheard = append(unheard, id.String())
		case s.awaited && now-s.since >= lostAfter:
			lost = append(lost, id.String())
		}
	}
	texts := []string{}
	explain := func(osds []string, why string) {
		const named = 5
		if len(osds) > named+1 {
			osds = append(osds[:named], fmt.Sprintf("and %d more", len(osds)-named))
		}
		if len(osds) > 0 {
			texts = append(texts, fmt.Sprintf("no data from %s: %s", strings.Join(osds, ", "), why))
		}
	}
	explain(lost, "reports to "+addr+" are lost or late; if a firewall blocks that port, "+
		"open it or choose another with zeph-mon run --listen reports=ENDPOINT")
	explain(unheard, "the leader or the OSD has just started")
	return texts
}
