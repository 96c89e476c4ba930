package osd

import (
	"math"
	"time"

	"zeph/pkg/core"
)

// rest lets an idle OSD skip ticks, because each tick wakes its process. A tick is skipped only if it would find nothing to do. The time of the next
// one follows from the state alone, and is computed again after each event. So the handler of an event cannot forget to request a tick, and peers that
// fail are reported as early as with all ticks.
type rest struct {
	tick   time.Duration // when the next tick is due
	given  uint64        // value of pgSet.given after the last tick
	pgsDue time.Duration // when a PG needs a tick, unless it gets another event before that
}

// maxRest is the longest time between two ticks. An OSD that was suspended notices it by a late tick (see awoken). With longer rests it would not
// notice suspensions that are long enough to make its peers seem silent.
const maxRest = 500 * time.Millisecond

const never = time.Duration(math.MaxInt64)

func (c *Core) setTick(at time.Duration) {
	c.rest.tick = at
	c.emit(core.SetTimer{Key: ticker{}, At: at})
}

// ticked runs tick when its timer fires, and sets the next one.
func (c *Core) ticked() {
	if !c.now.After(c.rest.tick) {
		return // endRest has replaced this timer by an earlier one
	}
	idle := c.pgs.given == c.rest.given
	c.tick()
	c.rest.given = c.pgs.given
	if next := c.now.Next(tickEvery); idle {
		c.setTick(c.nextTick())
	} else {
		c.setTick(next)
	}
}

// endRest sets an earlier tick if the present event has caused work.
func (c *Core) endRest() {
	if c.rest.tick <= c.now.Next(tickEvery) {
		return // no tick is being skipped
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

// workDue returns when tick has something to do; 0: always.
func (c *Core) workDue() time.Duration {
	if len(c.waiting.list) > 0 || c.fetch.needsTicks() {
		return 0
	}
	return min(c.rest.pgsDue, c.ops.look, c.beats.due(), c.leases.due(), c.commits.proofDue(), c.beacons.due())
}
