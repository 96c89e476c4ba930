package world

import (
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
)

var started = time.Now()

func sinceStart() time.Duration { return time.Since(started) }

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
