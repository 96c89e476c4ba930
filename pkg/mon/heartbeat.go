package mon

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/units"
	"zeph/pkg/wire"
)

// heartbeat is an OSD's report about its pings to a run of another OSD.
type heartbeat struct {
	wire.Heard
	gid        wire.GID
	reportedAt time.Duration // when the report arrived
}

// heartbeatLifetime is how long a heartbeat stays valid. An OSD with many peers reports only some of them in each beacon.
const heartbeatLifetime = 2 * time.Minute

// storeHeartbeats stores an OSD's reports about its pings.
func (l *leader) storeHeartbeats(s *osdStatus, reports []wire.Heard) {
	now := l.c.now.Mono
	s.heartbeats = slices.DeleteFunc(s.heartbeats, func(h heartbeat) bool { return now-h.reportedAt > heartbeatLifetime || !l.isUp(h.OSD, h.gid) })
	for _, h := range reports {
		o, ok := l.c.st.m.OSD(h.OSD)
		if !ok || !o.Up {
			continue
		}
		i, known := s.findHeartbeat(h.OSD)
		if !known {
			s.heartbeats = slices.Insert(s.heartbeats, i, heartbeat{})
		}
		s.heartbeats[i] = heartbeat{h, wire.GID(o.GID), now}
	}
}

func (s *osdStatus) findHeartbeat(id osdmap.OSDID) (int, bool) {
	return slices.BinarySearchFunc(s.heartbeats, id, func(h heartbeat, id osdmap.OSDID) int { return cmp.Compare(h.OSD, id) })
}

// age returns for how long the peer may not have answered. It counts from the last answer that was reported; there may have
// been others since.
func (h *heartbeat) age(now time.Duration) time.Duration {
	return time.Duration(h.Age)*time.Millisecond + now - h.reportedAt
}

// lostHeartbeat is a pair of OSDs that are up, of which one gets no answers from the other.
type lostHeartbeat struct {
	osd, peer osdmap.OSDID
	reason    wire.Reason
	class     wire.Class // the class that is blocked, if reason is wire.Blocked
	since     time.Duration
}

// lostHeartbeats returns the lost heartbeats, ordered by OSD and then by peer. It skips OSDs that have not sent a beacon
// recently.
func (l *leader) lostHeartbeats() []lostHeartbeat {
	var list []lostHeartbeat
	for _, id := range l.sortedOSDs() {
		s := l.osds[id]
		if !s.up || l.c.now.After(s.beaconAt+contactLifetime) {
			continue
		}
		lost := slices.Clone(s.beacon.Unheard)
		slices.SortFunc(lost, func(a, b wire.Unheard) int { return cmp.Compare(a.OSD, b.OSD) })
		for _, u := range lost {
			if l.c.st.m.IsUp(u.OSD) {
				list = append(list, lostHeartbeat{id, u.OSD, u.Reason, u.Class, s.beaconAt - time.Duration(u.For)*time.Millisecond})
			}
		}
	}
	return list
}

// describeLost describes lost heartbeats, for people. If a connection is cut in one direction, both OSDs soon miss each other,
// because pings and answers need both directions. Only one of them misses the other if that one hangs, or refuses connections.
func (l *leader) describeLost(list []lostHeartbeat) []string {
	var words []string
	now := l.c.now.Mono
	for _, d := range list {
		how := fmt.Sprintf("%v for %s", d.reason, units.TenthsText(now-d.since))
		if d.reason == wire.Blocked {
			at := l.addr(d.peer, "cluster."+d.class.String())
			words = append(words, fmt.Sprintf("nothing passes from %v to %v by class %v, at %s, for %s", d.osd, d.peer, d.class, at, units.TenthsText(now-d.since)))
			continue
		}
		i := slices.IndexFunc(list, func(o lostHeartbeat) bool { return o.osd == d.peer && o.peer == d.osd && o.reason != wire.Blocked })
		switch {
		case i >= 0 && d.osd > d.peer: // described together with the other direction
		case i >= 0 && list[i].reason == d.reason:
			words = append(words, fmt.Sprintf("%v and %v do not reach each other: %s", d.osd, d.peer, how))
		case i >= 0:
			words = append(words, fmt.Sprintf("%v and %v do not reach each other: %s, and %v for %s", d.osd, d.peer, how, list[i].reason, units.TenthsText(now-list[i].since)))
		case l.receivedSince(d.peer, d.osd, d.since):
			words = append(words, fmt.Sprintf("%v reaches %v, but %v does not reach %v: %s", d.peer, d.osd, d.osd, d.peer, how))
		default:
			words = append(words, fmt.Sprintf("%v does not reach %v: %s%s", d.osd, d.peer, how, l.noContactText(d.peer)))
		}
	}
	return words
}

