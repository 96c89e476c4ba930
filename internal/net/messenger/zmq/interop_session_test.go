package zmq_test

import (
	"crypto/rand"
	"fmt"

	"zeph/pkg/wire"
)

// wireSession is one end of a session. It was written from docs/reference/wire.md, and does not use package messenger.
type wireSession struct {
	entity wire.Entity
	gid    wire.GID
	peer   wire.Header // holds the peer's identity fields

	id                   wire.SessionID
	counter, lastCounter uint64
	sent, done           uint64 // bytes sent, and how many of them the peer has consumed
	window               uint64 // the peer's flow-control window, in bytes
	ownWindow            uint64 // this side's flow-control window, in bytes
	received, reported   uint64
	queue                []wireMessage
}

type wireMessage struct {
	header wire.Header
	body   []byte
	bulk   []byte
}

func (u *wireMessage) size() uint64 { return uint64(wire.HeaderSize + len(u.body) + len(u.bulk)) }

// limitsOf returns the maximum message size and the window of foreign peers for a class.
func limitsOf(c wire.Class) (longest uint32, window uint64) {
	if c == wire.Control {
		return 1 << 20, 4 << 20
	}
	return 16<<20 + 64<<10, 32 << 20
}

// hello returns the first frame of the dialling side.
func (s *wireSession) hello(c wire.Class) []byte {
	longest, window := limitsOf(c)
	s.ownWindow = window
	body := wire.Hello{Class: c, Max: longest, Window: window, Software: "foreign peer"}
	return s.encode(wireMessage{wire.Header{Type: wire.TypeHello, Request: 1}, wire.AppendBody(nil, &body), nil})
}

// welcomed processes the peer's welcome, which is the reply to our hello.
func (s *wireSession) welcomed(frame []byte) error {
	h, body, _, err := open(frame)
	if err != nil {
		return err
	}
	var w wire.Welcome
	if h.Type != wire.TypeHello || h.Flags != wire.Reply || h.Request != 1 || h.Counter != 1 {
		return fmt.Errorf("expected a welcome, received %+v %q", h, body)
	}
	if err := wire.ParseBody(body, &w, true); err != nil {
		return err
	}
	if w.Session.IsZero() || w.Session != h.Session {
		return fmt.Errorf("welcome to %v and %v", w.Session, h.Session)
	}
	s.open(h, w.Session, w.Window)
	return nil
}

// welcome handles a hello and returns the reply.
func (s *wireSession) welcome(frame []byte, c wire.Class) ([]byte, error) {
	h, body, _, err := open(frame)
	if err != nil {
		return nil, err
	}
	var hello wire.Hello
	if err := wire.ParseBody(body, &hello, true); err != nil {
		return nil, err
	}
	if h.Type != wire.TypeHello || h.Flags != 0 || h.Request == 0 || h.Counter != 1 || !h.Session.IsZero() || hello.Class != c {
		return nil, fmt.Errorf("expected a hello for class %v, received %+v %+v", c, h, hello)
	}
	var id wire.SessionID
	rand.Read(id[:]) // crypto/rand.Read never fails
	s.open(h, id, hello.Window)
	longest, window := limitsOf(c)
	s.ownWindow = window
	answer := wire.Welcome{Session: id, Max: longest, Window: window, Replies: window}
	return s.encode(wireMessage{wire.Header{Type: wire.TypeHello, Flags: wire.Reply, Request: h.Request}, wire.AppendBody(nil, &answer), nil}), nil
}

func (s *wireSession) open(h wire.Header, id wire.SessionID, window uint64) {
	s.peer, s.id, s.window, s.lastCounter = h, id, window, 1
}

func (s *wireSession) queueMessage(h wire.Header, body any, bulk []byte) {
	s.queue = append(s.queue, wireMessage{h, wire.AppendBody(nil, body), bulk})
}

// outgoing returns the queued frames that the peer's flow-control credit allows to be sent.
func (s *wireSession) outgoing() (frames [][]byte) {
	for len(s.queue) > 0 {
		u := s.queue[0]
		if under := s.sent - s.done; under > 0 && under+u.size() > s.window {
			break
		}
		s.queue = s.queue[1:]
		s.sent += u.size()
		frames = append(frames, s.encode(u))
	}
	if s.received-s.reported >= s.ownWindow/4 {
		s.reported = s.received
		credit := wire.Credit{Done: s.reported}
		frames = append(frames, s.encode(wireMessage{wire.Header{Type: wire.TypeCredit}, wire.AppendBody(nil, &credit), nil}))
	}
	return frames
}

// take validates a received frame and returns its header, body and bulk payload. ok is false if the frame was a Credit.
func (s *wireSession) take(frame []byte) (h wire.Header, body, bulk []byte, ok bool, err error) {
	h, body, bulk, err = open(frame)
	switch {
	case err != nil:
		return
	case h.Session != s.id || h.Entity != s.peer.Entity || h.GID != s.peer.GID || h.Kind != s.peer.Kind:
		return h, nil, nil, false, fmt.Errorf("message of another session or sender: %+v", h)
	case h.Counter <= s.lastCounter || h.Mode != wire.None:
		return h, nil, nil, false, fmt.Errorf("counter %d after %d, mode %d", h.Counter, s.lastCounter, h.Mode)
	}
	s.lastCounter = h.Counter
	if h.Type != wire.TypeCredit {
		s.received += uint64(len(frame))
		return h, body, bulk, true, nil
	}
	var c wire.Credit
	err = wire.ParseBody(body, &c, true)
	if err == nil && (c.Done < s.done || c.Done > s.sent) {
		err = fmt.Errorf("credit for %d bytes of %d", c.Done, s.sent)
	}
	s.done = c.Done
	return h, nil, nil, false, err
}

func (s *wireSession) encode(u wireMessage) []byte {
	s.counter++
	u.header.Session = s.id
	return s.encodeWithCounter(u, s.counter)
}

// encodeWithCounter returns the frame of a message with the given counter.
func (s *wireSession) encodeWithCounter(u wireMessage, counter uint64) []byte {
	h := &u.header
	h.Counter, h.Entity, h.Kind, h.GID = counter, s.entity, s.entity.Kind(), s.gid
	h.Payload, h.Body = uint32(len(u.body)+len(u.bulk)), uint32(len(u.body))
	return append(append(h.Append(nil), u.body...), u.bulk...)
}

// open returns the parts of a frame.
func open(frame []byte) (h wire.Header, body, bulk []byte, err error) {
	h, err = wire.ParseHeader(frame, len(frame))
	if err != nil {
		return h, nil, nil, err
	}
	body = frame[wire.HeaderSize:]
	return h, body[:h.Body], body[h.Body:], nil
}
