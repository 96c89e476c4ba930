package osdlab

import (
	"fmt"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/sim/history"
)

// The objects.
const x, y = "x", "y"

// writers are the clients whose writes may be in flight. The third client only reads.
var writers = setOf(c1, c2)

// trial is a scenario: it plans a sequence of steps that starts with the first acting set and no faults. Starting a
// process costs as much as a thousand events, so a run has several trials if the lab allows it.
type trial func(p *planner)

// planner generates the steps of a run. It makes the choices that a trial leaves open at random.
type planner struct {
	*core.Rand
	rules
	steps    []*step
	trial    int
	writes   int
	isPublic bool // whether the run belongs to one of the seeds that cover all trials
	// hasLongLog rules out another map, because a message for each entry would exceed the limit on effects.
	hasLongLog bool

	acting   []int
	away     nodes         // the OSDs that the acting set cannot rely on
	armed    nodes         // the OSDs that are about to crash
	longWait time.Duration // the duration of a wait that is marked as long; 0 if it is an ordinary one in this trial
	punctual nodes         // the OSDs for which a check skips none of that wait

	overwrites  bool // whether the trial has the operation Write in flight, instead of only Append
	overwritten bool // whether the first client has sent one
}

// planOf returns the steps of a run.
func planOf(lab int, seed uint64) []*step {
	p := &planner{Rand: core.RandFor(seed, fmt.Sprint("osdlab/plan/", lab)), rules: labs[lab], isPublic: seed/runsPerSeed <= coveringSeeds}
	s := scriptOf(lab, seed)
	for _, plan := range s.trials {
		p.trial++
		p.acting, p.away, p.armed, p.longWait, p.punctual = firstActing, 0, 0, 0, 0
		p.overwrites, p.overwritten = !p.isPublic && p.oneIn(4), false
		if p.rejoins {
			p.add(step{kind: remap, acting: firstActing})
		}
		p.probe(pick(p.Rand, history.Append, history.Append, history.Write), x)
		p.probe(pick(p.Rand, history.Append, history.Write), y)
		plan(p)
		if s.group.isOrderly() {
			p.probe(history.Read, y)
			p.probe(history.Read, x)
		} else {
			p.verify()
		}
	}
	return p.steps
}

// stepsOfTrial returns the numbers of the steps of one trial of a run.
func stepsOfTrial(lab int, seed uint64, trial int) []int {
	return numbers(slices.DeleteFunc(planOf(lab, seed), func(s *step) bool { return s.trial != trial }))
}

func pick[T any](r *core.Rand, of ...T) T { return of[r.IntN(len(of))] }

func shuffled[T any](r *core.Rand, list []T) []T {
	list = slices.Clone(list)
	for i := range list {
		j := r.IntN(i + 1)
		list[i], list[j] = list[j], list[i]
	}
	return list
}

func (p *planner) oneIn(n int) bool { return p.IntN(n) == 0 }

// between returns a duration between two numbers of milliseconds.
func (p *planner) between(lo, hi int) time.Duration { return time.Duration(lo+p.IntN(hi-lo+1)) * ms }

func (p *planner) add(s step) {
	s.number, s.trial = len(p.steps)+1, p.trial
	p.steps = append(p.steps, &s)
}

func (p *planner) operation(kind history.Kind, object string) history.Operation {
	op := history.Operation{Kind: kind, Object: object}
	if kind != history.Read {
		p.writes++
		op.Value = valueOf(p.writes)
	}
	return op
}

// valueOf returns the value of a run's nth write, which is not part of any other write's value.
func valueOf(n int) string { return fmt.Sprintf("(%d)", n) }

func (p *planner) probe(kind history.Kind, object string) {
	p.add(step{kind: probe, op: p.operation(kind, object)})
}

// ask plans a request, and waits for the reply for at most the given time.
func (p *planner) ask(client int, kind history.Kind, object string, patience time.Duration) {
	p.add(step{kind: request, who: setOf(client), op: p.operation(kind, object), lasts: patience})
}

// update plans a request that changes an object. It is normally an append, because the value then shows whether it was
// lost or repeated. A repeated Write shows only if it erases something, so the second client appends after it.
func (p *planner) update(client int, object string, patience time.Duration) {
	kind := history.Append
	switch {
	case !p.overwrites:
	case client == c2 && p.overwritten:
		object = x
	default:
		kind, p.overwritten = history.Write, p.overwritten || (client == c1 && object == x)
	}
	p.ask(client, kind, object, patience)
}

