package sim

import (
	"strings"
	"testing"
	"time"

	"zeph/internal/sim/history"
	"zeph/pkg/status"
)

func TestServedRate(t *testing.T) {
	t.Parallel()
	var r servedRate
	if got := r.perSecond(50 * time.Millisecond); got != nil {
		t.Errorf("before anything was measured: got %d, want nil", *got)
	}
	at := time.Duration(0)
	for _, c := range []struct {
		name    string
		until   time.Duration
		outcome history.Outcome // of one operation every 10 ms
		want    uint64
	}{
		{"within the first second", 300 * time.Millisecond, history.Done, 100},
		{"not found is a reply", 3 * time.Second, history.Missing, 100},
		{"rejected for half of the second", 3500 * time.Millisecond, 0, 50},
		{"timed out", 9 * time.Second, history.Unknown, 0},
	} {
		for ; at < c.until; at += 10 * time.Millisecond {
			r.count(at, c.outcome)
		}
		if got := *r.perSecond(at); got != c.want {
			t.Errorf("%s: got %d per second, want %d", c.name, got, c.want)
		}
	}
}

// TestFrameWithoutQuorum checks that frames show what clients and PGs do while no monitor can report it.
func TestFrameWithoutQuorum(t *testing.T) {
	t.Parallel()
	l := NewLive(Options{Seed: 1, Scenario: shippedScenario(t, "lost-quorum")})
	if err := l.Begin(); err != nil {
		t.Fatal(err)
	}
	look := func(at time.Duration) (rate uint64, serving int, detail string) {
		l.Advance(at)
		f := l.Frame(0, "")
		if f.Status != nil || len(f.PGStates) != 32 {
			t.Fatalf("%v: got status %v and %d PG states, want no leader and 32 states", at, f.Status, len(f.PGStates))
		}
		for _, state := range f.PGStates {
			if status.Serves(state) {
				serving++
			}
		}
		return *f.ClientOps, serving, f.Verdict.Clients.Detail
	}
	if rate, serving, detail := look(8 * time.Second); rate < 100 || serving != 32 || !strings.Contains(detail, "per second") {
		t.Errorf("with all OSDs running: %d operations per second, %d PGs serve, and the verdict says %q", rate, serving, detail)
	}
	rate, serving, _ := look(12 * time.Second)
	if rate > 0 || serving == 0 || serving == 32 {
		t.Errorf("with osd.4 dead: %d operations per second and %d PGs serve, want none and some", rate, serving)
	}
	if _, later, _ := look(16500 * time.Millisecond); later != serving {
		t.Errorf("once the blocked PGs are idle, %d PGs serve instead of %d", later, serving)
	}
}
