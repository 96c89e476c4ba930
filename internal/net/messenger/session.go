package messenger

import (
	"context"
	"errors"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Session is the exchange of messages over one connection, from the hello until the connection closes. Messages arrive
// in the order in which they were sent, each at most once. A link that reconnects gets a new session.
//
//	connecting ──welcome──▶ open ──▶ ended
//	     └───────────────────────────▲
type Session struct {
	sessionBase

	// Tag holds arbitrary caller data. It is meant for the code that handles the session's events and messages, all of
	// which are delivered on one goroutine.
	Tag any

	link   *Link  // nil if the peer dialled
	number uint64 // unique in this process

	// These fields are set before the session is open, and do not change after that.
	who      *wire.Who
	lacks    osdmap.Features
	software string
	tooOld   error

	// The session's components. Each holds pointers only to components listed before it, and uses callbacks to reach
	// the later ones.
	calls  calls
	writer writer
	out    outbox
	in     receiver

	flow       flow        // used only by the watchdog
	reports    reportState // used only by control sessions
	peerFullAt time.Time   // see expectPause; guarded by mu

	key      inboundKey    // the session's key in Messenger.inbound; set only if the peer dialled
	finished chan struct{} // closed when the session's calls have completed and its last event has been delivered
}

// counters tracks messages and bytes in one direction of a session.
type counters struct{ messages, bytes uint64 }

func (c *counters) add(n int) {
	c.messages++
	c.bytes += uint64(n)
}

func (m *Messenger) newSession(l *Link, c wire.Class) *Session {
	s := &Session{link: l, number: m.lastSession.Add(1), finished: make(chan struct{})}
	base := &s.sessionBase
	base.m, base.class, base.limits, base.dialled = m, c, &m.limits.Class[c], l != nil
	base.sender = sender{kind: m.cfg.Entity.Kind(), gid: m.cfg.GID, entity: m.cfg.Entity}
	base.ctx, base.cancel = context.WithCancel(context.Background())
	s.calls = calls{onTimer: s.expireCalls}
	s.writer = newWriter(base)
	s.out = outbox{sessionBase: base, calls: &s.calls, writer: &s.writer}
	s.in = receiver{sessionBase: base, writer: &s.writer, out: &s.out, session: s}
	return s
}

// Peer returns the peer's identity, as stated in the hello.
func (s *Session) Peer() Peer { return s.peer }

// Who returns the peer's authenticated identity: its key, and the claims of its ticket if it presented one. It returns
// nil if the peer is unauthenticated. The ticket may have expired.
func (s *Session) Who() *wire.Who { return s.who }

// Lacks returns the features that this release supports but the peer's hello did not announce, along with the peer's
// software name and version. Both results are zero if this side dialled.
func (s *Session) Lacks() (features osdmap.Features, software string) { return s.lacks, s.software }

// TooOld returns an error if the peer has dialled, and runs a release that is too old. Its session is opened anyway,
// because such a peer retries a rejected hello silently, but shows the rejection of a request.
func (s *Session) TooOld() error { return s.tooOld }

// Class returns the session's traffic class.
func (s *Session) Class() wire.Class { return s.class }

// IsOpen reports whether the session can still carry messages. It is false by the time of the session's Reset event.
func (s *Session) IsOpen() bool { return s.ctx.Err() == nil }

// Number returns the session's number, which is unique within this process.
func (s *Session) Number() uint64 { return s.number }

// Send sends a one-way message. It never waits for the network.
func (s *Session) Send(m *Message) error {
	m.Request, m.Flags = 0, m.Flags&^(wire.Reply|wire.Failed)
	return s.send(m, nil)
}

// send queues a message. c is the call that waits for the reply, or nil for a one-way message or a reply.
func (s *Session) send(m *Message, c *call) error {
	w := outgoing{header: m.Header, body: m.Body, bulk: m.Bulk, sections: m.Sections, free: m.Free, fill: m.Fill}
	w.freeLate, w.isRefusable = m.FreeLate, m.Refusable
	reply := m.Flags&wire.Reply != 0
	if c == nil && !reply {
		w.digest = s.digestOf(m)
	}
	s.mu.Lock()
	err := s.out.enqueue(&w, reply || m.Reserved, c)
	if m.Turn != nil && s.state == open && !s.writer.isWorthSending() {
		m.Turn.add(&s.writer)
		s.writer.unlockAndCall()
	} else {
		s.writer.unlockAndWrite(s.isQuiet() && (reply || c != nil || s.class == wire.Heartbeat))
	}
	if w.free != nil {
		w.free()
	}
	return err
}

// maxInline is the largest number of outstanding calls for which the sending goroutine writes to the socket itself.
// With more calls, it is faster to leave the writing to the session's flusher goroutine, which combines several
// messages into one system call.
const maxInline = 2

// isQuiet reports whether the session has so few outstanding calls that the sender should do the write itself.
func (s *Session) isQuiet() bool {
	return s.calls.len() <= maxInline && s.in.unanswered.Load() <= maxInline
}

// unlockAndResume sends the paused messages for which there is now enough credit. It releases mu, which must be held.
func (s *Session) unlockAndResume() {
	s.out.sendPaused()
	s.writer.unlockAndWrite(false)
}

// Reset closes the session. If the session belongs to a link, the link reconnects after its minimum delay.
func (s *Session) Reset(cause error) { s.end(cause) }

// attach binds a connection to the session. If the session has already closed, attach closes the connection and returns
// an error.
func (s *Session) attach(c Conn) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.state == ended {
		c.Close()
		return s.cause
	}
	s.conn, s.in.frameReader.conn = c, c
	s.m.watchdog.add(s)
	return nil
}