func (p *planner) pause(d time.Duration) { p.add(step{kind: wait, lasts: d}) }

// hold lets the program do all that it can under the current faults. The wait includes a client's resend, and is the
// trial's long one if it is marked so.
func (p *planner) hold(isLong bool) {
	switch {
	case isLong && p.longWait > 0:
		p.add(step{kind: wait, lasts: p.longWait, who: p.punctual})
	case p.oneIn(8):
		p.pause(p.between(1000, 3000))
	default:
		p.pause(p.between(250, 450))
	}
}

// verify ends the faults, and looks for errors: in the objects, in the record of executed requests, and in a backup.
func (p *planner) verify() {
	p.probe(history.Read, x)
	p.add(step{kind: replay, who: clients, whom: osds, lasts: 5 * ms})
	if p.rejoins && !p.hasLongLog && len(p.acting) > 1 && p.oneIn(2) {
		n := 1 + p.IntN(len(p.acting)-1)
		p.add(step{kind: remap, acting: slices.Concat(p.acting[n:], p.acting[:n])})
	}
	p.probe(history.Read, y)
	p.probe(history.Read, x)
}

// An obstacle takes away one thing that a protocol may have to wait for. A program that goes on regardless has made a
// promise that it cannot keep, which the next stage exposes by leaving only the OSD that was passed over.
type obstacle struct {
	kind obstacleKind
	osd  int
	skip int // how many messages on each link, syncs or effects come first
}

type obstacleKind uint8

const (
	nothing   obstacleKind = iota
	deaf                   // the OSD gets no messages
	mute                   // its messages are lost
	gap                    // it gets all messages except those about the first write
	starved                // it gets all messages except those about the last write before the stage
	noReplies              // the clients get no replies
	unaware                // the OSD gets no new maps
	slowDisk               // its syncs do not complete
	powerCut               // it crashes after an effect
	tangle                 // random links lose, delay or repeat messages
)

func (p *planner) block(o obstacle) {
	who := setOf(o.osd)
	switch o.kind {
	case deaf:
		p.add(step{kind: drop, who: osds, whom: who, skip: o.skip})
	case mute:
		p.add(step{kind: drop, who: who, whom: osds, skip: o.skip})
	case gap:
		p.add(step{kind: drop, who: osds, whom: who, value: valueOf(p.writes + 1)})
		p.add(step{kind: delay, who: osds, whom: setOf(p.acting[0]), lasts: 15 * ms}) // lets the write overtake a read
	case starved:
		p.add(step{kind: drop, who: osds, whom: who, value: valueOf(p.writes)})
	case noReplies:
		p.add(step{kind: drop, who: osds, whom: clients})
	case unaware:
		p.add(step{kind: stale, who: who})
	case slowDisk:
		p.add(step{kind: stall, who: who, skip: o.skip})
	case powerCut:
		p.add(step{kind: arm, who: who, skip: o.skip})
		p.armed = who
	case tangle:
		for range 1 + p.IntN(3) {
			from := nodes(p.Uint64()) & pick(p.Rand, osds, osds, osds, clients)
			p.add(step{kind: pick(p.Rand, drop, drop, delay, repeat), who: from, whom: nodes(p.Uint64()), skip: p.IntN(3), lasts: p.between(1, 1<<p.IntN(10))})
		}
	}
}

// load is what the clients do during a stage, besides reading after a change of the map.
type load uint8

const (
	anyLoad    load = iota // one of the next four
	idle                   // nothing, because a write can repair a replica and hide what was wrong with it
	resends                // they resend their open requests
	oneWrite               // a write by the second client, which leaves the first one's request open
	twoWrites              // two writes, and a read that may see the first
	manyWrites             // like oneWrite, until the epoch has had more operations than earlier ones
	backlog                // many writes that they give up on
)

// stage is a period with one acting set and one obstacle.
type stage struct {
	acting   []int // nil keeps the map
	away     nodes // the OSDs that crash, are partitioned or lose touch with the monitors; in lab 9, all that have left
	reboot   nodes // the OSDs that lose power before the stage
	obstacle obstacle
	load     load
	blocked  bool // whether a correct program cannot serve clients even without an obstacle
	echoes   bool // whether old messages arrive at the end; they may anyway
	persists bool // whether the faults of the previous stage stay in force
	informed bool // whether the OSDs that are away get the map; they may anyway
	patient  bool // whether the first read waits as long as a new primary may take, for an old lease for example
	isLong   bool // whether the stage has the trial's long wait
}

