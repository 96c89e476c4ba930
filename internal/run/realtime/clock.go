package realtime

import (
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
)

var started = time.Now()

func sinceStart() time.Duration { return time.Since(started) }

// isTimeVirtual reports whether the caller runs in a testing/synctest bubble, where the time package has a fake clock
// that the kernel's clocks and timers do not follow. time.Now omits the monotonic reading only in a bubble, and from
// the year 2157 on, which a machine with a wrong clock can reach.
func isTimeVirtual() bool {
	now := time.Now()
	hasMonotonic := now != now.Round(0) // unlike Equal, != also compares the monotonic reading, which Round strips
	return !hasMonotonic && now.Year() < 2157
}

// bubbleStart is where the clock of every testing/synctest bubble starts.
var bubbleStart = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// sinceVirtualBoot is the monotonic clock in a bubble. It starts above zero, which cores take to mean "never".
func sinceVirtualBoot() time.Duration { return time.Hour + time.Since(bubbleStart) }

// clock supplies the time to a core. Its monotonic reading never decreases.
type clock struct {
	read func() time.Duration // the monotonic clock
	last time.Duration        // the newest monotonic reading
	skew time.Duration        // added to the wall clock, for tests
}

func (c *clock) mono() time.Duration {
	c.last = max(c.last, c.read())
	return c.last
}

func (c *clock) now() core.Time {
	return core.Time{Mono: c.mono(), Wall: osdmap.UnixMilli(time.Now().Add(c.skew).UnixMilli())}
}
