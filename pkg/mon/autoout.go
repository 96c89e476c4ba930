package mon

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/units"
	"zeph/pkg/wire"
)

// markOut marks OSDs out that have been down for mon_osd_down_out_interval, unless a limit prevents it (protocol 14.8).
func (l *leader) markOut() {
	for _, id := range l.sortedOSDs() {
		s := l.osds[id]
		if s.up {
			continue
		}
		left, held := l.untilOut(id)
		if held != s.whyNotOut && held != "" && held != "out" {
			l.c.log(core.Warn, "osd is not marked out automatically", "osd", id, "err", held)
		}
		s.whyNotOut = held
		if held == "" && left == 0 {
			l.enqueue(&autoOut{osd: id}, gathered)
		}
	}
}

// untilOut returns after which time an OSD will be marked out automatically, or why it will not. For an OSD that is out
// already, held is "out".
func (l *leader) untilOut(id osdmap.OSDID) (left time.Duration, held string) {
	m := l.c.st.m
	o, _ := m.OSD(id)
	limit := l.c.st.duration("mon_osd_down_out_interval")
	switch {
	case o.Weight == 0:
		return 0, "out"
	case limit == 0:
		return 0, "mon_osd_down_out_interval is 0"
	case m.Has(osdmap.FlagNoOut):
		return 0, "the flag noout is set"
	}
	// A new leader first gives those OSDs time to boot that run.
	if left = max(l.c.down[id].counted+limit, l.since.Mono+min(limit, settleTime)) - l.c.now.Mono; left > 0 {
		return left, ""
	}
	return 0, l.outLimit(m, id, 0)
}

// settleTime is how long a leader marks no OSD out after it has begun to lead, or was suspended.
const settleTime = 10 * time.Second

// outLimit returns which limit keeps an OSD from being marked out automatically; empty if no limit does. before is the number of
// OSDs that will be marked out before it.
func (l *leader) outLimit(m *osdmap.Map, id osdmap.OSDID, before uint64) string {
	all, automatic := uint64(0), before+1 // automatic includes this OSD
	for _, o := range m.OSDs() {
		all++
		if o.OldWeight != 0 {
			automatic++
		}
	}
	most := l.c.st.share("mon_osd_max_auto_out_ratio")
	if automatic*uint64(osdmap.Whole) > all*uint64(most) {
		return fmt.Sprintf("%d of %d osds would be out automatically, and mon_osd_max_auto_out_ratio is %v", automatic, all, most)
	}
	kind, t := l.c.st.word("mon_osd_down_out_subtree_limit"), l.tree.of(m.Crush())
	bucket, ok := t.ancestor(id, kind)
	if !ok {
		return ""
	}
	for _, other := range t.osdsBelow(bucket) {
		if m.IsUp(other) {
			return ""
		}
	}
	return fmt.Sprintf("all osds of %s %s are down (mon_osd_down_out_subtree_limit)", kind, t.m.ItemName(bucket))
}

// foreseeLimits corrects what is known about OSDs that are down: a limit will keep some of them in when their time has passed. It
// returns those that will be marked out, the first one first.
func (l *leader) foreseeLimits(down []status.Going) (out []osdmap.OSDID) {
	var due []*status.Going
	for i := range down {
		if g := &down[i]; g.In && g.OutSeconds >= 0 {
			due = append(due, g)
		}
	}
	slices.SortStableFunc(due, func(a, b *status.Going) int { return cmp.Compare(a.OutSeconds, b.OutSeconds) })
	for _, g := range due {
		if held := l.outLimit(l.c.st.m, g.OSD, uint64(len(out))); held != "" {
			g.OutSeconds, g.Held = -1, held
			continue
		}
		out = append(out, g.OSD)
	}
	return out
}

// autoOut marks an OSD out automatically. The map keeps its weight, and restores it when the OSD boots.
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
	if !exists || o.Up || o.Weight == 0 || d.m.Has(osdmap.FlagNoOut) || l.outLimit(d.m, w.osd, 0) != "" {
		return done // other OSDs in this draft may have used up the limit
	}
	if d.touches(w.osd) {
		return later
	}
	if err := d.editOSD(w.osd, func(c *osdmap.OSDChange) { c.AutoOut = true }); err != nil {
		return done
	}
	d.note("warn", l.c.entity.String(), fmt.Sprintf("%v is out: down for %s", w.osd, units.TenthsText(l.c.now.Mono-l.c.down[w.osd].since)))
	return planned
}
