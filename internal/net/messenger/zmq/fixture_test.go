package zmq

import (
	"context"
	"errors"
	"io"
	"net"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/internal/test/testenv"
)

// patience is the timeout of every wait in a test.
const patience = testenv.Patience

func soon() time.Time { return time.Now().Add(patience) }

// listen listens at an endpoint until the test ends.
func listen(t testing.TB, s Settings, endpoint string, p messenger.Pattern) messenger.Listener {
	t.Helper()
	l, err := New(s).Listen(endpoint, p)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}

// accept accepts one connection, and closes it when the test ends.
func accept(t testing.TB, l messenger.Listener) messenger.Conn {
	t.Helper()
	c, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// dial dials an endpoint, and closes the connection when the test ends.
func dial(t testing.TB, s Settings, endpoint string, p messenger.Pattern) messenger.Conn {
	t.Helper()
	c, err := New(s).Dial(context.Background(), endpoint, p)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// handshakes runs the handshakes of all connections concurrently.
func handshakes(t testing.TB, conns ...messenger.Conn) {
	t.Helper()
	errs := make(chan error)
	for _, c := range conns {
		go func() { errs <- c.Handshake(soon()) }()
	}
	var all error
	for range conns {
		all = errors.Join(all, <-errs)
	}
	if all != nil {
		t.Fatal(all)
	}
}

// pair returns the two ends of a connection: a DEALER, and the ROUTER that it dialled.
func pair(t testing.TB, s Settings, endpoint string) (dealer, router messenger.Conn) {
	t.Helper()
	l := listen(t, s, endpoint, messenger.Router)
	dealer = dial(t, s, l.Endpoint(), messenger.Dealer)
	router = accept(t, l)
	handshakes(t, dealer, router)
	return dealer, router
}

// socketPath returns a path at which the test can make a Unix socket.
func socketPath(t testing.TB) string {
	t.Helper()
	return filepath.Join(testenv.SocketDir(t), "socket")
}

// needs skips the test if this machine does not support the endpoint.
func needs(t testing.TB, endpoint string) {
	t.Helper()
	if strings.HasPrefix(endpoint, "ipc://@") && runtime.GOOS != "linux" {
		t.Skip("abstract sockets exist only on Linux")
	}
	if strings.HasPrefix(endpoint, "tcp://[") {
		l, err := net.Listen("tcp6", "[::1]:0")
		if err != nil {
			t.Skip("this machine has no IPv6: ", err)
		}
		_ = l.Close()
	}
}

// sendSome sends a few bytes, and checks that they arrive.
func sendSome(t testing.TB, from, to messenger.Conn) {
	t.Helper()
	const sent = "hello over there"
	if n, err := from.Writev([][]byte{[]byte(sent[:5]), nil, []byte(sent[5:])}, true); n != len(sent) || err != nil {
		t.Fatalf("Writev: %d, %v", n, err)
	}
	if got := read(t, to, len(sent)); string(got) != sent {
		t.Fatalf("received %q", got)
	}
}

// read reads size bytes.
func read(t testing.TB, c io.Reader, size int) []byte {
	t.Helper()
	p := make([]byte, size)
	if _, err := io.ReadFull(c, p); err != nil {
		t.Fatal(err)
	}
	return p
}

// eventually waits until a condition holds.
func eventually(t testing.TB, what string, holds func() bool) {
	t.Helper()
	for end := soon(); !holds(); runtime.Gosched() {
		if time.Now().After(end) {
			t.Fatal("timeout after ", patience, ": ", what)
		}
	}
}
