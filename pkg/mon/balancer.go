package mon

import (
	"fmt"
	"slices"
	"time"

	"zeph/internal/balance"
	"zeph/pkg/core"
	"zeph/pkg/mon/soft"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
	"zeph/pkg/units"
	"zeph/pkg/wire"
)

const (
	// planEffort limits how many (PG, target OSD) pairs the balancer tries in one tick. It keeps a tick within tens of
	// milliseconds, so planning for a large cluster is spread over several ticks.
	planEffort = 200_000

	// longestRest is the maximum delay before the balancer retries an overfull OSD from which it was unable to move
	// data.
	longestRest = 10 * time.Minute
)

// balancer is the leader's automatic balancer (protocol 22.4). It works in rounds: it takes a snapshot of the cluster,
// searches for a few moves, and proposes them if the snapshot is still valid.
//
//	resting ──an OSD exceeds twice the tolerance──▶ working ──a round finds no move──▶ resting
//
// Nothing waits for the balancer, so after a change of the OSDs it races against CRUSH's moves. It therefore hurries
// from then until it rests, instead of waiting for balancer_interval.
type balancer struct {
	next    time.Duration // when the next round starts
	round   *balanceRound // the round that is being planned or proposed, or nil
	working bool
	rest    rest
	calm    calm

	nextRescue time.Duration // when it next looks for replicas that do not fit

	hurries  bool
	activeAt time.Duration // time of the last change that woke it, or of its last moves

	isBlocked     bool             // it waits for something other than moving data
	state, reason string           // for status.Balancer
	plannedAt     osdmap.UnixMilli // when the last round started
}

// rest is the state of an idle balancer: it records each OSD's deviation from its target usage at the end of the last
// search. Without this baseline, an OSD that cannot be brought within the tolerance would make the balancer keep
// swapping PGs of almost equal size as they grow.
type rest struct {
	deviations map[osdmap.OSDID]balance.Deviation
	obstacle   string
	epoch      osdmap.Epoch // newest epoch for which this record is known to be valid
	until      time.Duration
}

// wakeBalancer makes the balancer plan at once if the draft changes the OSDs' shares, or creates a pool, whose PGs are
// cheapest to move while they are empty.
func (l *leader) wakeBalancer(d *draft) {
	if !d.changed || !d.st.balancerIsOn() {
		return
	}
	createsPool := slices.ContainsFunc(d.c.Pools, func(p osdmap.Pool) bool {
		_, exists := d.st.m.Pool(p.ID)
		return !exists
	})
	if !createsPool && !changesShares(d.c) {
		return
	}
	d.onCommit = append(d.onCommit, func(e osdmap.Epoch) {
		b := &l.balancer
		b.round = nil // its plan is out of date
		b.hurry(l.c.now.Mono)
		b.report(status.BalancerWorking, fmt.Sprintf("plans for the changes of epoch %d", e))
	})
}

func (b *balancer) hurry(now time.Duration) {
	b.hurries, b.activeAt = true, now
	b.next, b.nextRescue = now, now
}

// pause schedules the next round. In a hurry, the pause grows from zero to the usual one while nothing happens.
func (b *balancer) pause(now, usual time.Duration) {
	b.next = now + usual
	if b.hurries {
		b.next = min(b.next, now+(now-b.activeAt)/4)
	}
}

func (b *balancer) report(state, reason string) {
	b.state, b.reason, b.isBlocked = state, reason, false
	b.hurries = b.hurries && state != status.BalancerResting
}

// balance runs the balancer for one tick.
func (l *leader) balance(v *soft.View) {
	b := &l.balancer
	if !l.c.st.balancerIsOn() {
		*b = balancer{}
		b.calm.unsettle()
		return
	}
	if v.Heals && !b.calm.isKnown {
		b.calm.inherit(l.c.st, v)
	}
	if b.round == nil && v.Heals && v.Now.Mono >= b.nextRescue {
		b.startRescue(l.c.st, v)
	}
	if b.round == nil && v.Now.Mono >= b.next {
		b.startRound(l.c.st, v)
	}
	if r := b.round; r != nil && r.result == nil {
		if r.result = r.search.Run(planEffort); r.result != nil {
			l.enqueue(r, urgent)
		}
	}
}

