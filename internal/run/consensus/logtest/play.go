package logtest

import (
	"time"

	"zeph/internal/core"
)

// Cluster is the replicated log under test, with methods to inject faults. Its members are numbered from 0. Time
// advances only during calls to Wait.
type Cluster interface {
	Do(m int, ef core.Effect)  // passes an effect to a running member
	Events(m int) []core.Event // returns the member's events since the last call
	Wait(d time.Duration)      // lets time pass
	Crash(m int)               // kills the member's process, losing whatever is not on disk
	Restart(m int)             // starts the member after Crash
	Cut(m int)                 // partitions the member from all others
	Pause(m int)               // suspends the member, like SIGSTOP, or at least delays all its messages
	Hang(m int)                // hangs the member's disk; call Heal soon, or the member exits
	Heal(m int)                // undoes Cut, Pause and Hang
	Snapshot(m int)            // makes the member write a snapshot now
}

// T is the subset of testing.TB that the scenarios need.
type T interface {
	Helper()
	Errorf(format string, args ...any)
	Fatalf(format string, args ...any)
	Logf(format string, args ...any)
}

// Play is a running scenario.
type Play struct {
	T
	c    Cluster
	j    *Judge
	n    int
	rand *core.Rand

	step    time.Duration                // how often events are collected
	next    uint64                       // the most recently issued token
	down    []bool                       // per member: its process is not running
	leading []core.Leading               // per member: its last Leading event
	ended   map[core.Token]core.Proposed // results of completed requests
	jumps   []int                        // per member: how often a snapshot replaced its state
}

const normalStep = 50 * time.Millisecond

func newPlay(t T, c Cluster, members int, seed uint64) *Play {
	p := &Play{T: t, c: c, n: members, step: normalStep, rand: core.RandFor(seed, "logtest"), down: make([]bool, members),
		leading: make([]core.Leading, members), ended: make(map[core.Token]core.Proposed), jumps: make([]int, members)}
	p.j = NewJudge(members, func(what string) {
		t.Helper()
		t.Errorf("%s", what)
	})
	return p
}

// collect passes the members' events to the checker.
func (p *Play) collect() {
	for m := range p.n {
		if p.down[m] {
			continue
		}
		for _, ev := range p.c.Events(m) {
			if a, ok := ev.(core.Applied); ok && a.From > a.To && p.j.members[m].hasState {
				p.jumps[m]++
			}
			p.j.Event(m, ev)
			switch ev := ev.(type) {
			case core.Leading:
				p.leading[m] = ev
			case core.Proposed:
				p.ended[ev.Token] = ev
			}
		}
	}
}

func (p *Play) wait(d time.Duration) {
	for ; d > 0; d -= p.step {
		p.c.Wait(min(d, p.step))
		p.collect()
	}
}

// until waits until a condition is true. It fails the test if that takes longer than limit.
func (p *Play) until(limit time.Duration, what string, condition func() bool) {
	p.Helper()
	for at := time.Duration(0); ; at += p.step {
		if condition() {
			return
		}
		if at >= limit {
			p.Fatalf("timed out after %v waiting until %s", limit, what)
			return
		}
		p.wait(p.step)
	}
}

func (p *Play) newToken() core.Token {
	p.next++
	return core.Token{N: p.next}
}

func (p *Play) propose(m int) core.Token { return p.proposeSized(m, 0) }

func (p *Play) proposeSized(m, size int) core.Token {
	t := p.newToken()
	p.do(m, core.Propose{Token: t, Command: Command(t.N, size)})
	return t
}

func (p *Play) barrier(m int) core.Token {
	t := p.newToken()
	p.do(m, core.Barrier{Token: t})
	return t
}

func (p *Play) do(m int, ef core.Effect) {
	p.collect() // earlier events must reach the checker before the request
	p.j.Request(m, ef)
	p.c.Do(m, ef)
}

// outcome returns a request's outcome, or 0 while it is in flight.
func (p *Play) outcome(t core.Token) core.Outcome { return p.ended[t].Outcome }

func (p *Play) crash(m int) {
	p.collect()
	p.c.Crash(m)
	p.down[m] = true
	p.j.Stop(m)
	p.leading[m] = core.Leading{}
}

func (p *Play) restart(m int) {
	p.c.Restart(m)
	p.down[m] = false
}

// leader waits until there is a leader and returns it, choosing the highest term if there are several. If among is not
// empty, only those members are considered.
func (p *Play) leader(among ...int) int {
	p.Helper()
	found := -1
	p.until(15*time.Second, "one of the members leads", func() bool {
		found = p.leads(among...)
		return found >= 0
	})
	return found
}

// leads returns the current leader, choosing the highest term if there are several, or -1 if there is none.
func (p *Play) leads(among ...int) int {
	best := -1
	for m := range p.n {
		l := p.leading[m]
		if l.Me && !p.down[m] && (len(among) == 0 || contains(among, m)) && (best < 0 || l.Term > p.leading[best].Term) {
			best = m
		}
	}
	return best
}

func contains(all []int, m int) bool {
	for _, a := range all {
		if a == m {
			return true
		}
	}
	return false
}

func (p *Play) others(m int) []int {
	var o []int
	for i := range p.n {
		if i != m {
			o = append(o, i)
		}
	}
	return o
}

// commit proposes commands until count of them are committed. If among is not empty, commands are proposed only to the
// members that it lists.
func (p *Play) commit(count int, among ...int) {
	p.Helper()
	for done := 0; done < count; {
		t := p.propose(p.leader(among...))
		p.until(15*time.Second, "a proposal ends", func() bool { return p.outcome(t) != 0 })
		if p.outcome(t) == core.Committed {
			done++
		}
	}
}

// settle heals all faults and waits until all members have applied the same commands.
func (p *Play) settle() {
	p.Helper()
	for m := range p.n {
		p.c.Heal(m)
		if p.down[m] {
			p.restart(m)
		}
	}
	p.commit(1)
	p.until(60*time.Second, "all have ended and applied the same", func() bool {
		for m := range p.n {
			if p.j.Open(m) > 0 || p.j.Lag(m) > 0 {
				return false
			}
		}
		return true
	})
}
