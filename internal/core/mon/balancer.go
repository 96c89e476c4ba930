package mon

import (
	"fmt"
	"slices"
	"time"

	"zeph/internal/core/balance"
	"zeph/internal/core/mon/softstate"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

const (
	// peeringPatience is how long a plan that is owed waits for PGs to become active, before it leaves them out.
	peeringPatience = 3 * time.Second
	// longestPlan is how long a command that stops the balancer waits for such a plan.
	longestPlan = 5 * time.Second
)

// balancer is the leader's automatic balancer (protocol 22.4). It works in rounds: it takes a snapshot of the cluster,
// decides on its phase, searches for a few moves, and proposes them if the snapshot is still valid.
type balancer struct {
	phase    phase         // only advance changes it
	round    *balanceRound // the round that is being planned or proposed, or nil
	baseline *baseline     // nil until a new leader has looked at its predecessor's last epochs

	next       time.Duration // when the next round starts
	nextRescue time.Duration // when it next looks for replicas that do not fit
	wokenAt    time.Duration // time of the last change to the placement, or at which this leader took over
	activeAt   time.Duration // the same, or the time of its last moves
	pinsUntil  time.Duration // until when dormant upmaps keep it from moving their PGs (22.8)

	shown status.Balancer // what it is doing; only State, Reason, Blocked and PlannedMS are set
}

func (b *balancer) report(state, reason string) {
	b.shown.State, b.shown.Reason, b.shown.Blocked = state, reason, false
}

// hurry makes the next round start at once.
func (b *balancer) hurry(now time.Duration) { b.activeAt, b.next, b.nextRescue = now, now, now }

// pause schedules the next round. In a hurry, the pause grows from zero to the usual one while nothing happens.
func (b *balancer) pause(now, usual time.Duration) {
	b.next = now + usual
	if phases[b.phase].hurries {
		b.next = min(b.next, now+(now-b.activeAt)/4)
	}
}

// balance runs the balancer for one tick.
func (l *leader) balance(v *softstate.View) {
	b, st := &l.balancer, l.c.st
	if !st.balancerIsOn() {
		*b = balancer{baseline: new(baseline), activeAt: v.Now.Mono, pinsUntil: v.Now.Mono + st.patience()}
		return
	}
	if b.baseline == nil {
		b.baseline = inheritBaseline(st, v)
		b.wokenAt, b.activeAt, b.pinsUntil = v.Now.Mono, v.Now.Mono, v.Now.Mono+st.patience()
	}
	if slices.ContainsFunc(b.baseline.awaited, v.Map.IsUp) {
		b.wake(v.Now.Mono, v.Epoch())
		b.baseline = new(baseline)
	}
	if b.round == nil && v.Now.Mono >= b.nextRescue {
		b.startRescue(st, v)
	}
	if b.round == nil && v.Now.Mono >= b.next {
		b.startRound(st, v)
	}
	if r := b.round; r != nil && r.result == nil {
		if r.result = r.search.Run(balance.TickEffort); r.result != nil {
			l.enqueue(r, urgent)
		}
	}
}

// whyWait returns what the balancer has to wait for, as a phrase that follows "waits", or "".
func (b *balancer) whyWait(st *State, v *softstate.View) string {
	switch {
	case st.balancerOwes() && v.WhyUnknown() == "" && v.Now.Mono >= b.activeAt+peeringPatience:
		return ""
	case st.balancerOwes():
		return v.WhyNotActive()
	}
	return v.WhyNotRebalance()
}

func (b *balancer) startRound(st *State, v *softstate.View) {
	interval := st.duration("balancer_interval")
	if why := b.whyWait(st, v); why != "" {
		b.report(status.BalancerWaiting, "waits "+why)
		b.shown.Blocked = true
		b.pause(v.Now.Mono, min(interval, time.Second))
		return
	}
	r := &balanceRound{epoch: v.Epoch(), table: v.Mappings.Table, opt: b.options(st, v)}
	r.opt.Primaries = st.balancerMode() == modeUpmapRead
	in := v.BalanceInput()
	report := balance.Eval(in)
	s := b.baseline.observe(st, v, in, report, r.opt)
	b.advance(s.finding(b.phase))
	r.isForNewPools = s.movesOnlyNewPools(b.phase)
	b.shown.PlannedMS = v.Now.Wall
	b.pause(v.Now.Mono, interval)
	b.reportPhase(st, report)
	if b.phase == resting {
		b.baseline.settled = v.Map
	}
	if !phases[b.phase].works && !r.opt.Primaries {
		return
	}

	r.phase, r.hasAmpleRoom = b.phase, s.hasAmpleRoom
	r.opt.KeepData, r.opt.StandsIn = !phases[b.phase].works, phases[b.phase].standsIn
	if r.isForNewPools {
		r.opt.SkipPools = append(r.opt.SkipPools, b.baseline.oldPools(v.Map)...)
	}
	moving, budget := v.MoveBudget()
	r.moving = moving
	if r.opt.StandsIn {
		r.opt.MaxMoves = balance.MaxStandIns
	} else {
		r.opt.MaxBytes, r.opt.AtLeastOne = max(budget-min(r.moving, budget), 1), r.moving == 0
	}
	in.Running, in.Started = r.spared(v), v.Activity().RunningBackfills()
	r.running, r.search = len(in.Running), balance.NewSearch(in, r.opt)
	b.round = r
}

// options returns what all automatic plans have in common.
func (b *balancer) options(st *State, v *softstate.View) balance.Options {
	return balance.Options{
		Tolerance: st.share("balancer_tolerance"), MaxMoves: int(st.number("balancer_max_moves")), Automatic: true,
		SkipPools: resizingPoolIDs(v.Map), DropDormant: b.baseline != nil && v.Now.Mono >= b.pinsUntil,
	}
}

// reportPhase reports the phase that a round starts in. While the balancer works, its last action says more.
func (b *balancer) reportPhase(st *State, report *balance.Report) {
	switch {
	case b.phase == resting:
		b.report(status.BalancerResting, b.baseline.describe(report))
	case b.phase == watching:
		b.report(status.BalancerResting, fmt.Sprintf(
			"the fullest OSD is at %v %s; there is ample room, so data moves only if that lasts for %v",
			report.Fullest(), report.Measure, st.patience()))
	case b.shown.Blocked:
		b.report(status.BalancerWorking, "plans its next moves")
	}
}

func resizingPoolIDs(m *osdmap.Map) (ids []osdmap.PoolID) {
	for _, p := range resizingPools(m) {
		ids = append(ids, p.ID)
	}
	return ids
}
