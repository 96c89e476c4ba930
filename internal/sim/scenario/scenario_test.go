package scenario

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestValidate(t *testing.T) {
	t.Parallel()
	good := Scenario{Mons: 3, OSDs: 5, Hosts: 5, PGs: 8, Size: 3, MinSize: 2, Lease: time.Second, Seconds: 10, End: Healed,
		Workload: Workload{Writers: 1, Objects: 1, Lanes: 1}, Faults: []Fault{{"crash", time.Second}}}
	if err := good.Validate(); err != nil {
		t.Fatal(err)
	}
	bad := Scenario{Mons: 2, Hosts: 1, Size: 4, End: "well", Faults: []Fault{{"flood", 0}}}
	err := bad.Validate()
	if err == nil {
		t.Fatal("it passed")
	}
	for _, want := range []string{"2 monitors", "0 osds", "1 hosts", "size 4", "min_size 0", "no writers", `end "well"`, `fault "flood"`, "every 0s"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%q is not named in: %v", want, err)
		}
	}
	if !slices.IsSorted(KindNames()) {
		t.Error("the kinds of faults are out of order")
	}
}

// TestPick checks that all objects are picked equally often by default, and that Hot sets the percentage of operations
// that go to the hottest tenth of the objects.
func TestPick(t *testing.T) {
	t.Parallel()
	for hot, want := range map[Percent]int{0: 10, 80_00: 82, 100_00: 100} {
		r, w, in := rand.New(rand.NewPCG(1, 2)), Workload{Hot: hot}, 0
		for range 10_000 {
			if w.Pick(r, 40) < 4 {
				in++
			}
		}
		if got := in / 100; got < want-2 || got > want+2 {
			t.Errorf("hot %v: %d %% go to a tenth, expected %d", hot, got, want)
		}
	}
}
