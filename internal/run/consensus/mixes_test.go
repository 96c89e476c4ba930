package consensus

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/run/consensus/logtest"
	"zeph/internal/test/testenv"
)

// condition is the state of a member in TestEveryMixElects.
type condition string

const (
	fast  condition = "fast"
	slow  condition = "slow"
	hung  condition = "hung"
	dead  condition = "dead"   // its connections are refused
	mute  condition = "paused" // calls to it time out
	lagBy           = 1200 * time.Millisecond
)

func (c condition) canCommit() bool { return c == fast || c == slow }

// mixes returns the conditions of a leader and its followers, in every combination that leaves a working majority.
func mixes(members int) (all [][]condition) {
	conditions := []condition{fast, slow, hung, dead, mute}
	var extend func(mix, choices []condition)
	extend = func(mix, choices []condition) {
		if len(mix) < members {
			for i, c := range choices { // the order of the followers does not matter
				extend(append(slices.Clip(mix), c), choices[i:])
			}
		} else if working := slices.DeleteFunc(slices.Clone(mix), func(c condition) bool { return !c.canCommit() }); len(working) > members/2 {
			all = append(all, mix)
		}
	}
	for _, leader := range conditions {
		extend([]condition{leader}, conditions)
	}
	return all
}

// TestEveryMixElects checks that a majority that can commit gets a leader, whatever has happened to the others. The
// faults strike just after two commands, so that slow followers are behind.
func TestEveryMixElects(t *testing.T) {
	for _, mix := range slices.Concat(mixes(3), mixes(5)) {
		t.Run(fmt.Sprint(mix), func(t *testing.T) {
			if len(mix) > 3 {
				testenv.Long(t, "five members have over a hundred mixes")
			}
			inBubble(t, len(mix), waitForDisk, func(t *testing.T, a *observer) { testMix(t, a, mix) })
		})
	}
}

func testMix(t *testing.T, a *observer, mix []condition) {
	a.patience = splitVotes
	leader := a.commitSomewhere()
	member := func(i int) int { return (leader + i) % len(mix) }
	for i, c := range mix[1:] {
		if c == slow {
			a.c.slowDown(member(i+1), lagBy)
		}
	}
	for _, pause := range []time.Duration{3 * time.Second, 3 * time.Second, 0, 0} {
		a.commit(leader)
		time.Sleep(pause)
	}

	var working []int
	for i, c := range mix {
		switch m := member(i); c {
		case slow:
			a.c.slowDown(m, lagBy)
		case hung:
			a.c.Hang(m)
		case dead:
			a.c.Crash(m)
		case mute:
			a.c.Pause(m)
		}
		if c.canCommit() {
			working = append(working, member(i))
		}
	}
	began := time.Now()
	if mix[0] == hung { // a hung disk has no effect until the leader writes to it
		a.c.Do(leader, core.Barrier{Token: core.Token{N: 1 << 40}})
	}
	a.until("a command commits", func() bool {
		i := slices.IndexFunc(working, func(m int) bool { return a.leading[m].Me })
		return i >= 0 && a.ask(working[i], core.Propose{Command: logtest.Command(a.next+1, 0)}).Outcome == core.Committed
	})
	t.Logf("commands work again after %v", time.Since(began))
}
