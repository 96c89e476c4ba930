package connlimit

import (
	"log/slog"
	"net"
	"net/http"
	"testing"

	"golang.org/x/sys/unix"
)

func TestCrowdGetsSmallBuffers(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l, note := HTTP(l, 10, slog.Default())
	defer l.Close()
	l.(*httpListener).crowd = 1
	accept := func(when string, want int) net.Conn {
		client, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { client.Close() })
		c, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		note(c, http.StateNew)
		raw, err := c.(*net.TCPConn).SyscallConn()
		if err != nil {
			t.Fatal(err)
		}
		var limit int
		_ = raw.Control(func(fd uintptr) { limit, err = unix.GetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT) })
		if err != nil || limit != want {
			t.Errorf("%s: the limit is %d bytes, want %d: %v", when, limit, want, err)
		}
		return c
	}
	first := accept("alone", maxUnsent)
	note(accept("beside a new connection", crowdedUnsent), http.StateClosed)
	note(first, http.StateActive)
	note(accept("beside a request", crowdedUnsent), http.StateClosed)
	note(first, http.StateIdle)
	accept("beside an idle connection", maxUnsent)
}
