package messenger

import (
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

// countingConn is a connection that counts how often the watchdog checks it.
type countingConn struct {
	moving atomic.Bool
	checks atomic.Uint64
}

func (c *countingConn) end(error) {}

func (c *countingConn) progress() (in, out progress) {
	if n := c.checks.Add(1); c.moving.Load() {
		in = progress{1, n * minProgress}
	}
	return in, out
}

// In an idle process the watchdog wakes up only once a second. It checks connections more often only while they are
// transferring data.
func TestWatchdogRests(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		m, err := New(Config{Entity: fuzzSelf.Entity, GID: fuzzSelf.GID, Transport: noTransport{}})
		if err != nil {
			t.Fatal(err)
		}
		defer m.Close(t.Context())
		c := new(countingConn)
		m.watchdog.add(c)
		checksIn := func(d time.Duration) uint64 {
			before := c.checks.Load()
			time.Sleep(d)
			return c.checks.Load() - before
		}
		if n := checksIn(20 * time.Second); n > 21 {
			t.Errorf("%d checks in 20 s without data", n)
		}
		c.moving.Store(true)
		if n := checksIn(20 * time.Second); n < 75 {
			t.Errorf("%d checks in 20 s with data, expected one in 250 ms", n)
		}
	})
}

// After the reply to an infrequent call, no timer remains to wake an idle process. Between frequent calls the timer
// keeps running, because that is cheaper than stopping it after every call.
func TestRareCallLeavesNoTimer(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		m, err := New(Config{Entity: fuzzSelf.Entity, GID: fuzzSelf.GID, Transport: noTransport{}})
		if err != nil {
			t.Fatal(err)
		}
		defer m.Close(t.Context())
		s := m.newLink(fuzzPeer, wire.Control).Session()
		openForFuzz(t, s, &scriptedConn{})
		call := func() {
			s.startCall(&Message{Header: wire.Header{Type: wire.TypePing}}, time.Minute, func(*Message, error) {})
			if s.calls.timerAt.IsZero() {
				t.Error("a call has no timer")
			}
			s.handleAnswer(&Message{Header: wire.Header{Type: wire.TypePing, Request: s.calls.lastID | ownIDBit, Flags: wire.Reply}})
		}
		for range 3 {
			time.Sleep(time.Second)
			if call(); !s.calls.timerAt.IsZero() {
				t.Error("a timer is left after a rare call")
			}
		}
		for range 3 {
			if call(); s.calls.timerAt.IsZero() {
				t.Error("the timer was stopped between frequent calls")
			}
		}
		s.end(ErrClosed)
		s.finish(true)
	})
}
