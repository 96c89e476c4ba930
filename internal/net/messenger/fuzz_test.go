package messenger

import (
	"context"
	"errors"
	"io"
	"net"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/test/testenv"
	"zeph/pkg/wire"
)

// noTransport is a transport that cannot connect or listen.
type noTransport struct{}

func (noTransport) Name() string                             { return "nowhere" }
func (noTransport) Listen(string, Pattern) (Listener, error) { return nil, errors.ErrUnsupported }
func (noTransport) Dial(context.Context, string, Pattern) (Conn, error) {
	return nil, errors.ErrUnsupported
}

// scriptedConn is a connection whose peer sends the given bytes, a few at a time, and then closes. It accepts
// everything that is written to it.
type scriptedConn struct {
	input      []byte
	atOnce     int
	longest    int // size of the largest buffer passed to Read
	written    atomic.Int64
	closed     atomic.Bool
	beforeRead func() // called before each Read
}

func (c *scriptedConn) Read(p []byte) (int, error) {
	c.beforeRead()
	c.longest = max(c.longest, len(p))
	switch {
	case c.closed.Load():
		return 0, net.ErrClosed
	case len(c.input) == 0:
		return 0, io.EOF
	}
	n := copy(p, c.input[:min(len(c.input), c.atOnce)])
	c.input = c.input[n:]
	return n, nil
}

func (c *scriptedConn) Writev(bufs [][]byte, _ bool) (n int, err error) {
	if c.closed.Load() {
		return 0, net.ErrClosed
	}
	for _, b := range bufs {
		n += len(b)
	}
	c.written.Add(int64(n))
	return n, nil
}

func (c *scriptedConn) Close() error {
	c.closed.Store(true)
	return nil
}

func (*scriptedConn) Handshake(time.Time) error { return nil }
func (*scriptedConn) Local() string             { return "here" }
func (*scriptedConn) Remote() string            { return "there" }

// The two peers and the session id that the fuzz tests use.
var (
	fuzzSelf    = Peer{Entity: wire.Entity{'o', 's', 'd', '.', '1'}, GID: 7}
	fuzzPeer    = Peer{Entity: wire.Entity{'c', 'l', 'i', 'e', 'n', 't', '.', 'x'}, GID: 9}
	fuzzSession = wire.SessionID{1, 2, 3}
)

const (
	fuzzLongest = 64 * kib
	fuzzReceive = 256 * kib
)

// fuzzMessenger returns a messenger that replies to all requests. No peer can connect to it.
func fuzzMessenger(f *testing.F) *Messenger {
	var l Limits
	for c := range wire.NumClasses {
		l.Class[c] = ClassLimits{Message: fuzzLongest, Window: fuzzReceive, Receive: fuzzReceive}
	}
	m, err := New(Config{
		Entity: fuzzSelf.Entity, GID: fuzzSelf.GID, Transport: noTransport{}, Limits: l, Poison: true,
		Handler: func(m *Message) {
			if m.Request != 0 && m.Session() != nil {
				m.Retain()
				_ = m.Reply(&Message{Body: m.Body, Bulk: m.Bulk, Free: m.Release})
			}
			m.Release()
		},
	})
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { _ = m.Close(context.Background()) })
	return m
}

// roles lists one function for each role in which a messenger can read a connection. Each role expects a different kind
// of peer.
var roles = []func(*testing.T, *Messenger, *scriptedConn){
	sessionReads, linkReads, strangerReads, diallerReads, publisherReads, pullerReads, subscriptionReads,
}

// FuzzFrames sends arbitrary bytes after the handshake. Nothing may panic or wait forever, and at the end no memory is
// held. The messenger stays within its limits, and does not reply with much more than it received.
func FuzzFrames(f *testing.F) {
	m := fuzzMessenger(f)
	for role := range roles {
		for _, seed := range fuzzSeeds() {
			f.Add(uint8(role), uint16(0), seed)
			if len(seed) < 2*kib {
				f.Add(uint8(role), uint16(6), seed) // 7 bytes at a time
			}
		}
	}
	f.Fuzz(func(t *testing.T, role uint8, atOnce uint16, input []byte) {
		c := &scriptedConn{input: input, atOnce: 1 + int(atOnce), beforeRead: func() { withinBudget(t, m, fuzzReceive) }}
		if atOnce == 0 {
			c.atOnce = len(input)
		}
		roles[int(role)%len(roles)](t, m, c)
		if c.longest > maxReadBuffer+fuzzLongest {
			t.Errorf("one Read asked for %d bytes", c.longest)
		}
		if written := c.written.Load(); written > int64(8*len(input)+8*kib) {
			t.Errorf("%d received bytes were answered with %d", len(input), written)
		}
		waitUntilEmpty(t, m)
	})
}

