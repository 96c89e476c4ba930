package socks

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"testing/iotest"

	"zeph/internal/net/messenger/inproc"

	_ "zeph/internal/test/testenv"
)

// script is a peer that sends fixed bytes, one at a time, and records what it receives.
type script struct {
	net.Conn // nil
	sends    *strings.Reader
	received bytes.Buffer
	closed   bool
}

func (s *script) Read(p []byte) (int, error)  { return iotest.OneByteReader(s.sends).Read(p) }
func (s *script) Write(p []byte) (int, error) { return s.received.Write(p) }
func (s *script) Close() error                { s.closed = true; return nil }

const (
	offer     = "\x05\x01\x00"
	accept    = "\x05\x00"
	connect   = "\x05\x01\x00"
	connected = "\x05\x00\x00\x01\x00\x00\x00\x00\x00\x00"
)

var addresses = map[string]string{
	"localhost:7100": "\x03\x09localhost\x1b\xbc",
	"10.0.0.1:7100":  "\x01\x0a\x00\x00\x01\x1b\xbc",
	"[::1]:7100":     "\x04" + strings.Repeat("\x00", 15) + "\x01\x1b\xbc",
}

func dialScript(ctx context.Context, sends, target string) (*script, error) {
	s := &script{sends: strings.NewReader(sends)}
	_, err := Proxy("relay:1").Dial(ctx, func(context.Context, string, string) (net.Conn, error) { return s, nil }, target)
	return s, err
}

// TestHandshake checks both sides byte by byte, and that neither consumes what follows the handshake.
func TestHandshake(t *testing.T) {
	t.Parallel()
	for target, encoded := range addresses {
		server, err := dialScript(t.Context(), accept+"\x05\x00\x00"+encoded+"rest", target)
		if err != nil || server.received.String() != offer+connect+encoded || server.sends.Len() != len("rest") {
			t.Errorf("dial %s: %v; sent %q, left %d bytes", target, err, &server.received, server.sends.Len())
		}
		client := &script{sends: strings.NewReader("\x05\x02\x02\x00" + connect + encoded + "rest")}
		if got, err := ReadRequest(client); err != nil || got != target || client.received.String() != accept || client.sends.Len() != len("rest") {
			t.Errorf("request for %s: %q, %v; sent %q, left %d bytes", target, got, err, &client.received, client.sends.Len())
		}
	}
}

func TestDialErrors(t *testing.T) {
	t.Parallel()
	for sends, want := range map[string]string{
		"HTTP/1.1 400":                  "does not speak SOCKS5; correct the proxy",
		"\x05\xff":                      "requires authentication",
		accept:                          "closed the connection; check that both",
		accept + connected[:9]:          "closed the connection",
		accept + "\x05\x02\x00\x01":     "not allowed; check that it serves this cluster",
		accept + "\x05\x05\x00\x01":     "connection refused; check that the daemon is running",
		accept + "\x05\x63\x00\x01":     "unknown reply 99",
		accept + "\x05\x00\x00\x09rest": "address type not supported",
	} {
		s, err := dialScript(t.Context(), sends, "mon-a:7100")
		if err == nil || !strings.HasPrefix(err.Error(), "proxy socks5://relay:1: ") || !strings.Contains(err.Error(), want) || !s.closed {
			t.Errorf("%q: %v, closed: %v; want %q", sends, err, s.closed, want)
		}
	}
}

func TestDialIsCanceled(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	near, far := net.Pipe()
	go func() {
		io.ReadFull(far, make([]byte, len(offer)))
		cancel()
	}()
	_, err := Proxy("relay:1").Dial(ctx, func(context.Context, string, string) (net.Conn, error) { return near, nil }, "mon-a:7100")
	if !errors.Is(err, context.Canceled) {
		t.Errorf("a silent proxy: %v", err)
	}
}

func TestRejectedRequests(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ what, sends, reply string }{
		{"a browser", "POST / HTTP/1.1\r\n\r\n" + offer + connect + addresses["10.0.0.1:7100"], ""},
		{"SOCKS4", "\x04\x01\x1b\xbc\x0a\x00\x00\x01\x00", ""},
		{"only a password", "\x05\x01\x02", "\x05\xff"},
		{"BIND", offer + "\x05\x02\x00" + addresses["10.0.0.1:7100"], accept + "\x05\x07" + connected[2:]},
		{"UDP", offer + "\x05\x03\x00" + addresses["10.0.0.1:7100"], accept + "\x05\x07" + connected[2:]},
		{"an unknown address type", offer + connect + "\x02", accept + "\x05\x08" + connected[2:]},
		{"a truncated name", offer + connect + "\x03\x09local", accept},
	} {
		client := &script{sends: strings.NewReader(c.sends)}
		if target, err := ReadRequest(client); err == nil || client.received.String() != c.reply {
			t.Errorf("%s: target %q, error %v, reply %q; want an error and %q", c.what, target, err, &client.received, c.reply)
		}
	}
}

// TestRouteNeedsTunneler checks that a transport that cannot use the proxy is rejected instead of dialling directly.
func TestRouteNeedsTunneler(t *testing.T) {
	t.Parallel()
	if _, err := Route(inproc.New(), "socks5://relay:1"); err == nil || !strings.Contains(err.Error(), "socks5://relay:1") {
		t.Errorf("got %v", err)
	}
}

// FuzzHandshake feeds the same bytes to both sides. Neither may panic, or read more than the longest handshake.
func FuzzHandshake(f *testing.F) {
	for _, encoded := range addresses {
		f.Add(offer + connect + encoded)
		f.Add(accept + "\x05\x00\x00" + encoded)
	}
	const longest = 2 + 255 + 4 + 1 + 255 + 2
	f.Fuzz(func(t *testing.T, sends string) {
		client := &script{sends: strings.NewReader(sends)}
		target, err := ReadRequest(client)
		if (err == nil) == (target == "") || len(sends)-client.sends.Len() > longest {
			t.Errorf("server: %q, %v, after %d bytes", target, err, len(sends)-client.sends.Len())
		}
		server, err := dialScript(t.Context(), sends, "mon-a:7100")
		if err == nil && !strings.HasPrefix(sends, accept+"\x05\x00\x00") || len(sends)-server.sends.Len() > longest {
			t.Errorf("client: %v, after %d bytes", err, len(sends)-server.sends.Len())
		}
	})
}
