package soft

import (
	"maps"
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// OSD is what the leader knows about an OSD in addition to the map.
type OSD struct {
	GID        wire.GID      // the run that the other fields are about
	BeaconAt   time.Duration // when the last beacon of this run arrived; 0: none in this term
	Beacon     wire.Beacon   // the last beacon, without its PGs
	Complete   bool          // the OSD has reported every PG that it leads
	Proven     bool          // it has proven who it is
	Reports    []*Report     // about this OSD, ascending by reporter
	Heartbeats []Heartbeat   // with its peers, ascending by peer

	Up          bool            // as in the newest map
	UpAt        time.Duration   // when it came up, as far as this leader knows
	WhyDown     string          // why it went down
	WhyNotOut   string          // why it is not marked out automatically; empty: it will be
	BootWaits   string          // why it runs, but does not ask to be marked up
	BootWaitsAt time.Duration   // when it last sent BootWaits
	Reason      wire.Reason     // why it was reported; 0: it said goodbye, or an operator marked it down
	Flaps       []time.Duration // when it flapped: came up after it was wrongly marked down
}

// OSD returns the status of an OSD. Every OSD in the newest map has one. For any other OSD, the result is empty, and changes to
// it are lost.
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

// updateOSDs brings the status of all OSDs up to date with the newest map. It adds and removes OSDs as the map does.
func (s *State) updateOSDs(m *osdmap.Map, now core.Time) {
	for id, o := range m.OSDs() {
		known := s.OSD(id)
		s.OSDs[id] = known
		if wire.GID(o.GID) != known.GID || o.Up != known.Up {
			known.runChanged(&o, now)
		}
	}
	for id := range s.OSDs {
		if !m.Exists(id) {
			delete(s.OSDs, id)
		}
	}
}

// runChanged handles an OSD that went up or down. It drops what was known about the earlier run.
func (s *OSD) runChanged(o *osdmap.OSD, now core.Time) {
	if o.Up && (s.Reason == wire.Silent || s.Reason == wire.NoProgress) { // a refused connection proves that it was down
		s.Flaps = slices.DeleteFunc(s.Flaps, func(at time.Duration) bool { return now.After(at + flapWindow) })
		s.Flaps = append(s.Flaps, now.Mono)
	}
	if o.Up {
		s.WhyDown, s.WhyNotOut, s.Reason, s.BootWaits = "", "", 0, ""
		s.UpAt, s.BeaconAt, s.Complete, s.Beacon = now.Mono, 0, false, wire.Beacon{}
	}
	s.GID, s.Up, s.Reports, s.Heartbeats = wire.GID(o.GID), o.Up, nil, nil
}

// BootWaitReason returns why the OSD does not ask to be marked up; empty if it has not sent a reason recently.
func (s *OSD) BootWaitReason(now time.Duration) string {
	if s.BootWaits == "" || now-s.BootWaitsAt > 2*ContactLifetime {
		return ""
	}
	return s.BootWaits
}

// LastContact returns when the last beacon arrived, but not before the OSD came up or this leader started.
func (v *View) LastContact(s *OSD) time.Duration {
	return max(s.BeaconAt, s.UpAt, v.Since)
}

// ContactLifetime is how long after its last message an OSD counts as able to report others, and a monitor as responding.
const ContactLifetime = 3 * time.Second

// flapWindow is how long a flap counts. An OSD flaps when it comes up after it was wrongly marked down.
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

// Grace returns how long an OSD may be silent. It grows with the number of times that the OSD was wrongly marked down in the
// last minutes. (Ceph estimates a probability of being slow and a mean duration instead, two numbers that are hard to explain.)
func (v *View) Grace(s *OSD) time.Duration {
	grace := v.Settings.Grace
	if n := s.flapsSince(v.Now.Mono - flapWindow); n > 2 && v.Settings.AdjustGrace {
		grace += grace / 2 * time.Duration(min(n-2, 8))
	}
	return grace
}

// CommitOf returns how long the disk of an OSD takes for a commit, by its last beacon; 0 if that is not known.
func (v *View) CommitOf(id osdmap.OSDID) time.Duration {
	s := v.OSDs[id]
	if s == nil || !v.Map.IsUp(id) {
		return 0
	}
	return time.Duration(s.Beacon.Commit) * time.Microsecond
}
