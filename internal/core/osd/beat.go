package osd

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/pg"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// heartbeats pings other OSDs and reports unhealthy ones to the leader (protocol 15). It runs while the OSD is up, and
// also while the OSD is waiting to boot again after being marked down.
type heartbeats struct {
	*env
	mons     *monitors
	fetch    *fetcher
	pgs      *pgSet
	onAnswer func() // called when a peer's reply may allow this OSD to boot again; see whyUnreached

	rand   *core.Rand    // jitters the first ping to each peer
	peers  []*peer       // OSDs that this one pings, sorted by id
	gather time.Duration // when to recompute the peers; see gatherPeers
	near   neighbourhood
	graces []wire.PeerGrace // longer grace periods for flapping peers, set by the leader
	late   lateness         // extends the grace periods
	cutOff bool             // traffic to most peers is being lost; see isCutOff
	fell   bool             // the OSD has been marked down while running
	turn   int              // index in peers at which the next beacon resumes its round-robin reporting
}

// peer is an incarnation of another OSD that this one pings (protocol 15). All times are on the local clock.
type peer struct {
	id  osdmap.OSDID
	gid wire.GID

	// In a large cluster, the pings go on until both of these times have passed; see needs.
	usedUntil, neighbourUntil time.Duration

	next      time.Duration // when the next ping is due
	pinged    time.Duration // when the last ping was sent
	out       int           // number of pings in flight
	heard     time.Duration // time of the peer's last reply, or when this OSD started pinging it
	opening   time.Duration // when the heartbeat session was last found to be still opening; 0 if never
	answered  bool          // the peer has replied at least once
	full      time.Duration // time of the peer's last reply to a full-size ping; 0 if never
	progress  time.Duration // when the peer's event loop and disk last made progress
	stuck     time.Duration // how long the peer had been stalled at its last reply
	rtt       time.Duration // moving average of the round-trip time
	last      time.Duration // last round-trip time
	drift     drift
	spaceSent pg.StoreSpace // local store usage as last sent to the peer
	turnSent  wire.Millis   // the clients' turn that it was last told
	spaceNext time.Duration // when to send the peer a usage update

	refused wire.Classes // connection classes whose port has refused a connection since the peer's last reply
	probed  bool         // after one port refused a connection, a second port has been tried

	reported time.Duration // when the peer was last reported as unhealthy; 0 if no report is outstanding
	fault    fault         // the reported fault

	paths [wire.NumClasses]path // indexed by connection class; the heartbeat class's entry is unused

	// These fields are used while this OSD is waiting to boot again; see askReach.
	reaches  bool          // the peer has confirmed that it can connect to this OSD's ports
	asked    bool          // a port probe request is in flight
	askAgain time.Duration // earliest time of the next probe request
}

// fault describes why a peer is unhealthy. The zero value means that it is healthy.
type fault struct {
	reason wire.Reason
	class  wire.Class    // the connection class that is blocked, if the reason is wire.Blocked
	since  time.Duration // when the fault started
}

const (
	maxPings = 8 // maximum number of unanswered pings to one peer; see mayPing
	// fullEvery is the number of probe intervals between pings that are padded to a full-size packet. Until a peer
	// has answered its first padded ping, every ping to it is padded.
	fullEvery = 4
)

// probeInterval returns the unit of every heartbeat timer except the time between plain pings. It does not shrink with
// that time, because pinging more often does not make a healthy peer reply sooner (protocol 15.14).
func (e *env) probeInterval() time.Duration {
	return max(e.set.HeartbeatInterval, defaultHeartbeatInterval)
}

// pingsOften reports whether pings are more frequent than the probe interval.
func (h *heartbeats) pingsOften() bool { return h.set.HeartbeatInterval < h.probeInterval() }

// rise rebuilds the peer list after the OSD is marked up.
func (h *heartbeats) rise() {
	h.peers = nil
	h.gatherPeers()
}

// fall drops all peers after the OSD was marked down.
func (h *heartbeats) fall() { h.peers, h.graces, h.turn, h.fell = nil, nil, 0, true }

// listens reports whether the OSD is pinging peers while down, to find out whether it can boot again.
func (h *heartbeats) listens() bool { return h.phase == booting && h.fell }

// listen starts pinging peers when the OSD is booting again after being marked down.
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

// due returns the time at which tick must next be called, or 0 if it must be called on every timer tick.
func (h *heartbeats) due() time.Duration {
	due := h.gather
	for _, p := range h.peers {
		due = min(due, h.peerDue(p))
	}
	return due
}

// peerDue returns when a peer must next be pinged or reported, or 0 if it must be checked on every timer tick.
func (h *heartbeats) peerDue(p *peer) time.Duration {
	if p.reported != 0 || p.refused != 0 {
		return 0
	}
	grace := h.grace(p)
	due := min(p.next, p.heard+grace, p.progress+grace+h.probeInterval())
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
		h.checkPeer(p)
	}
}

// awoken shifts the peers' timestamps forward after this OSD was suspended, because it could not receive their replies
// during that time.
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

// mayPing reports whether another ping may be in flight. Frequent pings can reach maxPings within one round trip. They
// then continue at the probe interval, because a pause would look like the peer's silence.
func (h *heartbeats) mayPing(p *peer) bool {
	if p.out < maxPings {
		return true
	}
	isLastChance := p.next-p.pinged > h.probeInterval()
	return h.pingsOften() && isLastChance && p.out < 2*maxPings
}

