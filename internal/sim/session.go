package sim

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// The two sides of a session.
const (
	dialler  = 0
	listener = 1
)

// session is a connection that has completed its handshake. Its two ends close independently, and some in-flight
// messages may still arrive after one end has closed.
type session struct {
	w       *World
	id      uint64
	class   wire.Class
	link    *link
	process [2]*process
	gid     [2]wire.GID  // the gids of both processes when the session opened
	who     [2]*core.Who // each side's authenticated identity
	up      [2]bool      // whether each side's end is open
	pipe    [2]pipe      // one per direction, indexed by the sending side
	calls   []*call      // the dialer's outstanding requests, in order
}

// pipe carries the messages of one direction, in order.
type pipe struct {
	s         *session
	from      int
	queue     []*message
	outbox    *outbox       // nil until the pipe has used the hardware
	last      time.Duration // arrival time of the newest message
	scheduled bool          // whether a call to deliver is scheduled
	stopped   bool          // blocked until World.resumePipes
	since     time.Duration // when it stopped
	event     func()        // deliver as a func value, cached to avoid an allocation per message

	crossingUntil time.Duration // when the latest payload will have crossed a slow link
	isObserved    bool          // a call to noteProgress is scheduled

	retransmission retransmission
}

// peer returns the identity of the process at the other end from side.
func (s *session) peer(side int) core.Peer {
	other := s.process[1-side]
	return core.Peer{Entity: other.n.entity, GID: s.gid[1-side]}
}

// send puts a message into the pipe.
func (s *session) send(side int, m *message) {
	if !s.up[side] {
		return
	}
	if m.kind == requested {
		if m.call.ended { // the call timed out while waiting for the session to open
			return
		}
		m.call.session = s
		m.call.noCredit = s.w.linkFaults[s.process[dialler].n.index][s.process[listener].n.index].noCredit
		s.calls = append(s.calls, m.call)
	}
	if s.w.cfg.EncodeMessages && m.kind != ended {
		recode(m)
	}
	m.sent = s.w.now
	if p := &s.pipe[side]; s.w.isModeled() || p.outbox != nil {
		p.transmit(m)
	} else {
		p.put(m, s.w.now, len(m.bulk))
	}
}

// put queues a message that leaves at the given time, and still takes the latency for so many bytes.
func (p *pipe) put(m *message, leaves time.Duration, bytes int) {
	s := p.s
	m.arrives = max(p.last, leaves+s.w.latency(s.process[p.from].n, s.process[1-p.from].n, s.class, bytes))
	p.last = m.arrives
	p.queue = append(p.queue, m)
	p.schedule()
	s.traceIfBlocked(p.from, m)
	if f := s.w.follower; f != nil {
		f.noteSent(p, m)
	}
}

// schedule schedules the delivery of the first message, unless it is already scheduled or the pipe is stopped.
func (p *pipe) schedule() {
	if p.scheduled || p.stopped || len(p.queue) == 0 {
		return
	}
	p.scheduled = true
	w := p.s.w
	w.queue.add(max(w.now, p.queue[0].arrives), p.event)
}

// deliver hands the messages that have arrived to the receiver. If the link is partitioned or the receiver is paused,
// it stops the pipe instead.
func (p *pipe) deliver() {
	p.scheduled = false
	s, w := p.s, p.s.w
	from, to := s.process[p.from], s.process[1-p.from]
	if w.isBlocked(from.n, to.n, s.class, p.queue) || (to.alive() && to.n.paused) {
		p.stop()
		return
	}
	if !to.alive() && !to.n.silent && s.up[p.from] { // the receiver has exited, so its kernel resets the connection
		s.close(p.from, true)
		return
	}
	if p.losePacket() {
		return
	}
	for len(p.queue) > 0 && p.queue[0].arrives <= w.now {
		m := p.queue[0]
		if w.isBlocked(from.n, to.n, s.class, p.queue) || p.startCrossing() {
			break
		}
		// Shift instead of reslicing: the queue is usually short, and shifting reuses its backing array.
		p.queue = slices.Delete(p.queue, 0, 1)
		if m.kind == ended {
			s.close(1-p.from, true)
			p.queue = nil
			return
		}
		isWithdrawn := m.kind == requested && m.call.noCredit && m.call.ended
		if s.up[1-p.from] && to.alive() && !isWithdrawn {
			if s.rollTruncated(p.from, m) {
				s.close(1-p.from, false)
				continue
			}
			s.receive(1-p.from, m)
			s.replay(p.from, m)
		}
	}
	p.schedule()
}

