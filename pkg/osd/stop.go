package osd

import (
	"time"

	"zeph/pkg/core"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

const (
	goodbyeFor   = 3500 * time.Millisecond // after this time the OSD ends without a confirmation
	goodbyeAgain = 500 * time.Millisecond  // how long one goodbye waits for its answer
)

// goodbyeTimeout is the key of the timer after which the OSD does not wait for the monitors any more.
type goodbyeTimeout struct{}

// stop ends the OSD in order. First it stops serving: the PGs get no events any more, so they send no answers, acknowledgements or leases. Then it
// waits until all writes are durable. At last it sends the monitors a goodbye. A goodbye ends the leases of this run, so it must not be sent while
// the OSD still serves (protocol 6.5).
func (c *Core) stop() {
	if c.phase == stopping {
		return
	}
	was := c.phase
	c.phase = stopping
	c.log(core.Info, "osd stops", "epoch", c.epoch())
	c.ops.endAll()
	c.waiting.dropAll()
	if was != up && was != booting {
		c.exit(nil)
		return
	}
	c.emit(core.SetTimer{Key: goodbyeTimeout{}, At: c.now.Mono + goodbyeFor})
	c.submit(new(store.Txn), func() { c.goodbye() })
}

// goodbye informs the monitors that this run has stopped serving. It repeats the message until a monitor confirms it.
func (c *Core) goodbye() {
	c.mons.ask(wire.TypeGoodbye, &wire.Goodbye{OSD: c.cfg.ID, GID: c.gid}, goodbyeAgain, func(a core.Answered) {
		if a.Err == nil || refusal(a.Err) {
			c.exit(nil)
			return
		}
		c.emit(core.SetTimer{Key: goodbyeRepeat{}, At: c.now.Mono + goodbyeAgain/5})
	})
}

// goodbyeRepeat is the key of the timer after which a goodbye without an answer is sent again.
type goodbyeRepeat struct{}
