package mon

import (
	"fmt"
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// goodbye is an intent (a queued state change) that marks down an OSD that is shutting down gracefully. It ignores the
// nodown flag, because the OSD's PGs would be unavailable for as long as the map showed the stopped OSD as up.
type goodbye struct {
	asker
	osd osdmap.OSDID
	gid wire.GID

	uses []wire.LogLine // see linesAtShutdown; kept in case the intent is planned again
}

func (g *goodbye) absorb(l *leader, other intent) bool {
	o, ok := other.(*goodbye)
	if !ok || o.osd != g.osd || o.gid != g.gid {
		return false
	}
	l.c.drop(g.asker)
	g.asker = o.asker
	return true
}

func (g *goodbye) cancel(l *leader, err *wire.Error) { l.c.fail(g.asker, err) }

func (g *goodbye) plan(l *leader, d *draft) verdict {
	o, exists := d.st.m.OSD(g.osd)
	sameIncarnation := exists && wire.GID(o.GID) == g.gid
	if !sameIncarnation || (!o.Up && o.Goodbye) {
		l.c.reply(g.asker, &wire.Done{Epoch: d.st.Epoch()}, nil)
		return done
	}
	if d.touches(g.osd) {
		return later
	}
	err := d.editOSD(g.osd, func(c *osdmap.OSDChange) { c.Down, c.Goodbye = o.Up, true })
	if err != nil {
		return later
	}
	d.note("info", g.osd.String(), fmt.Sprintf("%v shut down", g.osd))
	g.uses = append(g.uses, l.audit.linesAtShutdown(d.m)...)
	d.lines = append(slices.Clip(d.lines), g.uses...)
	d.onCommit = append(d.onCommit, func(e osdmap.Epoch) {
		l.soft.OSD(g.osd).WhyDown = "it shut down"
		l.c.reply(g.asker, &wire.Done{Epoch: e}, nil)
	})
	return planned
}
