package messenger

import (
	"runtime"
	"slices"
	"sync"
	"time"

	"zeph/pkg/wire"
)

// proofQueue limits how many goroutines compute handshakes at once, so that unauthenticated peers cannot saturate the
// CPUs. Waiters are served newest first. Otherwise, when hellos arrive faster than the daemon can verify them, every
// peer would time out in the queue, and the daemon would only ever reply to peers that have already left.
type proofQueue struct {
	mu      sync.Mutex
	free    int             // number of additional goroutines that may start computing
	waiting []chan struct{} // newest last; a channel is closed when its goroutine may proceed
}

func newProofQueue() *proofQueue { return &proofQueue{free: max(1, runtime.GOMAXPROCS(0)/2)} }

// begin waits for a slot in which to compute a handshake, and fails if none is free within the patience timeout. On
// success, the caller must call end to release the slot.
func (q *proofQueue) begin(patience time.Duration) error {
	q.mu.Lock()
	if q.free > 0 {
		q.free--
		q.mu.Unlock()
		return nil
	}
	turn := make(chan struct{})
	q.waiting = append(q.waiting, turn)
	q.mu.Unlock()
	timer := time.NewTimer(patience)
	defer timer.Stop()
	select {
	case <-turn:
		return nil
	case <-timer.C:
		return q.leave(turn)
	}
}

// leave dequeues a waiter that has timed out, unless it was admitted in the meantime.
func (q *proofQueue) leave(turn chan struct{}) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	at := slices.Index(q.waiting, turn)
	if at < 0 {
		return nil
	}
	q.waiting = slices.Delete(q.waiting, at, at+1)
	return wire.Busy.Errorf("too many peers are authenticating at once: dial again")
}

// end lets the newest waiting goroutine proceed, if there is one.
func (q *proofQueue) end() {
	q.mu.Lock()
	defer q.mu.Unlock()
	last := len(q.waiting) - 1
	if last < 0 {
		q.free++
		return
	}
	close(q.waiting[last])
	q.waiting = slices.Delete(q.waiting, last, last+1)
}
