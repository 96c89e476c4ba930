package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/pkg/mon/soft"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/units"
)

// shortPoolText describes a pool's shortage of OSDs.
func shortPoolText(c *soft.ShortPool) string {
	text := fmt.Sprintf("its rule finds OSDs for only %d of its %d copies", c.Found, c.Pool.Size)
	if c.Found < int(c.Pool.MinSize) {
		text += fmt.Sprintf(", so it cannot serve clients: min_size is %d", c.Pool.MinSize)
	}
	return text
}

// fewerCopies returns the command that reduces the pool's size to the number of OSDs that its CRUSH rule can find.
func fewerCopies(c *soft.ShortPool) string {
	return fmt.Sprintf("zeph pool set %s size %d", shellWord(c.Pool.Name), max(1, c.Found))
}

func checkTooFewDomains(v *soft.View) *status.Check {
	pools := v.Mappings.ShortPools()
	if len(pools) == 0 {
		return nil
	}
	first := &pools[0]
	c := &status.Check{
		Code: "POOL_TOO_FEW_PLACES", Severity: status.Warn,
		Summary: fmt.Sprintf("pool %s needs %d copies, but its rule finds OSDs for only %d", first.Pool.Name, first.Pool.Size, first.Found),
		Why:     "its PGs are undersized even when all OSDs are up; the default rule puts each replica on a different host",
		Next:    []string{"zeph osd tree", "add OSDs that the rule can choose, usually on another host", "or reduce the pool's size: " + fewerCopies(first)},
	}
	if len(pools) > 1 {
		c.Summary = fmt.Sprintf("%d pools need more copies than their rules can place", len(pools))
	}
	var d details
	for i := range pools {
		d.add("pool %s: %s", pools[i].Pool.Name, shortPoolText(&pools[i]))
	}
	c.Detail = d.list()
	return c
}

// PoolWarning describes the problem and the remedy if a pool has too few failure domains, and otherwise returns "".
func PoolWarning(m *osdmap.Map, pool *osdmap.Pool) string {
	c, short := soft.FindShortPool(m, pool)
	if !short {
		return ""
	}
	return shortPoolText(&c) + "; " + fewerCopies(&c) + ", or add OSDs that its rule can choose: the default rule needs one host per replica"
}

func checkRedundancy(v *soft.View) *status.Check {
	c := &status.Check{Code: "POOL_NO_REDUNDANCY", Severity: status.Warn, Why: "a single disk failure would destroy the only copy of some objects"}
	first := ""
	var d details
	for p := range v.Map.Pools() {
		if p.Size == 1 {
			first = cmp.Or(first, p.Name)
			d.add("pool %s has size 1", p.Name)
		}
	}
	if d.all == 0 {
		return nil
	}
	c.Summary, c.Detail = fmt.Sprintf("pool %s has only one copy of each object", first), d.list()
	if d.all > 1 {
		c.Summary = fmt.Sprintf("%d pools have only one copy of each object", d.all)
	}
	c.Next = []string{"zeph pool ls", fmt.Sprintf("increase the pool's size: zeph pool set %s size 3", shellWord(first))}
	return c
}

// checkUnmapped finds PGs that are mapped to too few OSDs because the OSDs that could hold the other replicas are out.
// It reports nothing while an OSD is down but still in. An out OSD keeps its replicas for as long as it runs. (Ceph
// merely shows these PGs as remapped indefinitely.)
func checkUnmapped(v *soft.View) *status.Check {
	m := v.Map
	var out []osdmap.OSDID
	for id, o := range m.OSDs() {
		if o.Weight > 0 && o.Up {
			continue
		}
		if w, held := soft.CrushWeight(m.Crush(), id); !held || w == 0 {
			continue
		}
		if o.Weight > 0 {
			return nil // a down OSD that is still in stays in the mapping: see OSD_DOWN
		}
		out = append(out, id)
	}
	if len(out) == 0 {
		return nil // the CRUSH hierarchy itself is too small: see POOL_TOO_FEW_PLACES
	}
	c := &status.Check{
		Code: "PG_NO_PLACE", Severity: status.Warn,
		Why:  "too few OSDs are in; an OSD that is out keeps its replicas, but they will not be replaced if it stops",
		Next: []string{"zeph osd tree", "mark the OSDs that are out back in: zeph osd in " + idList(out[:min(len(out), maxDetails)]), "or add OSDs that the rule can choose"},
	}
	var d details
	for pool := range m.Pools() {
		if v.Mappings.HasTooFewDomains(pool.ID) {
			continue
		}
		for seed, mapping := range v.Mappings.Table.Pool(pool.ID) {
			up := 0
			for _, id := range mapping.Up {
				if id != osdmap.NoOSD {
					up++
				}
			}
			if up >= int(pool.Size) {
				continue
			}
			if d.next() {
				pg := osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}
				d.lines = append(d.lines, fmt.Sprintf("pg %v of %s: CRUSH finds OSDs for %d of %d copies, up %v, acting %v", pg, pool.Name, up, pool.Size, status.IDs(mapping.Up), status.IDs(mapping.Acting)))
			}
		}
	}
	if d.all == 0 {
		return nil
	}
	c.Summary, c.Detail = fmt.Sprintf("CRUSH finds too few OSDs for the copies of %s", units.CountText(d.all, "PG")), d.list()
	return c
}

func checkResizes(v *soft.View) *status.Check {
	c := &status.Check{
		Code: "POOL_RESIZE_WAITS", Severity: status.Warn, Next: []string{"zeph status"},
		Why: "the data is safe, but it is not spread over the OSDs as planned until the resize has finished",
	}
	var d details
	for _, r := range v.Resizes() {
		if r.Waits == "" || time.Duration(r.Seconds)*time.Second < v.Settings.ResizePatience {
			continue
		}
		c.Summary = fmt.Sprintf("the resize of pool %s waits %s", r.Pool, r.Waits)
		d.add("pool %s: %s; no step for %s, waits %s", r.Pool, r.Progress(), units.SecondsText(r.Seconds), r.Waits)
		next := strings.Replace(cmp.Or(r.Next, "find the PGs that are not clean: zeph pg ls"), "POOL", shellWord(r.Pool), 1)
		if !slices.Contains(c.Next, next) && len(c.Next) <= maxDetails {
			c.Next = append(c.Next, next)
		}
	}
	if d.all == 0 {
		return nil
	}
	if c.Detail = d.list(); d.all > 1 {
		c.Summary = fmt.Sprintf("the resizes of %d pools make no progress", d.all)
	}
	return c
}

func checkTooFewPGs(v *soft.View) *status.Check {
	c := &status.Check{
		Code: "POOL_TOO_FEW_PGS", Severity: status.Warn, Next: []string{"zeph pool autoscale-status"},
		Why: "a few large PGs fill the OSDs unevenly, and only a few OSDs can work on their recovery",
	}
	var d details
	for _, a := range v.TooFewPGs(soft.AutoscaleWarn) {
		c.Summary = fmt.Sprintf("pool %s has %s, and should have %d", a.Name, units.CountText(int(a.PGNum), "PG"), a.Ideal)
		d.add("%s: %s", c.Summary, a.Reason)
		if len(c.Next) <= maxDetails {
			c.Next = append(c.Next, fmt.Sprintf("zeph pool set %s pg_num %d", shellWord(a.Name), a.Ideal))
		}
	}
	if d.all == 0 {
		return nil
	}
	if c.Detail = d.list(); d.all > 1 {
		c.Summary = fmt.Sprintf("%d pools have too few PGs", d.all)
	}
	return c
}
