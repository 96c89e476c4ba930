package pg

import (
	"cmp"
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// group is all copies of the PG, as the primary sees them in one round of peering. The parts of the primary share it.
type group struct {
	*host
	own        *localCopy
	round      uint64  // number of the peering in this interval, from 1
	peers      []*peer // by ascending id, without this OSD
	compared   bool    // a scrub has repaired all copies since one was last found to be unsure, as far as possible
	lastNumber uint64  // newest result of newNumber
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

	// Only the writer changes these fields.
	lastSent      wire.PGVersion // newest sub-write that was sent since sendRound last rose
	sendRound     uint64         // rises when sub-writes have to be sent again; failures of older rounds are ignored
	stalled       bool           // a sub-write failed: the next tick sends again
	unackedGrowth uint64         // bytes by which unacknowledged writes may make the store larger

	// These fields are for history.
	historyAcked wire.PGHistoryAck // newest history that the peer has stored
	historySent  time.Duration     // when the history was last sent
}

// isMember reports whether the peer has to acknowledge writes, as an acting OSD or as a target of backfill.
func (p *peer) isMember() bool { return p.activation != nil }

// needsBackfill reports whether the peer is a target that is activated, and not filled yet.
func (p *peer) needsBackfill() bool { return p.target && p.activated && p.info.Incomplete }

// peerOf returns the peer with an id, or nil.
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

// addPeer returns the peer with an id, and creates it if necessary. It returns nil for this OSD, and for OSDs that are down.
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
	p := &peer{id: id, gid: wire.GID(o.GID), store: o.Store, missing: newMissing(), infoRequested: never}
	g.peers = slices.Insert(g.peers, at, p)
	return p
}

// members returns the peers that are members of the interval.
func (g *group) members() []*peer {
	out := make([]*peer, 0, 8) // on the stack, because this function is inlined
	for _, q := range g.peers {
		if q.isMember() {
			out = append(out, q)
		}
	}
	return out
}

// membersWhere returns the members, without this OSD, for which a condition holds.
func (g *group) membersWhere(holds func(*peer) bool) []osdmap.OSDID {
	var ids []osdmap.OSDID
	for _, q := range g.members() {
		if holds(q) {
			ids = append(ids, q.id)
		}
	}
	return ids
}

// someMissing reports whether any member lacks an object.
func (g *group) someMissing() bool {
	return g.own.missing.len() > 0 || slices.ContainsFunc(g.members(), func(q *peer) bool { return q.missing.len() > 0 })
}

// isLackedByMember reports whether an object is missing on another member.
func (g *group) isLackedByMember(k store.Key) bool {
	return slices.ContainsFunc(g.members(), func(q *peer) bool { return q.missing.has(k) })
}

// isDamagedAt reports whether the copy on an OSD could not be read there.
func (g *group) isDamagedAt(id osdmap.OSDID) bool {
	if id == g.cfg.OSD {
		return g.own.info.Damaged
	}
	q := g.peerOf(id)
	return q != nil && q.info != nil && q.info.Damaged
}

// sendTo sends a message of this round to a peer.
func (g *group) sendTo(id osdmap.OSDID, class wire.Class, t wire.Type, body interface{ Head() *wire.PGHead }, bulk []byte) {
	g.send(id, class, t, g.round, body, bulk)
}

// newNumber returns a number for a batch of backfill or a chunk of a scrub. No number is used twice in a round, so late answers
// are recognized.
func (g *group) newNumber() uint64 {
	g.lastNumber++
	return g.lastNumber
}

// historyChanged makes the primary send the history to all members at once, without waiting for the time to repeat it.
func (g *group) historyChanged() {
	for _, q := range g.members() {
		q.historySent = never
	}
}
