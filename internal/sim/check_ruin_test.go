package sim

import (
	"fmt"
	"testing"

	"zeph/internal/test/testenv"
)

// TestRuin checks that mixed runs end with an object that is corrupt everywhere, and that the operator takes both ways
// out of that state.
func TestRuin(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "it runs many seeds")
	reached := map[string]int{}
	for seed := range uint64(12) {
		o := Options{Seed: seed + 1, Mixed: true, Mons: 1, OSDs: 5, PGs: 2, Seconds: 1, Quiet: true}
		for state, n := range mustPass(t, withoutMistakes(o)).Reached {
			reached[state] += n
		}
	}
	want := []string{"pg replaces an object that is corrupt everywhere", "operator runs put", "operator runs rm"}
	if missed := without(want, reached); len(missed) > 0 {
		t.Errorf("never reached: %q", missed)
	}
}

// TestRuinKeepsTheIntactReplicaDown tries to restart the OSD with the intact replica, as the timer of an earlier fault
// can. If that OSD returned, the object could rightly be removed, and the checker would raise a false alarm.
func TestRuinKeepsTheIntactReplicaDown(t *testing.T) {
	t.Parallel()
	run := idleCluster(t)
	f := run.injector.newFault("ruin", nil)
	for attempt := range 50 {
		r := &ruin{fault: f, object: fmt.Sprint("ruin.", attempt), original: "old;"}
		if !r.create() || !r.corruptAll() {
			t.Fatal("cannot create and corrupt an object")
		}
		if r.intact == nil {
			continue
		}
		run.c.restart(r.intact)
		if r.intact.Up() {
			t.Fatalf("%s was restarted", r.intact.name)
		}
		r.checkIsKept()
		if !r.intact.Up() {
			t.Errorf("%s is still down after the check", r.intact.name)
		}
		return
	}
	t.Error("no attempt keeps a replica intact")
}
