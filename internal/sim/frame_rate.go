package sim

import (
	"time"

	"zeph/internal/sim/history"
)

const (
	rateSlot  = 100 * time.Millisecond
	rateSlots = int64(time.Second / rateSlot)
)

// servedRate counts the operations that the cluster has served recently. It counts at the clients, so it needs no
// monitor and does not lag behind a fault.
type servedRate struct {
	// A ring with the slots of the last second, and the slot in progress.
	slots [rateSlots + 1]struct {
		number int64
		served uint64
	}
}

// count counts an operation that ended at the given time since the clients started, unless it failed or timed out.
func (r *servedRate) count(at time.Duration, outcome history.Outcome) {
	if at < 0 || outcome == 0 || outcome == history.Unknown {
		return
	}
	number := int64(at / rateSlot)
	slot := &r.slots[number%int64(len(r.slots))]
	if slot.number != number {
		slot.number, slot.served = number, 0
	}
	slot.served++
}

// perSecond returns the rate over the last second of complete slots, or nil until the first slot is complete.
func (r *servedRate) perSecond(at time.Duration) *uint64 {
	current := int64(at / rateSlot)
	complete := min(current, rateSlots)
	if complete <= 0 {
		return nil
	}
	var served uint64
	for _, slot := range r.slots {
		if current-complete <= slot.number && slot.number < current {
			served += slot.served
		}
	}
	rate := served * uint64(rateSlots) / uint64(complete)
	return &rate
}
