package sim

import "time"

// clock is a node's clock, which runs slightly faster or slower than the simulation's reference clock (world time).
type clock struct {
	start time.Duration // world time at which the current rate took effect
	base  time.Duration // the clock's reading at start
	ppm   int64         // drift relative to world time, in parts per million
	wall  time.Duration // offset of the wall clock from world time
	leap  time.Duration // a further offset, while the wall clock is wrong by years
}

// firstWall is the time of day at which a run starts, since 1970.
const firstWall = 1_700_000_000 * time.Second

// monoAt returns the monotonic clock's reading at the given world time.
func (c *clock) monoAt(now time.Duration) time.Duration {
	d := int64(now - c.start)
	return c.base + time.Duration(d+d/1_000_000*c.ppm+d%1_000_000*c.ppm/1_000_000)
}

// worldTime returns the earliest world time at which the clock reads at least mono.
func (c *clock) worldTime(mono time.Duration) time.Duration {
	d := int64(mono - c.base)
	if d <= 0 {
		return c.start
	}
	at := c.start + time.Duration(d-d/1_000_000*c.ppm)
	for c.monoAt(at) < mono {
		at += max(1, mono-c.monoAt(at))
	}
	for step := time.Duration(1 << 40); step > 0; step >>= 1 {
		for at-step >= c.start && c.monoAt(at-step) >= mono {
			at -= step
		}
	}
	return at
}
