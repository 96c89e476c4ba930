package mon

import (
	"fmt"
	"maps"
	"slices"

	"zeph/internal/core"
	"zeph/internal/core/balance"
	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
)

const (
	// maxStandIns bounds the upmaps that hold PGs, and the moves of one search that replace CRUSH's moves. PGs that are
	// not held start to move where CRUSH puts them.
	maxStandIns = 4096

	// firstSearches is how many searches a first plan makes: one redirects the forced moves, and one adds to them.
	firstSearches = 2
)

// firstPlan is what the balancer adds to the epoch of a change. It holds PGs where their data is, and chooses the
// destinations of the replicas that cannot be held. It searches for no longer than one tick does, so nothing waits for
// it; in a large cluster, it leaves the choice to CRUSH and to later rounds.
type firstPlan struct {
	l         *leader
	d         *draft
	v         *softstate.View // the cluster before the change
	commanded map[osdmap.PGID]bool
	opt       balance.Options
}

// make edits the draft, and reports whether the balancer owes the rest of the plan.
func (p *firstPlan) make(change placementChange) (owes bool) {
	if change == reshaping { // an OSD that has left by itself may return, and should then get its PGs back
		owes = p.hold()
	}
	in := p.input()
	in.Previous = p.v.Mappings.Table
	forced, others := p.findForced(in)
	switch {
	case len(forced) == 0:
		return owes
	case change == departure || slices.ContainsFunc(forced, func(pg osdmap.PGID) bool { return !p.v.MayStay(pg) }):
		// Additional moves would compete with recovery, and no upmap may outlast a reboot.
		in.Running, p.opt.PendingOnly = others, true
		p.opt.DropDormant = p.opt.DropDormant && change != departure
		p.search(in)
		return owes
	}
	in.Running = p.v.UnplannablePGs()
	maps.Copy(in.Running, p.commanded)
	isComplete := p.search(in)
	return !isComplete || p.v.WhyNotActive() != ""
}

// input returns the cluster as the draft has it so far.
func (p *firstPlan) input() balance.Input {
	in := p.v.BalanceInput()
	in.Table, in.Started = p.d.tableFrom(in.Table), p.v.RunningBackfills()
	return in
}

// hold keeps PGs where their data is, and reports whether that took any upmaps.
func (p *firstPlan) hold() bool {
	mayStay := func(pg osdmap.PGID) bool { return !p.commanded[pg] && p.v.MayStay(pg) }
	opt := balance.Options{MaxMoves: maxStandIns, SkipPools: p.opt.SkipPools}
	moves := balance.Keep(p.v.Mappings.Table, p.input(), opt, mayStay)
	if len(moves) == 0 {
		return false
	}
	if err := p.d.edit(func(c *osdmap.Change) { balance.AddTo(c, moves) }); err != nil {
		p.l.c.log(core.Error, "PGs cannot be held in place", "epoch", p.d.m.Epoch(), "err", err)
		return false
	}
	p.d.note("info", p.l.c.entity.String(), fmt.Sprintf("balancer: holds %s in place until it has planned for this change",
		units.CountText(len(moves), "PG")))
	return true
}

// findForced returns the PGs whose data starts to move to a new OSD in this epoch, and all the others.
func (p *firstPlan) findForced(in balance.Input) (forced []osdmap.PGID, others map[osdmap.PGID]bool) {
	others = make(map[osdmap.PGID]bool)
	for pool := range in.Table.Map().Pools() {
		for seed, is := range in.Table.Pool(pool.ID) {
			pg := osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}
			was, existed := in.Previous.PG(pg)
			isNew := func(id osdmap.OSDID) bool {
				return id != osdmap.NoOSD && !slices.Contains(was.Up, id) && !slices.Contains(was.Acting, id)
			}
			if existed && !p.commanded[pg] && slices.ContainsFunc(is.Up, isNew) && in.Bytes(pg) > 0 {
				forced = append(forced, pg)
			} else {
				others[pg] = true
			}
		}
	}
	return forced, others
}

// search adds the moves that it finds to the draft, and reports whether there are no more.
func (p *firstPlan) search(in balance.Input) (isComplete bool) {
	opt := p.opt
	opt.StandsIn, opt.MaxMoves = true, maxStandIns
	for range firstSearches {
		plan := balance.NewSearch(in, opt).Run(planEffort / firstSearches)
		if plan == nil || !p.l.applyPlan(p.d, plan) {
			return false
		}
		if !plan.Redirects || opt.PendingOnly {
			return plan.IsComplete()
		}
		in.Table = p.d.tableFrom(in.Previous)
	}
	return false
}
