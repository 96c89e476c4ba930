package osdlab

import (
	"slices"
	"time"

	"zeph/pkg/history"
)

// The trials are products of what the tasks allow: which thing is missing, from which message or effect on, for how
// long, and which OSD is left afterwards. None of them knows anything about a program's protocol.

// writeObstacles lists what can be missing while the first acting set replicates a write.
func (r rules) writeObstacles() []obstacle {
	all := []obstacle{{kind: noReplies}, {kind: gap, osd: 1}, {kind: gap, osd: 2}}
	for _, id := range firstActing {
		all = append(all, obstacle{kind: deaf, osd: id}, obstacle{kind: mute, osd: id})
	}
	return all
}

// peeringObstacles lists what can be missing while an OSD takes part in a change of the map, in each of its rounds.
func peeringObstacles(id, rounds int) []obstacle {
	all := []obstacle{{kind: unaware, osd: id}, {kind: starved, osd: id}}
	for skip := range rounds {
		all = append(all, obstacle{deaf, id, skip}, obstacle{mute, id, skip})
	}
	return all
}

func writing(o obstacle) stage { return stage{obstacle: o, load: twoWrites, isLong: true} }

// leaving returns a stage in which only one member of an acting set can be reached. In lab 10, it is joined by an OSD
// from outside, which has nothing new to tell.
func (p *planner) leaving(survivor int) stage {
	if !p.rejoins {
		return stage{acting: []int{survivor}}
	}
	away := setOf(p.acting...) &^ setOf(survivor)
	outsiders := only([]int{4, 3, 2, 1, 0}, ^setOf(p.acting...))
	return stage{acting: shuffled(p.Rand, []int{survivor, outsiders[0]}), away: away}
}

// then returns a trial that continues with only one OSD of the last acting set. Each trial is also useful without that,
// because a new map would get a stuck program going again.
func (t trial) then(survivor int) trial {
	return func(p *planner) {
		t(p)
		p.play(p.leaving(survivor))
	}
}

// thenReboot is like then, but the survivor loses power first.
func (t trial) thenReboot(survivor int) trial {
	return func(p *planner) {
		t(p)
		s := p.leaving(survivor)
		s.reboot = setOf(survivor)
		p.play(s)
	}
}

// lasting returns a trial whose marked wait outlasts any timeout.
func (t trial) lasting() trial {
	return func(p *planner) {
		p.longWait = longest
		t(p)
	}
}

// crowd has all clients send requests at once, mostly without waiting for each other.
func crowd(p *planner) {
	for range 4 {
		for _, client := range shuffled(p.Rand, []int{c1, c2, c3}) {
			p.ask(client, pick(p.Rand, history.Read, history.Append, history.Append, history.Write), pick(p.Rand, x, x, y), p.between(0, 2))
		}
		p.pause(p.between(10, 80))
	}
}

// marathon has more writes than a program may think it needs to remember.
func marathon(p *planner) {
	p.ask(c1, history.Append, x, Patience)
	for range 110 {
		p.ask(c1, history.Write, y, Patience)
	}
}

func (r rules) noFaults() []trial { return slices.Repeat([]trial{crowd}, 6) }

// messageLoss blocks each link, and loses or delays each single message of two concurrent writes.
func (r rules) messageLoss() (all []trial) {
	for _, o := range r.writeObstacles() {
		all = append(all, stages(writing(o)))
	}
	kinds, tangles := []kind{drop}, 4
	if !r.remaps { // Without changes of the map, there is time for more.
		kinds, tangles = []kind{drop, delay, repeat}, 60
	}
	for _, k := range kinds {
		for n := range 16 {
			all = append(all, func(p *planner) {
				p.add(step{kind: k, who: everyone, whom: everyone, skip: n, once: true, lasts: p.between(10, 60)})
				p.work(stage{load: twoWrites}, 0)
				p.hold(false)
			})
		}
	}
	return append(all, slices.Repeat([]trial{func(p *planner) {
		p.block(obstacle{kind: tangle})
		crowd(p)
	}}, tangles)...)
}

