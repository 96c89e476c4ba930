package messenger

import (
	"errors"
	"log/slog"
	"net"
	"sync/atomic"
	"syscall"
	"time"

	"zeph/pkg/wire"
)

// acceptor accepts connections on one endpoint. Each handshake runs on its own goroutine, so that a hung peer cannot
// delay the others.
type acceptor struct {
	m         *Messenger
	endpoint  string
	listener  Listener
	serve     func(*stranger)
	strangers *strangers
}

// acceptPause is the delay before retrying a failed Accept. The usual cause is running out of file descriptors.
const acceptPause = 20 * time.Millisecond

// run accepts connections until the listener is closed.
func (a *acceptor) run() {
	failing := false // the last Accept failed, and a warning was logged
	for {
		conn, err := a.listener.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil:
			if !failing {
				a.m.logger.Warn("cannot accept a connection"+advice(err), "endpoint", a.endpoint, "err", err)
			}
			failing = true
			a.strangers.dropOne()
			if !a.m.sleep(acceptPause) {
				return
			}
		default:
			failing = false
			st := a.strangers.add(conn)
			a.m.spawn(func() { a.handshake(st) })
		}
	}
}

// handshake waits for the peer's first byte, does the ZMTP handshake, and serves the connection.
func (a *acceptor) handshake(st *stranger) {
	defer st.close()
	err := st.awaitFirstByte()
	if err == nil {
		err = st.conn.Handshake(time.Now().Add(maxHelloTimes * a.m.limits.Hello))
	}
	if err != nil {
		a.m.countRefused(a.endpoint, st.conn, err)
		return
	}
	a.serve(st)
}

// advice returns a hint on how to fix an Accept error, or "" if there is none.
func advice(err error) string {
	if errors.Is(err, syscall.EMFILE) {
		return ": the process has too many open files, raise its limit (ulimit -n, LimitNOFILE= of systemd, --ulimit nofile= of docker)"
	}
	return ""
}

// countRefused counts and logs a connection that failed to become a session. A client beyond Limits.Clients is logged
// at warning level. So is a peer that has no authentication key.
func (m *Messenger) countRefused(endpoint string, c Conn, err error) {
	m.stats.refused.Add(1)
	if m.warnOfMisuse(endpoint, c, err) {
		return
	}
	level, refusal := slog.LevelDebug, (*wire.Error)(nil)
	isNotable := errors.As(err, &refusal) && (refusal.Keys || refusal.Code == wire.Busy)
	if isNotable && !errors.Is(err, errOwnTicket) && isWarningDue(&m.warned) {
		level = slog.LevelWarn
	}
	m.logger.Log(m.ctx, level, "connection refused", "endpoint", endpoint, "peer", c.Remote(), "err", err)
}

// misuse is a transport's error about a peer that has set up its socket wrongly.
type misuse interface {
	error
	Advice() string
}

// warnOfMisuse logs a warning if err shows that the peer uses ZeroMQ wrongly, and reports whether it did. ZeroMQ
// libraries reconnect silently, so the author of such a client sees only a hang.
func (m *Messenger) warnOfMisuse(endpoint string, c Conn, err error) bool {
	var next string
	if cause, ok := errors.AsType[misuse](err); ok {
		next = cause.Advice()
	} else if errors.Is(err, errMultipart) {
		next = "send each message as one frame, without a delimiter"
	}
	if next == "" || !isWarningDue(&m.misused) {
		return false
	}
	m.logger.Warn("closed the connection of an incompatible peer, which must "+next,
		"endpoint", endpoint, "peer", c.Remote(), "err", err)
	return true
}

// warningInterval is the minimum time between two warnings about rejected peers.
const warningInterval = 10 * time.Second

// isWarningDue rate-limits warnings about rejected peers. It returns true at most once per warningInterval.
func isWarningDue(warned *atomic.Int64) bool {
	now, last := time.Now().UnixNano(), warned.Load()
	return now-last >= int64(warningInterval) && warned.CompareAndSwap(last, now)
}

// serveSessions returns the function that serves each inbound session of traffic class c.
func (m *Messenger) serveSessions(c wire.Class) func(*stranger) {
	return func(st *stranger) {
		s := m.newSession(nil, c)
		if s.attach(st.conn) != nil {
			return
		}
		err := s.openAccepted(func(t *terms) error { return m.registerInbound(s, t, st) })
		if err != nil {
			s.end(err)
			s.finish(false)
			m.countRefused(c.String(), st.conn, err)
		} else {
			m.notify(PeerEvent{Kind: Up, Peer: s.peer, Endpoint: c.String(), Session: s})
			s.end(s.in.readAll())
			s.finish(true)
			m.warnOfMisuse(c.String(), st.conn, s.cause)
			m.notify(PeerEvent{Kind: Reset, Peer: s.peer, Endpoint: c.String(), Session: s, Cause: s.cause})
		}
		m.removeInbound(s)
	}
}

// registerInbound makes s the current session for its peer and class. If there was an earlier session, it closes that
// session and waits until the session's last message and event have been delivered. It fails if the connection was
// already dropped for being too slow to send its hello, or if an unauthenticated session would replace an authenticated
// one.
func (m *Messenger) registerInbound(s *Session, t *terms, st *stranger) error {
	if !st.promote() {
		return errLateHello
	}
	if m.limits.Clients > 0 && t.peer.Entity.Kind() == wire.Client {
		if err := m.clients.admit(s, m.limits.Clients); err != nil {
			return err
		}
	}
	old, err := m.inbound.put(s, t.peer, t.who)
	if old != nil {
		old.endWithReason(wire.Replaced.Errorf("by a newer session of %v", t.peer))
		<-old.finished
	}
	return err
}

// removeInbound removes a session that has closed.
func (m *Messenger) removeInbound(s *Session) {
	m.inbound.remove(s)
	m.clients.remove(s)
	close(s.finished)
}

var errLateHello = errors.New("the hello arrived too late")
