//go:build unix

package zmq_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// openCalls is the number of calls in flight when the server is killed or stopped.
const openCalls = 100

// The server is killed and later restarted. Calls in flight fail with a session reset. New calls fail with ErrDown
// while the server is down, and succeed after the restart.
func TestKilled(t *testing.T) {
	if serving(t) {
		return
	}
	for _, scheme := range []string{"IPv4", "IPv6", "ipc"} {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			s := startServer(t, 7, schemes[scheme](t))
			client := startZeph(t, "client.x", 9, nil)
			link := client.Link(s.peer(t, 0), wire.Data)
			client.waitFor(t, "up data osd.1")
			client.hold(link, 0, openCalls)
			for range openCalls {
				s.waitFor(t, "held")
			}
			client.wantNone(t, "call") // all calls are still in flight

			killed := time.Now()
			s.kill()
			client.waitFor(t, "reset data osd.1")
			t.Logf("reset %v after the kill", time.Since(killed))
			client.wantEnded(t, messenger.ErrReset)

			for range 20 {
				if err := client.call(link, 100); !errors.Is(err, messenger.ErrDown) {
					t.Errorf("a call while the server is down: %v", err)
				}
			}
			// A dying process may close its listener after its connections, so an earlier dial can be reset instead.
			until(t, "a refused dial", func() bool {
				return strings.Contains(client.waitFor(t, "unreachable data osd.1"), "refused")
			})

			startServer(t, 8, s.endpoint)
			client.callUntilAnswered(t, link, "listening again")
			client.waitFor(t, "up data osd.1")
			if all := client.all("call"); len(all) != openCalls {
				t.Errorf("%d of %d calls ended", len(all), openCalls)
			}
		})
	}
}

// The server is killed, but its listening socket stays open, because another process holds it too. Dialling still
// succeeds, but the handshake must wait for the next incarnation of the server.
func TestKilledButNotItsSocket(t *testing.T) {
	if serving(t) {
		return
	}
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	socket, err := l.(*net.TCPListener).File()
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	s := startServer(t, 7, "fd://3", socket)
	client := startZeph(t, "client.x", 9, nil)
	link := client.Link(s.peer(t, 0), wire.Data)
	client.waitFor(t, "up data osd.1")
	client.hold(link, 0, openCalls)
	for range openCalls {
		s.waitFor(t, "held")
	}
	s.kill()
	client.waitFor(t, "reset data osd.1")
	client.wantEnded(t, messenger.ErrReset)

	for range 3 {
		client.callBriefly(t, link, context.DeadlineExceeded, messenger.ErrDown)
	}
	startServer(t, 8, "fd://3", socket)
	client.callUntilAnswered(t, link, "listening again")
	client.waitFor(t, "up data osd.1")
	if all := client.all("call"); len(all) != openCalls {
		t.Errorf("%d of %d calls ended", len(all), openCalls)
	}
}

// hold starts n calls that never get a reply. Each call adds a line to the eventLog when it fails.
func (p *zephPeer) hold(l *messenger.Link, timeout time.Duration, n int) {
	body := wire.AppendBody(nil, &wire.Echo{Text: "hold"})
	for range n {
		m := messenger.Message{Header: wire.Header{Type: wire.TypeEcho}, Body: body}
		l.Go(&m, timeout, func(m *messenger.Message, err error) {
			if m != nil {
				m.Release()
			}
			p.add("call ended: %v", p.endingOf(err))
		})
	}
}

// endingOf returns the sentinel error, such as ErrReset or ErrDown, that err wraps. There must be exactly one, because
// callers use it to decide what to do next.
func (p *zephPeer) endingOf(err error) (ending error) {
	for _, e := range []error{messenger.ErrReset, messenger.ErrDown, messenger.ErrClosed, context.DeadlineExceeded} {
		if errors.Is(err, e) && ending != nil {
			return fmt.Errorf("the error is both %w and %w: %w", ending, e, err)
		}
		if errors.Is(err, e) {
			ending = e
		}
	}
	if ending == nil {
		return fmt.Errorf("unexpected error: %w", err)
	}
	return ending
}

// wantEnded checks that all calls in flight failed with the given error before the reset event was reported.
func (p *zephPeer) wantEnded(t testing.TB, want error) {
	t.Helper()
	all := p.all("")
	before := all[:slices.IndexFunc(all, func(line string) bool { return strings.HasPrefix(line, "reset") })]
	n := 0
	for _, line := range before {
		if line == "call ended: "+want.Error() {
			n++
		}
	}
	if n != openCalls {
		t.Errorf("%d of %d calls had ended with %q by the reset. What happened:\n%v", n, openCalls, want, p.eventLog)
	}
}

// callBriefly makes a call with a short deadline, and checks that it ends with one of the given errors.
func (p *zephPeer) callBriefly(t testing.TB, l *messenger.Link, want ...error) {
	t.Helper()
	const patience = 50 * time.Millisecond
	began := time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	m, err := l.Call(ctx, &messenger.Message{Header: wire.Header{Type: wire.TypeEcho}, Body: echoBody})
	if m != nil {
		m.Release()
	}
	if !slices.Contains(want, p.endingOf(err)) {
		t.Errorf("the call ended with %v", err)
	}
	if errors.Is(err, context.DeadlineExceeded) && time.Since(began) < patience {
		t.Errorf("the deadline of %v came after %v", patience, time.Since(began))
	}
}

// callUntilAnswered makes calls until one gets a reply. Before that, calls may fail only with ErrDown.
func (p *zephPeer) callUntilAnswered(t testing.TB, l *messenger.Link, since string) {
	t.Helper()
	began, refused := time.Now(), 0
	until(t, "an answered call after "+since, func() bool {
		err := p.call(l, 100)
		if err != nil && !errors.Is(err, messenger.ErrDown) {
			t.Errorf("a call after %s: %v", since, err)
		}
		refused++
		return err == nil
	})
	t.Logf("first answer %v after %s, %d calls refused before", time.Since(began), since, refused-1)
}
