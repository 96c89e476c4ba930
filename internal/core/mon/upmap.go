package mon

import (
	"fmt"
	"strings"

	"zeph/internal/core"
	"zeph/internal/core/balance"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// removalsLogged is the maximum number of cluster log lines about upmap removals in one epoch.
const removalsLogged = 8

// removeBadUpmaps edits the draft's map to remove upmaps that violate their CRUSH rule or have no effect, so that no
// epoch contains an invalid upmap (protocol 22.2). A new leader also checks the map that it inherits, because older
// releases left such upmaps in it.
func (l *leader) removeBadUpmaps(d *draft) {
	if d.m == nil || !balance.HasUpmaps(d.m) || (l.upmapsReviewed && !remaps(d.c)) {
		return
	}
	d.onCommit = append(d.onCommit, func(osdmap.Epoch) { l.upmapsReviewed = true })
	moves := balance.ReviewKeepingDormant(d.tableFrom(l.mappings.Table))
	if len(moves) == 0 {
		return
	}
	if err := d.edit(func(c *osdmap.Change) { balance.AddTo(c, moves) }); err != nil {
		l.c.log(core.Error, "invalid upmaps cannot be removed", "epoch", d.m.Epoch(), "err", err)
		return
	}
	for i, m := range moves {
		if i == removalsLogged {
			d.note("info", l.c.entity.String(), fmt.Sprintf("removed %d more upmaps; zeph map diff lists them", len(moves)-i))
			break
		}
		d.note("info", l.c.entity.String(), fmt.Sprintf("pg %v: removed an upmap: %s", m.PG, m.Reason))
	}
}

// tableFrom returns the PG mappings for the draft's map, reusing as much of t as possible.
func (d *draft) tableFrom(t *placement.Table) *placement.Table {
	if t.Map() == d.m {
		return t
	}
	t, err := t.Next(d.m)
	if err != nil {
		// cannot happen: osdmap has validated the CRUSH map
		panic(fmt.Sprintf("mon: the draft of epoch %d: %v", d.m.Epoch(), err))
	}
	return t
}

// remaps reports whether a change can assign a PG to different OSDs, regardless of which OSDs are up or down.
func remaps(c *osdmap.Change) bool {
	return changesShares(c) || len(c.Pools)+len(c.RemovedPools)+len(c.Upmap)+len(c.UpmapItems)+len(c.UpmapPrimary) > 0
}

// changesShares reports whether a change adds or removes OSDs, or modifies their weights or the CRUSH map.
func changesShares(c *osdmap.Change) bool {
	for _, o := range c.OSDs {
		if o.Weight != nil || o.AutoOut || o.Remove || o.Destroy {
			return true
		}
	}
	return c.Crush != nil
}

// outdatesPlans reports whether a change modifies any input to the balancer's plans.
func outdatesPlans(c *osdmap.Change) bool {
	for _, o := range c.OSDs {
		if o.Up != nil || o.Down || o.PrimaryAffinity != nil {
			return true
		}
	}
	return remaps(c)
}

// checkPlanEpoch returns an error unless a balancer plan computed at the given epoch is still valid for the newest map
// (22.3).
func (s *State) checkPlanEpoch(epoch osdmap.Epoch) error {
	if epoch > s.Epoch() {
		return fmt.Errorf("the plan is for epoch %d, but the newest is %d", epoch, s.Epoch())
	}
	for e := epoch + 1; e <= s.Epoch(); e++ {
		b, kept := s.Change(e)
		if !kept {
			return fmt.Errorf("the plan is for epoch %d, which is no longer kept", epoch)
		}
		if c, err := osdmap.DecodeChange(b); err != nil || outdatesPlans(c) {
			return fmt.Errorf("the plan is for epoch %d, and epoch %d has changed the OSDs, pools or upmaps", epoch, e)
		}
	}
	return nil
}

// describePlan describes a plan of the balancer in one line. Its first move stands for the others, which have the same
// purpose.
func describePlan(plan *balance.Plan) string {
	first := explainMove(plan, &plan.Moves[0])
	if len(plan.Moves) == 1 {
		return first
	}
	pgs := make(map[osdmap.PGID]bool)
	for i := range plan.Moves {
		pgs[plan.Moves[i].PG] = true
	}
	return fmt.Sprintf("changed the upmaps of %s, which zeph map diff lists; for example, %s",
		units.CountText(len(pgs), "PG"), first)
}

// explainMove describes the effect of a plan's move, and its reason.
func explainMove(plan *balance.Plan, m *balance.Move) string {
	if m.Bytes > 0 && !plan.Redirects {
		return fmt.Sprintf("%s: moves %s and %s", describeMove(m), units.SizeText(m.Bytes), m.Reason)
	}
	return describeMove(m) + ": " + m.Reason
}

// describeMove describes the effect of a move, such as "pg 1.a has the upmap osd.3 → osd.5".
func describeMove(m *balance.Move) string {
	var words []string
	for _, it := range m.Items {
		words = append(words, fmt.Sprintf("%v → %v", it.From, it.To))
	}
	switch {
	case m.Kind == balance.SetPrimary && m.Primary == osdmap.NoOSD:
		return fmt.Sprintf("pg %v has no upmap for its primary", m.PG)
	case m.Kind == balance.SetPrimary:
		return fmt.Sprintf("pg %v has the primary %v", m.PG, m.Primary)
	case len(words) == 0:
		return fmt.Sprintf("pg %v has no upmap", m.PG)
	}
	return fmt.Sprintf("pg %v has the upmap %s", m.PG, strings.Join(words, ", "))
}
