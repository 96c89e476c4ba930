package softstate

import (
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Facts holds the soft state that a leader has collected during its term. State updates it, and View reads it.
type Facts struct {
	Term  uint64
	Since time.Duration // when the leader started, or last resumed after a pause

	HasPredecessor bool // false for the leader that creates the cluster

	OSDs     map[osdmap.OSDID]*OSD // all OSDs of the newest map
	PGs      map[osdmap.PGID]*PG   // PGs that a primary has reported
	Mons     map[string]*Mon       // other monitors that this leader has heard from, by name
	CutOffs  []CutOff              // client reports of unreachable OSDs, in arrival order
	Outdated Outdated
	StopTurn StopTurn

	GatewayClocks []GatewayClock // S3 gateways whose clocks are far off

	witnessAt  time.Duration // when the last OSD confirmed a recovery; 0 until any OSD has responded
	mapAt      time.Duration // when this leader first saw the newest map
	isolatedAt time.Duration // when it last heard from too few OSDs; 0 if it never has
	lockouts   map[osdmap.OSDID]lockout
	traffic    *traffic
	resizedAt  map[osdmap.PoolID]time.Duration // when each pool's resize was requested or most recently advanced
}

// State is the soft state of a leader. Its methods store what daemons and clients report.
type State struct {
	Facts
	flapped     []osdmap.OSDID // see Flapped
	cleanEpochs cleanEpochs    // last_epoch_clean of all PGs
	updated     *osdmap.Map    // map passed to the last Update; nil before the first call
}

// New returns the empty soft state for a new term.
func New(term uint64, now time.Duration) *State {
	return &State{Facts: Facts{
		Term: term, Since: now, traffic: newTraffic(), resizedAt: make(map[osdmap.PoolID]time.Duration),
		OSDs: make(map[osdmap.OSDID]*OSD), PGs: make(map[osdmap.PGID]*PG), Mons: make(map[string]*Mon),
		lockouts: make(map[osdmap.OSDID]lockout),
	}}
}

// Update brings the state up to date with the newest map.
func (s *State) Update(m *osdmap.Map, now core.Time) {
	s.updateOSDs(m, now)
	if s.updated != nil {
		s.noteResizes(m, now.Mono)
	}
	if s.updated != m {
		s.mapAt = now.Mono
	}
	s.updated = m
	s.forgetPGs(m)
}

// Resume extends the deadlines of all OSDs and monitors after the leader has stalled, because their beacons and
// withdrawals of failure reports may still be queued in the leader's inbox.
func (s *State) Resume(now time.Duration) {
	s.Since = now
	for _, o := range s.OSDs {
		o.Reports = nil
	}
}

// Beacon stores a beacon from an incarnation that is up in m. proven indicates that the OSD has authenticated.
func (s *State) Beacon(m *osdmap.Map, h History, now time.Duration, b *wire.Beacon, proven bool) {
	o := s.OSD(b.OSD)
	o.BeaconAt, o.Proven = now, proven
	o.Complete = o.Complete || (b.Complete && b.Term == s.Term)
	for i := range b.PGs {
		if m.HasPG(osdmap.PGID(b.PGs[i].PG)) {
			s.storePG(m, h, now, b, &b.PGs[i])
		}
	}
	s.cleanEpochs.raise(m.Epoch())
	o.Beacon = *b
	o.Beacon.PGs = nil
	o.storeHeartbeats(m, now, b)
}
