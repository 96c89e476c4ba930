package messenger

import (
	"sync/atomic"
	"testing"
	"time"

	"zeph/internal/test/bubble"
	"zeph/pkg/wire"
)

// pausingConn records whether the kernel's timeout is lifted.
type pausingConn struct {
	scriptedConn
	mayPause atomic.Bool
}

func (c *pausingConn) AllowPause(isAllowed bool) { c.mayPause.Store(isAllowed) }

// A peer that was once full may die later, so no class may stay without the kernel's timeout.
func TestPauseEnds(t *testing.T) {
	for class := range wire.NumClasses {
		bubble.Test(t, func(t *testing.T) {
			m, err := New(Config{Entity: fuzzSelf.Entity, GID: fuzzSelf.GID, Transport: noTransport{}})
			if err != nil {
				t.Fatal(err)
			}
			defer m.Close(t.Context())
			s, c := m.newLink(fuzzPeer, class).Session(), new(pausingConn)
			openForFuzz(t, s, c)
			s.mu.Lock()
			s.expectPause()
			s.mu.Unlock()
			if class == wire.Data && !c.mayPause.Load() {
				t.Error("a sender may not wait in line")
			}
			time.Sleep(2 * wire.StallTimeout)
			if c.mayPause.Load() {
				t.Errorf("class %v: the pause has not ended", class)
			}
			s.end(ErrClosed)
			s.finish(true)
		})
	}
}
