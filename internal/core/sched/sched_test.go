package sched

import (
	"testing"
	"time"

	_ "zeph/internal/test/testenv"
)

const ms = time.Millisecond

// traffic describes one client stream, and the background work beside it.
type traffic struct {
	every      time.Duration // between requests; 0: the next one follows at once
	took       time.Duration // latency without background work
	tookBeside time.Duration // latency with it; 0: there is none
	lanes      int           // further requests in flight at the same time
	bytes      int           // per reply
	otherBytes int           // of background work, per request beside it
}

// play runs the traffic for some rounds, and returns the time at its end.
func (tr traffic) play(s *Scheduler, now time.Duration, rounds int) time.Duration {
	for end := now + time.Duration(rounds)*Round; now <= end; {
		took := tr.took
		for range 1 + tr.lanes {
			s.Begin(now, 0)
		}
		if tr.tookBeside > 0 && s.Phase(now) >= s.Turn() {
			took = tr.tookBeside
			s.Background(now, tr.otherBytes)
		}
		for range 1 + tr.lanes {
			s.End(now, now+took)
		}
		s.Sent(now+took, tr.bytes)
		now += max(took, tr.every)
	}
	return now
}

func TestTurnFollowsDemand(t *testing.T) {
	const us = time.Microsecond
	for name, c := range map[string]struct {
		traffic
		heavy bool
	}{
		"a few reads":                  {traffic{every: 20 * ms, took: ms}, false},
		"a few reads behind recovery":  {traffic{every: 20 * ms, took: ms, tookBeside: 15 * ms}, false},
		"a saturated disk":             {traffic{took: 10 * ms, tookBeside: 50 * ms, lanes: 4}, true},
		"busy before recovery starts":  {traffic{took: 100 * us, lanes: 4}, true},
		"busy, and slowed down":        {traffic{took: 100 * us, tookBeside: ms}, true},
		"busy, but not slowed down":    {traffic{took: 100 * us, tookBeside: 110 * us}, false},
		"replies that fill the link":   {traffic{every: 40 * ms, took: ms, tookBeside: ms, bytes: 4 << 20, otherBytes: 1 << 20}, true},
		"the same replies, ample link": {traffic{every: 40 * ms, took: ms, tookBeside: ms, bytes: 4 << 20, otherBytes: 80 << 20}, false},
	} {
		for _, p := range Profiles {
			s := &Scheduler{Profile: p}
			now := c.play(s, time.Hour, 10)
			if want := map[bool]time.Duration{false: p.Shortest, true: p.Longest}[c.heavy]; s.Turn() != want {
				t.Errorf("%s, profile %s: the turn is %v, want %v", name, p.Name, s.Turn(), want)
			}
			if s.Advance(now + idleAfter + Round); s.Turn() != 0 {
				t.Errorf("%s: the turn is %v after the clients have left", name, s.Turn())
			}
		}
	}
}

func TestLoadThatStartsDuringRecovery(t *testing.T) {
	s := &Scheduler{Profile: Profiles[0]}
	now := traffic{every: 20 * ms, took: ms, tookBeside: 15 * ms}.play(s, 0, 10)
	if (traffic{took: ms, tookBeside: 15 * ms, lanes: 4}).play(s, now, 4); s.Turn() != s.Profile.Longest {
		t.Errorf("the turn is %v after four rounds", s.Turn())
	}
}

// TestWaitsThatRecoveryDoesNotCause checks that recovery does not yield to requests that would gain nothing from it.
func TestWaitsThatRecoveryDoesNotCause(t *testing.T) {
	s := &Scheduler{Profile: Profiles[0]}
	for range 10 {
		s.Begin(0, 0)
	}
	now := traffic{every: 20 * ms, took: ms, tookBeside: 15 * ms}.play(s, 0, 10)
	if s.Turn() != s.Profile.Shortest {
		t.Errorf("the turn is %v while requests are stuck", s.Turn())
	}
	for range 10 {
		s.End(0, now)
	}
	for end := now + 10*Round; now < end; now += 100 * ms {
		s.Begin(now, 0)
		s.Background(now, 0)
		s.Excuse(now, now+100*ms)
		s.End(now, now+100*ms)
	}
	if s.Turn() != s.Profile.Shortest || s.young.waiting != 0 || s.old.waiting != 0 {
		t.Errorf("the turn is %v while requests wait for missing objects; in progress: %v, %v", s.Turn(), s.young, s.old)
	}
}

func TestAlign(t *testing.T) {
	var s Scheduler
	s.Align(1_700_000_000_250, 7000*ms, 7002*ms)
	s.Align(1_700_000_003_250, 9990*ms, 10400*ms) // a slow reply proves nothing
	if got := s.Phase(20001 * ms); got != 250*ms {
		t.Errorf("the phase is %v, want 250ms", got)
	}
	s.Align(1_700_000_020_990, 21000*ms, 21000*ms) // another leader
	if got := s.Phase(21020 * ms); got != 10*ms {
		t.Errorf("the phase is %v, want 10ms", got)
	}
}

func TestPeers(t *testing.T) {
	var s Scheduler
	if s.SetPeer(1, time.Hour, 0); s.TurnOf(1, Round/2) != Round || s.TurnOf(1, Round) != 0 {
		t.Errorf("a pause gives a turn of %v, and later %v", s.TurnOf(1, Round/2), s.TurnOf(1, Round))
	}
	s.SetPeer(1, Round-ms, 0)
	if got := s.TurnOf(1, Round); got == 0 || got >= Round || s.TurnOf(2, Round) != 0 || s.TurnOf(1, peerExpiry) != 0 {
		t.Errorf("the turns are %v, %v, and later %v", got, s.TurnOf(2, Round), s.TurnOf(1, peerExpiry))
	}
}

func TestBudget(t *testing.T) {
	for _, c := range []struct {
		rates Rates
		limit string
		want  int // pushes of 99 KiB in 100 s
	}{{Rates{Bytes: 1000 << 10}, MaxBytes, 1000}, {Rates{Bytes: 1 << 30, Pushes: 5}, MaxOps, 500}} {
		var b Budget
		pushes := 0
		for now := time.Duration(0); now < 100*time.Second; now += 7 * ms {
			for b.Refill(now, c.rates); b.Exhausted() == ""; pushes++ {
				b.Spend(99 << 10)
			}
		}
		if pushes < c.want*99/100 || pushes > c.want*101/100 || b.Exhausted() != c.limit {
			t.Errorf("%v: %d pushes, limited by %q", c.rates, pushes, b.Exhausted())
		}
		if b.Refill(101*time.Second, Rates{}); b.Exhausted() != "" {
			t.Errorf("%v: still exhausted without a limit", c.rates)
		}
	}
}