// echo replays old messages after a quiet period, and under an obstacle if there is one. If the map can change, the
// given OSD has to serve with whatever they have left.
func echo(o obstacle, survivor int) trial {
	return func(p *planner) {
		p.play(stage{load: twoWrites})
		if o.kind == nothing {
			p.hold(true)
			if !p.remaps || survivor == 0 {
				p.add(step{kind: replay, who: clients, whom: osds, lasts: 60 * ms})
			}
			p.add(step{kind: replay, who: osds, whom: osds, lasts: 30 * ms})
		} else {
			p.play(stage{obstacle: o, load: twoWrites, echoes: true})
		}
		if p.remaps {
			p.play(p.leaving(survivor))
		}
	}
}

func (r rules) oldMessages() (all []trial) {
	for _, id := range firstActing {
		all = append(all, echo(obstacle{}, id), echo(obstacle{}, id))
	}
	for _, o := range r.writeObstacles() {
		all = append(all, echo(o, o.osd))
		if !r.remaps {
			all = append(all, echo(o, 0), echo(o, 0))
		}
	}
	if r.remaps {
		// The messages of one epoch arrive during the next.
		for _, acting := range [][]int{{1, 2}, {0, 1}, {0, 2}} {
			for _, o := range []obstacle{{}, {}, {kind: deaf, osd: acting[1]}, {kind: gap, osd: acting[1]}} {
				next := stage{acting: acting, obstacle: o, load: twoWrites, echoes: true, patient: true}
				all = append(all, stages(stage{load: twoWrites}, stage{load: backlog}, next).then(acting[1]))
			}
		}
	}
	return append(all, marathon)
}

// failovers interrupts writes in each way, and leaves each OSD.
func (r rules) failovers() (all []trial) {
	for _, o := range r.writeObstacles() {
		for _, id := range firstActing {
			all = append(all, stages(writing(o)).then(id))
		}
	}
	all = append(all, r.takeovers()...)
	if r.rejoins {
		return all
	}
	for n := range 8 {
		all = append(all, stages(writing(obstacle{powerCut, 0, n}), stage{acting: []int{1, 2}}).then(2))
	}
	// Two OSDs are left, which may differ, and then one.
	for _, o := range []obstacle{{kind: deaf, osd: 1}, {kind: deaf, osd: 2}} {
		for _, l := range []load{idle, resends, oneWrite, oneWrite, twoWrites} {
			all = append(all, stages(writing(o), stage{acting: []int{1, 2}, load: l}).then(2))
		}
		for _, acting := range [][]int{{0, 1}, {0, 2}} {
			all = append(all, stages(writing(o), stage{acting: acting}), stages(writing(o), stage{acting: acting}).then(acting[1]))
		}
	}
	return all
}

// takeover interrupts a change of the map that follows a write which osd.2 is missing. A client may then see that write,
// which it must not until osd.2 has it.
func takeover(acting []int, o obstacle, l load) trial {
	return func(p *planner) {
		p.block(obstacle{kind: deaf, osd: 2})
		p.update(c1, x, 60*ms)
		p.play(stage{acting: acting, obstacle: o, load: l, patient: p.longWait == 0, isLong: true})
	}
}

func (r rules) takeovers() (all []trial) {
	if r.rejoins {
		for _, acting := range [][]int{{1, 0, 2}, {2, 1, 0}} {
			for _, o := range []obstacle{{kind: starved, osd: 2}, {mute, 2, 1}, {deaf, 2, 1}} {
				all = append(all, takeover(acting, o, idle).then(2), takeover(acting, o, resends).then(2))
			}
		}
		return all
	}
	for _, o := range append(peeringObstacles(2, 2), obstacle{kind: unaware, osd: 1}) {
		for _, l := range []load{idle, resends, twoWrites} {
			all = append(all, takeover([]int{1, 2}, o, l).then(2))
		}
		all = append(all, takeover([]int{1, 2}, o, twoWrites))
	}
	return all
}

