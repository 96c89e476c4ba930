package messenger

import (
	"math/rand/v2"
	"time"
)

// redial chooses the delays between attempts to reach a peer, with exponential backoff.
type redial struct {
	limits  *Limits
	longest time.Duration // upper bound of the next delay; zero means the minimum delay

	isPeerBusy bool // the last attempt was rejected as busy; see busyTimes
}

// busyTimes multiplies Limits.RedialMax for an OSD whose peer replies that it is busy. An OSD says so until the monitors
// have issued its first ticket. If hundreds share a machine, prompt redials would take all of its CPU time, and the
// monitors would never get to those tickets.
const busyTimes = 16

// reset returns to the minimum delay. Call it after a successful attempt.
func (r *redial) reset() { r.longest = 0 }

// wait sleeps until the next attempt is due or the now channel is signaled. It returns false if the caller shuts down
// first, which is signaled through the closed channel.
func (r *redial) wait(closed <-chan struct{}, now <-chan struct{}) bool {
	timer := time.NewTimer(r.next(rand.Int64N))
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-now:
	case <-closed:
		return false
	}
	return true
}

// next returns the next delay, picked at random between the minimum and an upper bound that doubles each time. The
// jitter keeps thousands of peers that lose a daemon at the same moment from all reconnecting at once.
func (r *redial) next(draw func(int64) int64) time.Duration {
	shortest := r.limits.RedialMin
	limit := max(r.limits.RedialMax, shortest)
	if r.isPeerBusy {
		limit *= busyTimes
	}
	longest := min(max(r.longest, shortest), limit)
	r.longest = min(2*longest, limit)
	return shortest + time.Duration(draw(int64(longest-shortest)+1))
}
