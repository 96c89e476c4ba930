package consensus

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon"
	"zeph/internal/run/consensus/logtest"
)

const ms = time.Millisecond

// splitVotes is enough time for many elections on slow disks. Raft's timers are random, so any of them may be split.
const splitVotes = 10 * time.Minute

// medianOutage bounds the median of the times that such members are without a leader.
const medianOutage = 30 * time.Second

func waitForDisk(c *Config) { c.WaitForDisk = true }

// atEachTimeout runs a test with the default election timeout, and at both ends of the monitors' range.
func atEachTimeout(t *testing.T, test func(t *testing.T, edit func(*Config))) {
	for _, timeout := range []time.Duration{mon.MinElectionTimeout, mon.DefaultElectionTimeout, mon.MaxElectionTimeout} {
		t.Run(fmt.Sprint(timeout), func(t *testing.T) {
			test(t, func(c *Config) { c.WaitForDisk, c.ElectionTimeout = true, timeout })
		})
	}
}

// slowDown sets how long the writes of member m take.
func (c *cluster) slowDown(m int, write time.Duration) {
	c.members[m].mu.Lock()
	defer c.members[m].mu.Unlock()
	c.members[m].slow = write
}

// commitSomewhere proposes on whichever member leads until a command commits, and returns that member.
func (a *observer) commitSomewhere() int {
	a.t.Helper()
	for range 20 {
		l := a.leader()
		if a.ask(l, core.Propose{Command: logtest.Command(a.next+1, 0)}).Outcome == core.Committed {
			return l
		}
	}
	a.t.Fatal("20 proposals have failed")
	return 0
}

// TestSlowDisksKeepALeader slows the disks of a running cluster, so that no majority without the leader is much faster.
// Every command and barrier must succeed, in the same term.
func TestSlowDisksKeepALeader(t *testing.T) { atEachTimeout(t, testSlowDisksKeepALeader) }

func testSlowDisksKeepALeader(t *testing.T, edit func(*Config)) {
	const down = -1
	for _, writes := range [][]time.Duration{ // the leader's comes first
		{800 * ms},
		{20 * time.Second},
		{2000 * ms, 0},
		{550 * ms, 450 * ms, 500 * ms},
		{800 * ms, 800 * ms, 800 * ms},
		{2000 * ms, 2000 * ms, 2000 * ms},
		{2000 * ms, 800 * ms, 1300 * ms},
		{0, 2000 * ms, 2000 * ms},
		{2000 * ms, 2000 * ms, 0},
		{2000 * ms, 0, down},
		{0, 2000 * ms, down},
		{2000 * ms, 2000 * ms, 2000 * ms, 2000 * ms, 2000 * ms},
	} {
		t.Run(fmt.Sprint(writes), func(t *testing.T) {
			inBubble(t, len(writes), edit, func(t *testing.T, a *observer) {
				l := a.commitSomewhere()
				time.Sleep(time.Second)
				for i, write := range writes {
					if m := (l + i) % len(writes); write == down {
						a.c.Crash(m)
					} else {
						a.c.slowDown(m, write)
					}
				}
				before := a.leading[l]
				for i := range 10 {
					a.commit(l)
					if p := a.ask(l, core.Barrier{}); p.Outcome != core.Committed {
						t.Fatalf("a barrier: %+v", p)
					}
					time.Sleep(time.Duration(i) * 330 * ms)
				}
				if a.leading[l] != before {
					t.Errorf("the leadership went from %+v to %+v", before, a.leading[l])
				}
				for m := range writes {
					a.c.slowDown(m, 0)
				}
			})
		})
	}
}

// TestSlowDisksElect checks that members with slow disks replace a leader that is killed or whose disk hangs. Any one
// election may be split again and again, so the tight bound is on the median.
func TestSlowDisksElect(t *testing.T) {
	var outages []time.Duration
	atEachTimeout(t, func(t *testing.T, edit func(*Config)) {
		for name, inject := range map[string]func(*cluster, int){"killed": (*cluster).Crash, "hung": (*cluster).Hang} {
			for _, write := range []time.Duration{800 * ms, 2000 * ms} {
				t.Run(fmt.Sprint(name, " ", write), func(t *testing.T) {
					outages = append(outages, outageOnSlowDisks(t, edit, write, inject))
				})
			}
		}
	})
	slices.Sort(outages)
	if len(outages) > 0 && outages[len(outages)/2] > medianOutage {
		t.Errorf("commands work again after %v; the median must be at most %v", outages, medianOutage)
	}
}

