package sim

import (
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// These durations match the ones in the real messenger.
const (
	redialMin = 20 * time.Millisecond
	redialMax = 500 * time.Millisecond
	idleLink  = 20 * time.Second // a link that cannot connect is dropped after being unused this long
)

// link is the dialing side of a connection. It opens a new session whenever the previous one closes.
type link struct {
	from     *process
	to       core.Peer
	class    wire.Class
	session  *session      // nil while connecting or backing off
	opening  *session      // the session that is waiting for the peer's handshake reply, if any
	dialing  bool          // whether it is connecting, in which case messages are queued
	waiting  []*message    // messages queued until the session opens
	pause    time.Duration // backoff before the next connection attempt
	lastUsed time.Duration
	closed   bool // permanently closed, because the peer exited or this process has a new gid
}

// linkTo returns the link to a peer, opening it if necessary. There is one link per entity and message class. A link to
// a newer incarnation of the peer replaces the link to an older one. If to.GID is 0, any existing link to the entity is
// returned.
func (proc *process) linkTo(to core.Peer, c wire.Class) *link {
	if l := proc.index.links[linkKey{to.Entity, c}]; l != nil {
		if to.GID == 0 || to.GID == l.to.GID {
			return l
		}
		proc.closeLinks(l.to, c)
	}
	l := &link{from: proc, to: to, class: c, lastUsed: proc.n.w.now}
	proc.links = append(proc.links, l)
	proc.index.add(l)
	l.dial()
	return l
}

// closeLinks closes the links to a peer incarnation that has exited. If the peer's gid is known, it closes the links of
// all classes; otherwise it closes only the link of class c.
func (proc *process) closeLinks(to core.Peer, c wire.Class) {
	for _, l := range append([]*link(nil), proc.links...) {
		if l.to == to && (l.class == c || to.GID != 0) {
			l.close()
		}
	}
}

// close closes the link and its session permanently.
func (l *link) close() {
	l.closed = true
	l.from.forget(l)
	l.endWaiting(core.ErrReset)
	for _, s := range append([]*session(nil), l.from.sessions...) {
		if s.link == l {
			s.close(dialler, false)
		}
	}
}

// nodeOf returns the node on which a peer runs. An OSD and its twin have the same entity, so the gid distinguishes
// them.
func (w *World) nodeOf(p core.Peer) *Node {
	n := w.byEntity[p.Entity]
	if n != nil && n.twin != nil && p.GID != 0 && n.twin.GID() == p.GID {
		return n.twin
	}
	return n
}

// dial tries to open a session.
func (l *link) dial() {
	from, w := l.from.n, l.from.n.w
	l.dialing = true
	to := w.nodeOf(l.to)
	if to == nil {
		w.After(time.Millisecond, func() { l.dialFailed(true) })
		return
	}
	w.After(w.latency(from, to, l.class, 0), func() {
		switch {
		case !l.from.alive() || l.closed:
		case w.linkFaults[from.index][to.index].refuse || w.linkFaults[to.index][from.index].refuse:
			l.dialFailed(true)
		case !w.Reaches(from, to, l.class) || !w.Reaches(to, from, l.class), !to.Up() && to.silent, to.paused:
			w.After(wire.HelloTimeout, func() { l.dialFailed(false) })
		case w.rollLoss(from, to) || w.rollLoss(to, from):
			w.After(synRetransmit, l.dial)
		case !to.Up():
			l.dialFailed(true)
		// A different incarnation of the peer is listening at this address, so the incarnation being dialed must have
		// exited.
		case l.to.GID != 0 && to.process.gid != l.to.GID:
			l.dialFailed(false)
			l.close()
		case l.awaitTicket():
		default:
			l.open(to.process)
		}
	})
}

// dialFailed fails the waiting calls, notifies the core and schedules the next attempt.
func (l *link) dialFailed(refused bool) {
	proc := l.from
	if !proc.alive() {
		return
	}
	l.dialing = false
	if l.closed {
		return
	}
	l.endWaiting(core.ErrDown)
	proc.put(core.Unreachable{To: l.to, Class: l.class, Refused: refused})
	l.redial()
}

// sessionEnded is called when one of the link's sessions closes.
func (l *link) sessionEnded(s *session) {
	if l.closed || (l.session != s && l.opening != s) {
		return
	}
	l.session, l.opening, l.dialing = nil, nil, false
	l.endWaiting(core.ErrReset)
	l.redial()
}

// redial schedules the next connection attempt, with exponential backoff.
func (l *link) redial() {
	proc, w := l.from, l.from.n.w
	if l.closed || w.now-l.lastUsed > idleLink {
		proc.forget(l)
		return
	}
	pause := max(l.pause, redialMin)
	l.pause = min(pause*3/2, redialMax)
	w.After(pause-randomDuration(proc.n.random(), 0, pause/4), func() {
		if proc.alive() && !l.closed {
			l.dial()
		}
	})
}

// forget removes a link from the process.
func (proc *process) forget(l *link) {
	for i, other := range proc.links {
		if other == l {
			proc.links = append(proc.links[:i:i], proc.links[i+1:]...)
			proc.index.drop(l)
			return
		}
	}
}

// open creates the link's session. The accepting side can use it immediately, while the dialing side must wait for the
// handshake reply (the welcome message).
func (l *link) open(to *process) {
	w := l.from.n.w
	s := &session{w: w, id: w.nextID(), class: l.class, link: l, process: [2]*process{l.from, to}, gid: [2]wire.GID{l.from.gid, to.gid}}
	s.up = [2]bool{true, true}
	s.who = [2]*core.Who{l.from.shownTo(to.n), to.shownTo(l.from.n)}
	for side := range s.pipe {
		s.pipe[side] = pipe{s: s, from: side}
		s.pipe[side].event = s.pipe[side].deliver
	}
	w.trace.begin(w.now, l.from.n.name, "session").str("peer", to.n.name).str("class", l.class.String()).num("session", s.id).end(nil)
	to.closeOlderSession(s)
	to.sessions = append(to.sessions, s)
	to.index.accept(s)
	l.from.sessions = append(l.from.sessions, s)
	l.opening = s
	w.After(w.latency(to.n, l.from.n, l.class, 0), func() {
		if !l.from.alive() || !s.up[dialler] || l.closed {
			return
		}
		l.session, l.opening, l.dialing, l.pause = s, nil, false, 0
		waiting := l.waiting
		l.waiting = nil
		for _, m := range waiting {
			s.send(dialler, m)
		}
	})
}

// closeOlderSession closes any earlier session from the same peer incarnation and message class, because only one such
// session may be open at a time.
func (proc *process) closeOlderSession(by *session) {
	if s := proc.index.diallers[diallerKey{by.process[dialler], by.class}]; s != nil && s.up[listener] {
		s.close(listener, false)
	}
}

// send sends a one-way message. A peer without addresses cannot be dialed, so the message uses the session that the
// peer opened.
func (proc *process) send(e *core.Send) {
	m := &message{kind: oneWay, typ: e.Type, epoch: e.Epoch, body: e.Body, bulk: e.Bulk, trace: e.Trace}
	if proc.rollSendRejected(e) {
		return
	}
	if len(e.To.Addrs) == 0 {
		if s := proc.accepted(e.To.Peer, e.Class); s != nil {
			s.send(listener, m)
		}
		return
	}
	proc.linkTo(e.To.Peer, e.Class).send(m)
}

// accepted returns the newest session that a peer opened, or nil.
func (proc *process) accepted(from core.Peer, c wire.Class) *session {
	if s := proc.index.accepted[acceptedKey{from, c}]; s != nil && s.up[listener] {
		return s
	}
	return nil
}

// call sends a request.
func (proc *process) call(e *core.Call) {
	w := proc.n.w
	if len(e.To.Addrs) == 0 {
		proc.put(core.Answered{Token: e.Token, From: e.To.Peer, Err: core.ErrDown})
		return
	}
	l := proc.linkTo(proc.locate(e.To.Peer), e.Class)
	l.lastUsed = w.now
	c := &call{token: e.Token, id: e.ID, typ: e.Type, link: l, began: w.now, patience: w.now + e.Patience}
	c.silence = e.Timeout
	if w.onCall != nil {
		c.onReply = w.onCall(e)
	}
	if c.id == 0 {
		c.id = 1<<63 | w.nextID()
	}
	if wire.HeaderSize+len(e.Bulk) > e.Class.MaxFrame() {
		proc.put(core.Answered{Token: e.Token, From: l.to, Err: core.ErrTooLarge})
		return
	}
	if proc.rollSendRejected(&e.Send) || l.hasCall(c.id) {
		proc.put(core.Answered{Token: e.Token, From: l.to, Err: core.ErrQueueFull})
		return
	}
	l.send(&message{kind: requested, typ: e.Type, epoch: e.Epoch, body: e.Body, bulk: e.Bulk, id: c.id, trace: e.Trace, padded: e.Full, call: c})
	if e.Timeout > 0 && !c.ended {
		w.queue.timeout(w.now+e.Timeout, c)
	}
}

// hasCall reports whether a request with this id is in flight.
func (l *link) hasCall(id uint64) bool {
	for _, m := range l.waiting {
		if m.call != nil && !m.call.ended && m.id == id {
			return true
		}
	}
	return l.session != nil && l.session.callWith(id) != nil
}

// send sends a message on the session, or queues it while the link is connecting. In any other state the message is
// dropped and its call fails.
func (l *link) send(m *message) {
	l.lastUsed = l.from.n.w.now
	switch {
	case l.session != nil:
		l.session.send(dialler, m)
	case l.dialing:
		l.waiting = append(l.waiting, m)
	case m.call != nil:
		m.call.end(core.Answered{Err: core.ErrDown})
	}
}

// rename gives the process a new gid, which closes all of its sessions and links.
func (proc *process) rename(gid wire.GID) {
	proc.n.w.trace.begin(proc.n.w.now, proc.n.name, "rename").hex("gid", uint64(gid)).end(nil)
	for _, l := range append([]*link(nil), proc.links...) {
		l.close()
	}
	for _, s := range append([]*session(nil), proc.sessions...) {
		for side := range s.process {
			if s.process[side] == proc {
				s.close(side, false)
			}
		}
	}
	proc.gid = gid
	proc.n.renamedTo = append(proc.n.renamedTo, gid)
}
