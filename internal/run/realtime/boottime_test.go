package realtime

import (
	"testing"
	"time"
)

// TestBootTime checks that the clock immediately includes time spent in system suspend, regardless of wall clock steps,
// and that few readings need a system call. The result of a slow system call is not cached.
func TestBootTime(t *testing.T) {
	wall, mono, suspended, asked := 1000*time.Hour, time.Duration(0), time.Duration(0), 0
	const before = 5 * time.Hour // the machine's uptime when the process started
	slow := time.Duration(0)     // how long a system call takes
	b := bootTime{
		ask:  func() (time.Duration, bool) { asked++; mono += slow; return before + mono + suspended, true },
		mono: func() time.Duration { return mono },
	}
	for _, step := range []struct {
		name string
		// How long the machine runs, how long it is suspended, and how far the wall clock is stepped.
		runs, sleeps, moves time.Duration
		asks                int
	}{
		{"start", 0, 0, 0, 1},
		{"running", time.Second, 0, 0, 0},
		{"suspended", time.Second, 10 * time.Second, 0, 1},
		{"running again", time.Hour, 0, 0, 0},
		{"briefly suspended", 0, 2 * time.Millisecond, 0, 1},
		{"clock set back", time.Second, 0, -time.Hour, 1},
		{"suspended, and the clock set", 0, time.Minute, time.Second, 1},
		{"running at last", time.Second, 0, 0, 0},
	} {
		mono += step.runs
		suspended += step.sleeps
		wall += step.runs + step.sleeps + step.moves
		asked = 0
		if got, want := b.read(wall, mono), before+mono+suspended; got != want || asked != step.asks {
			t.Errorf("%s: %v after %d system calls, want %v after %d", step.name, got, asked, want, step.asks)
		}
	}
	slow, wall, asked = time.Second, wall+time.Hour, 0
	for range 2 {
		if got, want := b.read(wall, mono), before+mono+suspended; got != want {
			t.Errorf("after a slow call: %v, want %v", got, want)
		}
		wall += slow
	}
	if asked != 2 {
		t.Errorf("%d system calls, want 2", asked)
	}
}