func (h *heartbeats) ping(p *peer) {
	p.next = h.nextDue(h.set.HeartbeatInterval)
	if p.answered { // until then, each ping shows whether the session is still being opened
		p.next += time.Duration(h.late.skippedPings(h.set.HeartbeatGrace)) * h.set.HeartbeatInterval
	}
	to, ok := h.dest(p.id)
	if !ok || !h.mayPing(p) {
		return
	}
	to.GID = p.gid
	p.out++
	sent, every := h.now.Mono, h.probeInterval()
	pause := sent - p.pinged
	p.pinged = sent
	full := p.full == 0 || sent-p.full > fullEvery*every-every/2
	ping := &wire.Ping{Sent: uint64(sent / time.Microsecond)}
	h.call(core.Send{To: to, Class: wire.Heartbeat, Type: wire.TypePing, Body: ping, Reserved: true, Full: full}, 2*h.set.HeartbeatGrace,
		func(a core.Answered) {
			p.out--
			if errors.Is(a.Err, core.ErrOpening) { // the peer could not have replied yet (protocol 15.16)
				p.heard, p.progress = h.now.Mono, h.now.Mono
				p.opening = h.now.Mono
			}
			pong, ok := a.Body.(*wire.Pong)
			if !ok || h.peer(p.id) != p {
				return // no reply, or a late reply from an incarnation that is no longer a peer
			}
			if full {
				p.full = max(h.now.Mono, 1)
			}
			h.pong(p, sent, pause, pong)
			h.fetch.noteEpoch(a.Epoch, &to)
		})
}

// pong handles the reply to a ping. A daemon replies to pings even if its event loop or disk hangs, so the reply also
// reports how long ago each of them last made progress. pause is the time between this ping and the one before it.
func (h *heartbeats) pong(p *peer, sent, pause time.Duration, pong *wire.Pong) {
	rtt := h.now.Mono - sent
	p.last = rtt
	switch {
	case sent < p.opening: // the ping has waited for the handshake, which says nothing about later round trips
		rtt = p.rtt
	case p.answered:
		rtt = p.rtt + h.weighted((rtt-p.rtt)/8, pause)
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
	h.checkPeer(p)
	h.askReach(p)
	h.onAnswer()
}

// weighted scales a change to the average round-trip time by the time that its ping stands for. That average extends
// the grace period, so frequent pings must not make it forget a slow spell sooner, nor skipped ones later.
func (h *heartbeats) weighted(change, pause time.Duration) time.Duration {
	change *= time.Duration(1 + h.late.skippedPings(h.set.HeartbeatGrace))
	if !h.pingsOften() {
		return change
	}
	percent := min(100, 100*pause/h.probeInterval())
	return change * percent / 100
}

// unreachable handles a failed connection. If connections to two of the peer's ports are refused, the daemon must have
// exited, so the peer is reported without waiting for the grace period.
func (h *heartbeats) unreachable(ev core.Unreachable) {
	if ev.Refused { // its neighbors may have failed with it
		h.use(ev.To)
	}
	id, ok := osdOf(ev.To.Entity)
	p := h.peer(id)
	if !ok || !ev.Refused || p == nil || ev.To.GID != p.gid {
		return
	}
	p.refused = p.refused.With(ev.Class)
	if ports(p.refused) == 1 && !p.probed {
		h.probe(p, ev.Class)
	}
	h.checkPeer(p)
}

// probe tries a second port on a peer whose first port refused a connection.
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

// ports returns the number of ports that a set of connection classes uses, which is one per class.
func ports(s wire.Classes) int {
	n := 0
	for class := range wire.NumClasses {
		if s.Has(class) {
			n++
		}
	}
	return n
}

// peer returns the peer with the given id, or nil if this OSD does not ping it.
func (h *heartbeats) peer(id osdmap.OSDID) *peer {
	if i, ok := h.findPeer(id); ok {
		return h.peers[i]
	}
	return nil
}

func (h *heartbeats) findPeer(id osdmap.OSDID) (int, bool) {
	return slices.BinarySearchFunc(h.peers, id, func(p *peer, id osdmap.OSDID) int { return cmp.Compare(p.id, id) })
}

// setGraces replaces the extended grace periods that the leader has set for some OSDs.
func (h *heartbeats) setGraces(list []wire.PeerGrace) {
	h.graces = slices.Clone(list)
	slices.SortFunc(h.graces, func(a, b wire.PeerGrace) int { return cmp.Compare(a.OSD, b.OSD) })
}

// grace returns how long a peer may go without replying before it is reported as failed. The period grows with the
// peer's typical latency and with this OSD's lateness, and the leader extends it for OSDs that flap (protocol 15.7).
func (h *heartbeats) grace(p *peer) time.Duration {
	g := h.set.HeartbeatGrace
	if i, ok := slices.BinarySearchFunc(h.graces, p.id, func(g wire.PeerGrace, id osdmap.OSDID) int { return cmp.Compare(g.OSD, id) }); ok {
		g = max(g, h.graces[i].Grace.Duration())
	}
	return g + min(4*p.rtt, h.set.HeartbeatGrace/2) + h.late.extraGrace(h.set.HeartbeatGrace)
}

// faultOf returns why a peer is unhealthy, or the zero value.
func (h *heartbeats) faultOf(p *peer) fault {
	grace := h.grace(p)
	switch {
	case ports(p.refused) >= 2:
		return fault{reason: wire.Refused, since: p.heard}
	case h.now.Mono-p.heard > grace:
		return fault{reason: wire.Silent, since: p.heard}
	case p.stuck > grace, h.now.Mono-p.progress > grace+h.probeInterval():
		return fault{reason: wire.NoProgress, since: p.progress}
	}
	if class, since := h.blocked(p, grace); since != 0 {
		return fault{reason: wire.Blocked, class: class, since: since}
	}
	return fault{}
}