// coup describes how a primary is replaced while it keeps running, and two clients keep asking it.
type coup struct {
	acting   []int // the new acting set; the other OSDs stay on the old primary's side
	apart    bool  // whether a partition separates the sides
	informed bool  // whether the old side gets the new map
	pending  bool  // whether confirmations are on their way to the old primary, and arrive afterwards
	late     bool  // whether the new acting set's old members get the map seconds after its primary
	quiet    bool  // whether the long wait comes before the old primary gets requests, instead of after
}

func (c coup) trial() trial {
	return func(p *planner) {
		primary, old := setOf(p.acting[0]), setOf(p.acting...)&^setOf(c.acting...)|setOf(p.acting[0])
		p.ask(c3, history.Read, x, Patience)
		if c.pending {
			p.add(step{kind: drop, who: osds, whom: primary})
			p.ask(c2, pick(p.Rand, history.Read, history.Append), y, pick(p.Rand, 40*ms, 400*ms))
		}
		p.add(step{kind: stale, who: setOf(c2, c3)})
		if !c.informed {
			p.add(step{kind: stale, who: old})
		}
		if c.apart {
			p.add(step{kind: partition, who: old, whom: osds &^ old})
		}
		// The new primary should get the write as soon as it is ready, while a short lease is still running.
		p.add(step{kind: repeat, who: setOf(c1), whom: osds, lasts: 40 * ms})
		if c.late {
			p.add(step{kind: stale, who: setOf(p.acting...)})
			p.add(step{kind: remap, acting: c.acting})
			p.pause(Patience)
			p.ask(c3, history.Read, x, 100*ms)
			p.add(step{kind: heal, who: osds})
			p.add(step{kind: stale, who: old})
		}
		p.acting, p.away = c.acting, old
		p.add(step{kind: remap, acting: c.acting})
		p.update(c1, x, Patience)
		if c.quiet {
			p.hold(true)
		}
		p.ask(c3, history.Read, x, 20*ms)
		if c.pending || p.oneIn(3) {
			p.add(step{kind: replay, who: osds, whom: primary, lasts: 20 * ms})
			p.ask(c3, history.Read, x, 20*ms)
		}
		update := history.Append
		if p.overwrites {
			update = history.Write
		}
		p.ask(c2, update, y, 0)
		p.hold(!c.quiet)
		p.add(step{kind: drop, who: setOf(c2), whom: osds})
		if p.longWait > 0 || p.oneIn(3) {
			p.add(step{kind: replay, who: old, whom: osds, lasts: 30 * ms})
		}
		p.ask(c1, history.Read, y, time.Second)
		if len(c.acting) > 1 && p.oneIn(2) {
			p.play(p.leaving(c.acting[1]))
		}
	}
}

// latecomer lets a primary finish peering only after another acting set has replaced it and accepted a write.
func latecomer(skip int) trial {
	return func(p *planner) {
		unaware := setOf(0, 1, 2, c2, c3)
		p.play(stage{acting: []int{3, 0, 1}, load: oneWrite})
		p.enter(stage{acting: firstActing, obstacle: obstacle{deaf, 0, skip}})
		p.pause(100 * ms)
		p.add(step{kind: heal, who: clients})
		p.add(step{kind: stale, who: unaware})
		p.acting = []int{3, 4}
		p.add(step{kind: remap, acting: p.acting})
		p.ask(c1, history.Append, x, Patience)
		p.add(step{kind: heal, who: osds})
		p.add(step{kind: stale, who: unaware})
		p.ask(c3, history.Read, x, Patience)
	}
}

// successors lists the acting sets that can follow the first one with another primary.
func (r rules) successors() [][]int {
	if r.rejoins {
		return [][]int{{1, 2, 3}, {1, 3}, {3, 2}, {3, 4}}
	}
	return [][]int{{1, 2}, {1}, {2}}
}

