package osd

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// keepPinging is how long an OSD of a large cluster goes on pinging a peer that it no longer needs. It outlasts the
// pauses between the messages of a recovery, and lets new neighbors take over before the old ones stop.
const keepPinging = 5 * time.Second

// gatherPeers chooses the OSDs to ping. In a small cluster, those are its neighbors and all OSDs that share a PG with
// this one. In a large cluster, they are its neighbors and the OSDs that it is working with (protocol 15.17).
func (h *heartbeats) gatherPeers() {
	if h.phase != up && !h.listens() {
		return
	}
	h.gather = h.nextDue(time.Second)
	m := h.cur.Map()
	sharesPG := make([]bool, m.MaxOSD())
	for _, s := range h.pgs.order {
		s.pg.EachPeer(func(id osdmap.OSDID) {
			if id >= 0 && int(id) < len(sharesPG) {
				sharesPG[id] = true
			}
		})
	}
	neighbours := h.near.current()
	var peers []*peer
	for i, shares := range sharesPG {
		id := osdmap.OSDID(i)
		isNeighbour := slices.Contains(neighbours, id)
		if id == h.cfg.ID || !m.IsUp(id) || (!isNeighbour && !h.needs(id, shares)) {
			continue
		}
		p := h.peerFor(id)
		if isNeighbour {
			p.neighbourUntil = h.now.Mono + keepPinging
		}
		peers = append(peers, p)
	}
	h.peers = peers
}

// needs reports whether to ping an OSD that is not a neighbor. A link that seems broken stays under observation for as
// long as a PG depends on it, because the work that it has blocked may have stopped sending messages.
func (h *heartbeats) needs(id osdmap.OSDID, sharesPG bool) bool {
	if !h.scale.IsLarge {
		return sharesPG
	}
	p := h.peer(id)
	if p == nil || !h.present(id, p.gid) {
		return false
	}
	return h.now.Mono < max(p.usedUntil, p.neighbourUntil) || (sharesPG && p.isSuspect())
}

// isSuspect reports whether a peer is reported, or its last ping on some class has not got a reply.
func (p *peer) isSuspect() bool {
	isFailing := slices.ContainsFunc(p.paths[:], func(w path) bool { return w.since != 0 })
	return isFailing || p.reported != 0 || p.heard < p.pinged
}

// peerFor returns the peer for an OSD's current incarnation, creating it if necessary.
func (h *heartbeats) peerFor(id osdmap.OSDID) *peer {
	o, _ := h.cur.Map().OSD(id)
	if p := h.peer(id); p != nil && p.gid == wire.GID(o.GID) {
		return p
	}
	first := h.now.Mono + time.Duration(h.rand.IntN(int(h.set.HeartbeatInterval)))
	if h.listens() {
		first = h.now.Mono
	}
	return h.newPeer(id, wire.GID(o.GID), first)
}

func (h *heartbeats) newPeer(id osdmap.OSDID, gid wire.GID, firstPing time.Duration) *peer {
	return &peer{id: id, gid: gid, next: firstPing, heard: h.now.Mono, progress: h.now.Mono}
}

// use records that this OSD depends on another one. In a large cluster, that starts the pings to it.
func (h *heartbeats) use(to core.Peer) {
	if !h.scale.IsLarge || h.phase != up {
		return
	}
	id, ok := osdOf(to.Entity)
	if !ok {
		return
	}
	i, found := h.findPeer(id)
	switch {
	case found && h.peers[i].gid == to.GID:
	case id == h.cfg.ID || !h.present(id, to.GID):
		return
	case found:
		h.peers[i] = h.newPeer(id, to.GID, h.now.Mono)
	default:
		h.peers = slices.Insert(h.peers, i, h.newPeer(id, to.GID, h.now.Mono))
	}
	h.peers[i].usedUntil = h.now.Mono + keepPinging
}

// noteSend records that a PG is sending a message. Peering counts as use only on request (see pg.TestLink),
// because a new pool would otherwise make each OSD open a heartbeat session with every peer.
func (h *heartbeats) noteSend(s *core.Send) {
	switch s.Type {
	case wire.TypePGQuery, wire.TypePGNotify, wire.TypePGLog, wire.TypePGActivate, wire.TypePGActivated,
		wire.TypePGHistory, wire.TypePGHistoryAck, wire.TypePGRemove:
	default:
		h.use(s.To.Peer)
	}
	h.usePath(s)
}
