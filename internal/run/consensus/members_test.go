package consensus

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/run/consensus/logtest"
	"zeph/internal/test/bubble"
)

// observer collects the events of a cluster's members.
type observer struct {
	patience time.Duration // how long until waits; default: a minute

	t       *testing.T
	c       *cluster
	next    uint64
	leading map[int]core.Leading
	members map[int][]core.Member
	state   map[int]*logtest.State
	ended   map[core.Token]core.Proposed
}

func observe(t *testing.T, c *cluster) *observer {
	return &observer{t: t, c: c, leading: make(map[int]core.Leading), members: make(map[int][]core.Member),
		state: make(map[int]*logtest.State), ended: make(map[core.Token]core.Proposed)}
}

func (a *observer) collect() {
	for m := range a.c.members {
		for _, ev := range a.c.Events(m) {
			switch ev := ev.(type) {
			case core.Leading:
				a.leading[m] = ev
			case core.Members:
				a.members[m] = ev.Members
			case core.Applied:
				a.state[m] = ev.State.(*logtest.State)
			case core.Proposed:
				a.ended[ev.Token] = ev
			}
		}
	}
}

func (a *observer) until(what string, true func() bool) {
	a.t.Helper()
	patience := cmp.Or(a.patience, time.Minute)
	for range patience / (50 * time.Millisecond) {
		if a.collect(); true() {
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
	a.t.Fatalf("after %v it is still not true that %s", patience, what)
}

// leader returns the index of the member that the other members accept as leader.
func (a *observer) leader() int {
	a.t.Helper()
	leader := -1
	a.until("one leads", func() bool {
		for m, l := range a.leading {
			if l.Me && a.c.members[m].node != nil {
				leader = m
			}
		}
		return leader >= 0
	})
	return leader
}

// ask passes an effect (a request from the core, such as a proposal) to member m, and waits for the result.
func (a *observer) ask(m int, ef core.Effect) core.Proposed {
	a.t.Helper()
	a.next++
	token := core.Token{N: a.next}
	switch e := ef.(type) {
	case core.Propose:
		e.Token = token
		ef = e
	case core.Barrier:
		e.Token = token
		ef = e
	case core.ChangeMembers:
		e.Token = token
		ef = e
	}
	a.c.Do(m, ef)
	a.until("a proposal ends", func() bool { return a.ended[token].Outcome != 0 })
	return a.ended[token]
}

func (a *observer) change(m int, action core.MemberAction, member core.Member) core.Proposed {
	a.t.Helper()
	return a.ask(m, core.ChangeMembers{Action: action, Member: member})
}

func (a *observer) commit(m int) {
	a.t.Helper()
	if p := a.ask(m, core.Propose{Command: logtest.Command(a.next+1, 0)}); p.Outcome != core.Committed {
		a.t.Fatalf("a command: %+v", p)
	}
}

// voters returns the names of the voters in member m's view of the membership.
func (a *observer) voters(m int) string {
	var names []string
	for _, mem := range a.members[m] {
		if mem.Voter {
			names = append(names, mem.Name)
		} else {
			names = append(names, "("+mem.Name+")")
		}
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

func (a *observer) wantVoters(want string, of ...int) {
	a.t.Helper()
	a.until("the voters are "+want, func() bool {
		return !slices.ContainsFunc(of, func(m int) bool { return a.voters(m) != want })
	})
}

// inBubble runs a test with a cluster, in virtual time.
func inBubble(t *testing.T, members int, edit func(*Config), test func(*testing.T, *observer)) {
	bubble.Test(t, func(t *testing.T) { test(t, observe(t, newCluster(t, members, edit))) })
}

func TestMembers(t *testing.T) {
	inBubble(t, 3, nil, func(t *testing.T, a *observer) {
		l := a.leader()
		a.wantVoters("a b c", 0, 1, 2)
		a.commit(l)

		if p := a.change(l, core.AddMember, testID("x")); p.Outcome != core.Refused || p.Err == nil {
			t.Errorf("a member that does not run: %+v", p)
		}
		a.wantVoters("a b c", 0, 1, 2)

		a.c.add("d", nil)
		time.Sleep(10 * time.Second)
		if a.collect(); a.leading[3].Me || len(a.members[3]) > 0 {
			t.Errorf("on its own, d is %+v among %v", a.leading[3], a.members[3])
		}
		if p := a.change(l, core.AddMember, testID("d")); p.Outcome != core.Committed {
			t.Errorf("d: %+v", p)
		}
		a.wantVoters("a b c d", 0, 1, 2, 3)
		a.until("d has the state", func() bool { return a.state[3] != nil && a.state[3].Count == 1 })

		other := (l + 1) % 3
		if p := a.change(other, core.RemoveMember, testID("d")); p.Outcome != core.Refused || !errors.Is(p.Err, ErrNotLeader) {
			t.Errorf("by a follower: %+v", p)
		}
		if p := a.change(l, core.RemoveMember, testID(logtest.MemberName(other))); p.Outcome != core.Committed {
			t.Errorf("remove a follower: %+v", p)
		}
		a.commit(l)
		if p := a.change(l, core.RemoveMember, testID(logtest.MemberName(l))); p.Outcome != core.Committed {
			t.Errorf("remove the leader: %+v", p)
		}
		a.until("the former leader does not lead", func() bool { return !a.leading[l].Me })
		next := a.leader()
		a.commit(next)
		if p := a.change(next, core.RemoveMember, testID("zzz")); p.Outcome != core.Refused {
			t.Errorf("remove an unknown member: %+v", p)
		}
	})
}

// TestAddsOnlyAnsweringMembers checks that a monitor is added as a member only if it replies at its address with the
// expected id. A rejected attempt leaves no state behind, and a member that stops responding after being added can be
// removed immediately.
func TestAddsOnlyAnsweringMembers(t *testing.T) {
	inBubble(t, 1, nil, func(t *testing.T, a *observer) {
		l := a.leader()
		a.c.add("d", nil)
		other := core.Member{Name: "d", ID: "d/other", Addr: testID("d").Addr, Voter: true}
		a.c.mu.Lock()
		a.c.nodes[other.ID] = a.c.members[1] // a member with a different id replies at this address
		a.c.mu.Unlock()
		began := time.Now()
		p := a.change(l, core.AddMember, other)
		if p.Outcome != core.Refused || !strings.Contains(p.Err.Error(), "has the store d, but the command names other") {
			t.Errorf("under another store: %+v", p)
		}
		if p := a.change(l, core.AddMember, testID("x")); p.Outcome != core.Refused || !strings.Contains(p.Err.Error(), "start it there first") {
			t.Errorf("at an address without a monitor: %+v", p)
		}
		if took := time.Since(began); took > 2*identifyTimeout {
			t.Errorf("two refusals took %v", took)
		}
		a.wantVoters("a", l)

		other.Voter = false // An older release, or a process that was replaced, can leave a nonvoter in the membership.
		if p := changeResult(a.c.members[l].node.raft.AddNonvoter("d/other", "d", 0, time.Second)); p.Outcome != core.Committed {
			t.Fatalf("%+v", p)
		}
		a.wantVoters("(d) a", l)
		time.Sleep(10 * time.Second)
		began = time.Now()
		if p := a.change(l, core.RemoveMember, other); p.Outcome != core.Committed {
			t.Errorf("remove what does not answer as itself: %+v", p)
		}
		if took := time.Since(began); took > time.Second {
			t.Errorf("it took %v", took)
		}
		time.Sleep(10 * time.Second)
		calls := a.c.calls.Load()
		time.Sleep(10 * time.Second)
		if n := a.c.calls.Load() - calls; n > 0 {
			t.Errorf("the removed member was called %d more times", n)
		}
		a.wantVoters("a", l)
	})
}

// TestInterruptedAdd lets a new member fall silent once it is a non-voter. The change counts as rejected only if the
// leader manages to undo that step.
func TestInterruptedAdd(t *testing.T) {
	for _, c := range []struct {
		isDeposed bool
		outcome   core.Outcome
		members   string
	}{
		{false, core.Refused, "a b c"},
		{true, core.Unknown, "(d) a b c"},
	} {
		inBubble(t, 3, nil, func(t *testing.T, a *observer) {
			l := a.leader()
			a.commit(l)
			leader, d := a.c.members[l].node, a.c.add("d", nil)
			route := func(_, to *testMember) (time.Duration, bool) {
				_, isMember := leader.server("d/d")
				if isMember { // as if the first step were so slow that d's reply to the identity check is too old
					leader.transport.mu.Lock()
					leader.transport.contact("d/d").last = time.Time{}
					leader.transport.mu.Unlock()
				}
				return time.Millisecond, to == d && isMember
			}
			a.c.route.Store(&route)
			token := core.Token{N: 1000}
			a.c.Do(l, core.ChangeMembers{Token: token, Action: core.AddMember, Member: testID("d")})
			a.wantVoters("(d) a b c", 0, 1, 2)
			a.commit(l) // so the first step has committed too
			if c.isDeposed {
				a.c.Cut(l)
			}
			a.until("the change ends", func() bool { return a.ended[token].Outcome != 0 })
			if p := a.ended[token]; p.Outcome != c.outcome || !strings.Contains(p.Err.Error(), "stopped responding") {
				t.Errorf("deposed %v: %+v", c.isDeposed, p)
			}
			a.wantVoters(c.members, (l+1)%3, (l+2)%3)
		})
	}
}

func TestLastVoterStays(t *testing.T) {
	inBubble(t, 1, nil, func(t *testing.T, a *observer) {
		if p := a.change(a.leader(), core.RemoveMember, testID("a")); p.Outcome != core.Refused {
			t.Errorf("%+v", p)
		}
		a.commit(a.leader())
	})
}

// TestTransfer checks leadership transfers to a running member and to a stopped one. The transfer to the stopped member
// must be rejected, because raft blocks all proposals while a transfer is pending.
func TestTransfer(t *testing.T) {
	inBubble(t, 3, nil, func(t *testing.T, a *observer) {
		l := a.leader()
		to, away := (l+1)%3, (l+2)%3
		a.commit(l)
		a.c.Crash(away)
		time.Sleep(2 * time.Second)
		for range 3 {
			if p := a.change(l, core.TransferTo, testID(logtest.MemberName(away))); p.Outcome != core.Refused {
				t.Errorf("to a member that does not run: %+v", p)
			}
			a.commit(l)
		}
		if p := a.change(l, core.TransferTo, testID(logtest.MemberName(to))); p.Outcome != core.Committed {
			t.Errorf("%+v", p)
		}
		a.until("the other leads", func() bool { return a.leading[to].Me && !a.leading[l].Me })
		a.commit(to)
		if p := a.change(l, core.TransferTo, testID(logtest.MemberName(to))); p.Outcome != core.Refused {
			t.Errorf("by a follower: %+v", p)
		}
	})
}

// TestRestartKnowsMembers checks that a restarted member knows the current membership, even if it changed after the
// last snapshot (see prepare).
func TestRestartKnowsMembers(t *testing.T) {
	inBubble(t, 3, nil, func(t *testing.T, a *observer) {
		l := a.leader()
		a.c.add("d", nil)
		if p := a.change(l, core.AddMember, testID("d")); p.Outcome != core.Committed {
			t.Fatalf("d: %+v", p)
		}
		for range 5 {
			a.commit(l)
		}
		a.wantVoters("a b c d", 0, 1, 2, 3)
		for m := range 4 {
			a.c.Crash(m)
		}
		clear(a.members)
		clear(a.leading)
		for m := range 4 {
			a.c.Restart(m)
		}
		a.wantVoters("a b c d", 0, 1, 2, 3)
		a.commit(a.leader())
	})
}

// TestHungDiskEndsTheProcess checks that when the leader's disk hangs, Run returns after ExitAfter, and another member
// becomes leader long before that.
func TestHungDiskEndsTheProcess(t *testing.T) {
	inBubble(t, 3, nil, func(t *testing.T, a *observer) {
		l := a.leader()
		a.commit(l)
		began := time.Now()
		a.c.Hang(l)
		a.c.Do(l, core.Propose{Token: core.Token{N: 99}, Command: logtest.Command(99, 0)})
		a.until("another leads", func() bool {
			for m, lead := range a.leading {
				if m != l && lead.Me {
					return true
				}
			}
			return false
		})
		if took := time.Since(began); took > 3*time.Second {
			t.Errorf("another leads after %v", took)
		}
		if a.leading[l].Me {
			t.Error("a leader whose disk hangs announces that it leads")
		}
		mem := a.c.members[l]
		err := <-mem.ended
		if took := time.Since(began); !errors.Is(err, ErrDisk) || took < 5*time.Second || took > 6*time.Second {
			t.Errorf("after %v: %v", took, err)
		}
		mem.heal() // raft cannot stop until the disk recovers; a real process would just exit
		n := mem.node
		mem.node = nil
		_ = n.raft.Shutdown().Error()
		_ = n.Close()
	})
}

// TestWaitForDisk pauses the disks of all members, which must resume by themselves.
func TestWaitForDisk(t *testing.T) {
	const pause = 2 * time.Minute
	for _, members := range []int{1, 3} {
		inBubble(t, members, func(c *Config) { c.WaitForDisk = true }, func(t *testing.T, a *observer) {
			l := a.leader()
			a.commit(l)
			for m := range members {
				a.c.Hang(m)
			}
			a.c.Do(l, core.Propose{Token: core.Token{N: 99}, Command: logtest.Command(99, 0)})
			time.Sleep(pause)
			if d := a.c.members[l].node.Stalled(); d < pause-time.Second {
				t.Errorf("the leader's write has stalled for only %v", d)
			}
			for m := range members {
				if len(a.c.members[m].ended) > 0 {
					t.Errorf("member %d of %d has stopped", m, members)
				}
				a.c.Heal(m)
			}
			time.Sleep(5 * time.Second)
			a.collect()
			a.commit(a.leader())
		})
	}
}

// TestRecover recovers the replicated log from the single surviving member of a three-member cluster.
func TestRecover(t *testing.T) {
	inBubble(t, 3, nil, func(t *testing.T, a *observer) {
		for range 20 {
			a.commit(a.leader())
		}
		for m := range 3 {
			a.c.Crash(m)
		}
		dir := a.c.members[0].dir
		only := []core.Member{testID("a")}
		if _, err := Recover(dir, "a", "other", logtest.Machine{}, []core.Member{{Name: "a", ID: "a/other", Addr: "x", Voter: true}}, nil); !errors.Is(err, ErrForeign) {
			t.Errorf("another store: %v", err)
		}
		if _, err := Recover(dir, "a", "a", logtest.Machine{}, []core.Member{testID("b")}, nil); err == nil {
			t.Error("recovered without its own member")
		}
		r, err := Recover(dir, "a", "a", logtest.Machine{}, only, nil)
		if err != nil {
			t.Fatal(err)
		}
		var text strings.Builder
		if err := r.Report(&text); err != nil || len(r.Was) != 3 || len(r.Is) != 1 || r.Index < 20 || r.Known > r.Index {
			t.Errorf("%+v, %v", r, err)
		}
		for _, want := range []string{"was a member: c/c", "is a member: a/a"} {
			if !strings.Contains(text.String(), want) {
				t.Errorf("the report lacks %q:\n%s", want, text.String())
			}
		}
		clear(a.leading)
		clear(a.members)
		a.c.Restart(0)
		a.wantVoters("a", 0)
		a.until("it has all commands", func() bool { return a.state[0].Count == 20 && a.leading[0].Me })
		a.commit(0)
		// Replace the lost monitors with new members. The old members, which are unaware of the recovery, must not
		// disrupt the log.
		a.c.Restart(1)
		a.c.add("d", nil)
		if p := a.change(0, core.AddMember, testID("d")); p.Outcome != core.Committed {
			t.Errorf("d: %+v", p)
		}
		a.wantVoters("a d", 0, 3)
		time.Sleep(time.Minute)
		a.commit(0)
	})
}

// TestRefusedAfterTheEnd checks that requests to a stopped Node are rejected rather than left pending.
func TestRefusedAfterTheEnd(t *testing.T) {
	inBubble(t, 1, nil, func(t *testing.T, a *observer) {
		a.commit(a.leader())
		n := a.c.members[0].node
		a.c.Crash(0)
		for i, ef := range []core.Effect{core.Propose{Token: core.Token{N: 1}}, core.Barrier{Token: core.Token{N: 2}}, core.ChangeMembers{Token: core.Token{N: 3}}} {
			n.Do(ef)
			p, ok := n.queue.events[len(n.queue.events)-1].(core.Proposed)
			if !ok || p.Outcome != core.Refused || p.Token.N != uint64(i+1) || !errors.Is(p.Err, ErrStopped) {
				t.Errorf("%T: %+v", ef, p)
			}
		}
	})
}

// TestOpenTwice checks that only one process can use a directory.
func TestOpenTwice(t *testing.T) {
	dir := t.TempDir()
	if err := Make(dir, "a", "1", nil); err != nil {
		t.Fatal(err)
	}
	cfg := Config{Dir: dir, Name: "a", Store: "1", Addr: "x", Machine: logtest.Machine{}, Deliver: func(core.Event) {},
		Call: (&testMember{}).call}
	n, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Open(cfg); !errors.Is(err, ErrInUse) {
		t.Errorf("opened twice: %v", err)
	}
	if err := Make(dir, "a", "1", nil); !errors.Is(err, ErrInUse) {
		t.Errorf("made while in use: %v", err)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	if err := Make(dir, "a", "1", nil); err == nil {
		t.Error("made twice")
	}
	ctx, stop := context.WithCancel(t.Context())
	n, err = Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	stop()
	if err := n.Run(ctx); err != nil {
		t.Error(err)
	}
}