// outageOnSlowDisks fails the leader of three members whose writes take a given time, and returns how long it takes
// until commands work again.
func outageOnSlowDisks(t *testing.T, edit func(*Config), write time.Duration, inject func(*cluster, int)) (outage time.Duration) {
	inBubble(t, 3, edit, func(t *testing.T, a *observer) {
		a.patience = splitVotes
		for m := range 3 {
			a.c.slowDown(m, write)
		}
		a.commitSomewhere()
		l := a.commitSomewhere()
		began := time.Now()
		a.c.Do(l, core.Barrier{Token: core.Token{N: 1 << 40}})
		inject(a.c, l)
		a.c.Do((l+1)%3, core.Barrier{Token: core.Token{N: 1 << 41}})
		delete(a.leading, l)
		if next := a.commitSomewhere(); next == l {
			t.Errorf("member %d still leads", l)
		}
		outage = time.Since(began)
		t.Logf("commands work again after %v", outage)
	})
	return outage
}

// TestSlowLeaderGivesWay checks that a leader whose disk alone is slow is replaced, and that it reports its disk.
func TestSlowLeaderGivesWay(t *testing.T) { atEachTimeout(t, testSlowLeaderGivesWay) }

func testSlowLeaderGivesWay(t *testing.T, edit func(*Config)) {
	inBubble(t, 3, edit, func(t *testing.T, a *observer) {
		slow := a.commitSomewhere()
		write := max(2*time.Second, 4*a.c.members[slow].config().ElectionTimeout) // its silence outlasts the timeout
		a.c.slowDown(slow, write)
		for range 5 {
			a.commitSomewhere()
			time.Sleep(3 * time.Second)
		}
		if a.commitSomewhere() == slow {
			t.Error("the member with the slow disk still leads")
		}
		for m := range 3 {
			got := a.record(m).SlowCommitMS
			isReported := got == write.Milliseconds() || (write > 5*time.Second && got >= 5000) // while it is in progress
			if isReported != (m == slow) {
				t.Errorf("member %d reports commits of %d ms, and member %d is the slow one", m, got, slow)
			}
		}
	})
}

// TestSlowDiskIsAnnounced checks that Config.SlowDisk hears of slow writes and of their end, but not of a single pause.
func TestSlowDiskIsAnnounced(t *testing.T) {
	told := make(chan time.Duration, 100)
	edit := func(c *Config) { c.SlowDisk = func(write time.Duration) { told <- write } }
	inBubble(t, 1, edit, func(t *testing.T, a *observer) {
		l := a.commitSomewhere()
		write := func(times ...time.Duration) (heard []time.Duration) {
			for _, d := range times {
				a.c.slowDown(l, d)
				a.commit(l)
				time.Sleep(time.Second)
			}
			for len(told) > 0 {
				heard = append(heard, <-told)
			}
			return heard
		}
		if heard := write(3*time.Second, 0); len(heard) > 0 {
			t.Errorf("after one pause: %v", heard)
		}
		if heard := write(800*ms, 800*ms); !slices.Contains(heard, 800*ms) || slices.Contains(heard, 0) {
			t.Errorf("after two slow writes: %v", heard)
		}
		if heard := write(0); !slices.Equal(heard, []time.Duration{0}) {
			t.Errorf("after a fast write: %v", heard)
		}
	})
}

// TestHeartbeatsProveNoRead checks that a barrier still waits for a majority's disks, although members that are writing
// acknowledge heartbeats without raft.
func TestHeartbeatsProveNoRead(t *testing.T) { atEachTimeout(t, testHeartbeatsProveNoRead) }

func testHeartbeatsProveNoRead(t *testing.T, edit func(*Config)) {
	inBubble(t, 3, edit, func(t *testing.T, a *observer) {
		l := a.commitSomewhere()
		time.Sleep(time.Second)
		a.c.Hang((l + 1) % 3)
		a.c.Hang((l + 2) % 3)
		token := core.Token{N: 1 << 40}
		a.c.Do(l, core.Barrier{Token: token})
		time.Sleep(3 * time.Second)
		a.collect()
		if !a.leading[l].Me {
			t.Error("the leader has stepped down, although no other member can do better")
		}
		a.until("the barrier ends", func() bool { return a.ended[token].Outcome != 0 })
		if a.ended[token].Outcome == core.Committed {
			t.Error("a barrier has committed without a majority")
		}
	})
}
