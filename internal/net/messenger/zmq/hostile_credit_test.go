package zmq_test

import (
	"testing"

	"zeph/internal/net/messenger"
	"zeph/pkg/wire"
)

// credit returns a Credit frame which reports that the client has consumed done bytes since the session started.
func (raw *rawClient) credit(done uint64) []byte {
	return wholeFrame(raw.oneWay(wire.TypeCredit), wire.AppendBody(nil, &wire.Credit{Done: done}), nil)
}

func TestHostileCredits(t *testing.T) {
	s := startTarget(t, messenger.Limits{})
	for name, credits := range map[string]func(raw *rawClient) []uint64{
		"for bytes never sent": func(raw *rawClient) []uint64 { return []uint64{raw.received + 1} },
		"for 2^64-1 bytes":     func(*rawClient) []uint64 { return []uint64{1<<64 - 1} },
		"going back":           func(raw *rawClient) []uint64 { return []uint64{raw.received, raw.received - 1} },
		"going back to none":   func(raw *rawClient) []uint64 { return []uint64{raw.received, 0} },
	} {
		t.Run(name, func(t *testing.T) {
			raw := s.dialRaw("data").openSession()
			raw.t = t
			raw.wantEcho()
			_ = raw.write(raw.credit(raw.received))
			raw.wantEcho()
			for _, done := range credits(raw) {
				_ = raw.write(raw.credit(done))
			}
			raw.wantClosed()
		})
	}
	for name, body := range map[string][]byte{"without a body": nil, "of text": []byte("much"), "of null": {0xF6}} {
		t.Run(name, func(t *testing.T) {
			raw := s.dialRaw("data").openSession()
			raw.t = t
			_ = raw.write(wholeFrame(raw.oneWay(wire.TypeCredit), body, nil))
			raw.wantClosed()
		})
	}
	t.Run("repeated", func(t *testing.T) {
		raw := s.dialRaw("data").openSession()
		raw.t = t
		for range 1000 {
			_ = raw.write(raw.credit(0))
		}
		raw.wantEcho()
		raw.close()
	})
	s.whileServing(s.waitForRawSessionsToEnd)
	s.waitForFreeMemory()
}

// windowLimits returns limits with the given window for sessions of class data.
func windowLimits(window int) messenger.Limits {
	l := smallData(window)
	l.Class[wire.Data].Window = window
	return l
}

// A peer may send exactly as many bytes as its flow-control credit allows, and not one byte more.
func TestHostileOverCredit(t *testing.T) {
	const window, piece = 64 << 10, 8 << 10
	s := startTarget(t, windowLimits(window))
	fill := func(raw *rawClient) {
		for range window / piece {
			_ = raw.write(raw.echo(holdText, make([]byte, piece-wire.HeaderSize-len(echoAsk(holdText)))))
		}
		waitFor(t, "the window is full", func() bool { return s.heldRequests() == window/piece })
	}
	s.whileServing(func() {
		raw := s.dialRaw("data").openSession()
		fill(raw)
		if held := s.m.Stats().Classes[wire.Data].Held; held < window {
			t.Errorf("%d bytes are held, %d were sent", held, window)
		}
		s.answerHeld()
		for range window / piece {
			if _, err := raw.readMessage(); err != nil {
				t.Fatal(err)
			}
		}
		raw.wantEcho() // the session still works
		raw.close()

		greedy := s.dialRaw("data").openSession()
		fill(greedy)
		_ = greedy.write(greedy.echo("one more", nil))
		greedy.wantError(wire.OverCredit, greedy.request)
		greedy.wantClosed()
		s.answerHeld()
	})
	s.waitForRawSessionsToEnd()
	s.waitForFreeMemory()
}

// Replies count against the flow-control window, just as requests do.
func TestHostileOverCreditByAnswers(t *testing.T) {
	s := startTarget(t, windowLimits(64<<10))
	raw := s.dialRaw("data").openSession()
	for range 8 {
		_ = raw.write(raw.echo(holdText, make([]byte, 7000)))
	}
	waitFor(t, "the window is nearly full", func() bool { return s.heldRequests() == 8 })
	h := raw.next(wire.TypeEcho)
	h.Flags = wire.Reply
	s.whileServing(func() {
		_ = raw.write(wholeFrame(h, nil, make([]byte, 9000)))
		raw.wantClosed()
	})
	s.answerHeld()
	s.waitForRawSessionsToEnd()
	s.waitForFreeMemory()
}

// Unsolicited replies are dropped and counted.
func TestHostileAnswers(t *testing.T) {
	const n = 10_000
	s := startTarget(t, messenger.Limits{})
	raw := s.dialRaw("data").openSession()
	flooded := raw.flood(n, func() []byte {
		h := raw.next(wire.TypeEcho)
		h.Flags = wire.Reply
		if h.Counter%3 == 0 {
			h.Flags |= wire.Failed
		}
		return wholeFrame(h, echoAsk("you wanted to know"), make([]byte, 200))
	})
	s.whileServing(func() {
		waitFor(t, "all were dropped", func() bool { return s.rawStats().LateAnswers == n })
		<-flooded
		raw.wantEcho()
	})
	raw.close()
	s.waitForRawSessionsToEnd()
	s.waitForFreeMemory()
}

// One-way messages of unknown types are dropped and counted.
func TestHostileUnknownFlood(t *testing.T) {
	const n = 10_000
	s := startTarget(t, messenger.Limits{})
	raw := s.dialRaw("data").openSession()
	flooded := raw.flood(n, func() []byte {
		h := raw.oneWay(wire.Type(1000 + raw.counter%1000))
		return wholeFrame(h, unknownKey, make([]byte, 100))
	})
	s.whileServing(func() {
		waitFor(t, "all were dropped", func() bool { return s.rawStats().Dropped == n })
		<-flooded
		raw.wantEcho()
	})
	raw.close()
	s.waitForRawSessionsToEnd()
	s.waitForFreeMemory()
}

// flood writes n messages on another goroutine, several at a time.
func (raw *rawClient) flood(n int, next func() []byte) (ended <-chan struct{}) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		var b []byte
		for k := range n {
			b = append(b, next()...)
			if len(b) > 64<<10 || k == n-1 {
				if raw.write(b) != nil {
					return
				}
				b = b[:0]
			}
		}
	}()
	return done
}

// rawStats returns the statistics of the daemon's only session with a rawClient.
func (s *target) rawStats() messenger.LinkStats {
	for _, l := range s.sessions(rawName) {
		return l
	}
	return messenger.LinkStats{}
}