// openDialled opens the session over a connection that this side dialled; see handshake.dial.
func (s *Session) openDialled(to Peer, proof *wire.HelloProof) error {
	hs := handshake{sessionBase: &s.sessionBase, in: &s.in}
	if err := hs.dial(to, proof); err != nil {
		return err
	}
	return s.open(hs.terms)
}

// openAccepted opens the session over a connection that the peer dialled; see handshake.accept.
func (s *Session) openAccepted(take func(*terms) error) error {
	hs := handshake{sessionBase: &s.sessionBase, in: &s.in}
	if err := hs.accept(take); err != nil {
		return err
	}
	return s.open(hs.terms)
}

// open makes the session usable once the hellos have been exchanged. Messages that were queued earlier are sent now.
func (s *Session) open(t terms) error {
	s.mu.Lock()
	if s.state == ended {
		defer s.mu.Unlock()
		return s.cause
	}
	s.peer.Entity, s.peer.GID, s.who = t.peer.Entity, t.peer.GID, t.who
	s.lacks, s.software, s.tooOld = t.lacks, t.software, t.tooOld
	s.sender.session = t.id
	s.in.expectSender(&t)
	if s.channel = t.channel; s.channel != nil {
		s.sender.mode, s.sliced = wire.Sealed, t.sliced
	}
	s.calls.open(&t)
	s.out.open(&t)
	s.state = open
	s.m.stats.class[s.class].begun.Add(1)
	s.m.spawn(s.writer.runFlusher)
	s.unlockAndResume()
	// A Recheck that ran during the handshake skipped this session, so apply the current authentication policy now.
	s.recheck()
	return nil
}

// finish fails the outstanding calls and frees the queued messages. It runs once, on the goroutine that read the
// session or tried to open it.
func (s *Session) finish(opened bool) {
	s.m.stats.retiring.Lock()
	s.m.watchdog.remove(s)
	s.mu.Lock()
	queued := s.writer.queued
	calls, frees, cause := s.calls.takeAll(), s.out.drop(), s.cause
	s.in.publishCounters()
	traffic := s.traffic()
	s.mu.Unlock()
	s.m.stats.class[s.class].addEnded(traffic, opened)
	s.m.stats.retiring.Unlock()
	if errors.Is(cause, errOverflow) {
		s.m.logger.Warn("disconnected a client whose queue of replies overflowed: it reads too slowly",
			"peer", s.peer, "class", s.class, "bytes", queued)
	}
	s.calls.expiring.Wait()
	for _, free := range frees {
		free()
	}
	ending := ErrDown
	switch {
	case s.m.isClosing(), errors.Is(cause, ErrClosed): // the messenger or the link was closed
		ending = ErrClosed
	case opened:
		ending = ErrReset
	}
	for _, c := range calls {
		c.done(nil, withCause(ending, cause))
	}
}

// progress returns the session's read and write progress, which the watchdog uses to detect stalls.
func (s *Session) progress() (in, out progress) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return progress{s.in.item.Load(), s.received()}, s.writer.progress()
}

// endWithReason closes the session, first sending the reason to the peer if it can do so without blocking.
func (s *Session) endWithReason(why error) {
	s.in.sendReason(wire.Header{Type: wire.TypeHello}, why)
	s.end(why)
}
