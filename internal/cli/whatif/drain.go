package whatif

import (
	"context"
	"fmt"
	"slices"

	"zeph/internal/cli/app"
	"zeph/internal/cli/render"
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// DrainObstacle explains why the remaining OSDs could not take over the data of the given OSDs, and suggests a next
// step. It returns an empty reason if nothing prevents the drain.
func DrainObstacle(ctx context.Context, c app.Commander, m *osdmap.Map, osds []osdmap.OSDID) (why, next string, err error) {
	edit := WordsEdit(append([]string{"osd", "drain"}, app.Numbers(osds)...)...)
	r, err := crushMoves(ctx, c, m, edit)
	if err != nil {
		return "", "", err
	}
	for pool := range m.Pools() {
		rule, ok := m.Crush().Rule(pool.Rule)
		if !ok || !reaches(m.Crush(), rule, osds) {
			continue
		}
		short, least := 0, int(pool.Size)
		for _, at := range r.after.Pool(pool.ID) {
			// Use the raw mapping, which includes down OSDs, because a down OSD only delays the drain. The drained OSDs
			// must be excluded explicitly, because CRUSH still picks an item from a bucket whose items all have weight
			// 0.
			n := len(slices.DeleteFunc(slices.Clone(at.Raw), func(id osdmap.OSDID) bool { return id == osdmap.NoOSD || slices.Contains(osds, id) }))
			if n < int(pool.Size) {
				short, least = short+1, min(least, n)
			}
		}
		if short > 0 {
			why = fmt.Sprintf("rule %s finds only %d of the %d OSDs that pool %s needs, for %d of its %s",
				rule.Name, least, pool.Size, pool.Name, short, render.Plural(int(pool.PGNum), "PG"))
			return why, "first add a host, mark OSDs in, or change the pool's size or rule with zeph pool set", nil
		}
	}
	if len(r.TooFull) > 0 {
		o := r.TooFull[0]
		why = fmt.Sprintf("%v would be %s %% full, which is too full for backfill", o.OSD, o.Used.Percent())
		next = "first add OSDs or delete data"
		if r.Unmeasured {
			why += "; " + unmeasuredText
			next += ", or start the drain regardless: zeph " + edit.Text
		}
		return why, next, nil
	}
	return "", "", nil
}

// reaches reports whether a "take" step of the rule starts at a bucket that contains one of the OSDs.
func reaches(m *crush.Map, rule *crush.Rule, osds []osdmap.OSDID) bool {
	isOne := func(id crush.ItemID) bool { return slices.Contains(osds, osdmap.OSDID(id)) }
	return slices.ContainsFunc(rule.Steps, func(s crush.Step) bool {
		return s.Op == crush.OpTake && slices.ContainsFunc(m.DevicesBelow(crush.ItemID(s.Arg1)), isOne)
	})
}
