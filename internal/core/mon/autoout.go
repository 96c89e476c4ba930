package mon

import (
	"fmt"

	"zeph/internal/core"
	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// markOut marks out the OSDs that have been down for mon_osd_down_out_interval, unless a safeguard against automatic
// mark-out applies (protocol 14.8).
func (l *leader) markOut(v *softstate.View) {
	for _, id := range v.SortedOSDs() {
		s := v.OSDs[id]
		if s.Up {
			continue
		}
		left, held := v.UntilOut(id)
		if held != s.WhyNotOut && held != "" && held != "out" {
			l.c.log(core.Warn, "OSD is not being marked out automatically", "osd", id, "err", held)
		}
		s.WhyNotOut = held
		if held == "" && left == 0 {
			l.enqueue(&autoOut{osd: id}, gathered)
		}
	}
}

// autoOut is an intent (a queued state change) that marks a down OSD out automatically. The osdmap records the OSD's
// previous weight, which is restored when the OSD next boots.
type autoOut struct {
	osd osdmap.OSDID
}

func (w *autoOut) absorb(_ *leader, other intent) bool {
	o, ok := other.(*autoOut)
	return ok && o.osd == w.osd
}

func (*autoOut) cancel(*leader, *wire.Error) {}

func (w *autoOut) plan(l *leader, d *draft) verdict {
	o, exists := d.m.OSD(w.osd)
	if !exists || o.Up || o.Weight == 0 || d.m.Has(osdmap.FlagNoOut) || l.view().OutLimit(d.m, w.osd, 0) != "" {
		return done // OSDs marked out earlier in this draft may have used up the auto-out limit
	}
	if softstate.NoOutOf(d.m, d.noOut(), w.osd) != "" {
		return done
	}
	if d.touches(w.osd) {
		return later
	}
	if err := d.editOSD(w.osd, func(c *osdmap.OSDChange) { c.AutoOut = true }); err != nil {
		return done
	}
	d.note("warn", l.c.entity.String(), fmt.Sprintf("%v is out: down for %s", w.osd, units.TenthsText(l.c.now.Mono-l.c.down[w.osd].Since)))
	return planned
}
