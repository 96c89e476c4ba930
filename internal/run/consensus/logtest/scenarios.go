package logtest

import (
	"time"

	"zeph/internal/core"
)

// Scenario is a test of one kind of fault.
type Scenario struct {
	Name    string
	Members int
	// Well is set if the scenario requires a well-behaved log, which never fails unless a fault is injected.
	Well bool
	play func(*Play)
}

// Run runs the scenario. c must be a new, running cluster that uses the Machine of this package.
func (s Scenario) Run(t T, c Cluster, seed uint64) {
	t.Helper()
	p := newPlay(t, c, s.Members, seed)
	s.play(p)
	p.settle()
}

// Scenarios lists all scenarios.
var Scenarios = []Scenario{
	{"one order", 3, true, oneOrder},
	{"alone", 1, false, alone},
	{"large commands", 3, true, largeCommands},
	{"leader crashes", 3, false, leaderCrashes},
	{"new leader's first barrier", 3, false, firstBarrier},
	{"leader cut off", 3, false, leaderCutOff},
	{"leader paused", 3, false, leaderPaused},
	{"disk of the leader hangs", 3, false, diskHangs},
	{"no majority", 3, false, noMajority},
	{"all restart", 3, false, allRestart},
	{"back by snapshot", 3, false, backBySnapshot},
	{"long away", 3, true, longAway},
	{"followers refuse", 3, false, followersRefuse},
	{"leadership transferred", 3, false, transfer},
	{"chaos", 3, false, func(p *Play) { chaos(p, 2*time.Minute) }},
	{"chaos of five", 5, false, func(p *Play) { chaos(p, time.Minute) }},
}

func oneOrder(p *Play) {
	p.leader()
	for range 20 {
		l := p.leader()
		for range 5 {
			p.propose(l)
		}
		p.barrier(l)
		p.wait(200 * time.Millisecond)
	}
	if p.j.Commands() < 90 {
		p.Errorf("%d of 100 commands committed without a fault", p.j.Commands())
	}
}

func alone(p *Play) {
	p.commit(10)
	p.crash(0)
	p.restart(0)
	p.commit(1)
}

func largeCommands(p *Play) {
	l := p.leader()
	away := p.others(l)[0]
	p.crash(away) // on restart, this member must catch up on all the large commands together
	for range 7 {
		t := p.proposeSized(l, 3<<20)
		p.until(30*time.Second, "a large command ends", func() bool { return p.outcome(t) != 0 })
	}
	p.restart(away)
}

// firstBarrier requests a barrier from a new leader before the leader knows which entries are committed.
func firstBarrier(p *Play) {
	p.step = time.Millisecond
	for range 6 {
		l := p.leader()
		t := p.propose(l)
		p.until(5*time.Second, "a proposal ends", func() bool { return p.outcome(t) != 0 })
		p.crash(l)
		next := p.leader(p.others(l)...)
		for range 10 {
			p.barrier(next)
			p.wait(p.step)
		}
		p.restart(l)
	}
	p.step = normalStep
}

func leaderCrashes(p *Play) {
	for range 4 {
		p.commit(5)
		l := p.leader()
		p.propose(l)
		p.propose(l)
		p.crash(l)
		p.commit(5, p.others(l)...)
		p.restart(l)
		p.wait(time.Second)
	}
}

// leaderCutOff checks that a partitioned leader neither acknowledges commands nor completes barriers.
func leaderCutOff(p *Play) {
	p.commit(5)
	l := p.leader()
	p.c.Cut(l)
	mine := p.propose(l)
	before := p.barrier(l)
	p.commit(5, p.others(l)...)
	after := p.barrier(l)
	p.wait(3 * time.Second)
	for _, t := range []core.Token{mine, before, after} {
		if p.outcome(t) == core.Committed {
			p.Errorf("%v was committed by one member of three", t)
		}
	}
	p.c.Heal(l)
	p.commit(3)
}

// leaderPaused checks that a leader that resumes after a pause, unaware that it has been replaced, serves no stale
// reads.
func leaderPaused(p *Play) {
	for range 3 {
		p.commit(5)
		l := p.leader()
		p.c.Pause(l)
		p.commit(5, p.others(l)...)
		p.c.Heal(l)
		p.barrier(l) // the checker verifies that the barrier covers commands committed during the pause
		p.propose(l)
		p.wait(2 * time.Second)
	}
}

// diskHangs checks that a leader with a hung disk is replaced even though its process is responsive.
func diskHangs(p *Play) {
	p.commit(5)
	l := p.leader()
	p.c.Hang(l)
	p.propose(l)
	p.wait(p.step)
	p.commit(5, p.others(l)...)
	p.c.Heal(l)
	p.barrier(l)
	p.wait(time.Second)
	p.commit(5)
}

func noMajority(p *Play) {
	p.commit(5)
	l := p.leader()
	for _, m := range p.others(l) {
		p.crash(m)
	}
	p.wait(2 * time.Second)
	known := p.j.Commands()
	for range 10 {
		p.propose(l)
		p.barrier(l)
		p.wait(500 * time.Millisecond)
	}
	if p.j.Commands() > known {
		p.Errorf("one member of three committed %d commands alone", p.j.Commands()-known)
	}
	p.restart(p.others(l)[0])
	p.commit(5)
}

