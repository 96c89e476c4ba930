package mon

import (
	"fmt"
	"slices"

	"zeph/internal/core"
	"zeph/internal/core/balance"
	"zeph/internal/core/mon/softstate"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// balanceRound is an intent that applies one balancer plan.
type balanceRound struct {
	search interface {
		Run(effort int) *balance.Plan
	}
	result  *balance.Plan // nil until the search has finished
	phase   phase         // in which the round started; not set for a rescue
	opt     balance.Options
	epoch   osdmap.Epoch     // epoch of the map that the search started from
	table   *placement.Table // mappings in that epoch
	moving  uint64           // bytes that were waiting to move when the round started
	running int              // PGs that the search left alone; see spared

	transfers []balance.Transfer // the incomplete replicas that a rescue started from; nil in other rounds

	hasAmpleRoom  bool // no disk is filling up
	isForNewPools bool // the other pools are left alone
}

// spared returns the PGs that the round must leave alone.
func (r *balanceRound) spared(v *softstate.View) map[osdmap.PGID]bool {
	if r.opt.StandsIn {
		return v.Activity().Unplannable()
	}
	return v.Activity().RunningBackfills()
}

func (*balanceRound) absorb(*leader, intent) bool     { return false }
func (*balanceRound) cancel(l *leader, _ *wire.Error) { l.balancer.round = nil }

func (r *balanceRound) plan(l *leader, d *draft) verdict {
	b, v, moves := &l.balancer, l.view(), r.result.Moves
	switch {
	case d.changed || len(d.config) > 0:
		return later // retry in a later draft, because the checks below ignore this draft's pending changes
	case b.round != r:
		return done // the balancer was turned off, or has started over
	case r.isRescue() && len(moves) == 0:
		b.round, b.nextRescue = nil, v.Now.Mono+rescueEvery // however long the search took, other rounds get a turn
		return done
	case r.isOutdated(d.st, v):
		b.round, b.next = nil, 0
		return done
	case len(moves) == 0 && !r.completesPlan():
		b.round = nil
		r.conclude(l, d)
		return done
	}
	if !l.applyPlan(d, r.result) {
		b.round = nil
		return done
	}
	if observe := l.c.cfg.OnRescue; observe != nil && r.isRescue() {
		for _, m := range moves {
			observe(d.epoch(), m.Full)
		}
	}
	if r.completesPlan() {
		d.store(balancerTarget, balancerOwes, "")
	}
	d.onCommit = append(d.onCommit, func(e osdmap.Epoch) { r.committed(l, e) })
	return planned
}

// moveMessage starts the lines in which the leader's own log gives the reason for each move of a plan.
const moveMessage = "the balancer has changed an upmap"

// applyPlan adds a plan's moves to a draft, logs them, and reports whether they fit.
func (l *leader) applyPlan(d *draft, plan *balance.Plan) bool {
	if len(plan.Moves) == 0 {
		return true
	}
	if err := d.edit(func(c *osdmap.Change) { balance.AddTo(c, plan.Moves) }); err != nil {
		l.c.log(core.Error, "a plan of the balancer does not fit the map", "epoch", d.epoch(), "err", err)
		return false
	}
	d.note("info", l.c.entity.String(), "balancer: "+describePlan(plan))
	if len(plan.Moves) > 1 {
		detailed := plan.Moves[:min(len(plan.Moves), int(d.st.number("balancer_max_moves")))]
		d.onCommit = append(d.onCommit, func(e osdmap.Epoch) {
			for i := range detailed {
				l.c.log(core.Info, moveMessage, "move", explainMove(plan, &detailed[i]), "epoch", e)
			}
		})
	}
	return true
}

// committed continues once the round's moves are part of epoch e.
func (r *balanceRound) committed(l *leader, e osdmap.Epoch) {
	b, plan := &l.balancer, r.result
	b.round = nil
	if len(plan.Moves) > 0 {
		amount := "with " + units.SizeText(plan.Bytes)
		if plan.Redirects {
			amount = "in place of pending ones"
		}
		b.report(status.BalancerWorking, fmt.Sprintf("made %s %s in epoch %d", units.CountText(len(plan.Moves), "move"), amount, e))
	}
	if plan.Redirects { // a new leader has not seen the change that caused the pending moves
		b.advance(sawChange)
	}
	if phases[b.phase].hurries {
		b.hurry(l.c.now.Mono)
	}
	if r.isFinal() {
		b.finish(l.view(), r, e)
	} else if !r.isForNewPools && !r.opt.KeepData {
		b.baseline.settled = nil
	}
}

// isExhaustive reports whether the search has found every move that there is.
func (r *balanceRound) isExhaustive() bool {
	return r.result.IsComplete() && !r.opt.KeepData && !r.isRescue()
}

// completesPlan reports whether the round has the last of the moves that the balancer owes.
func (r *balanceRound) completesPlan() bool { return r.phase == planning && r.isExhaustive() }

// isFinal reports whether the balancer may rest after this round's moves. Another search could find only what has
// changed since, and would find something every time while clients write.
func (r *balanceRound) isFinal() bool {
	return r.isExhaustive() && r.hasAmpleRoom && r.moving == 0 && r.running == 0
}

// isOutdated reports whether the cluster has changed during the search in a way that invalidates the plan.
func (r *balanceRound) isOutdated(st *State, v *softstate.View) bool {
	switch {
	case !st.balancerIsOn() || st.checkPlanEpoch(r.epoch) != nil:
		return true
	case r.isRescue():
		return v.WhyNotRemap() != "" || r.hasArrived(v)
	}
	mustWait := !r.opt.StandsIn && v.WhyNotRebalance() != ""
	return mustWait || r.opt.Primaries != (st.balancerMode() == modeUpmapRead) || r.isOvertaken(v)
}

// isOvertaken reports whether a PG in the plan has had to be spared, or has changed its OSDs, during the search.
func (r *balanceRound) isOvertaken(v *softstate.View) bool {
	spared := r.spared(v)
	return slices.ContainsFunc(r.result.Moves, func(m balance.Move) bool {
		was, _ := r.table.PG(m.PG)
		is, _ := v.Mappings.Table.PG(m.PG)
		return spared[m.PG] || !slices.Equal(was.Acting, is.Acting)
	})
}

// conclude finishes a round whose plan contains no moves.
func (r *balanceRound) conclude(l *leader, d *draft) {
	b, plan, works := &l.balancer, r.result, phases[r.phase].works
	switch {
	case plan.Stop == balance.Yielded:
		b.report(status.BalancerWaiting, "waits for data to leave the OSDs that are drained, out or nearly full")
	case plan.Stop == balance.ByteLimit, works && plan.Stop == balance.Blocked && r.running > 0:
		b.report(status.BalancerWaiting, "waits for "+units.SizeText(r.moving)+" to move")
	case works:
		wasResting := b.shown.State == status.BalancerResting
		b.finish(l.view(), r, r.epoch)
		if !wasResting && !r.isForNewPools {
			d.note("info", l.c.entity.String(), "balancer: "+b.shown.Reason)
		}
	}
}

// finish ends the balancer's work with a round whose plan is part of the given epoch.
func (b *balancer) finish(v *softstate.View, r *balanceRound, e osdmap.Epoch) {
	if r.isForNewPools { // the plan says nothing about what moving the other pools could achieve
		b.advance(doneForNow)
		b.next, b.baseline.settled = v.Now.Mono, r.table.Map()
		return
	}
	b.baseline = baselineAfter(r, e, v.Now.Mono)
	if len(r.result.Moves) > 0 { // the next round reports the rest, as soon as the PGs have peered
		b.advance(doneForNow)
		return
	}
	b.advance(foundNoMove)
	b.report(status.BalancerResting, b.baseline.describe(r.result.After))
}
