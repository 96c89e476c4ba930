package zmq_test

import (
	"bytes"
	"context"
	"errors"
	"net"
	"runtime"
	"syscall"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/zmq"
	"zeph/internal/test/testenv"
	"zeph/pkg/wire"
)

// zephPeer is a daemon or client that uses package messenger. It replies to echo requests. Its eventLog records all
// other messages and its session events.
type zephPeer struct {
	*eventLog
	*messenger.Messenger
}

func startZeph(t testing.TB, name string, gid int, listen map[string]string) *zephPeer {
	t.Helper()
	p := &zephPeer{eventLog: newEventLog()}
	cfg := messenger.Config{
		Entity: named(t, name), GID: wire.GID(gid), Transport: zmq.New(zmq.Settings{}), Listen: listen,
		Handler: p.handle, OnPeer: p.onPeer, Software: "test", Poison: true,
	}
	m, err := messenger.New(cfg)
	for end := time.Now().Add(eventually); errors.Is(err, syscall.EADDRINUSE) && time.Now().Before(end); m, err = messenger.New(cfg) {
		runtime.Gosched() // another process may be using the port briefly
	}
	if err != nil {
		t.Fatal(err)
	}
	p.Messenger = m
	t.Cleanup(p.end)
	return p
}

func (p *zephPeer) end() { _ = p.Close(context.Background()) }

func (p *zephPeer) onPeer(e messenger.PeerEvent) {
	p.add("%v %s %v %d: %v", e.Kind, e.Endpoint, e.Peer.Entity, e.Peer.GID, e.Cause)
}

func (p *zephPeer) handle(m *messenger.Message) {
	defer m.Release()
	if m.Type == wire.TypeEcho {
		var e wire.Echo
		if m.Parse(&e); e.Text == "hold" {
			p.add("held")
			m.Retain() // never released, because it never gets a reply
			return
		}
		m.Retain()
		// An error means that the session has ended.
		_ = m.Reply(&messenger.Message{Body: m.Body, Bulk: m.Bulk, Free: m.Release})
		return
	}
	var n wire.Note
	if err := m.Parse(&n); err != nil {
		p.add("complaint %v", err)
	}
	what := "note"
	if m.Session() == nil {
		what = "hint"
	}
	p.add("%s %v %s", what, m.Entity, n.Text)
}

// call requests an echo with a bulk payload of size bytes, and checks the reply.
func (p *zephPeer) call(l *messenger.Link, size int) error {
	ctx, cancel := context.WithTimeout(context.Background(), eventually)
	defer cancel()
	bulk := content(uint64(size), size)
	m, err := l.Call(ctx, &messenger.Message{
		Header: wire.Header{Type: wire.TypeEcho}, Body: echoBody, Bulk: bulk, Expect: size,
	})
	if err != nil {
		return err
	}
	defer m.Release()
	var e wire.Echo
	if err := m.Parse(&e); err != nil {
		return err
	}
	if e.Text != "hi" || string(m.Bulk) != string(bulk) {
		return errors.New("a wrong answer")
	}
	return nil
}

var echoBody = wire.AppendBody(nil, &wire.Echo{Text: "hi"})

func note(text string) *messenger.Message {
	return &messenger.Message{Header: wire.Header{Type: wire.TypeNote}, Body: noteBody(text)}
}

// pattern is the source of bulk data.
var pattern = func() []byte {
	var b [251]byte
	for i := range b {
		b[i] = byte(i)
	}
	return bytes.Repeat(b[:], 70000)
}()

// content returns the bulk payload for a call. The bytes depend on the request id.
func content(request uint64, size int) []byte { return pattern[request%251:][:size] }

func named(t testing.TB, name string) wire.Entity {
	t.Helper()
	e, err := wire.ParseEntity(name)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// schemes maps each kind of socket to a function that returns an endpoint to listen on.
var schemes = map[string]func(t testing.TB) string{
	"IPv4": func(testing.TB) string { return "tcp://127.0.0.1:0" },
	"IPv6": func(t testing.TB) string {
		l, err := net.Listen("tcp6", "[::1]:0")
		if err != nil {
			t.Skip("this machine has no IPv6: ", err)
		}
		_ = l.Close()
		return "tcp://[::1]:0"
	},
	"ipc": func(t testing.TB) string { return "ipc://" + testenv.SocketDir(t) + "/s" },
}