// stop stops the pipe until World.resumePipes. If the pipe stays stopped for too long, the sender closes its end.
func (p *pipe) stop() {
	s, w := p.s, p.s.w
	p.stopped, p.since = true, w.now
	w.stoppedPipes = append(w.stoppedPipes, p)
	since := p.since
	w.After(wire.StallTimeout, func() {
		if p.stopped && p.since == since && !s.process[1-p.from].n.paused {
			s.close(p.from, false)
		}
	})
}

// receive handles a message that has arrived at the given side.
func (s *session) receive(side int, m *message) {
	proc := s.process[side]
	if s.w.onArrival != nil {
		s.w.onArrival(s.process[1-side].n, proc.n, s.class, m)
	}
	if f := s.w.follower; f != nil {
		f.noteArrival(m)
	}
	switch m.kind {
	case replied, failed:
		s.w.traceMessage(s, side, m)
		a := core.Answered{Epoch: m.epoch, Body: m.body, Bulk: m.bulk}
		if m.kind == failed {
			a.Body, a.Bulk, a.Err = nil, nil, m.body.(*wire.Error)
		}
		m.call.executed = m.kind == replied && !refused(m.body)
		// Like the real messenger, match by id: a late reply completes the call that has resent its request.
		if c := s.callWith(m.call.id); c != nil && c.ignored == m.call.ignored {
			c.end(a)
		}
		return
	}
	if ping, ok := m.body.(*wire.Ping); ok && m.kind == requested {
		s.send(side, &message{kind: replied, typ: m.typ, body: proc.pong(ping), padded: m.padded, call: m.call})
		return
	}
	s.w.traceMessage(s, side, m)
	ev := core.Received{From: s.peer(side), Session: s.id, Class: s.class, Type: m.typ, Epoch: m.epoch,
		ID: m.id, Who: s.who[1-side], Body: m.body, Bulk: m.bulk}
	if m.kind == requested {
		proc.lastReq++
		proc.requests[proc.lastReq], m.call.subject = m.call, subjectOf(m.body)
		if read, ok := m.body.(*wire.Read); ok {
			m.call.forShard = read.Shard != 0
		}
		ev.Request, m.call.inProgress = proc.lastReq, true
	}
	if m.trace != 0 {
		ev.Trace = &core.Trace{ID: m.trace, Arrived: proc.n.clock.monoAt(s.w.now)}
	}
	proc.put(ev)
}

// pong builds the reply to a ping, which the messenger sends without involving the core.
func (proc *process) pong(ping *wire.Ping) *wire.Pong {
	w := proc.n.w
	p := &wire.Pong{Sent: ping.Sent, Clock: uint64(proc.n.clock.monoAt(w.now) / time.Microsecond)}
	if proc.n.hung {
		p.Turn = uint64((w.now - proc.n.hungSince) / time.Microsecond)
	}
	if d := proc.n.disk; d != nil && d.committing {
		p.Commit = uint64((w.now - d.commitBegan) / time.Microsecond)
	}
	return p
}

// answer sends a reply on the session that carried the request.
func (proc *process) answer(to core.Request, m *message) {
	c := proc.requests[to]
	if c == nil {
		return
	}
	delete(proc.requests, to)
	m.call, m.typ = c, c.typ
	c.inProgress = false
	if c.onReply != nil {
		c.onReply(m.body)
	}
	if w := proc.n.w; w.onReply != nil && !c.forShard {
		w.onReply(proc.n, c.subject, m.body)
	}
	if c.session.rollReplyStuck() {
		c.session.close(listener, false)
		return
	}
	c.session.send(listener, m)
}

// close closes one side's end. The other side notices after receiving some or all of the in-flight messages. If
// peerKnows is set, the other side has already closed its end.
func (s *session) close(side int, peerKnows bool) {
	if !s.up[side] {
		return
	}
	s.up[side] = false
	proc := s.process[side]
	proc.drop(s)
	if proc.alive() {
		s.w.trace.begin(s.w.now, proc.n.name, "reset").str("peer", s.process[1-side].n.name).str("class", s.class.String()).num("session", s.id).end(nil)
		if side == dialler {
			s.failCalls()
		}
		proc.put(core.SessionReset{From: s.peer(side), Session: s.id, Class: s.class})
	}
	if !peerKnows {
		s.sendEnd(side)
	}
	if side == dialler && proc.alive() {
		s.link.sessionEnded(s)
	}
}

