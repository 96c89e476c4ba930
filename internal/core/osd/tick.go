package osd

import (
	"time"

	"zeph/internal/core"
	"zeph/internal/core/pg"
)

// ticker is the key of the timer that calls tick. PG timers use pg.TimerKey instead.
type ticker struct{}

const (
	tickEvery = 100 * time.Millisecond
	oddShift  = 2 * tickEvery
)

func (c *Core) fired(ev core.Fired) {
	switch key := ev.Key.(type) {
	case ticker:
		c.ticked()
	case goodbyeTimeout:
		c.life.endUnconfirmed()
	case goodbyeRepeat:
		c.life.goodbye()
	case pg.TimerKey:
		if s := c.pgs.get(key.PG); s != nil && c.phase != stopping {
			c.give(s, ev)
		}
	}
}

// tick does all periodic work that is due. It determines what is due from the current state rather than from earlier
// events, so the OSD makes progress even if an event is lost.
func (c *Core) tick() {
	if c.cur == nil || c.phase == stopping {
		return
	}
	late := c.now.Mono - c.rest.tick
	c.beats.late.note(c.now.Mono, late)
	c.scale.Lateness = c.beats.late.extraGrace(c.set.HeartbeatGrace)
	if late > 5*tickEvery {
		c.beats.awoken(late)
	}
	c.life.tick()
	c.fetch.reportOutdated()
	c.fetch.askIfBehind()
	c.waiting.expire(c.deliverHeld)
	c.ops.update(c.passBusy)
	c.commands.pages.Expire(c.now.Mono)
	c.sched.Advance(c.now.Mono)
	c.beats.tick()
	if c.phase == up {
		c.leases.shareSpace()
		c.top.send()
		c.beacons.send()
	}
	c.commits.proveDisk()
	if !c.ticking {
		c.tickSome(0)
	}
}
