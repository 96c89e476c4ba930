package softstate

import (
	"cmp"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Heartbeat is an OSD's report on its pings to one incarnation of a peer.
type Heartbeat struct {
	wire.Heard
	GID        wire.GID
	ReportedAt time.Duration // when the report arrived
}

// HeartbeatLifetime is how long a reported heartbeat result stays valid. It spans many beacons, because an OSD with
// many peers reports on only some of them in each beacon.
const HeartbeatLifetime = 2 * time.Minute

// storeHeartbeats stores an OSD's reports about its pings. It forgets the peers that the OSD has stopped pinging,
// because their last replies would grow old as if the links were broken.
func (s *OSD) storeHeartbeats(m *osdmap.Map, now time.Duration, b *wire.Beacon) {
	isComplete := len(b.Hears) < core.MaxHeard
	s.Heartbeats = slices.DeleteFunc(s.Heartbeats, func(h Heartbeat) bool {
		isLost := slices.ContainsFunc(b.Unheard, func(u wire.Unheard) bool { return u.OSD == h.OSD })
		return (isComplete && !isLost) || now-h.ReportedAt > HeartbeatLifetime || !IsUp(m, h.OSD, h.GID)
	})
	for _, h := range b.Hears {
		o, ok := m.OSD(h.OSD)
		if !ok || !o.Up {
			continue
		}
		i, known := s.FindHeartbeat(h.OSD)
		if !known {
			s.Heartbeats = slices.Insert(s.Heartbeats, i, Heartbeat{})
		}
		s.Heartbeats[i] = Heartbeat{h, wire.GID(o.GID), now}
	}
}

// FindHeartbeat searches for a peer's heartbeat. It returns the index (or insertion point) and whether it was found.
func (s *OSD) FindHeartbeat(id osdmap.OSDID) (int, bool) {
	return slices.BinarySearchFunc(s.Heartbeats, id, func(h Heartbeat, id osdmap.OSDID) int { return cmp.Compare(h.OSD, id) })
}

// AgeAt returns the time since the peer's last reported reply. This is an upper bound, because the peer may have
// replied again after the report.
func (h *Heartbeat) AgeAt(now time.Duration) time.Duration {
	return time.Duration(h.Age)*time.Millisecond + now - h.ReportedAt
}

// LostHeartbeat records that an OSD receives no ping replies from a peer, although both are up.
type LostHeartbeat struct {
	OSD, Peer osdmap.OSDID
	Reason    wire.Reason
	Class     wire.Class // the traffic class that is blocked, if Reason is wire.Blocked
	Since     time.Duration
}

// LostHeartbeats returns the lost heartbeats, ordered by OSD and then by peer. It skips OSDs that have not sent a
// beacon recently.
func (v *View) LostHeartbeats() []LostHeartbeat {
	var list []LostHeartbeat
	for _, id := range v.SortedOSDs() {
		s := v.OSDs[id]
		if !s.Up || v.Now.After(s.BeaconAt+ContactLifetime) {
			continue
		}
		lost := slices.Clone(s.Beacon.Unheard)
		slices.SortStableFunc(lost, func(a, b wire.Unheard) int { return cmp.Compare(a.OSD, b.OSD) })
		for _, u := range lost {
			if v.Map.IsUp(u.OSD) {
				list = append(list, LostHeartbeat{id, u.OSD, u.Reason, u.Class, s.BeaconAt - time.Duration(u.For)*time.Millisecond})
			}
		}
	}
	return list
}

// SlowPingLimit returns the round-trip time at which a ping counts as slow, or 0 if the check is disabled.
func (v *View) SlowPingLimit() time.Duration {
	return v.Settings.Grace / 1000 * time.Duration(v.Settings.SlowPingRatio) / time.Duration(osdmap.Whole/1000)
}
