package realtime

import (
	"sync/atomic"
	"time"
)

// bootTime tracks the time since the machine booted, including time spent suspended, because leases must expire during
// a suspend too (protocol 6.2). Reading the kernel's boot clock takes a system call, whereas reading Go's wall and
// monotonic clocks does not. bootTime therefore extrapolates from the monotonic clock, and makes the system call only
// if the machine may have been suspended since the previous call. A suspend shows up as a jump of the wall clock
// relative to the monotonic clock.
type bootTime struct {
	ask    func() (time.Duration, bool) // reads the boot clock with a system call; returns false if unsupported
	mono   func() time.Duration         // Go's monotonic clock
	synced atomic.Pointer[syncedTime]
}

// syncedTime records the clock offsets at the most recent system call.
type syncedTime struct {
	ahead time.Duration // offset of the boot clock from Go's monotonic clock
	wall  time.Duration // offset of the wall clock from Go's monotonic clock
}

// maxApart is how far the wall clock must shift relative to the monotonic clock to count as a jump. Some tolerance is
// needed because two clock readings are never exactly simultaneous.
const maxApart = time.Millisecond

// maxDelay is the maximum gap between two clock readings that are treated as simultaneous. The limit is needed because
// this process may be preempted between the readings.
const maxDelay = 50 * time.Microsecond

// read returns the time since boot. wall and mono are simultaneous readings of Go's clocks.
func (b *bootTime) read(wall, mono time.Duration) time.Duration {
	if s := b.synced.Load(); s != nil && (wall-mono-s.wall).Abs() < maxApart {
		return mono + s.ahead
	}
	now, ok := b.ask()
	if !ok {
		now = mono
	}
	if b.mono()-mono < maxDelay {
		b.synced.Store(&syncedTime{ahead: now - mono, wall: wall - mono})
	}
	return now
}
