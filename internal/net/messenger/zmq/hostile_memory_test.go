package zmq_test

import (
	"sync"
	"testing"
	"time"

	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// memoryLimit is the number of bytes that sessions of class data may hold in these tests.
const memoryLimit = 128 << 20

// eighth is the bulk payload size at which a message occupies one eighth of memoryLimit.
const eighth = memoryLimit/8 - wire.HeaderSize

// memoryLimits returns limits with memoryLimit and the default maximum message size.
func memoryLimits(stall time.Duration) messenger.Limits {
	l := messenger.Limits{Stall: stall}
	l.Class[wire.Data].Receive = memoryLimit
	return l
}

// unpoisoned disables the overwriting of released memory, which would take most of the test's time.
func unpoisoned(cfg *messenger.Config) { cfg.Poison = false }

// Many peers send only the start of a large message, which exhausts the memory budget of the traffic class. The honest
// client must still get memory, and the stalled peers are disconnected.
func TestHostileHalfMessages(t *testing.T) {
	const n = 200
	s := startTarget(t, memoryLimits(time.Second), unpoisoned)
	half := make([]byte, 8<<20)
	for k := range n {
		raw := s.dialRaw("data").openSession()
		head, sent := halfFrame(raw.next(wire.TypeEcho), eighth, 0), half
		if k%10 != 0 { // most peers send only a few bytes, which is enough to reserve memory for the whole message
			sent = half[:256<<10]
		}
		go func() { _ = raw.write(head, sent) }()
	}
	waitFor(t, "the memory is used up", func() bool {
		c := s.m.Stats().Classes[wire.Data]
		return c.Held == c.HeldLimit || c.Resets > 0
	})
	s.whileServing(func() {
		for range 5 {
			if err := s.client.call(4 << 20); err != nil {
				t.Error(err)
			}
			if held := s.m.Stats().Classes[wire.Data].Held; held > memoryLimit+16<<20 {
				t.Errorf("%d bytes are held", held)
			}
		}
		s.waitForRawSessionsToEnd()
	})
	s.waitForFreeMemory()
}

// Peers cannot hold on to memory by trickling just enough bytes to appear alive.
func TestHostileSlowMessages(t *testing.T) {
	const n = 10 // only eight messages fit, so two peers must wait for memory
	s := startTarget(t, memoryLimits(500*time.Millisecond), unpoisoned)
	stop := make(chan struct{})
	var drips sync.WaitGroup
	defer drips.Wait()
	defer close(stop)
	for range n {
		raw := s.dialRaw("data").openSession()
		_ = raw.write(halfFrame(raw.next(wire.TypeEcho), eighth, 64<<10))
		drips.Go(func() { raw.writeSlowly(make([]byte, 5<<10), stop) })
	}
	waitFor(t, "the memory is used up", func() bool {
		c := s.m.Stats().Classes[wire.Data]
		return c.Held == c.HeldLimit
	})
	s.whileServing(func() {
		if err := s.client.call(4 << 20); err != nil {
			t.Error(err)
		}
	})
}

// writeSlowly writes b repeatedly, with pauses.
func (raw *rawClient) writeSlowly(b []byte, stop <-chan struct{}) {
	for raw.write(b) == nil {
		select {
		case <-stop:
			return
		case <-time.After(20 * time.Millisecond): // paces the attack
		}
	}
}

// Credits and unsolicited replies are accounted differently from requests, but partially received ones must not make
// memory use unbounded either.
func TestHostileHalfAnswersAndCredits(t *testing.T) {
	const n = 24
	for name, change := range map[string]func(*wire.Header){
		"answers": func(h *wire.Header) { h.Flags = wire.Reply },
		"errors":  func(h *wire.Header) { h.Flags = wire.Reply | wire.Failed },
		"credits": func(h *wire.Header) { h.Type, h.Request = wire.TypeCredit, 0 },
		"answers of type credit": func(h *wire.Header) {
			h.Type, h.Flags = wire.TypeCredit, wire.Reply
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := startTarget(t, memoryLimits(time.Second), unpoisoned)
			before := heap()
			var crowd []*rawClient
			for range n {
				raw := s.dialRaw("data").openSession()
				h := raw.next(wire.TypeEcho)
				change(&h)
				_ = raw.write(halfFrame(h, 16<<20, 64<<10))
				crowd = append(crowd, raw)
			}
			s.whileServing(func() {
				waitFor(t, "all messages have got their memory", func() bool {
					for _, l := range s.sessions(rawName) {
						if l.ReceivedMessages == 0 {
							return false
						}
					}
					return true
				})
				if grown := heap() - before; grown > 3*memoryLimit {
					t.Errorf("%d sessions made the heap grow by %d MiB", n, grown>>20)
				}
			})
			for _, raw := range crowd {
				raw.close()
			}
			s.waitForRawSessionsToEnd()
			s.waitForFreeMemory()
		})
	}
}
