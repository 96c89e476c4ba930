package realtime

import (
	"container/heap"
	"time"

	"zeph/internal/core"
)

// timers holds the timers that the core has set. The earliest fires first, and ties fire in the order in which they
// were set. The zero value is empty.
type timers struct {
	heap  timerHeap
	count uint64 // number of timers set so far
}

type timer struct {
	at    time.Duration
	order uint64
	key   any
}

func (t *timers) add(s core.SetTimer) {
	t.count++
	heap.Push(&t.heap, timer{s.At, t.count, s.Key})
}

// takeDue removes the next timer that is due at now, and returns its key.
func (t *timers) takeDue(now time.Duration) (key any, ok bool) {
	if len(t.heap) == 0 || t.heap[0].at > now {
		return nil, false
	}
	return heap.Pop(&t.heap).(timer).key, true
}

// next returns the time of the earliest timer, if there is one.
func (t *timers) next() (at time.Duration, ok bool) {
	if len(t.heap) == 0 {
		return 0, false
	}
	return t.heap[0].at, true
}

type timerHeap []timer

func (h timerHeap) Len() int { return len(h) }

func (h timerHeap) Less(i, j int) bool {
	if h[i].at != h[j].at {
		return h[i].at < h[j].at
	}
	return h[i].order < h[j].order
}

func (h timerHeap) Swap(i, j int) { h[i], h[j] = h[j], h[i] }

func (h *timerHeap) Push(x any) { *h = append(*h, x.(timer)) }

func (h *timerHeap) Pop() any {
	last := len(*h) - 1
	t := (*h)[last]
	(*h)[last] = timer{}
	*h = (*h)[:last]
	return t
}
