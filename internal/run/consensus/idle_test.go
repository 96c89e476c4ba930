package consensus

import (
	"testing"
	"time"

	"zeph/internal/core"
)

// TestIdle checks that an idle leader sends little more than heartbeats, and that the followers still learn of new
// entries promptly.
func TestIdle(t *testing.T) {
	inBubble(t, 3, nil, func(t *testing.T, a *observer) {
		l := a.leader()
		a.commit(l)
		time.Sleep(time.Second)
		calls := a.c.calls.Load()
		time.Sleep(time.Minute)
		if n := a.c.calls.Load() - calls; n > 2*60*5+10 {
			t.Errorf("%d calls in a minute without news", n)
		}
		for n := range 20 {
			time.Sleep(time.Duration(n) * 137 * time.Millisecond)
			began := time.Now()
			a.commit(l)
			want := a.state[l].Count
			a.until("all members have the entry", func() bool {
				for m := range a.c.members {
					if a.state[m].Count < want {
						return false
					}
				}
				return true
			})
			if took := time.Since(began); took > 250*time.Millisecond {
				t.Errorf("entry %d: the followers applied it after %v", n, took)
			}
		}
	})
}

// TestLostPackets checks that one lost packet to each follower neither deposes the leader nor starts an election.
func TestLostPackets(t *testing.T) {
	inBubble(t, 3, nil, func(t *testing.T, a *observer) {
		l := a.leader()
		a.commit(l)
		term := a.leading[l].Term
		for n := range 300 {
			time.Sleep(time.Second + time.Duration(n)*7*time.Millisecond)
			a.c.resend.Store(2)
		}
		if a.collect(); !a.leading[l].Me || a.leading[l].Term != term {
			t.Errorf("%+v after the losses, %+v before", a.leading[l], core.Leading{Term: term, Me: true})
		}
	})
}

// TestIdleRestart checks that a follower promptly learns which entries are committed after a restart, even if there are
// no new ones.
func TestIdleRestart(t *testing.T) {
	inBubble(t, 3, nil, func(t *testing.T, a *observer) {
		l := a.leader()
		f := (l + 1) % 3
		for n := range 20 {
			a.commit(l)
			want := a.state[l].Count
			time.Sleep(time.Duration(n) * 31 * time.Millisecond)
			a.c.Crash(f)
			delete(a.state, f)
			a.c.Restart(f)
			began := time.Now()
			a.until("the follower has the entry", func() bool { return a.state[f] != nil && a.state[f].Count == want })
			if took := time.Since(began); took > 300*time.Millisecond {
				t.Errorf("restart %d: the follower applied it after %v", n, took)
			}
		}
	})
}
