package osd

import (
	"math"
	"time"

	"zeph/internal/core"
)

// rest lets an idle OSD skip ticks, which would otherwise keep waking the process. A tick is skipped only if it would
// have nothing to do. The time of the next tick is recomputed from the OSD's state after each event, so event handlers
// never have to request a tick explicitly. Skipping ticks never delays a failure report.
type rest struct {
	tick   time.Duration // when the next tick is due
	given  uint64        // value of pgSet.given after the last tick
	pgsDue time.Duration // earliest time at which any PG needs a tick, if no other event arrives first
}

// maxRest is the maximum time between ticks. An OSD detects that it was suspended when a tick arrives late (see
// awoken). If ticks were further apart, a suspension could go undetected, and the OSD would wrongly report its peers as
// silent.
const maxRest = 500 * time.Millisecond

const never = time.Duration(math.MaxInt64)

func (c *Core) setTick(at time.Duration) {
	c.rest.tick = at
	c.emit(core.SetTimer{Key: ticker{}, At: at})
}

// ticked runs tick when its timer fires, and schedules the next tick.
func (c *Core) ticked() {
	if !c.now.After(c.rest.tick) {
		return // endRest has replaced this timer with an earlier one
	}
	idle := c.pgs.given == c.rest.given
	c.tick()
	c.rest.given = c.pgs.given
	if idle {
		c.setTick(c.nextTick())
	} else {
		c.setTick(c.now.Next(tickEvery))
	}
}

// endRest moves the next tick earlier if the current event has created work.
func (c *Core) endRest() {
	if c.rest.tick <= c.now.Next(tickEvery) {
		return // the next tick is already scheduled as early as possible
	}
	if next := c.nextTick(); next < c.rest.tick {
		c.setTick(next)
	}
}

// nextTick returns the time of the next tick that has something to do.
func (c *Core) nextTick() time.Duration {
	soon := c.now.Next(tickEvery)
	if c.phase != up || c.ticking || c.pgs.given != c.rest.given {
		return soon
	}
	due := min(c.workDue(), c.now.Mono+maxRest)
	return max(soon, (due+tickEvery-1)/tickEvery*tickEvery)
}

// workDue returns when tick next has work to do, or 0 if it has work on every tick.
func (c *Core) workDue() time.Duration {
	if len(c.waiting.list) > 0 || c.fetch.needsTicks() {
		return 0
	}
	return min(c.rest.pgsDue, c.ops.look, c.beats.due(), c.leases.due(), c.commits.proofDue(), c.beacons.due(),
		c.top.due())
}
