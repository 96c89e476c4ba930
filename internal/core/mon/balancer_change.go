package mon

import (
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/balance"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// placementChange says how a draft changes where data belongs.
type placementChange uint8

const (
	noChange  placementChange = iota
	newPool                   // it only creates a pool
	departure                 // OSDs are marked out automatically, as during a reboot
	comeback                  // OSDs come back from that, and should get the PGs that their disks still have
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
		switch {
		case o.AutoOut:
			change = max(change, departure)
		case was.OldWeight != 0 && o.Weight != nil && *o.Weight == was.OldWeight:
			change = max(change, comeback)
		case o.Weight != nil || o.Remove || o.Destroy:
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

// planChange lets the balancer act in the epoch that changes the placement, before any data moves (protocol 22.9). It
// leaves alone the PGs in commanded, whose upmaps the draft's commands have chosen.
func (l *leader) planChange(d *draft, commanded map[osdmap.PGID]bool) {
	next := &State{config: d.st.editConfig(d.config)}
	change := d.placementChange()
	if !next.balancerIsOn() || (change != reshaping && change != departure) {
		return
	}
	v := l.view()
	in, opt := v.BalanceInput(), l.balancer.options(next, v)
	in.Table = d.tableFrom(in.Table)
	opt.SkipPools = append(opt.SkipPools, resizingPoolIDs(d.m)...)
	first := balance.PlanFirst(in, balance.Change{Before: v.Activity(), IsDeparture: change == departure, Commanded: commanded}, opt)
	if isApplied := l.applyFirst(d, first); first.Owes || !isApplied {
		d.store(balancerTarget, balancerOwes, "true")
	}
}

// applyFirst adds a first plan to a draft, logs it, and reports whether all of it fits.
func (l *leader) applyFirst(d *draft, first *balance.First) bool {
	if len(first.Holds) > 0 {
		if err := d.edit(func(c *osdmap.Change) { balance.AddTo(c, first.Holds) }); err != nil {
			l.c.log(core.Error, "PGs cannot be held in place", "epoch", d.m.Epoch(), "err", err)
			return false
		}
		d.note("info", l.c.entity.String(), fmt.Sprintf("balancer: holds %s in place until it has planned for this change",
			units.CountText(len(first.Holds), "PG")))
	}
	for _, plan := range first.Plans {
		if !l.applyPlan(d, plan) {
			return false
		}
	}
	return true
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
		b.wake(now, e)
		switch change {
		case departure, comeback:
			b.pinsUntil = now + l.c.st.patience()
		case reshaping: // even if it restores the weights, the upmaps that went with them are gone
			b.unsettle()
		}
	})
}

// wake makes the balancer look at the cluster at once, because of a change in epoch e.
func (b *balancer) wake(now time.Duration, e osdmap.Epoch) {
	b.round = nil // its plan is out of date
	b.advance(sawChange)
	b.wokenAt = now
	b.hurry(now)
	b.report(status.BalancerWorking, fmt.Sprintf("plans for the changes of epoch %d", e))
}

// unsettle makes the balancer act on any imbalance, until it has finished.
func (b *balancer) unsettle() {
	if b.baseline == nil {
		b.baseline = new(baseline)
	}
	b.baseline.settled = nil
}
