package messenger

import (
	"context"
	"slices"
	"sync"
	"time"

	"zeph/pkg/wire"
)

// dialQueue paces an OSD's first connections to other OSDs. A new pool or a restart needs three sessions with each of
// dozens of peers. If the CPU is short and all of those handshakes ran at once, none would finish in time, and pings
// would wait behind them.
//
// Up to maxDials handshakes run at once, those for heartbeats first. More are started only while the queue's timer
// fires on time, which shows that the running ones are waiting for distant or dead peers, and not for the CPU.
type dialQueue struct {
	mu      sync.Mutex
	running int
	waiting [2][]chan struct{} // heartbeats, then the other classes; oldest first; closed to let the dial start
	timer   *time.Timer        // nil while nothing waits
}

const (
	maxDials   = 8
	extraDials = 4                     // started each time that the timer fires on time
	dialPeriod = 20 * time.Millisecond // the timer's period
	dialSlack  = 3 * time.Millisecond  // how late the timer may fire, and still count as on time
)

// begin waits until a dial may start, and reports whether it had to wait. Unless it fails because ctx is done, the
// caller must call end.
func (q *dialQueue) begin(ctx context.Context, c wire.Class) (hasWaited bool, err error) {
	q.mu.Lock()
	if q.running < maxDials {
		q.running++
		q.mu.Unlock()
		return false, nil
	}
	line := &q.waiting[1]
	if c == wire.Heartbeat {
		line = &q.waiting[0]
	}
	turn := make(chan struct{})
	*line = append(*line, turn)
	if q.timer == nil {
		q.setTimer()
	}
	q.mu.Unlock()
	select {
	case <-turn:
		return true, nil
	case <-ctx.Done():
		return true, q.leave(line, turn)
	}
}

// leave dequeues a dial whose link was closed or reset, unless it was started in the meantime.
func (q *dialQueue) leave(line *[]chan struct{}, turn chan struct{}) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	at := slices.Index(*line, turn)
	if at < 0 {
		return nil
	}
	*line = slices.Delete(*line, at, at+1)
	return context.Canceled
}

// end records that a dial has succeeded or failed.
func (q *dialQueue) end() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.running--
	if q.running < maxDials {
		q.startNext()
	}
}

// startNext starts the most urgent dial, if one is waiting. mu is held.
func (q *dialQueue) startNext() {
	for i, line := range q.waiting {
		if len(line) > 0 {
			close(line[0])
			q.waiting[i] = slices.Delete(line, 0, 1)
			q.running++
			return
		}
	}
}

// setTimer arms the timer for one period. mu is held.
func (q *dialQueue) setTimer() {
	due := time.Now().Add(dialPeriod)
	q.timer = time.AfterFunc(dialPeriod, func() { q.fired(time.Since(due)) })
}

func (q *dialQueue) fired(late time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if late <= dialSlack {
		for range extraDials {
			q.startNext()
		}
	}
	q.timer = nil
	if len(q.waiting[0])+len(q.waiting[1]) > 0 {
		q.setTimer()
	}
}
