package mon

import (
	"time"

	"zeph/internal/core"
)

// heldBarriers lets a script decide when a barrier ends.
type heldBarriers struct {
	isHolding bool
	end       func() // ends the barrier in flight; nil if there is none
}

func (w *world) endBarrier(n *node, result core.Proposed) {
	w.barriers.end = func() {
		w.barriers.end = nil
		w.queueEvent(n, result)
	}
	if !w.barriers.isHolding {
		w.barriers.end()
	}
}

func (w *world) controlBarriers(verb string) {
	switch {
	case verb == "hold":
		w.barriers.isHolding = true
	case verb == "end" && w.barriers.end != nil:
		w.barriers.end()
	default:
		w.t.Fatalf("barriers %s: expected hold, or end while a barrier is in flight", verb)
	}
}

func (w *world) slowDisk(name, commit string) {
	d, err := time.ParseDuration(commit)
	if err != nil {
		w.t.Fatal(err)
	}
	w.queueEvent(w.mons[name], SlowDisk{Commit: d})
}