func (r rules) staleReads() (all []trial) {
	for _, acting := range r.successors() {
		for _, c := range []coup{{}, {apart: true}, {pending: true}, {apart: true, pending: true}, {informed: true}, {quiet: true}} {
			c.acting = acting
			all = append(all, c.trial())
		}
	}
	if r.rejoins {
		all = append(all, latecomer(0), latecomer(0), latecomer(1), coup{acting: []int{3, 2}, late: true}.trial(), coup{acting: []int{3, 1, 2}, late: true}.trial())
	}
	// The second primary is replaced too.
	for _, c := range []coup{{}, {apart: true}, {pending: true}} {
		all = append(all, func(p *planner) {
			p.play(stage{acting: []int{1, 2}, load: twoWrites})
			c := c
			c.acting = p.leaving(2).acting
			c.trial()(p)
		})
	}
	return all
}

// returns lists the acting sets that peer after [1 3] has accepted writes. In the first, the primary has to recover; in
// the second, the backups; and in the third, all do, from an OSD outside the set.
var returns = [][]int{{0, 1, 2}, {1, 0, 2}, {0, 2, 4}}

// comeback lets osd.0 log writes that no other OSD gets, and [1 3] accept others. It then starts a stage.
func comeback(s stage) trial {
	return func(p *planner) {
		if p.oneIn(2) {
			p.play(stage{obstacle: obstacle{kind: mute}, load: pick(p.Rand, backlog, twoWrites)})
		}
		p.play(stage{acting: []int{1, 3}, away: setOf(0, 2), load: oneWrite})
		p.play(s)
	}
}

// primaryPeerings interrupts each round of peering at the primary.
func primaryPeerings(acting []int) (all []trial) {
	for _, o := range peeringObstacles(acting[0], 3) {
		all = append(all, comeback(stage{acting: acting, obstacle: o, isLong: true, load: twoWrites}))
	}
	return all
}

// backupPeerings interrupts each round of peering at a backup that is behind.
func backupPeerings(acting []int) (all []trial) {
	for _, o := range peeringObstacles(acting[2], 2) {
		t := comeback(stage{acting: acting, obstacle: o, isLong: true, load: twoWrites})
		all = append(all, t, t.then(acting[2]))
	}
	return all
}

// missingInterval lets one acting set accept writes, and later starts one that cannot reach any of its members. There
// may be a short interval in between.
func missingInterval(served, between, next []int) trial {
	return func(p *planner) {
		p.play(stage{acting: served, load: twoWrites})
		if between != nil {
			p.enter(stage{acting: between, away: setOf(served...)})
			p.pause(p.between(0, 50))
		}
		p.play(stage{acting: next, away: setOf(served...), blocked: true, isLong: true, load: oneWrite,
			echoes: between == nil, informed: between == nil, patient: p.longWait == 0})
	}
}

func missingIntervals() (all []trial) {
	for _, sets := range [][2][]int{{{1, 3}, {0, 2, 4}}, {{3, 4}, {0, 1, 2}}, {{3, 0}, {2, 4}}} {
		for _, between := range [][]int{nil, {}, {sets[1][1], sets[1][0]}} {
			all = append(all, missingInterval(sets[0], between, sets[1]))
		}
	}
	return all
}

// alone leaves one OSD in the acting set, which is then gone forever.
func alone(id int) trial {
	return func(p *planner) {
		p.play(stage{acting: []int{id}, blocked: true, isLong: true, load: twoWrites})
		p.add(step{kind: crash, who: setOf(id), gone: true})
		p.away = setOf(id)
		p.play(stage{acting: only([]int{1, 2, 0, 4}, ^p.away)[:poolSize], away: p.away})
	}
}