// receivedSince reports whether an OSD has had an answer from another one since a time.
func (l *leader) receivedSince(id, other osdmap.OSDID, since time.Duration) bool {
	s := l.osds[id]
	if s == nil {
		return false
	}
	i, ok := s.findHeartbeat(other)
	return ok && l.isUp(other, s.heartbeats[i].gid) && l.c.now.Mono-s.heartbeats[i].age(l.c.now.Mono) > since+time.Second
}

// noContactText returns an addition to the text about an OSD from which the leader receives nothing either; empty if it does.
func (l *leader) noContactText(id osdmap.OSDID) string {
	s := l.osds[id]
	if s == nil || !l.c.now.After(l.lastContact(s)+contactLifetime) {
		return ""
	}
	return fmt.Sprintf(", and the leader has received nothing from it for %s", units.TenthsText(l.c.now.Mono-l.lastContact(s)))
}

// slowPingLimit returns the round trip time from which a ping counts as slow; 0 means never.
func (l *leader) slowPingLimit() time.Duration {
	grace := l.baseGrace()
	return grace / 1000 * time.Duration(l.c.st.share("mon_warn_on_slow_ping_ratio")) / time.Duration(osdmap.Whole/1000)
}

// heartbeatMatrix returns which OSDs and monitors answer each other's pings.
func (l *leader) heartbeatMatrix() *status.Heartbeats {
	now := l.c.now.Mono
	list := l.lostHeartbeats()
	h := &status.Heartbeats{OSDs: []status.Heartbeat{}, Mons: []status.MonHeartbeat{}, Words: l.describeLost(list), Slow: uint32(l.slowPingLimit() / time.Microsecond), Known: len(l.unreported()) == 0}
	for _, d := range list {
		h.OSDs = append(h.OSDs, status.Heartbeat{OSD: d.osd, Peer: d.peer, AgeMS: int64((now - d.since) / time.Millisecond), Reason: describeReason(d.reason, d.class)})
	}
	for _, id := range l.sortedOSDs() {
		s := l.osds[id]
		for i := range s.heartbeats {
			e := &s.heartbeats[i]
			isLost := slices.ContainsFunc(list, func(d lostHeartbeat) bool { return d.osd == id && d.peer == e.OSD })
			if !isLost && s.up && l.isUp(e.OSD, e.gid) && e.age(now) <= heartbeatLifetime {
				h.OSDs = append(h.OSDs, status.Heartbeat{OSD: id, Peer: e.OSD, Heard: true, RoundTripUS: e.RTT, LastUS: e.Last, AgeMS: int64(e.age(now) / time.Millisecond)})
			}
		}
	}
	slices.SortFunc(h.OSDs, func(a, b status.Heartbeat) int { return cmp.Or(cmp.Compare(a.OSD, b.OSD), cmp.Compare(a.Peer, b.Peer)) })
	h.Mons = l.monHeartbeats()
	if slow := checkSlowPings(l); slow != nil {
		h.Words = append(h.Words, slow.Detail...)
	}
	if split := checkMonNetsplit(l); split != nil {
		h.Words = append(h.Words, split.Detail...)
	}
	if h.Words == nil {
		h.Words = []string{}
	}
	return h
}

// monHeartbeats returns how monitors answer each other's pings: the leader's own pings, and those that the others reported.
func (l *leader) monHeartbeats() []status.MonHeartbeat {
	list := []status.MonHeartbeat{}
	for _, m := range l.c.mons() {
		reports, at := l.c.ownHeartbeats(), l.c.now.Mono
		if m.Name != l.c.cfg.Name {
			s := l.mons[m.Name]
			if s == nil || !l.monResponds(m.Name) {
				continue // it has not reported recently
			}
			reports, at = s.heartbeats, s.lastContact
		}
		for _, h := range reports {
			age := time.Duration(h.Age)*time.Millisecond + l.c.now.Mono - at
			list = append(list, status.MonHeartbeat{Mon: m.Name, Peer: h.Name, Heard: age <= contactLifetime, RoundTripUS: h.RTT, AgeMS: int64(age / time.Millisecond)})
		}
	}
	return list
}
