package messenger

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"syscall"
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

	isBetweenOSDs bool // an OSD has hundreds of such links, so they are careful with the CPU

	session   atomic.Pointer[Session] // the current session, or the last one
	dialNow   chan struct{}           // signaled when the link should dial without delay
	needed    chan struct{}           // signaled when a message was sent while no session was open
	closed    chan struct{}
	closeOnce sync.Once

	created    time.Time
	hasDialled bool        // used only by run
	hasOpened  bool        // used only by run
	isPending  atomic.Bool // see IsOpening
}

func (m *Messenger) newLink(to Peer, c wire.Class) *Link {
	l := &Link{m: m, to: to, class: c, dialNow: make(chan struct{}, 1), needed: make(chan struct{}, 1), closed: make(chan struct{})}
	l.created = time.Now()
	l.isBetweenOSDs = m.cfg.Entity.Kind() == wire.OSD && to.Entity.Kind() == wire.OSD
	l.isPending.Store(l.isBetweenOSDs)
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
	if (l.m.cfg.Lazy || l.isBetweenOSDs) && !s.isOpen() {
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

// IsOpening reports whether the first session between two OSDs is taking a while, for a reason that does not suggest a
// failed peer: this side is waiting for its ticket or its other handshakes, or the peer is working on the handshake or
// has replied that it is busy.
func (l *Link) IsOpening() bool {
	if !l.isPending.Load() {
		return false
	}
	age := time.Since(l.created)
	return age > dialPeriod && age < maxOpening
}

// maxOpening limits IsOpening, so that an OSD that never gets a ticket or a welcome reports its peers in the end.
const maxOpening = time.Minute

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
		err := l.runSession(l.session.Load())
		if err == nil {
			pause.reset()
		}
		pause.isPeerBusy = l.isBetweenOSDs && errors.Is(err, wire.Busy)
		if !pause.wait(l.closed, l.dialNow) || !l.prepareSession() {
			return
		}
		// An OSD that refuses connections has usually exited, and its next incarnation gets a new link.
		isGone := l.isBetweenOSDs && errors.Is(err, syscall.ECONNREFUSED)
		if (l.m.cfg.Lazy || isGone) && !l.waitUntilNeeded() {
			return
		}
	}
}

// waitUntilNeeded waits until the link has a message to send. It returns false if the link was closed first.
func (l *Link) waitUntilNeeded() bool {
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

// runSession dials the peer and reads from the session until it closes. It fails if the session never opened.
func (l *Link) runSession(s *Session) error {
	if err := l.connect(s); err != nil {
		s.end(err)
		s.finish(false)
		if !l.Closed() {
			l.notify(Unreachable, nil, err)
		}
		return err
	}
	select {
	case <-l.needed: // clear the dial request: the message that raised it is already queued on this session
	default:
	}
	l.notify(Up, s, nil)
	s.end(s.in.readAll())
	s.finish(true)
	l.notify(Reset, s, s.cause)
	return nil
}

// connect dials the peer and opens the session.
func (l *Link) connect(s *Session) error {
	proof, err := l.m.ownProof(s.ctx, l.to.Entity)
	if err != nil {
		return err
	}
	wasQueued := false
	if l.isBetweenOSDs && !l.hasDialled { // later attempts are paced by their backoff
		if wasQueued, err = l.m.dials.begin(s.ctx, l.class); err != nil {
			return err
		}
		defer l.m.dials.end()
		l.hasDialled = true
	}
	l.isPending.Store(wasQueued) // among many handshakes, a slow start of this one says little about the peer
	if err := l.reach(s); err != nil {
		l.isPending.Store(false)
		return err
	}
	isFirst := l.isBetweenOSDs && !l.hasOpened
	l.isPending.Store(isFirst)
	err = s.openDialled(l.to, proof)
	l.isPending.Store(isFirst && errors.Is(err, wire.Busy))
	l.hasOpened = l.hasOpened || err == nil
	return err
}

// reach dials the peer and does the ZMTP handshake, which shows that its process is running.
func (l *Link) reach(s *Session) error {
	conn, err := l.m.dial(s, l.to, l.class.String(), Dealer)
	if err != nil {
		return err
	}
	if err := s.attach(conn); err != nil {
		return err
	}
	return conn.Handshake(time.Now().Add(l.m.limits.Hello))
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
