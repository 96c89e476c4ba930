package cutgate

import (
	"sync"
	"sync/atomic"
	"time"
)

// A full queue makes its producer wait, as a full TCP window does. An empty queue always takes a chunk, so no
// connection waits for another.
const (
	maxChunk      = 64 << 10 // bytes
	maxQueued     = 4 << 20  // bytes in one direction of one connection
	maxAllQueued  = 32 << 20 // bytes in all queues of the process
	chunkOverhead = 128      // bytes that a chunk costs besides its data
)

var allQueued atomic.Int64

// chunk is the data of one read or write.
type chunk struct {
	data    []byte
	err     error // of the read
	arrived time.Time
	taken   int // bytes of data that have been passed on; used only by the consumer
}

func (c *chunk) cost() int { return len(c.data) + chunkOverhead }

// queue holds the delayed chunks of one direction, in order. One end is the connection's user, and the other is a
// worker goroutine, which exists only while it has work.
type queue struct {
	isInUse atomic.Bool // the queue has chunks, a worker or an error, so traffic must not bypass it

	mu        sync.Mutex
	changed   sync.Cond
	chunks    []*chunk
	cost      int // of all chunks
	hasWorker bool
	err       error // once set, the queue stays empty
}

func (q *queue) init() { q.changed.L = &q.mu }

// unlock publishes a change.
func (q *queue) unlock() {
	q.isInUse.Store(len(q.chunks) > 0 || q.hasWorker || q.err != nil)
	q.changed.Broadcast()
	q.mu.Unlock()
}

func (q *queue) charge(cost int) {
	q.cost += cost
	allQueued.Add(int64(cost))
}

// hasRoom reports whether another chunk may be pushed. If wait is set, it waits for room or for an error.
func (q *queue) hasRoom(wait bool) (bool, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for q.err == nil {
		isBelowLimits := q.cost < maxQueued && allQueued.Load() < maxAllQueued
		if isBelowLimits || len(q.chunks) == 0 {
			return true, nil
		}
		if !wait {
			break
		}
		q.changed.Wait()
	}
	return false, q.err
}

// push appends a chunk, and starts the worker unless there is one.
func (q *queue) push(c *chunk, worker func()) {
	q.mu.Lock()
	defer q.unlock()
	if q.err != nil {
		return
	}
	q.chunks = append(q.chunks, c)
	q.charge(c.cost())
	if !q.hasWorker && c.err == nil {
		q.hasWorker = true
		go worker()
	}
}

// awaitFirst returns the oldest chunk, and waits for one for as long as the worker may push it.
func (q *queue) awaitFirst() (first *chunk, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.chunks) == 0 && q.hasWorker {
		q.changed.Wait()
	}
	if len(q.chunks) == 0 {
		return nil, false
	}
	return q.chunks[0], true
}

// firstOrStop returns the oldest chunk to a worker that consumes. If there is none, the worker must exit.
func (q *queue) firstOrStop() *chunk {
	q.mu.Lock()
	defer q.unlock()
	if len(q.chunks) == 0 {
		q.hasWorker = false
		return nil
	}
	return q.chunks[0]
}

func (q *queue) stopWorker() {
	q.mu.Lock()
	defer q.unlock()
	q.hasWorker = false
}

// pop removes the oldest chunk, unless fail has already done so.
func (q *queue) pop() {
	q.mu.Lock()
	defer q.unlock()
	if len(q.chunks) > 0 {
		q.charge(-q.chunks[0].cost())
		q.chunks[0] = nil
		q.chunks = q.chunks[1:]
	}
}

// fail discards all chunks, and makes hasRoom return err.
func (q *queue) fail(err error) {
	q.mu.Lock()
	defer q.unlock()
	q.charge(-q.cost)
	q.chunks, q.err = nil, err
}

// size returns the number of queued bytes.
func (q *queue) size() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.cost - len(q.chunks)*chunkOverhead
}
