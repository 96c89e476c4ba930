package mon

import (
	"fmt"
	"slices"
	"strings"

	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// This file names the data that an operator gives up, for the command's reply and the cluster log.

// Limits on one message.
const (
	maxLossPools = 20
	maxLossPGs   = 32 // per pool
)

// reportingLoss extends a command that gives up OSDs, so that its outcome names the PGs that may need their data.
func reportingLoss(giveUp func(*view, *draft, args) (outcome, error)) func(*view, *draft, args) (outcome, error) {
	return func(v *view, d *draft, a args) (outcome, error) {
		ids, _ := a.osds(d.m) // giveUp reports the error
		ids = slices.DeleteFunc(ids, func(id osdmap.OSDID) bool {
			o, _ := d.m.OSD(id)
			return o.Store.IsZero() || o.Destroyed
		})
		o, err := giveUp(v, d, a)
		wasProvenSafe := a.cmd.Name != "osd lost" && !a.isTrue("force")
		if err == nil && !o.unchanged && !wasProvenSafe && len(ids) > 0 {
			o.text += lossText(v, ids) + orphanLossText(v, d, ids)
		}
		return o, err
	}
}

// lossText returns a clause about the PGs whose data may exist only on the given OSDs, or "" if there are none.
func lossText(v *view, ids []osdmap.OSDID) string {
	if why := v.WhyUnknown(); why != "" {
		return "; whether any data is lost is not known, because " + why
	}
	risks := risksOfLoss(v.View)
	findHolders(v.st, risks)
	pgs := make(map[osdmap.PoolID][]string)
	for _, r := range risks {
		if slices.ContainsFunc(ids, r.mayNeed) {
			pgs[r.pg.Pool] = append(pgs[r.pg.Pool], r.pg.String())
		}
	}
	var pools []string
	for pool := range v.Map.Pools() {
		if list := pgs[pool.ID]; list != nil {
			pools = append(pools, fmt.Sprintf("%s of pool %s (%s)",
				units.CountText(len(list), "PG"), pool.Name, firstOf(list, maxLossPGs)))
		}
	}
	if pools == nil {
		return ""
	}
	return "; data may be lost in " + firstOf(pools, maxLossPools)
}

// orphanLossText returns a clause about the objects outside any PG on the disks that a draft gives up, or "".
func orphanLossText(v *view, d *draft, ids []osdmap.OSDID) string {
	var lost []string
	for _, id := range ids {
		if o, exists := d.m.OSD(id); exists && !o.Destroyed { // an OSD that is only marked lost keeps its record
			continue
		}
		for _, o := range v.OrphansOf(id) {
			name := "a removed pool"
			if pool, ok := v.Map.Pool(o.Pool); ok {
				name = "pool " + pool.Name
			}
			lost = append(lost, fmt.Sprintf("%d of %s on %v", o.Objects, name, id))
		}
	}
	if lost == nil {
		return ""
	}
	return "; objects outside any PG are given up: " + firstOf(lost, maxLossPools)
}

// firstOf joins up to n items, and counts the others.
func firstOf(items []string, n int) string {
	if len(items) <= n {
		return strings.Join(items, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(items[:n], ", "), len(items)-n)
}

// logGivenUp logs the unfound objects that an operator has given up since an OSD's previous beacon. Those commands go
// to the PG's primary, so the monitors do not see them.
func (l *leader) logGivenUp(b *wire.Beacon) {
	for i := range b.PGs {
		now := &b.PGs[i]
		if now.GivenUp == 0 {
			continue
		}
		pg := osdmap.PGID(now.PG)
		before := l.soft.PGs[pg]
		if before == nil || before.GID != b.GID || before.GivenUp >= now.GivenUp {
			continue
		}
		pool, _ := l.c.st.m.Pool(pg.Pool)
		text := fmt.Sprintf("data is lost in pg %v of pool %s: an operator has deleted or reverted %s",
			pg, pool.Name, units.CountText(int(now.GivenUp-before.GivenUp), "unfound object"))
		line := wire.LogLine{Level: "warn", Who: b.OSD.String(), Channel: "cluster", Text: text}
		l.enqueue(&logMessages{[]wire.LogLine{line}}, urgent)
	}
}
