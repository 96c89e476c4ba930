package zmq_test

import (
	"bufio"
	"context"
	"errors"
	"net"
	"sync"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/zmq"
	"zeph/pkg/wire"
)

// startFakeDaemon listens and runs the script with each connection. After that, the connection stays open
// until the peer closes it.
func startFakeDaemon(t *testing.T, script func(*rawClient)) (endpoint string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	t.Cleanup(all.Wait)
	t.Cleanup(func() { _ = l.Close() })
	all.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			raw := &rawClient{t: t, conn: conn.(*net.TCPConn), in: bufio.NewReader(conn), socket: "ROUTER", entity: wire.Entity{'o', 's', 'd', '.', '9'}, gid: 9}
			raw.setDeadline()
			all.Go(func() {
				defer raw.close()
				script(raw)
				_ = raw.readToEnd()
			})
		}
	})
	return "tcp://" + l.Addr().String()
}

// fakeDaemonClient is a client with a link to a fake daemon.
type fakeDaemonClient struct {
	m      *messenger.Messenger
	link   *messenger.Link
	events chan messenger.PeerEvent
}

func connectToFake(t *testing.T, endpoint string) *fakeDaemonClient {
	t.Helper()
	c := &fakeDaemonClient{events: make(chan messenger.PeerEvent, 1000)}
	var err error
	c.m, err = messenger.New(messenger.Config{
		Entity: entityNamed(t, "client.test"), GID: 5, FSID: clusterID, Transport: transportOf(t)(zmq.Settings{}), Poison: true,
		Handler: (*messenger.Message).Release,
		OnPeer:  func(e messenger.PeerEvent) { c.events <- e },
		Limits:  messenger.Limits{Hello: 200 * time.Millisecond, Stall: 300 * time.Millisecond, RedialMin: time.Second, RedialMax: time.Second},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.m.Close(context.Background()) })
	c.link = c.m.Link(messenger.Peer{Entity: entityNamed(t, "osd.9"), GID: 9, Addrs: map[string]string{"data": endpoint}}, wire.Data)
	return c
}

// ask makes a call that is expected to fail, and returns the error.
func (c *fakeDaemonClient) ask() error {
	ctx, cancel := context.WithTimeout(context.Background(), maxWait)
	defer cancel()
	m, err := c.link.Call(ctx, &messenger.Message{Header: wire.Header{Type: wire.TypeEcho}, Body: echoAsk("hello")})
	if err == nil {
		m.Release()
	}
	return err
}

// welcome builds a valid welcome message, applies change to it, and returns the encoded frame.
func (raw *rawClient) welcome(change func(*wire.Header, *wire.Welcome)) []byte {
	h := wire.Header{Type: wire.TypeHello, Flags: wire.Reply, Kind: wire.OSD, GID: raw.gid, Entity: raw.entity, Counter: 1, Request: 1, Session: wire.SessionID{1}}
	body := wire.Welcome{Session: h.Session, FSID: clusterID, Max: 1 << 20, Window: 1 << 20, Replies: 1 << 20}
	change(&h, &body)
	return wholeFrame(h, wire.AppendBody(nil, &body), nil)
}

// acceptHello does the handshake and reads the hello.
func (raw *rawClient) acceptHello() {
	_ = raw.write(zmtpGreeting(), raw.ready())
	_, _ = raw.in.Discard(64)
	_, _ = raw.readFrame()
	_, _ = raw.readMessage()
}

var badWelcomes = map[string]func(*wire.Header, *wire.Welcome){
	"of another daemon":  func(h *wire.Header, _ *wire.Welcome) { h.Entity[4] = '8' },
	"of another run":     func(h *wire.Header, _ *wire.Welcome) { h.GID++ },
	"of no run":          func(h *wire.Header, _ *wire.Welcome) { h.GID = 0 },
	"of another kind":    func(h *wire.Header, _ *wire.Welcome) { h.Kind = wire.Mon },
	"without a session":  func(h *wire.Header, b *wire.Welcome) { h.Session, b.Session = wire.SessionID{}, wire.SessionID{} },
	"to two sessions":    func(_ *wire.Header, b *wire.Welcome) { b.Session[5] = 1 },
	"to another cluster": func(_ *wire.Header, b *wire.Welcome) { b.FSID[0] = 1 },
	"with counter 2":     func(h *wire.Header, _ *wire.Welcome) { h.Counter = 2 },
	"to another request": func(h *wire.Header, _ *wire.Welcome) { h.Request = 2 },
	"that is no answer":  func(h *wire.Header, _ *wire.Welcome) { h.Flags = 0 },
	"that is an echo":    func(h *wire.Header, _ *wire.Welcome) { h.Type = wire.TypeEcho },
	"published":          func(h *wire.Header, _ *wire.Welcome) { h.Mode = wire.Published },
	"that grants none":   func(_ *wire.Header, b *wire.Welcome) { b.Window = 0 },
	"that takes none":    func(_ *wire.Header, b *wire.Welcome) { b.Max = 0 },
	"that is an error":   func(h *wire.Header, _ *wire.Welcome) { h.Flags |= wire.Failed },
	"4 KiB and more":     func(_ *wire.Header, b *wire.Welcome) { b.Software = string(make([]byte, 4096)) },
}

