package consensus

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/run/consensus/logtest"
)

var extraRTT = flag.Duration("rtt", 0, "also run TestDistance with this round-trip time")

// TestDistance runs three members in different sites, in virtual time and with the default timeouts. The leader must
// keep its term, even while it is partitioned from one follower, and must be replaced if its site is partitioned.
func TestDistance(t *testing.T) {
	rtts := []time.Duration{2 * time.Millisecond, 60 * time.Millisecond, 150 * time.Millisecond}
	if *extraRTT > 0 {
		rtts = append(rtts, *extraRTT)
	}
	for _, rtt := range rtts {
		t.Run(fmt.Sprint(rtt), func(t *testing.T) {
			inBubble(t, 3, nil, func(t *testing.T, a *observer) { testDistance(t, a, rtt) })
		})
	}
}

// TestLongTimeoutSpansDistance checks the advice for round trips that are too long for the default timeout.
func TestLongTimeoutSpansDistance(t *testing.T) {
	edit := func(c *Config) { c.ElectionTimeout = time.Second }
	inBubble(t, 3, edit, func(t *testing.T, a *observer) { testDistance(t, a, 250*time.Millisecond) })
}

// TestHeartbeatInterval checks that a longer election timeout does not make heartbeats rarer.
func TestHeartbeatInterval(t *testing.T) {
	atEachTimeout(t, func(t *testing.T, edit func(*Config)) {
		inBubble(t, 3, edit, func(t *testing.T, a *observer) {
			follower := a.c.members[(a.commitSomewhere()+1)%3].node
			for range 1000 {
				time.Sleep(10 * ms)
				if silence := time.Since(follower.raft.LastContact()); silence > longestBeat+10*ms { // with the network's delay
					t.Fatalf("a follower has heard nothing for %v", silence)
				}
			}
		})
	})
}

func testDistance(t *testing.T, a *observer, rtt time.Duration) {
	// separate gives each message a latency of rtt/2 plus up to rtt/3 of jitter, and drops all messages between the
	// given members.
	separate := func(apart ...*testMember) {
		route := func(from, to *testMember) (time.Duration, bool) {
			return rtt/2 + rand.N(rtt/3), slices.Contains(apart, from) && slices.Contains(apart, to)
		}
		a.c.route.Store(&route)
	}
	separate()
	l := a.leader()
	a.commit(l)
	term := a.leading[l].Term
	stays := func(when string) {
		for range 20 {
			time.Sleep(3 * time.Second)
			if a.collect(); !a.leading[l].Me || a.leading[l].Term != term {
				t.Fatalf("%s, the leader of term %d has changed: %+v", when, term, a.leading)
			}
			a.commit(l)
		}
	}
	stays("without faults")
	separate(a.c.members[l], a.c.members[(l+1)%3])
	stays("while one follower is unreachable")
	separate()
	stays("after that follower has returned")

	var took []time.Duration
	for range 9 {
		began, old := time.Now(), a.leader()
		a.c.Cut(old)
		a.until("another member commits", func() bool {
			m := slices.IndexFunc([]int{0, 1, 2}, func(m int) bool { return m != old && a.leading[m].Me })
			return m >= 0 && a.ask(m, core.Propose{Command: logtest.Command(a.next+1, 0)}).Outcome == core.Committed
		})
		took = append(took, time.Since(began))
		a.c.Heal(old)
		time.Sleep(15 * time.Second)
	}
	slices.Sort(took)
	t.Logf("commands work again %v (median), %v (worst) after the leader is partitioned",
		took[len(took)/2], slices.Max(took))
}
