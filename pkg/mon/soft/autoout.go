package soft

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// DownTime tells how long an OSD has been down, by the monitor's monotonic clock.
type DownTime struct {
	Epoch osdmap.Epoch  // which marked the OSD down
	Since time.Duration // when that was; may be before this monitor's start

	// Counted is like Since, but later by the time in which no monitor led, or this one was suspended: the OSD could not come back
	// then. The time until the OSD is marked out counts from here.
	Counted time.Duration
}

// UntilOut returns after which time an OSD will be marked out automatically, or why it will not. For an OSD that is out
// already, held is "out".
func (v *View) UntilOut(id osdmap.OSDID) (left time.Duration, held string) {
	m := v.Map
	o, _ := m.OSD(id)
	limit := v.Settings.DownOutInterval
	switch {
	case o.Weight == 0:
		return 0, "out"
	case limit == 0:
		return 0, "mon_osd_down_out_interval is 0"
	case m.Has(osdmap.FlagNoOut):
		return 0, "the flag noout is set"
	}
	// A new leader first gives those OSDs time to boot that run.
	if left = max(v.Down[id].Counted+limit, v.Since+min(limit, settleTime)) - v.Now.Mono; left > 0 {
		return left, ""
	}
	return 0, v.OutLimit(m, id, 0)
}

// settleTime is how long a leader marks no OSD out after it has begun to lead, or was suspended.
const settleTime = 10 * time.Second

// OutLimit returns which limit keeps an OSD from being marked out automatically; empty if no limit does. before is the number of
// OSDs that will be marked out before it.
func (v *View) OutLimit(m *osdmap.Map, id osdmap.OSDID, before uint64) string {
	all, automatic := uint64(0), before+1 // automatic includes this OSD
	for _, o := range m.OSDs() {
		all++
		if o.OldWeight != 0 {
			automatic++
		}
	}
	most := v.Settings.MaxAutoOutRatio
	if automatic*uint64(osdmap.Whole) > all*uint64(most) {
		return fmt.Sprintf("%d of %d osds would be out automatically, and mon_osd_max_auto_out_ratio is %v", automatic, all, most)
	}
	kind, t := v.Settings.SubtreeLimit, v.Tree.Of(m.Crush())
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
func (v *View) foreseeLimits(down []status.Going) (out []osdmap.OSDID) {
	var due []*status.Going
	for i := range down {
		if g := &down[i]; g.In && g.OutSeconds >= 0 {
			due = append(due, g)
		}
	}
	slices.SortStableFunc(due, func(a, b *status.Going) int { return cmp.Compare(a.OutSeconds, b.OutSeconds) })
	for _, g := range due {
		if held := v.OutLimit(v.Map, g.OSD, uint64(len(out))); held != "" {
			g.OutSeconds, g.Held = -1, held
			continue
		}
		out = append(out, g.OSD)
	}
	return out
}
