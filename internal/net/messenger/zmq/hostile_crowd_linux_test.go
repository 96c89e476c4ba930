package zmq_test

import (
	"context"
	"os"
	"runtime"
	"sync"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/zmq"
	"zeph/pkg/wire"
)

// openDescriptors returns the number of file descriptors that this process has open.
func openDescriptors(t testing.TB) int {
	t.Helper()
	entries, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Skip("no /proc: ", err)
	}
	return len(entries)
}

// When a thousand connections send nothing, the daemon closes the oldest ones. Well-behaved clients from the same
// address keep their sessions, and new clients can still connect.
func TestHostileSilentCrowd(t *testing.T) {
	const n, most = 1000, 256
	s := startTarget(t, messenger.Limits{Hello: 10 * maxWait, Strangers: most})
	s.whileServing(func() {
		for k := range n {
			s.dialRaw("data")
			if k%250 == 249 {
				if err := s.connect(wire.GID(100 + k)).call(1000); err != nil {
					t.Error("a client that came during the attack: ", err)
				}
			}
		}
		waitFor(t, "most are closed", func() bool {
			st := s.m.Stats()
			return st.Strangers <= most && st.Refused >= n-most
		})
	})
	if strangers := s.m.Stats().Strangers; strangers == 0 {
		t.Error("all are closed")
	}
}

// Connections that complete the ZMTP handshake but send no hello are closed once they have timed out and other
// connections are waiting.
func TestHostileIdleCrowd(t *testing.T) {
	const n, most = 300, 64
	s := startTarget(t, messenger.Limits{Hello: 100 * time.Millisecond, Strangers: most})
	s.whileServing(func() {
		for range n {
			raw := s.dialRaw("data")
			_ = raw.write(zmtpGreeting(), raw.ready())
		}
		if err := s.connect(100).call(1000); err != nil {
			t.Error("a client that came after them: ", err)
		}
	})
}

// Hundreds of honest clients connect at the same time, and the daemon accepts only a few at a time. Silent connections
// are mixed in. Each client must succeed on its first connection.
func TestCrowd(t *testing.T) {
	const clients, mute, most = 300, 100, 16
	s := startTarget(t, messenger.Limits{Hello: 10 * maxWait, Strangers: most})
	before := s.m.Stats()
	s.whileServing(func() {
		for range mute {
			s.dialRaw("data")
		}
		var all sync.WaitGroup
		for i := range clients {
			m, err := messenger.New(messenger.Config{
				Entity: entityNamed(t, "client.crowd"), GID: wire.GID(1000 + i), FSID: clusterID,
				Transport: zmq.New(zmq.Settings{DialTimeout: maxWait}), Limits: messenger.Limits{Hello: maxWait},
			})
			if err != nil {
				t.Fatal(err)
			}
			defer m.Close(context.Background())
			all.Go(func() {
				c := honestClient{m: m, link: m.Link(messenger.Peer{Entity: entityNamed(t, daemonName), Addrs: s.m.Addrs()}, wire.Data)}
				if err := c.call(100); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
	})
	after := s.m.Stats()
	if begun := after.Classes[wire.Data].Sessions - before.Classes[wire.Data].Sessions; begun != clients {
		t.Errorf("%d sessions began for %d clients", begun, clients)
	}
	if refused := after.Refused - before.Refused; refused > mute {
		t.Errorf("%d connections were refused, and only %d sent nothing", refused, mute)
	}
}

// Sessions may be idle indefinitely.
func TestHostileIdleSessions(t *testing.T) {
	const n = 300
	s := startTarget(t, messenger.Limits{Stall: 200 * time.Millisecond})
	before, goroutines := heap(), runtime.NumGoroutine()
	var crowd []*rawClient
	s.whileServing(func() {
		for range n {
			crowd = append(crowd, s.dialRaw("data").openSession())
		}
	})
	t.Logf("a session costs %d bytes and %d goroutines, both ends' buffers included", (heap()-before)/n, (runtime.NumGoroutine()-goroutines)/n)
	for _, raw := range crowd {
		raw.wantEcho()
	}
}

// A thousand connections that are closed at any stage leave no goroutine, descriptor or memory behind.
func TestHostileConnectAndClose(t *testing.T) {
	const n = 1000
	s := startTarget(t, messenger.Limits{Hello: 10 * maxWait})
	s.connectAndClose(t, 10) // warm up, so that one-time allocations are not counted
	before, goroutines, open := heap(), runtime.NumGoroutine(), openDescriptors(t)
	s.whileServing(func() { s.connectAndClose(t, n) })
	waitFor(t, "the goroutines have ended", func() bool { return runtime.NumGoroutine() <= goroutines })
	waitFor(t, "the descriptors are closed", func() bool { return openDescriptors(t) <= open })
	waitFor(t, "the memory is free", func() bool { return heap() < before+1<<20 })
}

// connectAndClose makes n connections, advances each to some stage of the handshake, and closes them.
func (s *target) connectAndClose(t *testing.T, n int) {
	// when this subtest ends, its cleanup closes the client side of each connection
	t.Run("visits", func(t *testing.T) {
		for k := range n {
			raw := dialRawAt(t, s.m.Addrs()["data"], "data")
			switch k % 5 {
			case 1:
				_ = raw.write(zmtpGreeting(), raw.ready())
			case 2:
				raw.handshake()
			case 3:
				raw.openSession()
			case 4:
				raw.openSession()
				_ = raw.write(halfFrame(raw.next(1), 100<<10, 50<<10))
			}
			if k%2 == 0 {
				_ = raw.conn.CloseWrite()
				raw.wantClosed()
			}
			raw.close()
		}
	})
	s.waitForRawSessionsToEnd()
	waitFor(t, "all connections have a session or are closed", func() bool { return s.m.Stats().Strangers == 0 })
	s.waitForFreeMemory()
}
