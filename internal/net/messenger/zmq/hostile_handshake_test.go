package zmq_test

import (
	"bufio"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/internal/net/messenger/zmq"
	"zeph/internal/test/testenv"
)

// stages returns, by name, the incomplete handshakes that a peer can send without opening a session.
func stages(raw *rawClient) map[string][]byte {
	greeting, ready, hello := zmtpGreeting(), raw.ready(), raw.hello()
	all := func(parts ...[]byte) []byte { return slices.Concat(parts...) }
	return map[string][]byte{
		"nothing":                 nil,
		"one byte":                greeting[:1],
		"half a greeting":         greeting[:32],
		"a greeting but a byte":   greeting[:63],
		"a greeting":              greeting,
		"half a READY":            all(greeting, ready[:len(ready)/2]),
		"a READY":                 all(greeting, ready),
		"the head of a hello":     all(greeting, ready, hello[:2]),
		"half a hello":            all(greeting, ready, hello[:len(hello)/2]),
		"a hello but a byte":      all(greeting, ready, hello[:len(hello)-1]),
		"a PING instead of hello": all(greeting, ready, zmtpCommandFrame("PING", []byte{0, 1, 'x'})),
	}
}

// A connection that sends no complete hello is closed after a timeout. A session may be silent forever.
func TestHostileSilence(t *testing.T) {
	t.Parallel()
	s := startTarget(t, messenger.Limits{Hello: 200 * time.Millisecond, Stall: 300 * time.Millisecond})
	for _, name := range []string{"data", "control"} {
		quiet := s.dialRaw(name)
		_ = quiet.write(zmtpGreeting(), quiet.ready(), quiet.hello())
		quiet.readGreeting()
		quiet.readWelcome()
		var silent []*rawClient
		for _, sent := range stages(s.dialRaw(name)) {
			raw := s.dialRaw(name)
			_ = raw.write(sent)
			silent = append(silent, raw)
		}
		s.whileServing(func() {
			for _, raw := range silent {
				raw.wantClosed()
			}
		})
		quiet.wantEcho()
		quiet.close()
	}
	waitFor(t, "all connections have a session or are closed", func() bool { return s.m.Stats().Strangers == 0 })
}

// A slow peer gets a session if its hello arrives in time.
func TestHostileByteByByte(t *testing.T) {
	s := startTarget(t, messenger.Limits{Hello: maxWait})
	s.whileServing(func() {
		raw := s.dialRaw("data")
		for _, b := range slices.Concat(zmtpGreeting(), raw.ready(), raw.hello()) {
			if err := raw.write([]byte{b}); err != nil {
				t.Fatal(err)
			}
		}
		raw.readGreeting()
		raw.readWelcome()
		for _, b := range raw.echo("slowly", bulkOf(300, 1)) {
			_ = raw.write([]byte{b})
		}
		if a, err := raw.readMessage(); err != nil || a.text() != "slowly" {
			t.Errorf("%q, %v", a.body, err)
		}
	})
}

// A peer that trickles its hello byte by byte is disconnected when it exceeds the hello timeout.
func TestHostileSlowHello(t *testing.T) {
	t.Parallel()
	s := startTarget(t, messenger.Limits{Hello: 200 * time.Millisecond})
	var drips sync.WaitGroup
	defer drips.Wait()
	drip := func() *rawClient {
		raw := s.dialRaw("data")
		drips.Go(func() {
			for _, b := range slices.Concat(zmtpGreeting(), raw.ready(), raw.hello()) {
				if raw.write([]byte{b}) != nil {
					return
				}
				<-time.After(10 * time.Millisecond) // paces the attack
			}
		})
		return raw
	}
	s.whileServing(func() {
		for _, raw := range []*rawClient{drip(), drip(), drip()} {
			raw.wantClosed()
		}
	})
}

// PINGs before the hello do not extend the hello timeout.
func TestHostilePingsBeforeHello(t *testing.T) {
	t.Parallel()
	s := startTarget(t, messenger.Limits{Hello: 200 * time.Millisecond})
	ping := slices.Repeat(zmtpCommandFrame("PING", []byte{0, 1}), 1000)
	for _, name := range []string{"data", "control", "reports"} {
		raw := s.dialRaw(name).handshake()
		var flood sync.WaitGroup
		flood.Go(func() {
			for raw.write(ping) == nil {
			}
		})
		s.whileServing(raw.wantClosed)
		raw.close()
		flood.Wait()
	}
}

func TestHostileHandshakes(t *testing.T) {
	s := startTarget(t, messenger.Limits{Hello: maxWait / 2}) // rejection must come well before this timeout
	bad := zmq.BadHandshakes()
	s.whileServing(func() {
		for _, name := range slices.Sorted(maps.Keys(bad)) {
			raw := s.dialRaw("data")
			_ = raw.write(bad[name])
			if raw.readToEnd() != nil || s.m.Stats().Strangers > 1 {
				t.Errorf("%s: the connection stays open", name)
			}
			raw.close()
		}
	})
	wantRefused(t, s, len(bad))
}

// wantRefused waits until the daemon has rejected n connections and no connection is still waiting for a session.
func wantRefused(t *testing.T, s *target, n int) {
	t.Helper()
	waitFor(t, "all are closed", func() bool { return s.m.Stats().Strangers == 0 })
	waitFor(t, "all are counted", func() bool { return s.m.Stats().Refused >= uint64(n) })
	if refused := s.m.Stats().Refused; refused != uint64(n) {
		t.Errorf("%d connections were refused, of %d", refused, n)
	}
}

func TestHostileMutatedHandshakes(t *testing.T) {
	const workers = 8
	n := testenv.Size(t, 500, 10_000)
	s := startTarget(t, messenger.Limits{Hello: maxWait})
	work := make(chan []byte, n)
	for _, sent := range zmq.MutatedHandshakes(rand.New(rand.NewPCG(4, 7)), n) {
		work <- sent
	}
	close(work)
	s.whileServing(func() {
		var all sync.WaitGroup
		for range workers {
			all.Go(func() {
				for sent := range work {
					s.sendAndWait(sent)
				}
			})
		}
		all.Wait()
	})
	wantRefused(t, s, n)
}

// sendAndWait connects, sends the bytes, and waits until the connection ends.
func (s *target) sendAndWait(sent []byte) {
	conn, err := net.Dial("tcp", strings.TrimPrefix(s.m.Addrs()["data"], "tcp://"))
	if err != nil {
		s.t.Error(err)
		return
	}
	raw := &rawClient{conn: conn.(*net.TCPConn), in: bufio.NewReaderSize(conn, 128)}
	defer raw.close()
	raw.setDeadline()
	_ = raw.write(sent)
	_ = raw.conn.CloseWrite() // send EOF, in case the handshake is valid and the daemon waits for more
	if err := raw.readToEnd(); err != nil {
		s.t.Errorf("%x: %v", sent, err)
	}
}