// stages returns the trial that consists of some stages.
func stages(all ...stage) trial {
	return func(p *planner) {
		for _, s := range all {
			p.play(s)
		}
	}
}

func (p *planner) play(s stage) {
	blocked, patience := s.blocked || s.obstacle.kind != nothing, Patience
	if blocked {
		patience = 5 * ms
	}
	if s.acting == nil {
		p.block(s.obstacle)
	} else {
		p.enter(s)
		if blocked && !s.patient {
			p.ask(c3, history.Read, x, patience)
		} else {
			p.ask(c3, history.Read, x, Patience)
		}
		if !blocked {
			p.ask(c3, history.Read, y, Patience)
		}
	}
	p.work(s, patience)
	if blocked || (s.isLong && p.longWait > 0) {
		p.hold(s.isLong)
	}
	if s.echoes || (s.acting != nil && p.oneIn(4)) {
		whom := osds
		if k := s.obstacle.kind; k == deaf || k == gap || k == starved {
			whom &^= setOf(s.obstacle.osd)
		}
		// An OSD that must wait needs time to be led astray, and any other must not have time to recover.
		lasts := 30 * ms
		if blocked {
			lasts = 300 * ms
		}
		p.add(step{kind: replay, who: osds, whom: whom, lasts: lasts})
	}
}

// enter changes the map, and with it the faults.
func (p *planner) enter(s stage) {
	if down := s.reboot | p.armed; down != 0 {
		p.add(step{kind: crash, who: down, lossy: !p.oneIn(4)})
	}
	if !p.rejoins {
		s.away = setOf(firstActing...) &^ setOf(s.acting...)
	}
	leaving := s.away &^ p.away & setOf(p.acting...)
	if leaving != 0 && !s.informed && ((!p.rejoins && p.oneIn(2)) || p.oneIn(8)) {
		p.add(step{kind: crash, who: setOf(pick(p.Rand, leaving.ids()...)), gone: true})
	}
	if !s.persists {
		p.add(step{kind: heal, who: everyone})
	}
	if s.away != 0 {
		if p.rejoins || !p.oneIn(4) {
			p.add(step{kind: partition, who: s.away, whom: osds &^ s.away})
		}
		if !s.informed && !p.oneIn(3) {
			p.add(step{kind: stale, who: s.away})
		}
	}
	// A resend would make up for a lost write before a read could miss it. Trials that run only once cannot risk that.
	if s.load == idle || s.load == manyWrites || !p.oneIn(5) || p.overwrites || p.punctual != 0 {
		p.add(step{kind: drop, who: writers, whom: osds})
	}
	p.acting, p.away, p.armed = s.acting, s.away, 0
	p.block(s.obstacle)
	p.add(step{kind: remap, acting: s.acting})
}

// work plans the requests of a stage.
func (p *planner) work(s stage, patience time.Duration) {
	if s.load == anyLoad && p.overwritten {
		s.load = oneWrite
	} else if s.load == anyLoad {
		s.load = pick(p.Rand, idle, idle, resends, oneWrite, oneWrite, twoWrites)
	}
	if s.load != idle {
		p.add(step{kind: heal, who: clients})
	}
	switch s.load {
	case resends:
		p.pause(resendAfter + 60*ms)
	case oneWrite, manyWrites:
		p.add(step{kind: drop, who: setOf(c1), whom: osds})
		for range map[load]int{oneWrite: 1, manyWrites: 12}[s.load] {
			p.update(c2, pick(p.Rand, x, y), patience)
		}
	case twoWrites:
		second := pick(p.Rand, x, y, y)
		if s.obstacle.kind == gap {
			p.ask(c3, history.Read, x, 5*ms)
			patience, second = 60*ms, y
		}
		p.update(c1, x, patience)
		p.ask(c3, history.Read, x, patience)
		// A long wait is too costly to repeat for each kind of write. After a change of the map, a Write could hide a loss.
		if p.longWait > 0 && !p.overwrites && s.acting == nil {
			p.ask(c2, history.Write, y, patience)
		} else {
			p.update(c2, second, patience)
		}
	case backlog:
		for _, client := range []int{c2, c2, c2, c2, c1} {
			p.update(client, y, 5*ms)
		}
	}
}
