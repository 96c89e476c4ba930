package pg

import (
	"cmp"
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// group is the primary's view of all replicas during one round of peering. It is shared by the primary's parts.
type group struct {
	*env
	own        *localReplica
	round      uint64  // peering round within this interval, starting at 1
	peers      []*peer // sorted by id; excludes this OSD
	compared   bool    // a repair scrub has run since object loss was last suspected (see unsure.go)
	recounting bool    // the recount after an audit is not durable yet
	lastNumber uint64  // last value returned by newNumber

	trimmed wire.PGVersion // the log tail that is sent with the history; see trimExcess

	// The following fields are used only in erasure-coded pools, and are modified only by the settler.
	inDoubt bool           // the PG must not serve, because a later peering could still undo the unsettled entries
	doubts  []store.Key    // objects of unsettled entries that fewer than min_size members have
	settled wire.PGVersion // the settled version that is sent with the history

	// undecodable is the newest version that recovery has failed to decode while writes were in doubt (23.18).
	undecodable wire.PGVersion
}

// peer is the primary's view of another OSD during one interval.
type peer struct {
	id    osdmap.OSDID
	gid   wire.GID
	store osdmap.UUID

	info         *wire.PGInfo // the peer's info in this interval; nil until this incarnation replies
	hasNoReplica bool         // the OSD has no replica of the PG
	infoRequest  request      // the query for the info
	shard        uint8        // the replica's shard number, as reported or as assigned in its activation; 0: none
	logShare     uint64       // see wire.PGInfo.LogShare
	failed       bool         // the replica has failed (5.15)
	toldToRemove bool         // the OSD is a stray, and has not announced itself since it was told to remove its replica
	audited      bool         // an audit in this round has covered the replica

	// target is true if the peer is a backfill target. This field and all following fields are only meaningful if the
	// peer is a member; see isMember.
	target         bool
	activation     *wire.PGActivate // nil if the peer is not a member
	activationSent request          // how often and when the activation was sent
	postponedUntil time.Duration    // it is not sent before then; see staggerActivation
	listed         []wire.PGMissing // the pages of the peer's missing set that have arrived so far
	activated      bool             // the peer has acknowledged that its activation is durable
	bundles        bool             // the peer accepts bundles of small objects
	probes         bool             // the peer can be asked whether a pushed part has arrived
	missing        missing          // objects that the peer is missing
	complete       wire.PGVersion   // the peer has every object up to this version
	acked          wire.PGVersion   // newest version that the peer has stored
	finishing      bool             // the backfill target has stored its last batch

	// The following fields are modified only by the primary's write path (the writer type).
	lastSent      wire.PGVersion // newest sub-write sent in the current sendRound
	openBytes     int            // payload of the sub-write calls that have not completed
	sendRound     uint64         // incremented to resend sub-writes; failures from older rounds are ignored
	stalled       bool           // a sub-write failed, and the next tick resends it
	queueWasFull  bool           // while stalled: that sub-write found the send queue full
	rejectedWrite *rejectedWrite // nil unless the peer has rejected a write as malformed (7.14)
	unackedGrowth uint64         // bytes by which unacknowledged writes may grow the store

	// The following fields are used only by the history type, which distributes last_epoch_started and last_epoch_clean
	// to the members.
	historyAcked wire.PGHistoryAck // newest history that the peer has stored
	historySent  request           // how often and when the history was sent
}

// isMember reports whether the peer must acknowledge writes, either as an acting OSD or as a backfill target.
func (p *peer) isMember() bool { return p.activation != nil }

// needsBackfill reports whether the peer is an activated backfill target that is still incomplete.
func (p *peer) needsBackfill() bool { return p.target && p.activated && p.info.Incomplete }

// mustAck reports whether a write must be stored by this member before it is acknowledged to the client. This includes
// a backfill target whose backfill is finishing or finished, because it may join the acting set at any moment (7.5,
// H61).
func (p *peer) mustAck() bool { return !p.target || p.finishing || !p.info.Incomplete }

// degraded returns the number of objects for which the peer may be missing an acknowledged write.
func (p *peer) degraded() uint64 {
	switch {
	case p.activated:
		return uint64(p.missing.degraded())
	case p.info.Interrupted:
		return 0
	}
	return p.info.Missing
}

// peerOf returns the peer with the given id, or nil.
func (g *group) peerOf(id osdmap.OSDID) *peer {
	at, found := g.findPeer(id)
	if !found {
		return nil
	}
	return g.peers[at]
}

func (g *group) findPeer(id osdmap.OSDID) (int, bool) {
	return slices.BinarySearchFunc(g.peers, id, func(p *peer, id osdmap.OSDID) int { return cmp.Compare(p.id, id) })
}

// addPeer returns the peer with the given id, creating it if necessary. It returns nil for this OSD and for OSDs that
// are down.
func (g *group) addPeer(id osdmap.OSDID) *peer {
	if id == g.cfg.OSD || id == osdmap.NoOSD {
		return nil
	}
	at, found := g.findPeer(id)
	if found {
		return g.peers[at]
	}
	o, ok := g.m.OSD(id)
	if !ok || !o.Up {
		return nil
	}
	p := &peer{id: id, gid: wire.GID(o.GID), store: o.Store, missing: newMissing(), infoRequest: unsent}
	g.peers = slices.Insert(g.peers, at, p)
	return p
}

// members returns the peers that are members of the interval.
func (g *group) members() []*peer {
	out := make([]*peer, 0, 8) // stays on the stack because this function is inlined
	for _, q := range g.peers {
		if q.isMember() {
			out = append(out, q)
		}
	}
	return out
}

// membersWhere returns the members that satisfy a predicate, excluding this OSD.
func (g *group) membersWhere(holds func(*peer) bool) []osdmap.OSDID {
	var ids []osdmap.OSDID
	for _, q := range g.members() {
		if holds(q) {
			ids = append(ids, q.id)
		}
	}
	return ids
}

// someMissing reports whether any member is missing an object.
func (g *group) someMissing() bool {
	return g.own.missing.len() > 0 || slices.ContainsFunc(g.members(), func(q *peer) bool { return q.missing.len() > 0 })
}

// isMissingOnMember reports whether an object is missing on another member.
func (g *group) isMissingOnMember(k store.Key) bool {
	return slices.ContainsFunc(g.members(), func(q *peer) bool { return q.missing.has(k) })
}

// isCorruptAt reports whether an OSD has found its replica to be corrupt.
func (g *group) isCorruptAt(id osdmap.OSDID) bool {
	if id == g.cfg.OSD {
		return g.own.info.Damaged
	}
	q := g.peerOf(id)
	return q != nil && q.info != nil && q.info.Damaged
}

// sendTo sends a peer a message tagged with the current round.
func (g *group) sendTo(id osdmap.OSDID, class wire.Class, t wire.Type, body interface{ Head() *wire.PGHead }, bulk []byte) {
	g.host.send(id, class, t, g.round, body, bulk)
}

// newNumber returns an id for a backfill batch or a scrub chunk. Ids are unique within a round, so that late replies
// can be recognized.
func (g *group) newNumber() uint64 {
	g.lastNumber++
	return g.lastNumber
}

// historyChanged schedules the PG's history to be sent to all members immediately, without waiting for the resend
// timer.
func (g *group) historyChanged() {
	for _, q := range g.members() {
		q.historySent = unsent
	}
}

// shardOf returns an OSD's shard number, or 0 if it has none.
func (g *group) shardOf(id osdmap.OSDID) uint8 {
	if id == g.cfg.OSD {
		return g.own.info.Shard
	}
	if q := g.peerOf(id); q != nil {
		return q.shard
	}
	return 0
}
