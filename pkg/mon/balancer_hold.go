package mon

import (
	"fmt"
	"maps"
	"slices"

	"zeph/internal/balance"
	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
	"zeph/pkg/units"
	"zeph/pkg/wire"
)

// maxHeld bounds the upmaps that holding adds to an epoch. Any further PGs start to move where CRUSH puts them.
const maxHeld = 4096

// searchesAtOnce is how many searches planAtOnce makes: one redirects the forced moves, and one adds to them.
const searchesAtOnce = 2

// placementChange says how a draft changes where data belongs.
type placementChange uint8

const (
	noChange  placementChange = iota
	newPool                   // it only creates a pool
	absence                   // OSDs are marked out automatically, or come back from that, as around a reboot
	reshaping                 // anything else changes weights, the CRUSH map, or a pool's rule or size
)

func (d *draft) placementChange() placementChange {
	if !d.changed || d.st.m == nil {
		return noChange
	}
	change := noChange
	for _, p := range d.c.Pools {
		if was, existed := d.st.m.Pool(p.ID); !existed {
			change = max(change, newPool)
		} else if was.Rule != p.Rule || was.Size != p.Size {
			return reshaping
		}
	}
	for id, o := range d.c.OSDs {
		was, _ := d.st.m.OSD(id)
		returns := was.OldWeight != 0 && o.Weight != nil && *o.Weight == was.OldWeight
		if o.AutoOut || returns {
			change = max(change, absence)
		} else if o.Weight != nil || o.Remove || o.Destroy {
			return reshaping
		}
	}
	if d.c.Crush != nil {
		return reshaping
	}
	return change
}

// upmappedPGs returns the PGs whose upmaps a draft sets or removes.
func (d *draft) upmappedPGs() map[osdmap.PGID]bool {
	pgs := make(map[osdmap.PGID]bool)
	if d.changed {
		for pg := range d.c.UpmapItems {
			pgs[pg] = true
		}
		for pg := range d.c.Upmap {
			pgs[pg] = true
		}
	}
	return pgs
}

// holdPlacement keeps PGs where they are in the epoch that would move them, so that the balancer plans before any data
// moves (protocol 22.9). It leaves alone the PGs in commanded, whose upmaps the draft's commands have chosen.
//
// Nothing is held around a reboot, because the OSDs that return should get the PGs back that their disks still have.
func (l *leader) holdPlacement(d *draft, commanded map[osdmap.PGID]bool) {
	next := State{config: d.st.editConfig(d.config)}
	if !next.balancerIsOn() || d.placementChange() != reshaping {
		return
	}
	v := l.view()
	if hasOldMonitors(v) {
		return
	}
	in := v.BalanceInput()
	in.Table, in.Started = d.tableFrom(v.Mappings.Table), v.RunningBackfills()
	opt := l.balancer.options(&next, v)
	opt.SkipPools = append(opt.SkipPools, resizingPoolIDs(d.m)...)
	mayStay := func(pg osdmap.PGID) bool { return !commanded[pg] && v.MayStay(pg) }
	moves := balance.Keep(v.Mappings.Table, in, balance.Options{MaxMoves: maxHeld, SkipPools: opt.SkipPools}, mayStay)
	if len(moves) > 0 {
		if err := d.edit(func(c *osdmap.Change) { balance.AddTo(c, moves) }); err != nil {
			l.c.log(core.Error, "PGs cannot be held in place", "epoch", d.m.Epoch(), "err", err)
			return
		}
		d.note("info", l.c.entity.String(), fmt.Sprintf("balancer: holds %s in place until it has planned for this change",
			units.CountText(len(moves), "PG")))
	}
	owes := len(moves) > 0
	in.Table = d.tableFrom(v.Mappings.Table)
	if startsToMove(v.Mappings.Table, in.Table, mayStay) {
		in.Previous, in.Running = v.Mappings.Table, v.UnplannablePGs()
		maps.Copy(in.Running, commanded)
		isComplete := l.planAtOnce(d, in, opt)
		owes = !isComplete || v.WhyNotActive() != ""
	}
	if owes {
		d.store(balancerTarget, balancerOwes, "true")
	}
}

// startsToMove reports whether one of the selected PGs gets an OSD that neither has its data nor was about to get it.
func startsToMove(before, after *placement.Table, selects func(osdmap.PGID) bool) bool {
	for pool := range after.Map().Pools() {
		for seed, is := range after.Pool(pool.ID) {
			pg := osdmap.PGID{Pool: pool.ID, Seed: uint32(seed)}
			was, existed := before.PG(pg)
			isNew := func(id osdmap.OSDID) bool {
				return id != osdmap.NoOSD && !slices.Contains(was.Up, id) && !slices.Contains(was.Acting, id)
			}
			if existed && slices.ContainsFunc(is.Up, isNew) && selects(pg) {
				return true
			}
		}
	}
	return false
}

// planAtOnce plans in the epoch of a change, because replicas that cannot be held start to move with it. It does no more
// than a round and a tick allow, and reports whether the plan is complete.
func (l *leader) planAtOnce(d *draft, in balance.Input, opt balance.Options) (isComplete bool) {
	opt.StandsIn = true
	for range searchesAtOnce {
		plan := balance.NewSearch(in, opt).Run(planEffort / searchesAtOnce)
		if plan == nil {
			return false
		}
		if err := l.applyPlan(d, plan); err != nil {
			l.c.log(core.Error, "a plan of the balancer does not fit the map", "epoch", d.m.Epoch(), "err", err)
			return false
		}
		opt.MaxMoves -= len(plan.Moves)
		if !plan.Redirects || opt.MaxMoves == 0 {
			return plan.IsComplete()
		}
		in.Table = d.tableFrom(in.Previous)
	}
	return false
}

// awaitPlan returns an error that clients retry, if a command could strand the PGs that are held for a plan.
func (l *leader) awaitPlan(c *command) *wire.Error {
	b := &l.balancer
	isOverdue := b.baseline != nil && l.c.now.Mono >= b.wokenAt+longestPlan
	if !c.followsPlan || !l.c.st.balancerOwes() || isOverdue {
		return nil
	}
	return wire.Busy.Errorf("the balancer is still planning for the last change")
}

// wakeBalancer makes the balancer plan at once if the draft changes the placement.
func (l *leader) wakeBalancer(d *draft) {
	change := d.placementChange()
	if change == noChange || !d.st.balancerIsOn() {
		return
	}
	d.onCommit = append(d.onCommit, func(e osdmap.Epoch) {
		b, now := &l.balancer, l.c.now.Mono
		b.round = nil // its plan is out of date
		b.phase = b.phase.afterChange()
		b.wokenAt = now
		b.hurry(now)
		b.report(status.BalancerWorking, fmt.Sprintf("plans for the changes of epoch %d", e))
		switch change {
		case absence:
			b.pinsUntil = now + l.c.st.patience()
		case reshaping: // even if it restores the weights, the upmaps that went with them are gone
			b.unsettle()
		}
	})
}

// unsettle makes the balancer act on any imbalance, until it has finished.
func (b *balancer) unsettle() {
	if b.baseline == nil {
		b.baseline = new(baseline)
	}
	b.baseline.settled = nil
}