// A daemon that has the wrong identity or violates the protocol gets no session, and calls to it fail promptly.
func TestHostileDaemonBeforeSession(t *testing.T) {
	scripts := map[string]func(*rawClient){
		"silence":     func(*rawClient) {},
		"a greeting":  func(raw *rawClient) { _ = raw.write(zmtpGreeting()) },
		"a handshake": func(raw *rawClient) { raw.acceptHello() },
		"HTTP":        func(raw *rawClient) { _ = raw.write([]byte("HTTP/1.1 400 Bad Request\r\n\r\n")) },
		"half a answer": func(raw *rawClient) {
			raw.acceptHello()
			_ = raw.write(raw.welcome(func(*wire.Header, *wire.Welcome) {})[:100])
		},
		"a DEALER":   func(raw *rawClient) { raw.socket = "DEALER"; raw.acceptHello() },
		"2^62 bytes": func(raw *rawClient) { raw.acceptHello(); _ = raw.write(zmtpLength(0, 1<<62)) },
		"PINGs": func(raw *rawClient) {
			raw.acceptHello()
			for raw.write(zmtpCommandFrame("PING", []byte{0, 1})) == nil {
			}
		},
	}
	for name, change := range badWelcomes {
		scripts["a welcome "+name] = func(raw *rawClient) { raw.acceptHello(); _ = raw.write(raw.welcome(change)) }
	}
	s := startTarget(t, messenger.Limits{})
	s.whileServing(func() {
		t.Run("all", func(t *testing.T) {
			for name, script := range scripts {
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					c := connectToFake(t, startFakeDaemon(t, script))
					if err := c.ask(); !errors.Is(err, messenger.ErrDown) {
						t.Errorf("the call ended with %v", err)
					}
					if e := <-c.events; e.Kind != messenger.Unreachable {
						t.Errorf("%v: %v", e.Kind, e.Cause)
					}
				})
			}
		})
	})
}

// A daemon that breaks the protocol within a session loses that session, and the pending call fails.
func TestHostileDaemonInSession(t *testing.T) {
	t.Parallel()
	answer := func(raw *rawClient) wire.Header {
		h := raw.next(wire.TypeEcho)
		h.Flags, h.Request = wire.Reply, raw.request
		return h
	}
	s := startTarget(t, messenger.Limits{})
	for name, invalid := range map[string]func(*rawClient) []byte{
		"half an answer":                   func(raw *rawClient) []byte { return halfFrame(answer(raw), 100<<10, 50<<10) },
		"half an answer without a request": func(raw *rawClient) []byte { h := answer(raw); h.Request = 1; return halfFrame(h, 1<<20, 50<<10) },
		"2^62 bytes":                       func(*rawClient) []byte { return zmtpLength(0, 1<<62) },
		"a frame too long":                 func(raw *rawClient) []byte { return halfFrame(answer(raw), 17<<20, 0) },
		"another session":                  func(raw *rawClient) []byte { h := answer(raw); h.Session[1]++; return wholeFrame(h, echoAsk("x"), nil) },
		"another sender":                   func(raw *rawClient) []byte { h := answer(raw); h.GID++; return wholeFrame(h, echoAsk("x"), nil) },
		"the welcome's counter":            func(raw *rawClient) []byte { h := answer(raw); h.Counter = 1; return wholeFrame(h, echoAsk("x"), nil) },
		"credit for unsent bytes":          func(raw *rawClient) []byte { return raw.credit(1 << 40) },
		"an error for nothing": func(raw *rawClient) []byte {
			h := answer(raw)
			h.Request, h.Flags = 0, wire.Reply|wire.Failed
			return wholeFrame(h, wire.AppendBody(nil, wire.Internal.Errorf("goodbye")), nil)
		},
		"an unknown command": func(*rawClient) []byte { return zmtpCommandFrame("XYZZY", nil) },
		"more to come":       func(raw *rawClient) []byte { return more(wholeFrame(answer(raw), echoAsk("x"), nil)) },
	} {
		t.Run(name, func(t *testing.T) {
			c := connectToFake(t, startFakeDaemon(t, func(raw *rawClient) {
				raw.acceptHello()
				raw.id, raw.counter = wire.SessionID{1}, 1
				_ = raw.write(raw.welcome(func(*wire.Header, *wire.Welcome) {}))
				if ask, err := raw.readMessage(); err == nil {
					raw.request = ask.Request - 1
					_ = raw.write(invalid(raw))
				}
			}))
			if err := c.ask(); !errors.Is(err, messenger.ErrReset) {
				t.Errorf("the call ended with %v", err)
			}
			for _, want := range []messenger.EventKind{messenger.Up, messenger.Reset} {
				if e := <-c.events; e.Kind != want {
					t.Errorf("%v, want %v: %v", e.Kind, want, e.Cause)
				}
			}
		})
	}
	s.whileServing(func() {})
}
