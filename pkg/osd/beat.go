package osd

import (
	"cmp"
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/pg"
	"zeph/pkg/wire"
)

// heartbeats pings other OSDs, and reports those that are unwell to the leader (protocol 15). It runs while the OSD is up, and while the OSD waits
// to boot again after it was marked down.
type heartbeats struct {
	*env
	mons     *monitors
	fetch    *fetcher
	pgs      *pgSet
	onAnswer func() // called after an answer of a peer that may change the result of whyUnreached

	rand   *core.Rand    // for the first ping to each peer
	peers  []*peer       // OSDs that this one pings, in ascending order of their ids
	gather time.Duration // when to choose the peers again, see gatherPeers
	near   struct {
		of   *osdmap.Map
		osds []osdmap.OSDID // neighbours according to that osdmap
	}
	graces []wire.PeerGrace // longer graces for peers that flap, from the leader
	cutOff bool             // data gets lost on the way to most peers, see isCutOff
	fell   bool             // the OSD has been marked down while it ran
	turn   int              // index in peers at which the next beacon begins
}

// peer is a run of another OSD that this one pings (protocol 15). All times are on the clock of this OSD.
type peer struct {
	id  osdmap.OSDID
	gid wire.GID

	next      time.Duration // when to send the next ping
	out       int           // number of pings without an answer yet
	heard     time.Duration // when it last answered; before that: when this OSD began to ping it
	answered  bool          // it has answered at least once
	full      time.Duration // when it last answered a padded ping; 0: never
	progress  time.Duration // when its loop and its disk last made progress
	stuck     time.Duration // how long before its last answer that was
	rtt       time.Duration // average duration of a round trip; recent ones count more
	last      time.Duration // duration of the last round trip
	drift     drift
	spaceSent pg.StoreSpace // the last state of this OSD's store that was sent to it
	spaceNext time.Duration // when to send it a newer one

	refused wire.Classes // classes whose port refused a connection since the last answer
	probed  bool         // a second port was tried after the first refusal

	reported time.Duration // when it was last reported as unwell; 0: no report is valid
	fault    fault         // the reported fault

	paths [wire.NumClasses]path // by class, except heartbeat

	// Used before this OSD boots again, see askReach:
	reaches  bool          // the peer has reached this OSD's ports
	asked    bool          // the request to try them has no answer yet
	askAgain time.Duration // earliest time of the next such request
}

// fault describes why a peer is unwell. The zero value means that it is well.
type fault struct {
	reason wire.Reason
	class  wire.Class    // the blocked class, if the reason is wire.Blocked
	since  time.Duration // when the fault began
}

const (
	maxPings  = 8 // pings to one peer without an answer
	fullEvery = 4 // heartbeat intervals between two pings that are padded to a full packet; as long as none of them is answered, all are padded
)

// rise starts with new peers after the OSD was marked up.
func (h *heartbeats) rise() {
	h.peers = nil
	h.gatherPeers()
}

// fall drops all peers after the OSD was marked down.
func (h *heartbeats) fall() { h.peers, h.graces, h.turn, h.fell = nil, nil, 0, true }

// listens reports whether the OSD pings peers although it is not up, to find out whether it can boot again.
func (h *heartbeats) listens() bool { return h.phase == booting && h.fell }

// listen sends the first pings of a run that boots after the OSD was marked down.
func (h *heartbeats) listen() {
	if h.listens() {
		h.gatherPeers()
		h.pingDue()
	}
}

// tick does the periodic work that is due.
func (h *heartbeats) tick() {
	if h.phase != up && !h.listens() {
		return
	}
	if h.now.After(h.gather) {
		h.gatherPeers()
	}
	h.pingDue()
}

// due returns when tick has something to do; 0: always.
func (h *heartbeats) due() time.Duration {
	due := h.gather
	for _, p := range h.peers {
		due = min(due, h.peerDue(p))
	}
	return due
}

// peerDue returns when tick has to send a peer a ping, or to report it; 0: always.
func (h *heartbeats) peerDue(p *peer) time.Duration {
	if p.reported != 0 || p.refused != 0 {
		return 0
	}
	grace := h.grace(p)
	due := min(p.next, p.heard+grace, p.progress+grace+h.set.HeartbeatInterval)
	for _, class := range watched {
		w := &p.paths[class]
		if w.since != 0 {
			return 0
		}
		if !w.busy && h.inUse(w, class) {
			due = min(due, w.next)
		}
	}
	return due
}

// pingDue pings the peers that are due, and checks all of them for faults.
func (h *heartbeats) pingDue() {
	h.cutOff = h.isCutOff()
	for _, p := range h.peers {
		if h.now.After(p.next) {
			h.ping(p)
		}
		h.tryPaths(p)
		h.askReach(p)
		h.judge(p)
	}
}

// awoken corrects the peers' times after this OSD itself was suspended, and could not receive their answers.
func (h *heartbeats) awoken(slept time.Duration) {
	for _, p := range h.peers {
		p.heard = min(p.heard+slept, h.now.Mono)
		p.progress = min(p.progress+slept, h.now.Mono)
		for i := range p.paths {
			if w := &p.paths[i]; w.since != 0 {
				w.since = min(w.since+slept, h.now.Mono)
			}
		}
	}
}

