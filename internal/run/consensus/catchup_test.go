package consensus

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/run/consensus/logtest"
)

// keepLog makes a new member copy every entry, instead of a snapshot.
func keepLog(c *Config) { c.SnapshotAfter, c.Keep = 1<<20, 1<<12 }

// startSlowJoin adds d, which is so far away that it needs more than one attempt to copy the log, and returns its index.
func (a *observer) startSlowJoin(leader int) int {
	for range 40 {
		for range 50 {
			a.next++
			a.c.Do(leader, core.Propose{Token: core.Token{N: a.next}, Command: logtest.Command(a.next, 0)})
		}
		a.commit(leader)
	}
	d := a.c.add("d", nil)
	route := func(from, to *testMember) (time.Duration, bool) {
		if from == d || to == d {
			return 150 * time.Millisecond, false
		}
		return 0, false
	}
	a.c.route.Store(&route)
	p := a.change(leader, core.AddMember, testID("d"))
	if p.Outcome != core.Unknown || !strings.Contains(p.Err.Error(), "gets its vote when it has copied the log") {
		a.t.Fatalf("the first attempt: %+v", p)
	}
	return len(a.c.members) - 1
}

// A cluster of one, or of three with one down, would need the vote of the new member if it had one.
func TestAbandonedJoinKeepsQuorum(t *testing.T) {
	for size, voters := range map[int]string{1: "a", 3: "a b c"} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			inBubble(t, size, keepLog, func(t *testing.T, a *observer) {
				l := a.leader()
				if size > 1 {
					a.c.Crash((l + 1) % size)
				}
				a.c.Crash(a.startSlowJoin(l))
				time.Sleep(time.Minute)
				a.commit(l)
				a.wantVoters("(d) "+voters, l)
				if record, err := a.c.members[l].node.Inspect(); !strings.Contains(string(record), `"learners":["d"]`) {
					t.Errorf("the record does not list d: %.300s, %v", record, err)
				}
				if p := a.change(l, core.RemoveMember, testID("d")); p.Outcome != core.Committed {
					t.Errorf("remove d: %+v", p)
				}
				a.wantVoters(voters, l)
			})
		})
	}
}

func TestJoinOutlivesLeader(t *testing.T) {
	for action, voters := range map[core.MemberAction]string{core.AddMember: "a b c d", core.RemoveMember: "a b c"} {
		inBubble(t, 3, keepLog, func(t *testing.T, a *observer) {
			l := a.leader()
			d := a.startSlowJoin(l)
			a.c.Crash(d)
			a.c.Crash(l)
			l = a.leader()
			a.c.Restart(d)
			a.until("the change commits", func() bool { return a.change(l, action, testID("d")).Outcome == core.Committed })
			a.wantVoters(voters, l)
			a.commit(l)
		})
	}
}

// A member that has the whole log, and then falls silent, gets no vote on the strength of its old replies.
func TestOldMatchEarnsNoVote(t *testing.T) {
	inBubble(t, 1, keepLog, func(t *testing.T, a *observer) {
		l := a.leader()
		d := a.startSlowJoin(l)
		time.Sleep(time.Minute)
		leader := a.c.members[l].node
		if !leader.awaitCatchUp("d/d") {
			t.Error("d has not caught up after a minute")
		}
		a.c.Cut(d)
		if leader.awaitCatchUp("d/d") {
			t.Error("d counts as caught up although it is partitioned")
		}
	})
}

func TestRemovalInterruptsJoin(t *testing.T) {
	inBubble(t, 1, keepLog, func(t *testing.T, a *observer) {
		l := a.leader()
		a.startSlowJoin(l)
		a.c.Do(l, core.ChangeMembers{Action: core.AddMember, Member: testID("d")})
		began := time.Now()
		if p := a.change(l, core.RemoveMember, testID("d")); p.Outcome != core.Committed || time.Since(began) > time.Second {
			t.Errorf("after %v: %+v", time.Since(began), p)
		}
		a.wantVoters("a", l)
	})
}