// divergences lets OSDs log more writes than the acting set that follows without them, and brings them back.
func divergences(reboot nodes) (all []trial) {
	for _, o := range []obstacle{{kind: mute}, {kind: deaf, osd: 2}} {
		for _, acting := range [][]int{{0, 2, 1}, {2, 0, 1}, {3, 0}} {
			all = append(all, stages(
				stage{obstacle: o, load: backlog},
				stage{acting: []int{2, 3}, away: setOf(0, 1), load: oneWrite},
				stage{acting: acting, away: setOf(2, 3) &^ setOf(acting...), reboot: reboot & setOf(acting...)},
			).then(0))
		}
	}
	return all
}

// rivals lets two primaries in turn log a write that no other OSD gets. The first returns, and clients may read its write.
// Then the second returns, whose write is newer but must lose.
func rivals(first, second []int) trial {
	return stages(
		stage{obstacle: obstacle{kind: mute}, load: twoWrites},
		stage{acting: []int{1, 3}, away: setOf(0, 2), load: idle},
		stage{obstacle: obstacle{kind: mute, osd: 1}, load: oneWrite},
		stage{acting: first, away: setOf(1), load: idle},
		stage{acting: second, load: idle},
	)
}

// lateSyncs lets the syncs of one epoch complete in the next, in which the same disk then stalls again.
func lateSyncs(id int) trial {
	o := obstacle{kind: slowDisk, osd: id}
	return trial(func(p *planner) {
		p.play(stage{obstacle: o, load: backlog})
		p.play(stage{acting: []int{0, 2, 1}, persists: true, blocked: true, load: idle})
		p.add(step{kind: heal, who: everyone})
		p.ask(c3, history.Read, x, Patience)
		p.play(writing(o))
	}).thenReboot(id)
}

// wander is a random sequence of stages. It supplies the combinations that the other trials do not have.
func wander(kinds ...obstacleKind) trial {
	return func(p *planner) {
		draw := func() obstacle { return obstacle{pick(p.Rand, kinds...), pick(p.Rand, p.acting...), p.IntN(2)} }
		p.play(stage{obstacle: draw(), load: pick(p.Rand, twoWrites, backlog), echoes: p.oneIn(4), isLong: p.oneIn(3)})
		for i := 0; i < 3 && len(p.acting) > 1; i++ {
			s := stage{acting: only(p.acting, ^setOf(pick(p.Rand, p.acting...))), blocked: p.oneIn(2), isLong: p.oneIn(3)}
			if p.rejoins {
				s.acting = shuffled(p.Rand, osds.ids())[:2+p.IntN(2)]
				s.away = osds & nodes(p.Uint64()) &^ setOf(s.acting...)
			}
			if s.blocked {
				s.obstacle = obstacle{pick(p.Rand, kinds...), pick(p.Rand, s.acting...), p.IntN(3)}
				s.persists = p.oneIn(3)
			}
			p.play(s)
		}
	}
}

var networkKinds = []obstacleKind{deaf, mute, gap, noReplies, unaware, tangle, tangle}

func (r rules) recoveries() []trial {
	all := slices.Concat(primaryPeerings(returns[0]), primaryPeerings(returns[2]), backupPeerings(returns[1]), missingIntervals(), divergences(0), []trial{alone(0), alone(3)})
	for _, acting := range returns {
		all = append(all, comeback(stage{acting: acting, load: idle}).then(acting[0]), comeback(stage{acting: acting, load: idle}).then(acting[2]))
	}
	for _, second := range [][]int{{1, 0, 2}, {3, 1}} {
		all = append(all, rivals([]int{0, 3}, second), rivals([]int{3, 0, 2}, second))
	}
	for _, l := range []load{twoWrites, backlog} {
		all = append(all, stages(
			stage{obstacle: obstacle{kind: mute}, load: l},
			stage{acting: []int{1, 3}, away: setOf(0, 2), load: idle},
			stage{acting: firstActing, load: manyWrites},
		))
	}
	// Each member of a past interval is gone in turn.
	for _, id := range firstActing {
		all = append(all, func(p *planner) {
			p.add(step{kind: crash, who: setOf(id), gone: true})
			p.acting = append(only(firstActing, ^setOf(id)), 3)
			p.add(step{kind: remap, acting: p.acting})
		})
	}
	return append(all, slices.Repeat([]trial{wander(networkKinds...)}, 12)...)
}

