package consensus

import (
	"sync"

	"zeph/internal/core"
)

// queue holds the events for the core. It is unbounded, because raft's goroutines add events and must never block. It
// stays short because consecutive Applied events are merged.
type queue struct {
	mu     sync.Mutex
	events []core.Event
	ended  bool
	wake   chan struct{}
}

func newQueue() *queue { return &queue{wake: make(chan struct{}, 1)} }

func (q *queue) put(ev core.Event) {
	q.mu.Lock()
	if !q.merge(ev) {
		q.events = append(q.events, ev)
	}
	q.mu.Unlock()
	q.notify()
}

// merge coalesces ev with the last queued event, if possible. q.mu must be held.
func (q *queue) merge(ev core.Event) bool {
	a, ok := ev.(core.Applied)
	if !ok || len(q.events) == 0 {
		return false
	}
	last, ok := q.events[len(q.events)-1].(core.Applied)
	if !ok || a.From != last.To+1 || a.From > a.To || last.From > last.To {
		return false // an event that resets the state, as after a snapshot restore, is never merged
	}
	q.events[len(q.events)-1] = core.Applied{From: last.From, To: a.To, State: a.State}
	return true
}

// end makes deliver return once the queue is empty.
func (q *queue) end() {
	q.mu.Lock()
	q.ended = true
	q.mu.Unlock()
	q.notify()
}

func (q *queue) notify() {
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// deliver delivers the events in order until the queue is closed.
func (q *queue) deliver(to func(core.Event)) {
	for range q.wake {
		q.mu.Lock()
		events, ended := q.events, q.ended
		q.events = nil
		q.mu.Unlock()
		for _, ev := range events {
			to(ev)
		}
		if ended {
			return
		}
	}
}