func (b *balancer) startRound(st *State, v *soft.View) {
	interval := st.duration("balancer_interval")
	if why := whyNotBalance(v); why != "" {
		b.report(status.BalancerWaiting, "waits "+why)
		b.isBlocked = true
		b.pause(v.Now.Mono, min(interval, time.Second))
		return
	}
	moving, budget := v.MoveBudget()
	in := v.BalanceInput()
	in.Running = v.RunningBackfills()
	opt := balance.Options{
		Tolerance: st.share("balancer_tolerance"), MaxMoves: int(st.number("balancer_max_moves")),
		MaxBytes: max(budget-min(moving, budget), 1), AtLeastOne: moving == 0, Automatic: true,
		Primaries: st.balancerMode() == modeUpmapRead,
	}
	for _, p := range resizingPools(v.Map) {
		opt.SkipPools = append(opt.SkipPools, p.ID)
	}
	if b.rest.deviations != nil && (v.Now.Mono >= b.rest.until || st.checkPlanEpoch(b.rest.epoch) != nil) {
		b.rest = rest{}
	}
	b.rest.epoch, b.plannedAt = v.Epoch(), v.Now.Wall
	b.pause(v.Now.Mono, interval)
	r := &balanceRound{epoch: v.Epoch(), table: in.Table, opt: opt, moving: moving, running: len(in.Running)}
	report := balance.Eval(in)
	b.working = b.working || b.rest.endsWith(report, balance.Deviation(opt.Tolerance))
	if !b.working {
		b.report(status.BalancerResting, b.rest.describe(v, report))
	}
	if v.Heals {
		b.restrain(st, v, r, in, report)
	}
	if b.isBlocked {
		b.report(status.BalancerWorking, "plans its next moves")
	}
	r.opt.KeepData = !b.working
	if b.working || opt.Primaries {
		r.search = balance.NewSearch(in, r.opt)
		b.round = r
	}
}

// whyNotBalance is soft.View.WhyNotRebalance, plus the check that "balancer on" makes, which a new cluster has skipped.
func whyNotBalance(v *soft.View) string {
	if hasOldMonitors(v) {
		return "for all monitors to be upgraded"
	}
	return v.WhyNotRebalance()
}

func hasOldMonitors(v *soft.View) bool {
	return (&view{View: v}).checkMonitors(osdmap.FeatureBalancer) != nil
}

// endsWith reports whether the idle balancer should resume work. It returns true if the report shows an OSD whose
// deviation exceeds twice the tolerance and has grown by more than the tolerance since the last search. This hysteresis
// keeps evenly growing pools from constantly waking the balancer.
func (r *rest) endsWith(report *balance.Report, tolerance balance.Deviation) bool {
	return slices.ContainsFunc(report.OSDs, func(o balance.OSD) bool { return r.isExceeded(o, tolerance) })
}

func (r *rest) isExceeded(o balance.OSD, tolerance balance.Deviation) bool {
	return o.Deviation > max(r.deviations[o.ID], tolerance)+tolerance
}

func (r *rest) describe(v *soft.View, report *balance.Report) string {
	measure := ""
	if v.Heals {
		measure = fmt.Sprintf(" (%s)", report.Measure)
	}
	if r.obstacle != "" {
		return fmt.Sprintf("no further move helps%s: %s", measure, r.obstacle)
	}
	return fmt.Sprintf("the OSDs are balanced%s; the fullest is at %v", measure, report.Fullest())
}

