package sched

import (
	"testing"
	"time"
)

func TestIsLight(t *testing.T) {
	for _, test := range []struct {
		name        string
		profile     Profile
		every, took time.Duration
		want        bool
	}{
		{"few requests", Profiles[0], 10 * time.Millisecond, 2 * time.Millisecond, true},
		{"clients first", Profiles[1], 10 * time.Millisecond, 2 * time.Millisecond, true},
		{"recovery first", Profiles[2], 10 * time.Millisecond, 2 * time.Millisecond, false},
		{"a constant queue", Profiles[0], 10 * time.Millisecond, 10 * time.Millisecond, false},
		{"many quick requests", Profiles[0], time.Millisecond, time.Microsecond, false},
	} {
		s := &Scheduler{Profile: test.profile}
		for now := time.Duration(0); now < 10*Round; now += test.every {
			s.Begin(now, 0)
			s.End(now, now+test.took)
		}
		if got := s.IsLight(s.Turn()); got != test.want {
			t.Errorf("%s: got %v with a turn of %v", test.name, got, s.Turn())
		}
	}
}

func TestLightBatchFollowsTheHardware(t *testing.T) {
	for _, test := range []struct {
		name           string
		perMiB, commit time.Duration
		want           uint64 // MiB, or 0 for no limit
	}{
		{"a slow machine", 30 * time.Millisecond, time.Millisecond, 1},
		{"a fast machine", time.Millisecond, time.Millisecond, 15},
		{"a hard disk", 30 * time.Millisecond, 10 * time.Millisecond, 0},
	} {
		s := &Scheduler{Profile: Profiles[0]}
		for range 2 * allCommits {
			bytes, _ := s.LightBatch(1)
			s.NoteBatch(1, Batch{Cost: bytes, Took: time.Duration(bytes>>20) * test.perMiB, Commit: test.commit})
		}
		got, isLimited := s.LightBatch(1)
		if !isLimited {
			got = 0
		}
		if got != test.want<<20 || len(s.targets[1].commits) != allCommits {
			t.Errorf("%s: %d bytes, from %d commits", test.name, got, len(s.targets[1].commits))
		}
	}
}

// PGs that peer all the time must not stop recovery.
func TestWaitsForPeeringAreBounded(t *testing.T) {
	const rounds = 10
	var s Scheduler
	var held time.Duration
	for now := time.Duration(0); now < rounds*Round; now += time.Millisecond {
		s.NotePeering(now)
		if now < s.HeldUntil() {
			held += time.Millisecond
		}
		if delay := s.Stagger(now) - now; delay <= 0 || delay > 2*Round {
			t.Fatalf("an activation is postponed by %v", delay)
		}
	}
	if held != rounds*longestHold {
		t.Errorf("work was held for %v in %d rounds", held, rounds)
	}
}
