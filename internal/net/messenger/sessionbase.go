package messenger

import (
	"context"
	"errors"
	"sync"
	"time"

	"zeph/internal/net/auth"
	"zeph/pkg/wire"
)

// sessionBase is what all parts of a session share: the connection, the identities of its two ends, and whether it is
// open. Each part embeds it.
type sessionBase struct {
	m       *Messenger
	class   wire.Class
	limits  *ClassLimits
	dialled bool // this side dialled

	// These fields are set before the session is open, and do not change after that.
	conn   Conn
	peer   Peer
	sender sender
	// channel encrypts and decrypts the session's messages, or is nil if they are not encrypted. channel.Out is guarded
	// by mu, and channel.In is used only by the reading goroutine.
	channel *auth.Channel
	sliced  bool // the session is encrypted, and both sides support wire.Sliced

	ctx    context.Context // cancelled when the session closes
	cancel context.CancelFunc

	// mu guards the fields below, and the session's calls, outbox and writer. They share one lock because every request
	// passes through all three.
	mu    sync.Mutex
	state state
	cause error // why the session closed
}

type state uint8

const (
	connecting state = iota
	open
	ended
)

// end closes the session. The session's reading goroutine then calls finish, so the Reset event is delivered after the
// last message.
func (s *sessionBase) end(cause error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.endLocked(cause)
}

func (s *sessionBase) endLocked(cause error) {
	if s.state == ended {
		return
	}
	if cause == nil { // a closed session always has a cause
		cause = ErrReset
	}
	s.state, s.cause = ended, cause
	s.cancel()
	if s.conn != nil {
		s.conn.Close()
	}
}

// endedError returns the error to report for a send on a closed session. mu is held.
func (s *sessionBase) endedError() error {
	if s.m.isClosing() || errors.Is(s.cause, ErrClosed) {
		return ErrClosed
	}
	return withCause(ErrDown, s.cause)
}

func (s *sessionBase) isOpen() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state == open
}

// log passes a session's message to the wire log and to the tap. The body argument is the plaintext body.
func (s *sessionBase) log(d direction, h *wire.Header, body []byte) {
	if s.m.isWatched() {
		s.m.watch(d, s.peer, s.class.String(), h, body)
	}
}

// sender holds the header fields that are the same in every message that a session sends.
type sender struct {
	mode    wire.Mode
	kind    wire.Kind
	session wire.SessionID
	gid     wire.GID
	entity  wire.Entity
	ticket  wire.CapsDigest // digest of the ticket that this side presented; zero if none
}

// fillHeader fills in the header fields that are common to all message types.
func (o *sender) fillHeader(h *wire.Header, counter uint64, at time.Time, body, bulk int) {
	h.Mode, h.Kind, h.Session, h.GID, h.Entity, h.Caps = o.mode, o.kind, o.session, o.gid, o.entity, o.ticket
	h.Counter, h.Clock = counter, uint64(at.UnixMilli())
	h.Payload, h.Body = uint32(body+bulk), uint32(body)
}
