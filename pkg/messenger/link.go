package messenger

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"zeph/pkg/wire"
)

// Link maintains one session with a peer for one traffic class, and opens a new session whenever the current one
// closes. Messages are queued while the link is connecting, and fail with ErrDown between connection attempts. With
// Config.Lazy, a link reconnects only when there is a message to send.
type Link struct {
	m     *Messenger
	to    Peer
	class wire.Class

	session   atomic.Pointer[Session] // the current session, or the last one
	dialNow   chan struct{}           // signaled when the link should dial without delay
	needed    chan struct{}           // signaled when a message was sent while no session was open
	closed    chan struct{}
	closeOnce sync.Once
}

func (m *Messenger) newLink(to Peer, c wire.Class) *Link {
	l := &Link{m: m, to: to, class: c, dialNow: make(chan struct{}, 1), needed: make(chan struct{}, 1), closed: make(chan struct{})}
	l.session.Store(m.newSession(l, c))
	return l
}

// Send sends a one-way message. It never waits for the network.
func (l *Link) Send(m *Message) error { return l.use().Send(m) }

// Call sends a request and waits for its reply, which the caller must release. If the peer replies with an error, Call
// returns it as a *Refusal.
func (l *Link) Call(ctx context.Context, m *Message) (*Message, error) {
	return l.use().callAndWait(ctx, m)
}

// Go sends a request and calls done exactly once, with the reply or with an error. The callback must release the reply
// and must not block, and it may run before Go returns. A timeout of 0 means no timeout.
func (l *Link) Go(m *Message, timeout time.Duration, done func(*Message, error)) {
	l.use().startCall(m, timeout, done)
}

// use returns the session to send on. If that session is not open, it prompts a lazy link to connect.
func (l *Link) use() *Session {
	s := l.session.Load()
	if l.m.cfg.Lazy && !s.isOpen() {
		wake(l.needed)
	}
	return s
}

// wake signals a channel of capacity one without blocking. It does nothing if a signal is already pending.
func wake(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Session returns the current session. Between connection attempts, it returns the previous, closed session.
func (l *Link) Session() *Session { return l.session.Load() }

// Peer returns the peer that the link connects to.
func (l *Link) Peer() Peer { return l.to }

// Up reports whether a session is open.
func (l *Link) Up() bool { return l.session.Load().isOpen() }

// Wake cuts short the delay between connection attempts. It is called when the osdmap shows that the peer is up.
func (l *Link) Wake() { wake(l.dialNow) }

// Reset closes the current session and drops its queued messages. The link reconnects immediately.
func (l *Link) Reset(cause error) {
	l.session.Load().end(cause)
	l.Wake()
}

// Close closes the link permanently. A later call to Messenger.Link for the same peer creates a new one.
func (l *Link) Close() {
	l.m.removeLink(l)
	l.stop()
}

func (l *Link) stop() {
	l.closeOnce.Do(func() { close(l.closed) })
	l.session.Load().end(ErrClosed)
}

// Closed reports whether the link was closed.
func (l *Link) Closed() bool {
	select {
	case <-l.closed:
		return true
	default:
		return false
	}
}

// run opens one session after another until the link is closed.
func (l *Link) run() {
	pause := redial{limits: l.m.limits}
	for {
		if l.runSession(l.session.Load()) {
			pause.reset()
		}
		if !pause.wait(l.closed, l.dialNow) || !l.prepareSession() || !l.waitUntilNeeded() {
			return
		}
	}
}

// waitUntilNeeded waits until a lazy link has a message to send. It returns false if the link was closed
// first.
func (l *Link) waitUntilNeeded() bool {
	if !l.m.cfg.Lazy {
		return true
	}
	select {
	case <-l.needed:
		return true
	case <-l.closed:
		next := l.session.Load()
		next.end(ErrClosed)
		next.finish(false)
		return false
	}
}

// runSession dials the peer and reads from the session until it closes. It reports whether the session was ever open.
func (l *Link) runSession(s *Session) (opened bool) {
	if err := l.connect(s); err != nil {
		s.end(err)
		s.finish(false)
		if !l.Closed() {
			l.notify(Unreachable, nil, err)
		}
		return false
	}
	select {
	case <-l.needed: // clear the dial request: the message that raised it is already queued on this session
	default:
	}
	l.notify(Up, s, nil)
	s.end(s.in.readAll())
	s.finish(true)
	l.notify(Reset, s, s.cause)
	return true
}

// connect dials the peer and opens the session.
func (l *Link) connect(s *Session) error {
	proof, err := l.m.ownProof(s.ctx, l.to.Entity)
	if err != nil {
		return err
	}
	conn, err := l.m.dial(s, l.to, l.class.String(), Dealer)
	if err != nil {
		return err
	}
	if err := s.attach(conn); err != nil {
		return err
	}
	if err := conn.Handshake(time.Now().Add(l.m.limits.Hello)); err != nil {
		return err
	}
	return s.openDialled(l.to, proof)
}

// prepareSession creates the next session before dialling, so that messages can be queued on it. It returns false if
// the link was closed.
func (l *Link) prepareSession() bool {
	next := l.m.newSession(l, l.class)
	l.session.Store(next)
	if l.Closed() { // a concurrent Close may have seen only the previous session, leaving the new one open
		next.end(ErrClosed)
		next.finish(false)
		return false
	}
	return true
}

func (l *Link) notify(kind EventKind, s *Session, cause error) {
	l.m.notify(PeerEvent{Kind: kind, Peer: l.to, Endpoint: l.class.String(), Session: s, Link: l, Cause: cause})
}
