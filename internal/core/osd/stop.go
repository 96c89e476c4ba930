package osd

import (
	"time"

	"zeph/internal/core"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

const (
	// how long to wait for a monitor to confirm the shutdown before exiting anyway
	goodbyeFor   = 3500 * time.Millisecond
	goodbyeAgain = 500 * time.Millisecond // timeout for each Goodbye request
)

// goodbyeTimeout is the key of the timer that ends the wait for the monitors' confirmation.
type goodbyeTimeout struct{}

// stop shuts the OSD down gracefully. It first stops serving: the PGs receive no more events, so they send no replies,
// acknowledgements or leases. It then waits until all writes are durable, and finally sends the monitors a Goodbye
// message. Goodbye voids this incarnation's leases, so it must not be sent while the OSD is still serving (protocol
// 6.5).
func (c *Core) stop() {
	if c.phase == stopping {
		return
	}
	was := c.phase
	c.phase = stopping
	c.log(core.Info, "osd stopping", "epoch", c.epoch())
	c.ops.endAll()
	c.waiting.dropAll()
	c.life.leave(was)
}

// leave finishes the shutdown of an OSD that has stopped serving. If the osdmap may still show the OSD as up, leave
// sends the monitors a Goodbye message before exiting. The argument is the phase that the OSD was in when the shutdown
// started.
func (l *lifecycle) leave(was phase) {
	if was != up && was != booting {
		l.exit(nil)
		return
	}
	l.emit(core.SetTimer{Key: goodbyeTimeout{}, At: l.now.Mono + goodbyeFor})
	l.submit(new(store.Txn), func() { l.goodbye() })
}

// goodbye tells the monitors that this incarnation has stopped serving, and retries until a monitor confirms.
func (l *lifecycle) goodbye() {
	l.mons.ask(wire.TypeGoodbye, &wire.Goodbye{OSD: l.cfg.ID, GID: l.gid}, goodbyeAgain, func(a core.Answered) {
		if a.Err == nil || refusal(a.Err) {
			l.exit(nil)
			return
		}
		l.emit(core.SetTimer{Key: goodbyeRepeat{}, At: l.now.Mono + goodbyeAgain/5})
	})
}

// endUnconfirmed makes the OSD exit when its Goodbye has gone unanswered for too long.
func (l *lifecycle) endUnconfirmed() {
	l.log(core.Warn, "no monitor has confirmed the shutdown", "epoch", l.epoch())
	l.exit(nil)
}

// goodbyeRepeat is the key of the timer that resends an unanswered Goodbye.
type goodbyeRepeat struct{}
