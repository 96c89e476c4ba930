package messenger

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"zeph/pkg/wire"
)

// Subscription receives a publisher's hints (best-effort notifications), and reconnects when the connection closes. The
// messenger's Handler receives the hints as messages without a Session. Hints published while the subscription is
// disconnected are lost, so the receiver must fetch the current state after each Up event on the Hints endpoint.
type Subscription struct {
	m       *Messenger
	peers   []Peer // candidate publishers, any of which can be used
	to      Peer   // the current or most recent publisher
	types   []wire.Type
	topics  []byte // pre-encoded subscription frames for the subscribed message types
	ctx     context.Context
	cancel  context.CancelFunc
	counter uint64 // counter of the last hint
	// closes the connection if the publisher sends nothing for too long; nil if there is no such timeout
	silenceTimer *time.Timer

	mu     sync.Mutex
	conn   Conn
	reader *frameReader
}

// hintSilence is how long a publisher may send nothing before the subscription switches to another one. A monitor
// repeats its last hint every second.
const hintSilence = 5 * time.Second

// Subscribe subscribes to a peer's hints of the given types.
func (m *Messenger) Subscribe(to Peer, types ...wire.Type) *Subscription {
	return m.SubscribeToAny([]Peer{to}, types...)
}

// SubscribeToAny subscribes to hints of the given types from one of several equivalent publishers. If the connection
// closes, or nothing arrives for hintSilence, the subscription fails over to the next publisher.
func (m *Messenger) SubscribeToAny(peers []Peer, types ...wire.Type) *Subscription {
	s := &Subscription{m: m, peers: peers, types: types}
	s.ctx, s.cancel = context.WithCancel(m.ctx)
	for _, t := range types {
		h := wire.Header{Mode: wire.Published, Type: t}
		topic := h.Append(nil)[:wire.TopicSize]
		s.topics = append(append(appendFrameHeader(s.topics, 0, 1+len(topic)), 1), topic...)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.closed {
		m.spawn(s.run)
	}
	return s
}

// Close cancels the subscription.
func (s *Subscription) Close() {
	s.cancel()
	s.end(ErrClosed)
}

func (s *Subscription) run() {
	pause := redial{limits: s.m.limits}
	for i := rand.IntN(len(s.peers)); ; i++ {
		s.to = s.peers[i%len(s.peers)]
		began := time.Now()
		err := s.receive()
		if time.Since(began) > s.m.limits.RedialMax {
			pause.reset()
		}
		s.m.logger.Debug("subscription ended", "peer", s.to, "err", err)
		if !pause.wait(s.ctx.Done(), nil) {
			return
		}
	}
}

// receive connects, subscribes, and delivers hints until the connection closes.
func (s *Subscription) receive() error {
	ctx, cancel := context.WithTimeout(s.ctx, s.m.limits.Hello)
	defer cancel()
	conn, err := s.m.dialEndpoint(ctx, s.to, Hints, Sub)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(s.ctx, func() { conn.Close() })()
	if err := conn.Handshake(time.Now().Add(s.m.limits.Hello)); err != nil {
		return err
	}
	if err := writeAll(conn, s.topics); err != nil {
		return err
	}
	s.attach(conn)
	s.m.watchdog.add(s)
	defer s.m.watchdog.remove(s)
	s.notify(Up, nil)
	if len(s.peers) > 1 {
		s.silenceTimer = time.AfterFunc(hintSilence, func() { conn.Close() })
		defer s.silenceTimer.Stop()
	}
	err = s.read()
	s.notify(Reset, err)
	return err
}

func (s *Subscription) attach(c Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.conn, s.reader, s.counter = c, &frameReader{conn: c}, 0
}

func (s *Subscription) read() error {
	for {
		fr, b, err := s.reader.next(wire.MaxHintFrame)
		if s.silenceTimer != nil {
			s.silenceTimer.Reset(hintSilence)
		}
		switch {
		case err != nil:
			return err
		case fr.command:
			err = s.reader.answerCommand(b)
		default:
			err = s.deliver(b)
		}
		if err != nil {
			return err
		}
	}
}

var errNotPublished = errors.New("message is not a hint of the publisher")

// deliver checks a received frame, and passes the hint to the handler.
func (s *Subscription) deliver(b []byte) error {
	h, err := wire.ParseHeader(b, len(b))
	switch {
	case err != nil:
		return err
	case h.Mode != wire.Published || h.Session != wire.PublisherSession(h.GID) || h.Request != 0 || h.Flags != 0,
		!s.to.Entity.IsZero() && h.Entity != s.to.Entity, s.to.GID != 0 && h.GID != s.to.GID, h.Kind != h.Entity.Kind():
		return errNotPublished
	case h.Counter <= s.counter:
		return wire.BadSession.Errorf("hint %d after %d", h.Counter, s.counter)
	}
	s.counter = h.Counter
	// Hints are not authenticated, so drop any message whose type was not subscribed to.
	if !slices.Contains(s.types, h.Type) || s.m.cfg.Handler == nil {
		return nil
	}
	s.m.cfg.Handler(s.m.messageOutsideSession(&h, b, nil, Hints))
	return nil
}

// allowedOutsideSession reports whether a message of type t may be sent as a report, which bypasses the session and is
// therefore not ordered relative to the session's messages.
func allowedOutsideSession(t wire.Type) bool {
	return t.Known() && t != wire.TypeHello && t != wire.TypeCredit
}

// messageOutsideSession builds a Message from a received hint or report, neither of which is subject to flow control.
// The argument s is the sender's session, or nil for a hint.
func (m *Messenger) messageOutsideSession(h *wire.Header, b []byte, s *Session, endpoint string) *Message {
	msg := messages.Get().(*Message)
	msg.Header, msg.session = *h, s
	dst := msg.memory(len(b))[:len(b)]
	copy(dst, b)
	front := wire.HeaderSize + int(h.Body)
	msg.Body, msg.Bulk = dst[wire.HeaderSize:front:front], dst[front:]
	msg.refs.Store(1)
	m.logOutsideSession(logReceived, msg.From(), endpoint, h, msg.Body)
	return msg
}

func (s *Subscription) notify(kind EventKind, cause error) {
	s.m.notify(PeerEvent{Kind: kind, Peer: s.to, Endpoint: Hints, Cause: cause})
}

// end closes the current connection.
func (s *Subscription) end(error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.conn != nil {
		s.conn.Close()
	}
}

func (s *Subscription) progress() (in, out progress) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return progress{s.reader.item.Load(), s.reader.moved.Load()}, progress{}
}
