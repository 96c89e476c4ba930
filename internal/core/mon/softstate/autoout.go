package softstate

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// DownTime records how long an OSD has been down, by the monitor's monotonic clock.
type DownTime struct {
	Epoch osdmap.Epoch  // epoch that marked the OSD down
	Since time.Duration // when it went down; may predate this monitor's startup

	// Counted is when the countdown to marking the OSD out starts. It is Since plus any time during which the OSD could
	// not have booted, because there was no leader or this monitor was suspended.
	Counted time.Duration
}

// UntilOut returns the time left until an OSD is marked out automatically. If the OSD will not be marked out, the
// second result (held) gives the reason, which is the string "out" if the OSD is already out.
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
		return 0, "the noout flag is set"
	}
	if name := NoOutOf(m, v.NoOut, id); name != "" {
		return 0, name + " is in maintenance (noout)"
	}
	// A newly elected leader waits before marking any OSD out, to give running OSDs time to boot.
	if left = max(v.Down[id].Counted+limit, v.Since+min(limit, settleTime)) - v.Now.Mono; left > 0 {
		return left, ""
	}
	return 0, v.OutLimit(m, id, 0)
}

// settleTime is how long a leader refrains from marking OSDs out after it is elected or resumes from a suspension.
const settleTime = 10 * time.Second

// OutLimit describes the limit that keeps an OSD from being marked out automatically, or returns "" if there is none.
// The before argument counts the OSDs that will be marked out ahead of this one.
func (v *View) OutLimit(m *osdmap.Map, id osdmap.OSDID, before uint64) string {
	all, automatic := uint64(0), before+1 // automatic counts OSDs marked out automatically, including this one
	for _, o := range m.OSDs() {
		all++
		if o.OldWeight != 0 {
			automatic++
		}
	}
	most := v.Settings.MaxAutoOutRatio
	if automatic*uint64(osdmap.Whole) > all*uint64(most) {
		return fmt.Sprintf("mon_osd_max_auto_out_ratio allows %d of %d OSDs out", all*uint64(most)/uint64(osdmap.Whole), all)
	}
	kind, t := v.Settings.SubtreeLimit, v.Tree.Of(m.Crush())
	bucket, ok := t.ancestor(id, kind)
	if !ok {
		return ""
	}
	for _, other := range t.m.DevicesBelow(bucket) {
		if m.IsUp(osdmap.OSDID(other)) {
			return ""
		}
	}
	return fmt.Sprintf("all OSDs in %s %s are down (mon_osd_down_out_subtree_limit)", kind, t.m.ItemName(bucket))
}

// foreseeLimits annotates each down OSD that an auto-out limit will keep from being marked out when its countdown
// expires. It returns the OSDs that will be marked out, earliest first.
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