func (h *heartbeats) ping(p *peer) {
	every := h.set.HeartbeatInterval
	p.next = h.nextDue(every)
	to, ok := h.dest(p.id)
	if !ok || p.out >= maxPings {
		return
	}
	to.GID = p.gid
	p.out++
	sent := h.now.Mono
	full := p.full == 0 || sent-p.full > fullEvery*every-every/2
	ping := &wire.Ping{Sent: uint64(sent / time.Microsecond)}
	h.call(core.Send{To: to, Class: wire.Heartbeat, Type: wire.TypePing, Body: ping, Reserved: true, Full: full}, 2*h.set.HeartbeatGrace,
		func(a core.Answered) {
			p.out--
			pong, ok := a.Body.(*wire.Pong)
			if !ok || h.peer(p.id) != p {
				return // no answer, or a late one from a run that is not in the osdmap any more
			}
			if full {
				p.full = max(h.now.Mono, 1)
			}
			h.pong(p, sent, pong)
			h.fetch.noteEpoch(a.Epoch, &to)
		})
}

// pong handles the answer to a ping. A daemon answers pings even if its loop or its disk hangs. So the answer also has the time since each of them
// last made progress.
func (h *heartbeats) pong(p *peer, sent time.Duration, pong *wire.Pong) {
	rtt := h.now.Mono - sent
	if p.last = rtt; p.answered {
		rtt = p.rtt + (rtt-p.rtt)/8
	}
	if h.now.Mono-p.heard > h.set.HeartbeatGrace {
		p.restartPaths(h.now.Mono)
	}
	p.rtt, p.heard, p.answered = rtt, h.now.Mono, true
	p.refused, p.probed = 0, false
	busy := time.Duration(max(pong.Turn, pong.Commit)) * time.Microsecond
	p.progress = max(p.progress, h.now.Mono-busy)
	p.stuck = h.now.Mono - p.progress
	p.drift.sample(sent, p.last, pong.Clock)
	h.judge(p)
	h.askReach(p)
	h.onAnswer()
}

// unreachable handles a failed connection. If the peer's machine refuses connections to two ports, its daemon has ended, and is reported without
// waiting for the grace.
func (h *heartbeats) unreachable(ev core.Unreachable) {
	id, ok := osdOf(ev.To.Entity)
	p := h.peer(id)
	if !ok || !ev.Refused || p == nil || ev.To.GID != p.gid {
		return
	}
	p.refused = p.refused.With(ev.Class)
	if ports(p.refused) == 1 && !p.probed {
		h.probe(p, ev.Class)
	}
	h.judge(p)
}

// probe tries a second port of a peer whose first one refuses connections.
func (h *heartbeats) probe(p *peer, refused wire.Class) {
	to, ok := h.dest(p.id)
	if !ok {
		return
	}
	p.probed = true
	to.GID = p.gid
	class := wire.Control
	if refused == wire.Control {
		class = wire.Data
	}
	ask := &wire.GetMaps{After: h.epoch()}
	h.call(core.Send{To: to, Class: class, Type: wire.TypeGetMaps, Body: ask, Reserved: true}, fetchTimeout, func(core.Answered) {})
}

// ports returns the number of classes in a set. Each class has its own port.
func ports(s wire.Classes) int {
	n := 0
	for class := range wire.NumClasses {
		if s.Has(class) {
			n++
		}
	}
	return n
}

// peer returns the peer with an id, or nil if this OSD does not ping it.
func (h *heartbeats) peer(id osdmap.OSDID) *peer {
	if i, ok := h.findPeer(id); ok {
		return h.peers[i]
	}
	return nil
}

func (h *heartbeats) findPeer(id osdmap.OSDID) (int, bool) {
	return slices.BinarySearchFunc(h.peers, id, func(p *peer, id osdmap.OSDID) int { return cmp.Compare(p.id, id) })
}

// setGraces replaces the longer graces that the leader has set for some OSDs.
func (h *heartbeats) setGraces(list []wire.PeerGrace) {
	h.graces = slices.Clone(list)
	slices.SortFunc(h.graces, func(a, b wire.PeerGrace) int { return cmp.Compare(a.OSD, b.OSD) })
}

// grace returns how long a peer may be silent. It grows with the peer's usual delay, and the leader sets a longer one for OSDs that flap (protocol
// 15.7).
func (h *heartbeats) grace(p *peer) time.Duration {
	g := h.set.HeartbeatGrace
	if i, ok := slices.BinarySearchFunc(h.graces, p.id, func(g wire.PeerGrace, id osdmap.OSDID) int { return cmp.Compare(g.OSD, id) }); ok {
		g = max(g, h.graces[i].Grace.Duration())
	}
	return g + min(4*p.rtt, h.set.HeartbeatGrace/2)
}

// faultOf returns why a peer is unwell, or the zero value.
func (h *heartbeats) faultOf(p *peer) fault {
	grace := h.grace(p)
	switch {
	case ports(p.refused) >= 2:
		return fault{reason: wire.Refused, since: p.heard}
	case h.now.Mono-p.heard > grace:
		return fault{reason: wire.Silent, since: p.heard}
	case p.stuck > grace, h.now.Mono-p.progress > grace+h.set.HeartbeatInterval:
		return fault{reason: wire.NoProgress, since: p.progress}
	}
	if class, since := h.blocked(p, grace); since != 0 {
		return fault{reason: wire.Blocked, class: class, since: since}
	}
	return fault{}
}
