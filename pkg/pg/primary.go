package pg

import (
	"cmp"
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// phase is the progress of a primary in its interval.
type phase uint8

const (
	getInfo    phase = iota
	down             // no member of an interval that may have written can answer
	incomplete       // no copy is complete and new enough
	waitActing       // other OSDs should be acting
	getLog
	waitUpThru
	activating
	active // also if the PG is peered, because acting is smaller than min_size
)

var phaseNames = [...]string{"getinfo", "down", "incomplete", "wait acting", "getlog", "wait up_thru", "activating", "active"}

// String returns the name that "pg query" shows.
func (p phase) String() string { return phaseNames[p] }

// primary is the state of a primary in one interval.
type primary struct {
	round    uint64 // number of the peering in this interval, from 1
	phase    phase
	since    time.Duration  // when the phase began
	peers    []*peer        // by ascending id, without this OSD
	disjoint []osdmap.OSDID // OSDs whose logs do not overlap with the authoritative one

	blocked       []osdmap.OSDID // OSDs that the PG waits for
	why           string         // text with the reason for waiting
	assumedLeases []osdmap.Epoch // first epochs of the intervals whose leases were assumed, because no member can answer

	auth          authority      // the authoritative copy
	wantActing    []osdmap.OSDID // OSDs that should be acting; nil: those that are
	wantSent      time.Duration  // when a pg_temp was last requested
	upThruSent    time.Duration  // when up_thru was last requested
	selfActivated bool           // this copy has stored its activation
	counted       bool           // the objects were counted in the store while none was missing
	compared      bool           // a scrub has repaired all copies since one was last found to be unsure, as far as possible

	leases         leases
	waitsForLeases bool // a timer is set for the end of older leases

	writes   writes
	recovery recovery
	history  historyState
	scrub    scrubber
	schedule schedule
	commands []core.Request // commands of operators that wait for the store
}

// authority is the copy whose log counts.
type authority struct {
	osd       osdmap.OSDID
	info      wire.PGInfo
	log       pglog
	requested time.Duration // when the log was last requested
	haveLog   bool          // log is complete
}

// peer is another OSD, as the primary sees it in one interval.
type peer struct {
	id    osdmap.OSDID
	gid   wire.GID
	store osdmap.UUID

	info          *wire.PGInfo  // info from this run in this interval; nil: none yet
	hasNoCopy     bool          // the OSD has no copy of the PG
	infoRequested time.Duration // when the info was last requested

	// target is set for targets of backfill. It and the following fields are used for members only, see isMember.
	target         bool
	activation     *wire.PGActivate // nil: the peer is not a member
	activationSent time.Duration    // when the activation was last sent
	activated      bool             // the peer has stored its activation
	missing        missing          // objects that the peer lacks
	complete       wire.PGVersion   // version up to which the peer lacks nothing
	acked          wire.PGVersion   // newest version that the peer has stored
	lastSent       wire.PGVersion   // newest sub-write that was sent since sendRound last rose
	sendRound      uint64           // rises when sub-writes have to be sent again; failures of older rounds are ignored
	stalled        bool             // a sub-write failed: the next tick sends again
	unackedGrowth  uint64           // bytes by which unacknowledged writes may make the store larger

	historyAcked     wire.PGHistoryAck // newest history that the peer has stored
	historySent      time.Duration     // when the history was last sent
	backfill         *backfill         // nil until it begins
	reservation      remoteReservation // for recovery
	scrubReservation remoteReservation
}

// isMember reports whether the peer has to acknowledge writes, as an acting OSD or as a target of backfill.
func (p *peer) isMember() bool { return p.activation != nil }

// peerOf returns the peer with an id, or nil.
func (pg *PG) peerOf(id osdmap.OSDID) *peer {
	at, found := pg.findPeer(id)
	if !found {
		return nil
	}
	return pg.pri.peers[at]
}

func (pg *PG) findPeer(id osdmap.OSDID) (int, bool) {
	return slices.BinarySearchFunc(pg.pri.peers, id, func(p *peer, id osdmap.OSDID) int { return cmp.Compare(p.id, id) })
}

// addPeer returns the peer with an id, and creates it if necessary. It returns nil for this OSD, and for OSDs that are down.
func (pg *PG) addPeer(id osdmap.OSDID) *peer {
	if id == pg.cfg.OSD || id == osdmap.NoOSD {
		return nil
	}
	at, found := pg.findPeer(id)
	if found {
		return pg.pri.peers[at]
	}
	o, ok := pg.m.OSD(id)
	if !ok || !o.Up {
		return nil
	}
	p := &peer{id: id, gid: wire.GID(o.GID), store: o.Store, missing: newMissing(), infoRequested: never}
	pg.pri.peers = slices.Insert(pg.pri.peers, at, p)
	return p
}

// refreshPeers drops peers whose runs are not up in the map any more. Only answers of the present run count (5.3, H13).
func (pg *PG) refreshPeers() {
	p := pg.pri
	before := slices.Clone(p.peers)
	p.peers = slices.DeleteFunc(p.peers, func(q *peer) bool {
		o, ok := pg.m.OSD(q.id)
		return !ok || !o.Up || wire.GID(o.GID) != q.gid
	})
	for _, q := range before {
		if pg.peerOf(q.id) != q {
			pg.clearUnacked(q)
		}
	}
	if p.phase == getLog && p.auth.osd != pg.cfg.OSD && pg.peerOf(p.auth.osd) == nil {
		pg.setPhase(getInfo)
	}
}

// setPhase changes the phase, and notes the time.
func (pg *PG) setPhase(ph phase) {
	if pg.pri.phase != ph {
		pg.pri.phase, pg.pri.since = ph, pg.now.Mono
	}
}

// members returns the peers that are members of the interval.
func (pg *PG) members() []*peer {
	out := make([]*peer, 0, 8) // on the stack, because this function is inlined
	for _, q := range pg.pri.peers {
		if q.isMember() {
			out = append(out, q)
		}
	}
	return out
}