// slowDisks lets an OSD's syncs stall during a write or during peering, and then cuts its power.
func slowDisks() (all []trial) {
	for _, id := range firstActing {
		all = append(all, stages(writing(obstacle{kind: slowDisk, osd: id})).thenReboot(id))
	}
	for _, acting := range returns[:2] {
		all = append(all, comeback(stage{acting: acting, obstacle: obstacle{kind: slowDisk}, isLong: true}).thenReboot(0))
	}
	for _, acting := range [][]int{{1, 0, 2}, {2, 1, 0}} {
		for skip := range 2 {
			all = append(all, takeover(acting, obstacle{slowDisk, 2, skip}, idle).thenReboot(2))
		}
	}
	return all
}

// powerCuts crashes an OSD after each of its effects, during writes and during peering, and leaves only that OSD.
func powerCuts() (all []trial) {
	for id, effects := range []int{10, 4, 4} {
		for n := range effects {
			all = append(all, stages(writing(obstacle{powerCut, id, n})).then(id))
		}
	}
	// The primary recovers in the first acting set, and a backup in the second.
	for i, effects := range []int{14, 8} {
		for n := range effects {
			all = append(all, comeback(stage{acting: returns[i], obstacle: obstacle{powerCut, 0, n}}).then(0))
		}
	}
	return all
}

// blackout cuts the power of the whole acting set. The OSDs return one by one, in random order.
func blackout(o obstacle) trial {
	return func(p *planner) {
		p.play(writing(o))
		order := shuffled(p.Rand, firstActing)
		p.play(stage{acting: []int{order[0], 3}, reboot: setOf(order...)})
		p.play(stage{acting: []int{order[1], order[2], 4}, away: setOf(order[0])})
	}
}

func (r rules) powerLosses() []trial {
	all := slices.Concat(slowDisks(), powerCuts(), divergences(setOf(2, 3)), divergences(setOf(0))[:3], []trial{lateSyncs(0), lateSyncs(2)})
	for _, id := range firstActing {
		all = append(all, stages(writing(obstacle{kind: noReplies})).thenReboot(id), blackout(obstacle{kind: slowDisk, osd: id}))
		all = append(all, comeback(stage{acting: returns[id], load: idle}).thenReboot(0))
	}
	return append(all, slices.Repeat([]trial{wander(slowDisk, powerCut, powerCut, tangle)}, 6)...)
}

// overwriting returns a group's trials that have the operation Write in flight. There is one for each kind of fault,
// because repeating all trials would double the cost of a check. The first one is also audited; see auditedGroups.
func (r rules) overwriting(g Group) (all []trial) {
	obstacles := []obstacle{{kind: noReplies}, {kind: deaf, osd: 2}, {kind: gap, osd: 2}}
	switch g {
	case messageLoss:
		for _, o := range obstacles {
			all = append(all, stages(writing(o)))
		}
	case oldMessages:
		all = []trial{echo(obstacle{}, 0), echo(obstacle{}, 2)}
	case failover:
		for _, o := range obstacles {
			all = append(all, stages(writing(o)).then(0), stages(writing(o)).then(2))
		}
		acting, o := []int{1, 2}, obstacle{kind: starved, osd: 2}
		if r.rejoins {
			acting = []int{1, 0, 2}
		}
		all = append(all, stages(writing(obstacle{kind: deaf, osd: 1})).then(1), takeover(acting, o, idle).then(2), takeover(acting, o, resends).then(2))
	case staleReads:
		all = []trial{coup{acting: r.successors()[0], apart: true}.trial(), coup{acting: r.successors()[1], pending: true}.trial()}
	case recovery:
		all = []trial{missingInterval([]int{1, 3}, nil, returns[2]), divergences(0)[0], rivals([]int{0, 3}, returns[1])}
		for _, acting := range returns[:2] {
			all = append(all, comeback(stage{acting: acting, load: idle}).then(0))
		}
	case powerLoss:
		all = []trial{blackout(obstacle{kind: noReplies})}
		for _, id := range []int{0, 2} {
			for _, o := range []obstacle{{kind: slowDisk, osd: id}, {kind: noReplies}, {powerCut, id, 0}, {powerCut, id, 1}} {
				all = append(all, stages(writing(o)).thenReboot(id))
			}
		}
	case longOutages:
		all = []trial{echo(obstacle{}, 0).lasting()}
	}
	for i, t := range all {
		all[i] = func(p *planner) {
			p.overwrites = true
			t(p)
		}
	}
	return all
}

