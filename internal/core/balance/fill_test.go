package balance

import (
	"math"
	"slices"
	"testing"

	"zeph/pkg/osdmap"
)

// afterJoin returns the loads of the OSDs that a change adds, once the automatic balancer has held the PGs and planned.
func afterJoin(t *testing.T, old Input, change string) (added []OSD) {
	t.Helper()
	held, opt := kept(t, old, change), Options{Automatic: true, StandsIn: true}
	plan := NewSearch(held, opt).Run(math.MaxInt)
	after := held.apply(plan.Moves)
	checkLegal(t, held, after, plan)
	if again := NewSearch(after, opt).Run(math.MaxInt); len(again.Moves) > 0 {
		t.Errorf("a second plan has the moves %+v", again.Moves)
	}
	return slices.DeleteFunc(Eval(after).OSDs, func(o OSD) bool { return old.Table.Map().Exists(o.ID) })
}

// TestHostJoinsUnderNestedRule (H337) has pairs of shards, and of replicas, that can only change their bucket together.
func TestHostJoinsUnderNestedRule(t *testing.T) {
	t.Parallel()
	pairs := evened(layout{repeat(3, host{1, 1, 1, 1}), []poolSpec{{"ec-pairs", 6, 64, tib}}}, 1)
	racks := evened(layout{repeat(6, host{1, 1}), []poolSpec{{"two-racks", 4, 64, tib}}}, 1)
	newRack := "osd add 12 1 hdd host=a rack=new root=default; osd add 13 1 hdd host=b rack=new root=default"
	for _, o := range slices.Concat(afterJoin(t, pairs, joinLike(pairs)), afterJoin(t, racks, newRack)) {
		if o.Deviation < -100_000 {
			t.Errorf("%v rests at %v", o.ID, o.Deviation)
		}
	}
}

// TestDiskIsFilledAlthoughNoneIsOverfull (H337) adds a disk to a host whose OSDs are all below their share, and one to a
// cluster in which it hardly lowers the shares.
func TestDiskIsFilledAlthoughNoneIsOverfull(t *testing.T) {
	t.Parallel()
	unequal := evened(layout{[]host{{1, 1, 1}, {1, 1}, {1, 1}}, []poolSpec{{"hosts", 3, 32, tib}}}, 1)
	if o := afterJoin(t, unequal, "osd add 7 1 hdd host=h0")[0]; o.PGs != 8 {
		t.Errorf("the fourth disk of a host has %d of its 32 replicas", o.PGs)
	}
	large := evened(layout{repeat[host](12, repeat(10, 1.0)), []poolSpec{{"hosts", 3, 1024, 0}}}, 1)
	if o := afterJoin(t, large, "osd add 120 1 hdd host=h0")[0]; o.Deviation < -100_000 {
		t.Errorf("a disk among 120 rests at %v", o.Deviation)
	}
}

func TestStarvedOSDWakesTheBalancer(t *testing.T) {
	t.Parallel()
	const tolerance = Deviation(DefaultTolerance)
	old := evened(layout{repeat[host](12, repeat(10, 1.0)), []poolSpec{{"hosts", 3, 1000, 0}}}, 1)
	var worse []osdmap.OSDID
	for _, o := range Eval(kept(t, old, "osd add 120 1 hdd host=h0")).OSDs {
		if o.IsWorse(0, tolerance) {
			worse = append(worse, o.ID)
		}
		if o.IsWorse(o.Deviation, tolerance) {
			t.Errorf("%v wakes the balancer, although its last search left it at %v", o.ID, o.Deviation)
		}
	}
	if !slices.Equal(worse, []osdmap.OSDID{120}) {
		t.Errorf("the OSDs that wake the balancer are %v, want only the empty one", worse)
	}
}