// abandon closes a crashed process's end of the session without notifying its core. Unless tellPeers is set, the peer
// is not notified either and finds out only through a timeout.
func (s *session) abandon(proc *process, tellPeers bool) {
	for side := range s.process {
		if s.process[side] == proc && s.up[side] {
			s.up[side] = false
			if tellPeers {
				s.sendEnd(side)
			} else {
				s.pipe[side].queue = nil
				s.noticeSilence(1 - side)
			}
		}
	}
}

// sendEnd drops a random suffix of the in-flight messages and queues the end-of-session marker behind the remaining
// ones.
func (s *session) sendEnd(side int) {
	p := &s.pipe[side]
	keep := s.w.random().IntN(len(p.queue) + 1)
	clear(p.queue[keep:])
	p.queue = p.queue[:keep]
	end := &message{kind: ended, arrives: s.w.now + s.w.latency(s.process[side].n, s.process[1-side].n, s.class, 0)}
	if keep > 0 {
		end.arrives = max(end.arrives, p.queue[keep-1].arrives)
	}
	p.queue = append(p.queue, end)
	p.schedule()
}

// noticeSilence closes one side's end after the time it takes to detect a silent peer.
func (s *session) noticeSilence(side int) {
	s.w.After(wire.StallTimeout+randomDuration(s.w.random(), 0, wire.StallTimeout), func() { s.close(side, true) })
}

// failCalls fails the outstanding calls, in order.
func (s *session) failCalls() {
	calls := s.calls
	s.calls = nil
	for _, c := range calls {
		c.session = s
		c.end(core.Answered{Err: core.ErrReset})
	}
}

// forget removes a call from the outstanding calls.
func (s *session) forget(c *call) {
	for i, other := range s.calls {
		if other == c {
			s.calls = slices.Delete(s.calls, i, i+1)
			return
		}
	}
}

// callWith returns the outstanding call with this request id, or nil.
func (s *session) callWith(id uint64) *call {
	for _, c := range s.calls {
		if c.id == id {
			return c
		}
	}
	return nil
}

// drop removes a session from the process.
func (proc *process) drop(s *session) {
	for i, other := range proc.sessions {
		if other == s {
			proc.sessions = append(proc.sessions[:i:i], proc.sessions[i+1:]...)
			if proc == s.process[listener] {
				proc.index.end(s)
			}
			return
		}
	}
}

// resetBetween closes all sessions between two nodes.
func (w *World) resetBetween(from, to *Node) {
	if from.process == nil {
		return
	}
	sessions := append([]*session(nil), from.process.sessions...)
	for _, s := range sessions {
		if s.process[0].n == to || s.process[1].n == to {
			s.close(w.random().IntN(2), false)
		}
	}
}

// ResetSome closes each session with the given probability, in parts per million.
func (w *World) ResetSome(perMillion int) {
	for _, n := range w.nodes {
		if n.process == nil {
			continue
		}
		sessions := append([]*session(nil), n.process.sessions...)
		for _, s := range sessions {
			if s.process[dialler].n == n && w.random().Chance(perMillion) {
				s.close(w.random().IntN(2), false)
			}
		}
	}
}

// publish sends hints to all subscribers. Any hint may be lost.
func (proc *process) publish(e *core.Publish) {
	n, w := proc.n, proc.n.w
	for _, to := range w.nodes {
		if to == n || !to.spec.Hints || !to.Up() || w.linkFaults[n.index][to.index].loseHints || w.random().Chance(w.cfg.HintLoss) {
			continue
		}
		if w.rollLoss(n, to) {
			continue
		}
		receiver := to.process
		ev := core.Received{From: core.Peer{Entity: n.entity, GID: proc.gid}, Class: wire.Control, Type: e.Type, Epoch: e.Epoch, Body: e.Body}
		latency := w.latency(n, to, wire.Control, 0)
		if w.follower != nil {
			w.follower.noteHint(proc, receiver, e, latency)
		}
		w.After(latency, func() {
			if receiver.alive() && !to.paused {
				receiver.put(ev)
			}
		})
		proc.replayHint(to, ev)
	}
}