// longOutages repeats each kind of wait with a duration that outlasts any timeout.
func (r rules) longOutages() (all []trial) {
	for _, o := range r.writeObstacles() {
		all = append(all, stages(writing(o)))
		if r.remaps && o.kind != mute {
			all = append(all, stages(writing(o)).then(o.osd))
		}
	}
	for _, id := range firstActing {
		all = append(all, echo(obstacle{}, id))
	}
	if r.remaps {
		for _, acting := range r.successors() {
			all = append(all, coup{acting: acting, apart: true}.trial(), coup{acting: acting, quiet: true}.trial())
		}
	}
	if r.rejoins {
		all = slices.Concat(all, primaryPeerings(returns[2]), backupPeerings(returns[0]), missingIntervals(), slowDisks(), []trial{alone(0)})
	} else if r.remaps {
		all = append(all, r.takeovers()...)
	}
	for i, t := range all {
		all[i] = t.lasting()
	}
	// Some waits have any duration.
	return append(all, slices.Repeat([]trial{func(p *planner) {
		p.longWait = p.between(1, 1000<<p.IntN(10))
		if r.remaps {
			wander(networkKinds...)(p)
		} else {
			p.play(writing(obstacle{kind: tangle}))
		}
	}}, 5)...)
}

// thoroughOutages has one trial for each thing that a program waits for, in which no time is skipped for the OSDs that
// wait. They catch the timeouts that count ticks.
func (r rules) thoroughOutages() (all []trial) {
	add := func(t trial, waiting ...int) {
		all = append(all, func(p *planner) {
			if p.isPublic {
				p.punctual = setOf(waiting...)
			}
			t.lasting()(p)
		})
	}
	deaf2, gap2, starved2 := stages(writing(obstacle{kind: deaf, osd: 2})), stages(writing(obstacle{kind: gap, osd: 2})), obstacle{kind: starved, osd: 2}
	add(deaf2, 0)
	add(echo(obstacle{}, 0), 0)
	if !r.remaps {
		add(gap2, 1, 2)
		return all
	}
	add(deaf2.then(2), 0)
	add(gap2.then(2), 2)
	add(coup{acting: []int{1, 2}}.trial(), 0, 1, 2)
	if !r.rejoins {
		add(takeover([]int{1, 2}, starved2, idle).then(2), 1)
		add(takeover([]int{1, 2}, starved2, twoWrites), 1)
		return all
	}
	add(missingInterval([]int{3, 1}, nil, []int{0, 2}), 0, 1, 3)
	add(comeback(stage{acting: returns[2], obstacle: obstacle{deaf, 0, 1}, isLong: true, load: twoWrites}), 0)
	add(takeover([]int{1, 0, 2}, starved2, idle).then(2), 1)
	add(alone(0), 0)
	for _, id := range []int{0, 2} {
		add(stages(writing(obstacle{kind: slowDisk, osd: id})).thenReboot(id), id)
	}
	return all
}
