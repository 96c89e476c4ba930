package messenger

import (
	"math/rand/v2"
	"testing"
	"time"
)

// The upper bound of the retry delay doubles up to a limit, and is reset by a successful attempt.
func TestRedialBacksOff(t *testing.T) {
	r := redial{limits: &Limits{RedialMin: 20 * time.Millisecond, RedialMax: time.Second}}
	longest := func(n int64) int64 { return n - 1 }
	for range 2 {
		for _, ms := range []time.Duration{20, 40, 80, 160, 320, 640, 1000, 1000} {
			if pause := r.next(longest); pause != ms*time.Millisecond {
				t.Fatalf("a pause of %v, want %v", pause, ms*time.Millisecond)
			}
		}
		r.reset()
	}
}

// A thousand peers that lost a daemon at the same moment spread their redials over the whole backoff period.
func TestRedialSpreads(t *testing.T) {
	const peers, parts = 1000, 10
	limits := &Limits{RedialMin: 20 * time.Millisecond, RedialMax: time.Second}
	draw := rand.New(rand.NewPCG(1, 1)).Int64N
	var in [parts]int
	for range peers {
		r := redial{limits: limits, longest: limits.RedialMax}
		in[min(parts-1, int(r.next(draw)*parts/limits.RedialMax))]++
	}
	for i, n := range in {
		if n < peers/parts/2 || n > peers/parts*2 {
			t.Errorf("%d of %d dial in part %d of %d: %v", n, peers, i+1, parts, in)
		}
	}
}

// The delays grow further while the peer is busy, but a peer that fails in another way is tried again promptly.
func TestRedialSparesBusyPeer(t *testing.T) {
	limits := DefaultLimits()
	r := redial{limits: &limits, isPeerBusy: true}
	longest := func(n int64) int64 { return n - 1 }
	for range 20 {
		r.next(longest)
	}
	if d := r.next(longest); d != busyTimes*limits.RedialMax {
		t.Errorf("a busy peer is dialled after %v", d)
	}
	r.isPeerBusy = false
	if d := r.next(longest); d != limits.RedialMax {
		t.Errorf("a failed peer is dialled after %v", d)
	}
}