func allRestart(p *Play) {
	for range 3 {
		p.commit(10)
		for m := range p.n {
			p.crash(m)
		}
		for m := range p.n {
			p.restart(m)
		}
	}
}

func backBySnapshot(p *Play) {
	p.commit(5)
	away := p.others(p.leader())[0]
	p.crash(away)
	p.commit(150, p.others(away)...)
	for _, m := range p.others(away) {
		p.c.Snapshot(m)
	}
	p.commit(150, p.others(away)...)
	for _, m := range p.others(away) {
		p.c.Snapshot(m)
	}
	p.commit(5, p.others(away)...)
	p.restart(away)
	p.until(30*time.Second, "the restarted member has caught up", func() bool { return p.j.Lag(away) == 0 })
	p.Logf("%d states replaced entries", p.jumps[away])
	p.crash(away)
	p.restart(away)
}

// longAway checks that a member that was down for minutes receives new entries as soon as it restarts. The scenario
// crashes the other follower right after the restart, so that nothing can commit without the restarted member.
func longAway(p *Play) {
	p.commit(3)
	l := p.leader()
	away, other := p.others(l)[0], p.others(l)[1]
	p.crash(away)
	p.wait(3 * time.Minute)
	p.commit(3)
	p.restart(away)
	p.wait(time.Second)
	p.crash(other)
	t := p.propose(p.leader())
	p.until(5*time.Second, "two members of three commit a command", func() bool { return p.outcome(t) != 0 })
}

func followersRefuse(p *Play) {
	p.commit(3)
	l := p.leader()
	for _, m := range p.others(l) {
		t := p.propose(m)
		b := p.barrier(m)
		p.until(5*time.Second, "a follower answers", func() bool { return p.outcome(t) != 0 && p.outcome(b) != 0 })
		if p.outcome(t) != core.Refused || p.outcome(b) != core.Refused {
			p.Errorf("a follower was asked: %v and %v", p.outcome(t), p.outcome(b))
		}
	}
}

// transfer checks that a member becomes the leader on request.
func transfer(p *Play) {
	p.commit(3)
	for range 3 {
		l := p.leader()
		p.wait(time.Second)
		t := p.newToken()
		to := p.others(l)[p.rand.IntN(p.n-1)]
		p.do(l, core.ChangeMembers{Token: t, Action: core.TransferTo, Member: core.Member{Name: MemberName(to), ID: p.id(to)}})
		p.until(10*time.Second, "a transfer ends", func() bool { return p.outcome(t) != 0 })
		p.commit(3)
		if p.outcome(t) == core.Committed && p.leader() != to {
			p.Logf("member %d was to lead, and %d does", to, p.leader())
		}
	}
}

// id returns the id of a member. Every implementation of Cluster must use these ids.
func (p *Play) id(m int) string { return MemberName(m) + "/" + MemberName(m) }

// MemberName returns the name of a member. A member's id has the form NAME/NAME.
func MemberName(m int) string { return string(rune('a' + m)) }

// Soak returns a scenario of random faults that lasts for a given duration.
func Soak(members int, duration time.Duration) Scenario {
	return Scenario{"soak", members, false, func(p *Play) {
		chaos(p, duration)
		p.Logf("%d commands committed in %v, %d terms with a leader", p.j.Commands(), duration, len(p.j.leaders))
	}}
}

// chaos injects random faults for the given duration. Usually at most a minority of the members is faulty at any one
// time, but occasionally all of them are.
func chaos(p *Play, duration time.Duration) {
	hurt := make([]time.Duration, p.n) // per member: when its fault ends
	for at := time.Duration(0); at < duration; at += p.step {
		for m := range p.n {
			p.chaosStep(m, at, hurt)
		}
		p.wait(p.step)
	}
}

func (p *Play) chaosStep(m int, at time.Duration, hurt []time.Duration) {
	switch {
	case hurt[m] > at:
	case hurt[m] > 0:
		hurt[m] = 0
		p.c.Heal(m)
		if p.down[m] {
			p.restart(m)
		}
	case p.rand.Chance(2_000) && (p.countFaulty(hurt) < (p.n-1)/2 || p.rand.Chance(100_000)):
		hurt[m] = at + time.Duration(1+p.rand.IntN(8_000))*time.Millisecond
		p.startFault(m, &hurt[m], at)
	}
	if p.down[m] {
		return
	}
	switch {
	case p.leading[m].Me && p.rand.Chance(200_000), p.rand.Chance(5_000):
		p.propose(m)
	case p.leading[m].Me && p.rand.Chance(50_000), p.rand.Chance(2_000):
		p.barrier(m)
	case p.rand.Chance(500):
		p.c.Snapshot(m)
	}
}

func (p *Play) countFaulty(until []time.Duration) int {
	n := 0
	for _, u := range until {
		if u > 0 {
			n++
		}
	}
	return n
}

func (p *Play) startFault(m int, until *time.Duration, at time.Duration) {
	switch p.rand.IntN(4) {
	case 0:
		p.crash(m)
	case 1:
		p.c.Cut(m)
	case 2:
		p.c.Pause(m)
	case 3:
		p.c.Hang(m)
		*until = min(*until, at+3*time.Second) // a process exits when its disk hangs for five seconds
	}
}
