package messenger

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"zeph/internal/test/bubble"
)

// fakeConn is a connection whose peer sends its first byte when the test closes firstByte.
type fakeConn struct {
	Conn
	firstByte chan struct{}
	closed    atomic.Bool
}

func (g *fakeConn) AwaitPeer() error {
	<-g.firstByte
	return nil
}

func (g *fakeConn) Silent() bool {
	select {
	case <-g.firstByte:
		return false
	default:
		return true
	}
}

func (g *fakeConn) Close() error {
	g.closed.Store(true)
	return nil
}

// arrival is a fakeConn that was accepted.
type arrival struct {
	*fakeConn
	*stranger
}

// arrive adds a fakeConn to s in the background, because adding blocks while s is full. If speaks is set, the peer
// sends its first byte immediately; otherwise it stays silent.
func arrive(t *testing.T, s *strangers, speaks bool) *arrival {
	a := &arrival{fakeConn: &fakeConn{firstByte: make(chan struct{})}}
	if speaks {
		close(a.firstByte)
	}
	go func() {
		a.stranger = s.add(a.fakeConn)
		if speaks && a.awaitFirstByte() != nil {
			t.Error(errors.New("the first byte was not noticed"))
		}
	}()
	synctest.Wait()
	return a
}

func TestStrangers(t *testing.T) {
	const hello = 2 * time.Second
	inBubble := func(name string, test func(*testing.T, *strangers)) {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				s := newStrangers(&Limits{Strangers: 3, Hello: hello})
				defer s.stop()
				test(t, s)
			})
		})
	}
	inBubble("the oldest silent connection is closed first", func(t *testing.T, s *strangers) {
		first, silent, second := arrive(t, s, true), arrive(t, s, false), arrive(t, s, false)
		next := arrive(t, s, true)
		if silent.closed.Load() {
			t.Error("a new connection was closed before it could send its first byte")
		}
		time.Sleep(2 * minSilence)
		if synctest.Wait(); !silent.closed.Load() || first.closed.Load() || second.closed.Load() || next.stranger == nil {
			t.Error("the oldest silent connection was not the one that was closed")
		}
	})
	inBubble("connections that were begun are finished, and the next one waits", func(t *testing.T, s *strangers) {
		var begun []*arrival
		for range 3 {
			begun = append(begun, arrive(t, s, true))
		}
		next := arrive(t, s, true)
		time.Sleep(hello / 2)
		if synctest.Wait(); next.stranger != nil {
			t.Fatal("a connection was added although there was no space")
		}
		if !begun[1].promote() {
			t.Fatal("a connection that was begun was closed")
		}
		if synctest.Wait(); next.stranger == nil {
			t.Error("a connection waits although there is space")
		}
		for _, b := range begun {
			if b.closed.Load() {
				t.Error("a connection that was begun was closed")
			}
		}
	})
	inBubble("a slow connection is closed when others wait", func(t *testing.T, s *strangers) {
		slow := arrive(t, s, true)
		time.Sleep(2 * hello)
		if slow.closed.Load() {
			t.Fatal("a connection was closed although there was space")
		}
		for range 2 {
			arrive(t, s, true)
		}
		if next := arrive(t, s, true); !slow.closed.Load() || next.stranger == nil {
			t.Error("a slow connection stays open while others wait")
		}
	})
	inBubble("no connection stays for ever", func(t *testing.T, s *strangers) {
		silent, slow := arrive(t, s, false), arrive(t, s, true)
		time.Sleep(maxHelloTimes * hello)
		if synctest.Wait(); !silent.closed.Load() || !slow.closed.Load() {
			t.Error("connections are still open after the longest time")
		}
	})
	inBubble("stop ends the waiting", func(t *testing.T, s *strangers) {
		for range 3 {
			arrive(t, s, true)
		}
		next := arrive(t, s, true)
		s.stop()
		if synctest.Wait(); next.stranger == nil || !next.closed.Load() {
			t.Error("a connection still waits after stop")
		}
	})
}
