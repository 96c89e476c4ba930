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
	c.life.leave(was)
}

// leave ends an OSD that has stopped serving. If the osdmap may have it up, it first sends the goodbye. was is the phase before stopping.
func (l *lifecycle) leave(was phase) {
	if was != up && was != booting {
		l.exit(nil)
		return
	}
	l.emit(core.SetTimer{Key: goodbyeTimeout{}, At: l.now.Mono + goodbyeFor})
	l.submit(new(store.Txn), func() { l.goodbye() })
}

// goodbye informs the monitors that this run has stopped serving. It repeats the message until a monitor confirms it.
func (l *lifecycle) goodbye() {
	l.mons.ask(wire.TypeGoodbye, &wire.Goodbye{OSD: l.cfg.ID, GID: l.gid}, goodbyeAgain, func(a core.Answered) {
		if a.Err == nil || refusal(a.Err) {
			l.exit(nil)
			return
		}
		l.emit(core.SetTimer{Key: goodbyeRepeat{}, At: l.now.Mono + goodbyeAgain/5})
	})
}

// endUnconfirmed ends the OSD when its goodbye has had no answer for too long.
func (l *lifecycle) endUnconfirmed() {
	l.log(core.Warn, "no monitor has confirmed the goodbye", "epoch", l.epoch())
	l.exit(nil)
}

// goodbyeRepeat is the key of the timer after which a goodbye without an answer is sent again.
type goodbyeRepeat struct{}
