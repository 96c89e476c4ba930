package sim

import (
	"slices"
	"time"
)

// event is an entry in the simulator's event queue: either a function to run or the timeout of a request.
type event struct {
	at   time.Duration
	seq  uint64 // insertion order, which breaks ties between simultaneous events
	do   func()
	call *call // the call that times out; if nil, do is called instead
}

// queue holds future events in a binary heap, ordered by (at, seq). No two events are equal, so the order never
// depends on the shape of the heap.
type queue struct {
	heap     []event
	seq      uint64
	obsolete int // number of timeouts in the heap whose calls have completed
}

// add schedules a call of do.
func (q *queue) add(at time.Duration, do func()) { q.push(event{at: at, do: do}) }

// timeout schedules the request c to time out at the given instant, unless it completes first.
func (q *queue) timeout(at time.Duration, c *call) {
	c.hasTimeout = true
	q.push(event{at: at, call: c})
}

func (q *queue) push(ev event) {
	q.seq++
	ev.seq = q.seq
	q.heap = append(q.heap, ev)
	q.siftUp(len(q.heap)-1, ev)
}

// siftUp places ev in the heap, moving up from index i until the heap order is restored.
func (q *queue) siftUp(i int, ev event) {
	for i > 0 {
		up := (i - 1) / 2
		if !ev.before(&q.heap[up]) {
			break
		}
		q.heap[i] = q.heap[up]
		i = up
	}
	q.heap[i] = ev
}

// pop removes the first event and returns it. The heap must not be empty.
func (q *queue) pop() event {
	first, last := q.heap[0], len(q.heap)-1
	ev := q.heap[last]
	q.heap[last] = event{}
	q.heap = q.heap[:last]
	if last > 0 {
		q.siftDown(0, ev)
	}
	return first
}

// siftDown places ev in the heap, moving down from index i until the heap order is restored.
func (q *queue) siftDown(i int, ev event) {
	n := len(q.heap)
	for {
		least := 2*i + 1
		if right := least + 1; right < n && q.heap[right].before(&q.heap[least]) {
			least = right
		}
		if least >= n || !q.heap[least].before(&ev) {
			q.heap[i] = ev
			return
		}
		q.heap[i] = q.heap[least]
		i = least
	}
}

// dropTimeout marks the timeout of a completed call as obsolete. Most calls complete long before they would time out,
// so obsolete entries accumulate. To save time and memory, the heap is compacted once they make up half of it.
func (q *queue) dropTimeout() {
	if q.obsolete++; q.obsolete < 64 || 2*q.obsolete < len(q.heap) {
		return
	}
	left := q.heap[:0]
	for _, ev := range q.heap {
		if ev.call == nil || !ev.call.ended {
			left = append(left, ev)
		}
	}
	clear(q.heap[len(left):])
	q.heap, q.obsolete = left, 0
	for i := len(left)/2 - 1; i >= 0; i-- {
		q.siftDown(i, left[i])
	}
}

// isFree reports whether no event is scheduled at the given instant.
func (q *queue) isFree(at time.Duration) bool {
	return !slices.ContainsFunc(q.heap, func(ev event) bool { return ev.at == at })
}

// before reports whether e runs before other.
func (e *event) before(other *event) bool {
	return e.at < other.at || (e.at == other.at && e.seq < other.seq)
}
