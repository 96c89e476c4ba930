package zmq_test

import (
	"runtime"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// smallLimits returns limits low enough for a few peers to exhaust.
func smallLimits(stall time.Duration) messenger.Limits {
	l := messenger.Limits{Stall: stall}
	l.Class[wire.Data] = messenger.ClassLimits{
		Message: 1 << 20, Outbox: 2 << 20, Reserve: 2 << 20, Window: 2 << 20, Receive: 16 << 20, Send: 16 << 20,
	}
	return l
}

// heap returns the number of heap bytes in use, excluding memory cached in sync.Pools.
func heap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // twice, because a sync.Pool keeps its contents for one GC cycle
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// ask returns an echo request whose reply will carry a bulk payload of size bytes.
func (raw *rawClient) ask(size int) []byte {
	body := wire.AppendBody(nil, &wire.Echo{Reply: uint32(size) + 1})
	return wholeFrame(raw.next(wire.TypeEcho), body, nil)
}

// requestWithoutReading sends requests, and reads no replies, until the connection ends.
func (raw *rawClient) requestWithoutReading(size int) {
	go func() {
		for raw.write(raw.ask(size)) == nil {
		}
	}()
}

// withSmallBuffer shrinks the kernel's receive buffer for the client's connection.
func (raw *rawClient) withSmallBuffer() *rawClient {
	_ = raw.conn.SetReadBuffer(4 << 10)
	return raw
}

// wantWithinLimits checks that the memory held and queued for the data class stays within the limits l, plus one
// message per session.
func (s *target) wantWithinLimits(sessions int, l messenger.ClassLimits) {
	s.t.Helper()
	c := s.m.Stats().Classes[wire.Data]
	if c.Held > int64(l.Receive+l.Message) {
		s.t.Errorf("%d bytes are held, the limit is %d", c.Held, l.Receive)
	}
	if most := min(l.Send+sessions*l.Message, sessions*(l.Outbox+l.Reserve+l.Message)); c.Queued > int64(most) {
		s.t.Errorf("%d bytes are queued, the limit is %d", c.Queued, l.Send)
	}
}

// A peer that never reads from its connection does not affect other peers.
func TestHostileNeverReads(t *testing.T) {
	const calls, patience = 10_000, 10 * maxWait
	limits := smallLimits(patience)
	s := startTarget(t, limits)
	before, began := heap(), time.Now()
	raw := s.dialRaw("data").withSmallBuffer().openSession()
	for range 8 {
		_ = raw.write(raw.ask(400 << 10))
	}
	waitFor(t, "its answers are queued", func() bool { return s.rawStats().Queued > 0 })
	s.whileServing(func() {
		if err := s.connect(2).burst(calls); err != nil {
			t.Error(err)
		}
	})
	s.wantWithinLimits(1, limits.Class[wire.Data])
	if grown := heap() - before; grown > 16<<20 {
		t.Errorf("the heap has grown by %d bytes", grown)
	}
	if len(s.sessions(rawName)) != 1 && time.Since(began) < patience {
		t.Error("the peer was disconnected too early")
	}
}

// connect connects another honest client.
func (s *target) connect(gid wire.GID) *honestClient {
	s.t.Helper()
	return connectHonest(s.t, s.m, gid)
}

// A peer that does not read is disconnected after a timeout, and leaves nothing behind.
func TestHostileNeverReadsIsCut(t *testing.T) {
	t.Parallel()
	s := startTarget(t, smallLimits(300*time.Millisecond))
	raw := s.dialRaw("data").withSmallBuffer().openSession()
	for range 8 {
		_ = raw.write(raw.ask(400 << 10))
	}
	s.whileServing(s.waitForRawSessionsToEnd)
	s.waitForFreeMemory()
}

// A peer that sends requests without reading is disconnected when the queue for its replies is full.
func TestHostileRequestsWithoutReading(t *testing.T) {
	const n = 12
	limits := smallLimits(10 * maxWait)
	s := startTarget(t, limits)
	before := heap()
	for range n {
		s.dialRaw("data").withSmallBuffer().openSession().requestWithoutReading(100 << 10)
	}
	s.whileServing(func() {
		waitFor(t, "the connections are closed", func() bool {
			s.wantWithinLimits(n, limits.Class[wire.Data])
			return s.m.Stats().Classes[wire.Data].Resets == n
		})
	})
	s.waitForFreeMemory()
	if grown := heap() - before; grown > 16<<20 {
		t.Errorf("the heap has grown by %d bytes", grown)
	}
}

// A peer that reads only an occasional byte is disconnected, because its throughput is too low.
func TestHostileReadsByteByByte(t *testing.T) {
	t.Parallel()
	s := startTarget(t, smallLimits(400*time.Millisecond))
	raw := s.dialRaw("data").withSmallBuffer().openSession()
	for range 8 {
		_ = raw.write(raw.ask(400 << 10))
	}
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		b := make([]byte, 1)
		for {
			_, err := raw.conn.Read(b)
			select {
			case <-stop:
				return
			case <-time.After(20 * time.Millisecond): // paces the attack
			}
			if err != nil {
				return
			}
		}
	}()
	s.whileServing(s.waitForRawSessionsToEnd)
	close(stop)
	<-stopped
	s.waitForFreeMemory()
}

// Replies to peers that grant no credit stay queued. Those peers are disconnected only when the replies fill the queue
// shared by the whole traffic class.
func TestHostileNoCreditForAnswers(t *testing.T) {
	t.Run("within the reserve", func(t *testing.T) { testNoCreditForAnswers(t, 19) })
	t.Run("beyond the reserve", func(t *testing.T) { testNoCreditForAnswers(t, 35) })
}

func testNoCreditForAnswers(t *testing.T, requests int) {
	const n = 12
	limits := smallLimits(2 * time.Second)
	s := startTarget(t, limits)
	for range n {
		raw := s.dialRaw("data")
		raw.window = 1
		raw.openSession()
		go func() { // request too few replies to overflow the per-session queue
			for range requests {
				_ = raw.write(raw.ask(100 << 10))
			}
		}()
	}
	s.whileServing(func() {
		waitFor(t, "enough connections are closed", func() bool {
			c := s.m.Stats().Classes[wire.Data]
			return c.Resets > 0 && c.Queued <= int64(limits.Class[wire.Data].Send)
		})
	})
	s.wantWithinLimits(n, limits.Class[wire.Data])
}

// Replies to peers that grant no credit stay queued. Echo replies reference the buffers of their requests, so receive
// memory is held as well.
func TestHostileNoCreditForEchoes(t *testing.T) {
	const n = 12
	limits := smallLimits(10 * maxWait)
	limits.Class[wire.Data].Outbox = 64 << 20
	limits.Class[wire.Data].Send = 1 << 30
	s := startTarget(t, limits)
	for range n {
		raw := s.dialRaw("data")
		raw.window = 1
		raw.openSession()
		go func() { // send slightly less than one flow-control window of data
			for range 19 {
				_ = raw.write(raw.echo("keep it", make([]byte, 100<<10)))
			}
		}()
	}
	waitFor(t, "there is no free memory", func() bool {
		c := s.m.Stats().Classes[wire.Data]
		return c.Held > c.HeldLimit-200<<10 || c.Resets > 0
	})
	s.whileServing(func() {
		for range 3 {
			if err := s.client.call(1 << 19); err != nil {
				t.Error(err)
			}
		}
	})
	s.wantWithinLimits(n, limits.Class[wire.Data])
}