// withinBudget checks that no part of any traffic class's memory budget holds more than the given number of bytes.
func withinBudget(t *testing.T, m *Messenger, most int64) {
	for c := range wire.NumClasses {
		for _, b := range m.budget.parts[c] {
			if used := b.used.Load(); used < 0 || used > most {
				t.Errorf("%d bytes of class %v are held, at most %d may be", used, c, most)
			}
		}
	}
}

// waitUntilEmpty waits until the messenger has no bytes held or queued. It polls because a session's writer goroutine
// releases its batch asynchronously.
func waitUntilEmpty(t *testing.T, m *Messenger) {
	left := func() (n int64) {
		for c := range wire.NumClasses {
			n |= m.budget.held(c) | m.queued[c].Load()
		}
		return n
	}
	for end := time.Now().Add(testenv.Patience); left() != 0; runtime.Gosched() {
		if time.Now().After(end) {
			t.Fatal("something is still held or queued")
		}
	}
}

// openForFuzz opens a session over a connection without exchanging hellos.
func openForFuzz(t *testing.T, s *Session, c Conn) {
	if err := s.attach(c); err != nil {
		t.Fatal(err)
	}
	if err := s.open(terms{peer: fuzzPeer, id: fuzzSession, longest: fuzzLongest, window: fuzzReceive, replies: fuzzReceive}); err != nil {
		t.Fatal(err)
	}
}

// sessionReads reads from c as the accepting side of an open session.
func sessionReads(t *testing.T, m *Messenger, c *scriptedConn) {
	s := m.newSession(nil, wire.Data)
	openForFuzz(t, s, c)
	m.inbound.put(s, fuzzPeer, nil)
	s.end(s.in.readAll())
	s.finish(true)
	m.removeInbound(s)
}

// linkReads reads from c as the dialling side of a session, with two calls in flight.
func linkReads(t *testing.T, m *Messenger, c *scriptedConn) {
	s := m.newLink(fuzzPeer, wire.Data).Session()
	openForFuzz(t, s, c)
	var ended atomic.Int32
	for range 2 {
		s.startCall(&Message{Header: wire.Header{Type: wire.TypeEcho}}, 0, func(a *Message, err error) {
			ended.Add(1)
			if err == nil {
				a.Release()
			}
		})
	}
	c.written.Store(0)
	s.end(s.in.readAll())
	s.finish(true)
	if n := ended.Load(); n != 2 {
		t.Errorf("2 calls ended %d times", n)
	}
}

func fuzzStranger(m *Messenger, c *scriptedConn) *stranger { return newStrangers(m.limits).add(c) }

// strangerReads reads from c as the accepting side of a new connection, which expects a hello.
func strangerReads(_ *testing.T, m *Messenger, c *scriptedConn) {
	st := fuzzStranger(m, c)
	defer st.close()
	m.serveSessions(wire.Data)(st)
}

// diallerReads reads from c as the dialling side of a new connection, which expects a welcome.
func diallerReads(t *testing.T, m *Messenger, c *scriptedConn) {
	s := m.newLink(fuzzPeer, wire.Data).Session()
	if err := s.attach(c); err != nil {
		t.Fatal(err)
	}
	err := s.openDialled(fuzzPeer, nil)
	c.written.Store(0)
	if err == nil {
		err = s.in.readAll()
	}
	s.end(err)
	s.finish(false)
}

// publisherReads reads from c as a publisher whose only subscriber is at the other end.
func publisherReads(_ *testing.T, m *Messenger, c *scriptedConn) {
	st := fuzzStranger(m, c)
	defer st.close()
	m.publisher.serve(st)
}

// pullerReads reads as the receiver of reports, which come from the peer of an open session.
func pullerReads(t *testing.T, m *Messenger, c *scriptedConn) {
	s := m.newSession(nil, wire.Control)
	openForFuzz(t, s, &scriptedConn{beforeRead: func() {}})
	s.sender.session = fuzzSession
	m.inbound.put(s, fuzzPeer, nil)
	st := fuzzStranger(m, c)
	defer st.close()
	m.servePusher(st)
	s.end(io.EOF)
	s.finish(true)
	m.removeInbound(s)
}