// balanceRound is an intent that applies one balancer plan.
type balanceRound struct {
	search interface {
		Run(effort int) *balance.Plan
	}
	result  *balance.Plan // nil until the search has finished
	opt     balance.Options
	epoch   osdmap.Epoch     // epoch of the map that the search started from
	table   *placement.Table // mappings in that epoch
	moving  uint64           // bytes that were waiting to move when the round started
	running int              // PGs that the search left alone, because their backfill had started

	transfers []balance.Transfer // the incomplete replicas that a rescue started from; nil in other rounds

	hasAmpleRoom  bool // no disk is filling up
	isForNewPools bool // see balancer.restrain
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
	case len(moves) == 0:
		b.round = nil
		r.conclude(l, d)
		return done
	}
	if err := d.edit(func(c *osdmap.Change) { balance.AddTo(c, moves) }); err != nil {
		l.c.log(core.Error, "a plan of the balancer does not fit the map", "epoch", r.epoch, "err", err)
		b.round = nil
		return done
	}
	for _, m := range moves {
		reason := m.Reason
		if m.Bytes > 0 && !r.result.Redirects {
			reason = "moves " + units.SizeText(m.Bytes) + " and " + reason
		}
		d.note("info", l.c.entity.String(), fmt.Sprintf("balancer: %s: %s", describeMove(&m), reason))
	}
	d.onCommit = append(d.onCommit, func(e osdmap.Epoch) {
		b.round = nil
		amount := "with " + units.SizeText(r.result.Bytes)
		if r.result.Redirects {
			amount = "in place of pending ones"
		}
		made := units.CountText(len(moves), "move")
		b.report(status.BalancerWorking, fmt.Sprintf("made %s %s in epoch %d", made, amount, e))
		if b.hurries || r.result.Redirects { // a new leader has not seen the change that caused the pending moves
			b.hurry(l.c.now.Mono)
		}
		if r.isFinal() {
			b.finish(l.view(), r, e)
		} else if !r.isForNewPools && !r.opt.KeepData {
			b.calm.unsettle()
		}
	})
	return planned
}

// isOutdated reports whether the cluster has changed during the search in a way that invalidates the plan.
func (r *balanceRound) isOutdated(st *State, v *soft.View) bool {
	switch {
	case !st.balancerIsOn() || st.checkPlanEpoch(r.epoch) != nil:
		return true
	case r.isRescue():
		return v.WhyNotRemap() != "" || r.hasArrived(v)
	}
	return r.opt.Primaries != (st.balancerMode() == modeUpmapRead) || v.WhyNotRebalance() != "" || r.isOvertaken(v)
}

// isOvertaken reports whether the backfill of a PG in the plan has started or ended during the search.
func (r *balanceRound) isOvertaken(v *soft.View) bool {
	running := v.RunningBackfills()
	return slices.ContainsFunc(r.result.Moves, func(m balance.Move) bool {
		was, _ := r.table.PG(m.PG)
		is, _ := v.Mappings.Table.PG(m.PG)
		return running[m.PG] || !slices.Equal(was.Acting, is.Acting)
	})
}

// conclude finishes a round whose plan contains no moves.
func (r *balanceRound) conclude(l *leader, d *draft) {
	b, plan := &l.balancer, r.result
	switch {
	case plan.Stop == balance.Yielded:
		b.report(status.BalancerWaiting, "waits for data to leave the OSDs that are drained, out or nearly full")
	case plan.Stop == balance.ByteLimit, b.working && plan.Stop == balance.Blocked && r.running > 0:
		b.report(status.BalancerWaiting, "waits for "+units.SizeText(r.moving)+" to move")
	case b.working:
		wasResting := b.state == status.BalancerResting
		b.finish(l.view(), r, r.epoch)
		if !wasResting && !r.isForNewPools {
			d.note("info", l.c.entity.String(), "balancer: "+b.reason)
		}
	}
}

// finish ends the balancer's work with a round whose plan is part of the given epoch.
func (b *balancer) finish(v *soft.View, r *balanceRound, e osdmap.Epoch) {
	b.working, b.calm.settled = false, r.table.Map()
	if r.isForNewPools {
		b.next = v.Now.Mono // the plan says nothing about what moving the other pools could achieve
		return
	}
	plan := r.result
	b.calm.overSince = nil
	b.rest = rest{deviations: make(map[osdmap.OSDID]balance.Deviation), epoch: e, until: v.Now.Mono + longestRest}
	for _, o := range plan.After.OSDs {
		b.rest.deviations[o.ID] = o.Deviation
	}
	if len(plan.Obstacles) > 0 {
		b.rest.obstacle = plan.Obstacles[0].Reason
	}
	if len(plan.Moves) == 0 { // otherwise the next round reports it, once the PGs have peered
		b.report(status.BalancerResting, b.rest.describe(v, plan.After))
	}
}
