package messenger

import (
	"context"
	"time"

	"zeph/pkg/wire"
)

// waitForMemory waits in b's line for n bytes. It returns the part of the budget that has granted them, or nil if the
// session closes first. Meanwhile it tells the peer that this side is out of memory, because otherwise the peer would
// close the session as stalled, or resend requests that are still in flight.
func (in *receiver) waitForMemory(b *budget, n int) *budget {
	express := in.m.budget.express
	if in.tryExpress(n) {
		return express
	}
	in.sendFull()
	waiting, leaveLine := context.WithCancel(in.ctx)
	defer leaveLine()
	isExpress := false
	isGranted := b.acquire(n, waiting.Done(), func() {
		isExpress = isExpress || in.tryExpress(n)
		if isExpress {
			leaveLine()
			return
		}
		in.m.evictSlowest(in.session)
		in.sendFull()
	})
	switch {
	case isGranted && isExpress:
		express.release(n)
		return b
	case isGranted:
		return b
	case isExpress:
		return express
	}
	return nil
}

// tryExpress takes n bytes from Budget.express, if a client on a fast link would otherwise wait for slow ones.
func (in *receiver) tryExpress(n int) bool {
	b := in.m.budget
	isClientData := in.class == wire.Data && in.peer.Entity.Kind() == wire.Client
	return b.express != nil && isClientData && b.isSlow(wire.Data, wire.Client) && in.isFast() && b.express.tryAcquire(n)
}

// speed is what a session's messages have shown about its link.
type speed uint8

const (
	unknownSpeed speed = iota
	fastSpeed
	slowSpeed
)

// noteSpeed records how long a message of n bytes took to arrive.
func (in *receiver) noteSpeed(n uint64, took time.Duration) {
	switch {
	case took >= 2*in.m.minBlocked():
		in.speed = slowSpeed
	case n >= mib: // a shorter one may have been waiting in the socket's buffer
		in.speed = fastSpeed
	}
}

// isFast reports whether the next message will probably arrive quickly. Before the first large one, it guesses from the
// round-trip time.
func (in *receiver) isFast() bool {
	if c, ok := in.session.conn.(interface{ IsNear() bool }); ok && in.speed == unknownSpeed {
		return c.IsNear()
	}
	return in.speed == fastSpeed
}

// sendFull tells the peer, at most once a second, that this side has no memory for further messages, and whether slow
// transfers are the cause. It runs on the reading goroutine.
func (in *receiver) sendFull() {
	now := time.Now()
	if now.Sub(in.fullSentAt) < time.Second {
		return
	}
	in.fullSentAt = now
	// A slow link to a daemon holds up everyone's messages, but clients cannot use the memory of daemons.
	isSlow := in.m.budget.isSlow(in.class, wire.OSD) || in.m.budget.isSlow(in.class, in.peer.Entity.Kind())
	in.sendCredit(&wire.Credit{Full: true, Slow: isSlow})
}

// pausable is a Conn that the kernel closes if the peer stops reading, unless such a pause is allowed.
type pausable interface{ AllowPause(isAllowed bool) }

// expectPause keeps the connection open while it waits in the peer's line. Heartbeat sessions are exempt, because
// observeFlows skips them, so their pause would never expire. The caller must hold mu.
func (s *Session) expectPause() {
	if c, ok := s.conn.(pausable); ok && s.class != wire.Heartbeat {
		c.AllowPause(true)
		s.peerFullAt = time.Now()
	}
}

// expirePause undoes expectPause once the peer has stopped saying that it is full. The caller must hold mu.
func (s *Session) expirePause(now time.Time) {
	if !s.peerFullAt.IsZero() && now.Sub(s.peerFullAt) >= s.m.limits.Stall {
		s.conn.(pausable).AllowPause(false)
		s.peerFullAt = time.Time{}
	}
}