// subscriptionReads reads from c as a subscriber, which expects hints.
func subscriptionReads(_ *testing.T, m *Messenger, c *scriptedConn) {
	s := &Subscription{m: m, to: Peer{Entity: fuzzPeer.Entity}}
	s.attach(c)
	_ = s.read()
}

// fuzzSeeds returns the seed corpus: sequences of frames, most of which are valid for one entry of roles. The remaining
// sequences are invalid for every role.
func fuzzSeeds() [][]byte {
	header := func(t wire.Type, counter uint64) wire.Header {
		return wire.Header{Type: t, Kind: wire.Client, Session: fuzzSession, GID: fuzzPeer.GID, Entity: fuzzPeer.Entity, Counter: counter}
	}
	frame := func(h wire.Header, body, bulk []byte) []byte {
		h.Payload, h.Body = uint32(len(body)+len(bulk)), uint32(len(body))
		b := appendFrameHeader(nil, 0, wire.HeaderSize+len(body)+len(bulk))
		return append(append(h.Append(b), body...), bulk...)
	}
	command := func(name, data string) []byte {
		b := appendFrameHeader(nil, flagCommand, 1+len(name)+len(data))
		return append(append(append(b, byte(len(name))), name...), data...)
	}
	with := func(h wire.Header, change func(*wire.Header)) wire.Header {
		change(&h)
		return h
	}
	echo := wire.AppendBody(nil, &wire.Echo{Text: "hello"})
	hello := with(header(wire.TypeHello, 1), func(h *wire.Header) { h.Session, h.Request = wire.SessionID{}, 1 })
	welcome := with(header(wire.TypeHello, 1), func(h *wire.Header) { h.Flags, h.Request = wire.Reply, 1 })
	ask := func(counter uint64) wire.Header {
		return with(header(wire.TypeEcho, counter), func(h *wire.Header) { h.Request = counter })
	}
	answer := func(counter, request uint64, f wire.Flags) wire.Header {
		return with(header(wire.TypeEcho, counter), func(h *wire.Header) { h.Flags, h.Request = wire.Reply|f, request|ownIDBit })
	}
	hint := with(header(wire.TypeNote, 3), func(h *wire.Header) { h.Mode, h.Session = wire.Published, wire.PublisherSession(h.GID) })
	note := wire.AppendBody(nil, &wire.Note{Text: "note"})
	failure := wire.AppendBody(nil, wire.Busy.Errorf("later"))

	messages := [][]byte{
		frame(ask(2), echo, nil),
		frame(ask(3), echo, make([]byte, 300)),
		frame(ask(4), echo, make([]byte, 40*kib)),
		frame(header(wire.TypeNote, 5), note, nil),
		frame(header(wire.TypeCredit, 6), wire.AppendBody(nil, &wire.Credit{Done: 100}), nil),
		frame(answer(7, 1, 0), echo, make([]byte, 20*kib)),
		frame(answer(8, 2, wire.Failed), failure, nil),
		frame(ask(2), echo, nil), // reuses an earlier message counter
	}
	return append(messages,
		nil,
		slices.Concat(messages...),
		slices.Concat(command("PING", "\x00\x0actx"), messages[0], command("PONG", ""), messages[1]),
		frame(hello, wire.AppendBody(nil, &wire.Hello{Class: wire.Data, Max: 1 << 20, Window: 1 << 20}), nil),
		frame(welcome, wire.AppendBody(nil, &wire.Welcome{Session: fuzzSession, Max: 1 << 20, Window: 1 << 20, Replies: 1}), nil),
		frame(hint, note, nil),
		frame(with(hint, func(h *wire.Header) { h.Counter = 1 }), note, nil),
		frame(with(ask(2), func(h *wire.Header) { h.Type = 999 }), echo, nil),
		frame(with(ask(2), func(h *wire.Header) { h.Flags = 1 << 9 }), echo, nil),
		frame(with(ask(2), func(h *wire.Header) { h.Flags = wire.Reply | wire.Failed; h.Request = 0 }), failure, nil),
		frame(with(ask(2), func(h *wire.Header) { h.Flags = wire.MustUnderstand; h.Type = wire.TypeHello }), nil, nil),
		append(appendFrameHeader(nil, 0, 0), 1, 'Z'),
		appendFrameHeader(nil, 0, 1<<40),
		messages[2][:20*kib],
		[]byte{0, 9, 1, 'Z', 'E', 'P', 'H', 1, 3, 5, 0},
		slices.Concat(command("SUBSCRIBE", "ZEPH"), command("CANCEL", "ZEPH"), command("PING", "\x00\x00")),
		command("XYZZY", ""),
	)
}
