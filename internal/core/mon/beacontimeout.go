package mon

import (
	"zeph/internal/core"
	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// markSilentDown marks down the OSDs that have stopped sending beacons, which covers the case where no peer is left to
// report them as failed (protocol 15.4). If this monitor hears from too few OSDs, it may be partitioned from them. In
// that case it marks none down, and relies on failure reports from the OSDs that can reach it.
func (l *leader) markSilentDown(v *softstate.View) {
	l.soft.NoteIsolation(v)
	if v.Map.Has(osdmap.FlagNoDown) {
		return
	}
	silent := v.SilentOSDs()
	held := v.WhySilentStayUp(silent)
	if held != l.silentStayUp && held != "" {
		l.c.log(core.Warn, "silent OSDs are not being marked down", "err", held)
	}
	l.silentStayUp = held
	if held != "" {
		return
	}
	for _, id := range silent {
		s := v.OSDs[id]
		why := "no beacon for " + units.TenthsText(v.Now.Mono-v.LastContact(s))
		l.enqueue(&markDown{osd: id, gid: s.GID, why: why, how: wire.Silent}, gathered)
	}
}
