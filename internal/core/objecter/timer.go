package objecter

import (
	"container/heap"
	"math"
	"time"

	"zeph/internal/core"
)

// wakes is a heap of all operations, ordered by when each must next be checked, so that one timer serves them all.
type wakes struct{ ops []*op }

// checkAt returns when the operation next needs attention.
func (op *op) checkAt() time.Duration {
	if op.notBefore > 0 {
		return min(op.notBefore, op.deadline)
	}
	return op.deadline
}

func (w *wakes) add(op *op)    { heap.Push(w, op) }
func (w *wakes) set(op *op)    { heap.Fix(w, op.heapIndex) }
func (w *wakes) remove(op *op) { heap.Remove(w, op.heapIndex) }

// due returns an operation that needs attention now, or nil if there is none.
func (w *wakes) due(now core.Time) *op {
	if len(w.ops) > 0 && now.After(w.ops[0].checkAt()) {
		return w.ops[0]
	}
	return nil
}

// Len, Less, Swap, Push and Pop implement heap.Interface.
func (w *wakes) Len() int { return len(w.ops) }

func (w *wakes) Less(i, j int) bool {
	a, b := w.ops[i], w.ops[j]
	if a.checkAt() != b.checkAt() {
		return a.checkAt() < b.checkAt()
	}
	return a.id < b.id
}

func (w *wakes) Swap(i, j int) {
	w.ops[i], w.ops[j] = w.ops[j], w.ops[i]
	w.ops[i].heapIndex, w.ops[j].heapIndex = i, j
}

func (w *wakes) Push(x any) {
	op := x.(*op)
	op.heapIndex = len(w.ops)
	w.ops = append(w.ops, op)
}

func (w *wakes) Pop() any {
	last := len(w.ops) - 1
	op := w.ops[last]
	w.ops[last] = nil
	w.ops = w.ops[:last]
	return op
}

// Timer is the key of the client's timers.
type Timer struct{}

// String formats the key for traces.
func (Timer) String() string { return "objecter" }

// never is a time later than any timer.
const never = time.Duration(math.MaxInt64)

// arm sets a timer for the earliest pending deadline, retry or poll, unless an earlier timer is already set.
func (o *Objecter) arm() {
	next := min(o.maps.nextPoll(o), o.nextPathCheck())
	if len(o.wakes.ops) > 0 {
		next = min(next, o.wakes.ops[0].checkAt())
	}
	if next < o.armed {
		o.armed = next
		o.emit(core.SetTimer{Key: Timer{}, At: next})
	}
}
