package sim

import (
	"flag"
	"strings"
	"testing"
)

// TestCheckerNoticesClockDrift runs clocks that drift more than the protocol allows. Eventually two primaries serve the
// same PG concurrently, which the checker must detect. If no seed triggers a violation, either the checker or the fault
// injection is broken.
func TestCheckerNoticesClockDrift(t *testing.T) {
	t.Parallel()
	for seed := uint64(1); seed <= 200; seed++ {
		r := Run(Options{Seed: seed, PGs: 1, Seconds: 20, Faults: []string{"clock-drift", "isolate"}})
		for _, v := range r.Violations {
			if strings.HasPrefix(v.What, "two primaries serve at once") || strings.HasPrefix(v.What, "not linearizable") {
				t.Logf("seed %d, at %v: %s: %s", seed, v.At, v.What, v.Text)
				return
			}
			t.Fatalf("seed %d: %s: %s", seed, v.What, v.Text)
		}
	}
	t.Error("no checker noticed clocks that differ by up to 20 %, in 200 runs")
}

var reached = flag.Int("reached", 0, "run the seeds from 1 to this one, and fail if they do not reach every rare state (make sim-reached)")

// asked lists rare states that random seeds seldom or never reach. Each entry gives the settings or faults that the
// test uses to force that state.
var asked = []struct {
	state  string
	faults []string
}{
	{"pg is incomplete", []string{"rollback-all-disks", "crash", "out"}},
	{"osd waits before it boots again", []string{"heartbeats-only", "out"}},
	{"pg continues a removal in a new interval", []string{"pool", "out", "disk"}}, // a slow disk prolongs the removal
}

// TestReached checks that a fixed set of seeds reaches every rare state.
func TestReached(t *testing.T) {
	if *reached == 0 {
		t.Skip("make sim-reached")
	}
	all := make(map[string]int)
	for seed := uint64(1); seed <= uint64(*reached) && len(NotReached(all)) > 0; seed++ {
		r := Run(Options{Seed: seed})
		for state, n := range r.Reached {
			all[state] += n
		}
		for _, v := range r.Violations {
			t.Errorf("seed %d: at %v: %s: %s", seed, v.At, v.What, v.Text)
		}
	}
	for _, state := range Rare {
		t.Logf("%6d  %s", all[state], state)
	}
	for _, state := range NotReached(all) {
		t.Errorf("never reached: %s", state)
	}
	for _, a := range asked {
		seed := uint64(1)
		for ; seed <= 40 && all[a.state] == 0; seed++ {
			all[a.state] += Run(Options{Seed: seed, Faults: a.faults}).Reached[a.state]
		}
		t.Logf("%6d  %s", all[a.state], a.state)
		if all[a.state] == 0 {
			t.Errorf("never reached: %s, with %v", a.state, a.faults)
		}
	}
	for seed := uint64(1); seed <= uint64(*reached) && len(without(rareErasure, all)) > 0; seed++ {
		for state, n := range Run(Options{Seed: seed, Erasure: codes}).Reached {
			all[state] += n
		}
	}
	for _, state := range without(rareErasure, all) {
		t.Errorf("never reached: %s, with erasure pools", state)
	}
}

// TestBeyondTheBudget makes all disks lose acknowledged writes, a failure that no cluster can detect. Even so, the
// cluster must keep running and must never return data that no client wrote.
func TestBeyondTheBudget(t *testing.T) {
	t.Parallel()
	for seed := uint64(1); seed <= 5; seed++ {
		simulate(t, Options{Seed: seed, Seconds: 12, Faults: []string{"rollback-all-disks", "crash"}})
	}
}
