package softstate

import (
	"maps"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// OSD is the leader's soft state about an OSD, which supplements the OSD's entry in the map.
type OSD struct {
	GID        wire.GID      // incarnation that the other fields describe
	BeaconAt   time.Duration // when its last beacon arrived; 0 if none in this term
	Beacon     wire.Beacon   // the last beacon, without its PGs; while the OSD waits to boot, LostAddr is kept current
	Complete   bool          // the OSD has reported all PGs for which it is primary
	Proven     bool          // the OSD has authenticated
	Reports    []*Report     // failure reports about this OSD, sorted by reporter
	Heartbeats []Heartbeat   // its pings to its peers, sorted by peer

	Lacks osdmap.Features // features that the leader supports and this OSD does not, as of its last beacon

	Up          bool            // whether the OSD is up in the newest map
	UpAt        time.Duration   // when this leader first saw the OSD as up
	WhyDown     string          // why it went down
	WhyNotOut   string          // why it will not be marked out automatically; empty if it will be
	BootWaits   string          // the OSD's reported reason for delaying its boot request
	BootWaitsAt time.Duration   // when the OSD last reported BootWaits
	Reason      wire.Reason     // reason in the failure reports; 0 if the OSD shut down or was marked down manually
	Flaps       []time.Duration // times at which it came up after being wrongly marked down

	downs []time.Duration // times at which it was marked down for any failure; see View.Flapping

	witness  bool          // see NoteWitness
	epoch    osdmap.Epoch  // epoch in its last beacon; 0 if unknown
	behindAt time.Duration // when it first reported that epoch although there was a newer one; 0 if it is current

	skew     time.Duration // how far its clock was ahead in its last beacon
	skewedAt time.Duration // since when its clock has been far off; 0 if it is not
}

// stuckAfter is how long an OSD may stay at an old epoch before its reports no longer count. Clients use the newest map,
// and an OSD does not serve them until it has that map too.
const stuckAfter = 5 * time.Second

// NoteEpoch records the epoch in the OSD's beacon, which is 0 if unknown.
func (s *OSD) NoteEpoch(has, newest osdmap.Epoch, now time.Duration) {
	switch {
	case has == 0 || has >= newest:
		s.behindAt = 0
	case has != s.epoch || s.behindAt == 0:
		s.behindAt = max(now, 1)
	}
	s.epoch = has
}

// isStuck reports whether the OSD keeps sending beacons, but does not follow the maps.
func (s *OSD) isStuck() bool { return s.behindAt != 0 && s.BeaconAt-s.behindAt >= stuckAfter }

// OSD returns an OSD's status. For an id that is not in the newest map, it returns an empty status that is not stored,
// so any changes to it are lost.
func (f *Facts) OSD(id osdmap.OSDID) *OSD {
	if s := f.OSDs[id]; s != nil {
		return s
	}
	return &OSD{}
}

// SortedOSDs returns the ids of the OSDs that have a status, in ascending order.
func (f *Facts) SortedOSDs() []osdmap.OSDID {
	ids := slices.AppendSeq(make([]osdmap.OSDID, 0, len(f.OSDs)), maps.Keys(f.OSDs))
	slices.Sort(ids)
	return ids
}

// Flapped returns the OSDs that have flapped during this term, in ascending order. Only these can have an extended
// grace period.
func (s *State) Flapped() []osdmap.OSDID { return s.flapped }

// updateOSDs syncs every OSD's status with the newest map, adding and removing OSDs to match.
func (s *State) updateOSDs(m *osdmap.Map, now core.Time) {
	s.flapped = nil
	for id, o := range m.OSDs() {
		known := s.OSD(id)
		s.OSDs[id] = known
		if wire.GID(o.GID) != known.GID || o.Up != known.Up {
			known.runChanged(&o, now)
		}
		if len(known.Flaps) > 0 {
			s.flapped = append(s.flapped, id)
		}
	}
	for id := range s.OSDs {
		if !m.Exists(id) {
			delete(s.OSDs, id)
		}
	}
}

// runChanged handles an OSD that went up or down. It discards the soft state of the previous incarnation.
func (s *OSD) runChanged(o *osdmap.OSD, now core.Time) {
	// Count a flap only if the OSD was marked down for being unresponsive. If it was refusing connections, it really
	// was down.
	if o.Up && (s.Reason == wire.Silent || s.Reason == wire.NoProgress) {
		s.Flaps = slices.DeleteFunc(s.Flaps, func(at time.Duration) bool { return now.After(at + flapWindow) })
		s.Flaps = append(s.Flaps, now.Mono)
	}
	if s.Up && !o.Up && s.Reason != 0 {
		s.downs = append(s.recentDowns(now.Mono), now.Mono)
	}
	if o.Up {
		s.WhyDown, s.WhyNotOut, s.Reason, s.BootWaits = "", "", 0, ""
		s.UpAt, s.BeaconAt, s.Complete, s.Beacon = now.Mono, 0, false, wire.Beacon{}
		s.behindAt, s.skewedAt = 0, 0
	}
	s.GID, s.Up, s.Reports, s.Heartbeats, s.Beacon.Rejected = wire.GID(o.GID), o.Up, nil, nil, nil
}

// BootWaitReason returns the OSD's reason for not asking to be marked up, or "" if it has not sent a reason recently.
func (s *OSD) BootWaitReason(now time.Duration) string {
	if s.BootWaits == "" || now-s.BootWaitsAt > 2*ContactLifetime {
		return ""
	}
	return s.BootWaits
}

// MayBePaused reports whether the process of a down OSD may be paused or hung rather than dead. This is the case if the
// OSD was marked down for being unresponsive, or if an earlier leader marked it down and the reason is unknown.
func (v *View) MayBePaused(id osdmap.OSDID) bool {
	o, _ := v.Map.OSD(id)
	if o.Up || o.Goodbye || o.Destroyed || o.UpFrom == 0 {
		return false
	}
	s := v.OSD(id)
	reasonUnknown := s.WhyDown == "" && v.Down[id].Since < v.Since
	return s.Reason == wire.Silent || reasonUnknown
}

// LastContact returns the latest of three times: when the OSD's last beacon arrived, when the OSD came up, and when
// this leader started.
func (v *View) LastContact(s *OSD) time.Duration {
	return max(s.BeaconAt, s.UpAt, v.Since)
}

// ContactLifetime is how long a daemon counts as in contact after its last message. During that time, an OSD is
// considered able to report others, and a monitor is considered to be responding.
const ContactLifetime = 3 * time.Second

// flapWindow is how long a flap is remembered. An OSD flaps when it comes back up after being wrongly marked down.
const flapWindow = 10 * time.Minute

// flapsSince returns how often the OSD has flapped since start.
func (s *OSD) flapsSince(start time.Duration) int {
	n := 0
	for _, at := range s.Flaps {
		if at > start {
			n++
		}
	}
	return n
}

// recentDowns returns the times within flapWindow at which the OSD was marked down.
func (s *OSD) recentDowns(now time.Duration) []time.Duration {
	first, _ := slices.BinarySearch(s.downs, now-flapWindow)
	return s.downs[first:]
}

// Flapping returns the OSDs that this leader has repeatedly marked down within flapWindow, in ascending order.
func (v *View) Flapping() (all []status.Flapping) {
	const leastDowns = 3
	for _, id := range v.SortedOSDs() {
		if downs := v.OSDs[id].recentDowns(v.Now.Mono); len(downs) >= leastDowns {
			seconds := int64((v.Now.Mono-downs[0])/time.Second) + 1
			all = append(all, status.Flapping{OSD: id, Downs: len(downs), Seconds: seconds})
		}
	}
	return all
}

// Grace returns how long an OSD may be silent before it is marked down. The period grows with the number of recent
// flaps. (Ceph instead estimates a laggy probability and a mean laggy interval, which are harder to explain.)
func (v *View) Grace(s *OSD) time.Duration {
	grace := v.Settings.Grace
	if n := s.flapsSince(v.Now.Mono - flapWindow); n > 2 && v.Settings.AdjustGrace {
		grace += grace / 2 * time.Duration(min(n-2, 8))
	}
	return grace
}

// CommitOf returns the commit latency in an OSD's last beacon, or 0 if it is unknown.
func (v *View) CommitOf(id osdmap.OSDID) time.Duration {
	s := v.OSDs[id]
	if s == nil || !v.Map.IsUp(id) {
		return 0
	}
	return time.Duration(s.Beacon.Commit) * time.Microsecond
}
