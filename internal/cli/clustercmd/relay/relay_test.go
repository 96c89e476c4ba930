package relay

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/net/socks"
	_ "zeph/internal/test/testenv"
)

// rig is a relay that allows two targets: echo:1, which returns its input once that has ended, and dead:1, which never
// accepts.
type rig struct {
	t       *testing.T
	proxy   socks.Proxy
	dialing chan struct{} // receives when a dial to dead:1 starts
	log     bytes.Buffer  // may be read after stop
	stop    func()
}

func listen(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

func newRig(t *testing.T, maxConnections int) *rig {
	l, echo := listen(t), listen(t)
	go func() {
		for c, err := echo.Accept(); err == nil; c, err = echo.Accept() {
			go func() {
				defer c.Close()
				all, _ := io.ReadAll(c)
				c.Write(all)
			}()
		}
	}()
	r := &rig{t: t, proxy: socks.Proxy(l.Addr().String()), dialing: make(chan struct{})}
	s := &server{
		allows: func(_ context.Context, target string) bool { return target == "echo:1" || target == "dead:1" },
		dial: func(ctx context.Context, network, addr string) (net.Conn, error) {
			switch addr {
			case "echo:1":
				return net.Dial(network, echo.Addr().String())
			case "dead:1":
				r.dialing <- struct{}{}
				<-ctx.Done()
			default:
				t.Errorf("the relay dialled %s", addr)
			}
			return nil, errors.New("unreachable")
		},
		slots: make(chan struct{}, maxConnections),
		log:   &limitedLog{to: slog.New(slog.NewTextHandler(&r.log, nil))},
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- s.run(ctx, l) }()
	r.stop = sync.OnceFunc(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(r.stop)
	return r
}

func (r *rig) dial(target string) (net.Conn, error) {
	c, err := r.proxy.Dial(r.t.Context(), new(net.Dialer).DialContext, target)
	if err == nil {
		r.t.Cleanup(func() { c.Close() })
	}
	return c, err
}

// echo checks that data makes the round trip, which takes a half-close in each direction.
func (r *rig) echo(c net.Conn, size int) {
	data := make([]byte, size)
	rand.NewChaCha8([32]byte{byte(size)}).Read(data)
	c.Write(data)
	c.(*net.TCPConn).CloseWrite()
	if got, err := io.ReadAll(c); err != nil || !bytes.Equal(got, data) {
		r.t.Errorf("sent %d bytes, and received %d that differ: %v", size, len(got), err)
	}
}

// TestForward runs many clients while another waits for a dead daemon, and then stops with connections in every state.
func TestForward(t *testing.T) {
	t.Parallel()
	r := newRig(t, 100)
	stuck := make(chan error)
	go func() { _, err := r.dial("dead:1"); stuck <- err }()
	<-r.dialing
	silent, err := net.Dial("tcp", string(r.proxy))
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	idle, err := r.dial("echo:1")
	if err != nil {
		t.Fatal(err)
	}
	var clients sync.WaitGroup
	for i := range 32 {
		clients.Go(func() {
			if c, err := r.dial("ECHO:1"); err != nil {
				t.Error(err)
			} else {
				r.echo(c, i*30_001)
			}
		})
	}
	clients.Wait()
	r.stop()
	if <-stuck == nil {
		t.Error("connected to a dead daemon")
	}
	for _, c := range []net.Conn{silent, idle} {
		if _, err := c.Read(make([]byte, 1)); err == nil {
			t.Error("a connection is open after the relay has stopped")
		}
	}
}

func TestDenied(t *testing.T) {
	t.Parallel()
	r := newRig(t, 100)
	for range 3 * logBurst {
		if _, err := r.dial("echo\n:2"); !errors.Is(err, socks.NotAllowed) {
			t.Fatal(err)
		}
	}
	r.stop()
	if log := r.log.String(); strings.Count(log, `target="echo\n:2"`) != logBurst || strings.Count(log, "\n") != logBurst {
		t.Errorf("want %d lines with the quoted target:\n%s", logBurst, log)
	}
}

func TestMaxConnections(t *testing.T) {
	t.Parallel()
	r := newRig(t, 1)
	c, err := r.dial("echo:1")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := r.dial("echo:1"); err == nil {
		t.Error("a connection beyond the limit was served")
	}
	r.echo(c, 1)
	for end := time.Now().Add(time.Minute); ; { // the slot is released just after the connection closes
		if _, err = r.dial("echo:1"); err == nil || time.Now().After(end) {
			break
		}
	}
	if r.stop(); err != nil || !strings.Contains(r.log.String(), "--max-connections") {
		t.Errorf("after the first connection has closed: %v; log:\n%s", err, &r.log)
	}
}

// TestTimeouts checks that a client cannot hold a connection by staying silent, before the handshake or after the
// daemon has closed, and that an idle connection stays open otherwise.
func TestTimeouts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		toDaemon, daemon := net.Pipe()
		s := &server{
			allows: func(context.Context, string) bool { return true },
			dial:   func(context.Context, string, string) (net.Conn, error) { return toDaemon, nil },
			log:    &limitedLog{to: slog.New(slog.DiscardHandler)},
		}
		lifetime := func(client func(net.Conn)) time.Duration {
			near, far := net.Pipe()
			go client(near)
			start := time.Now()
			s.serve(t.Context(), far)
			return time.Since(start)
		}
		if d := lifetime(func(c net.Conn) { c.Write([]byte{5}) }); d != handshakeTimeout {
			t.Errorf("an incomplete handshake lasted %v", d)
		}
		if d := lifetime(func(c net.Conn) {
			socks.Proxy("relay:1").Dial(t.Context(), func(context.Context, string, string) (net.Conn, error) { return c, nil }, "osd:1")
			time.Sleep(time.Hour)
			daemon.Close()
		}); d != time.Hour+lingerTimeout {
			t.Errorf("a connection whose daemon closed it after an hour lasted %v", d)
		}
	})
}
