package balance

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// checkTargets checks that a plan leaves the fullest OSD within 1 % of its target. It also checks that the plan moves
// at most 1.15 times the minimum amount, which is the data that OSDs initially held above the final fill level.
func checkTargets(t *testing.T, in Input, plan *Plan) {
	t.Helper()
	after := verify(t, in, Options{}, plan)
	final := make(map[string]float64)
	for _, g := range plan.After.Groups {
		final[g.Name] = float64(g.Fullest.Load) / float64(g.Fullest.Share)
	}
	least := 0.0
	for _, o := range Eval(in).OSDs {
		least += max(0, float64(o.Load)-final[o.Group]*float64(o.Share))
	}
	moved := placement.CompareTables(in.Table, after.Table, in.Bytes).Bytes
	t.Logf("%v → %v in %d moves, %.3f times the least", fullest(plan.Before), fullest(plan.After), len(plan.Moves), float64(moved)/least)
	if plan.Stop != Done || fullest(plan.After) > 10_000 || float64(moved) > 1.15*least {
		t.Errorf("targets missed; obstacles: %v", plan.Obstacles)
	}
	if ratio := float64(plan.Least) / least; plan.Bytes != moved || ratio < 0.99 || ratio > 1.01 {
		t.Errorf("the plan says %d bytes and at least %d, want %d and %.0f", plan.Bytes, plan.Least, moved, least)
	}
}

func TestOptimizeReachesTargets(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		layout
		seeds uint64
	}{
		"small": {small, 8}, "small on six hosts": {layout{repeat(6, host{1}), small.pools}, 8},
		"mixed": {mixed, 1}, "uniform": {uniform, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for seed := range c.seeds {
				in := c.build(seed)
				checkTargets(t, in, Optimize(in, Options{}))
			}
		})
	}
}

// Optimize repeats its search, which must let it succeed on some clusters where a single search falls short. To get
// different mappings for the same cluster, the test first adds empty pools, which shifts the pool ids that are part of
// CRUSH's input.
func TestRepeatedSearchRescuesNearMisses(t *testing.T) {
	t.Parallel()
	rescued := 0
	for id := range 15 {
		pools := append(repeat(id, poolSpec{"hosts", 1, 1, 0}), poolSpec{"osds", 3, 32, tib}, poolSpec{"osds", 3, 32, tib / 10})
		in := layout{small.hosts, pools}.build(uint64(id))
		if plan := Optimize(in, Options{}); plan.Stop != Done {
			t.Errorf("pool %d: %v", id+1, plan.Obstacles)
		}
		rescued += count(NewSearch(in, Options{}).Run(1<<30).Stop != Done)
	}
	if rescued == 0 {
		t.Error("the first search always succeeds, so the test shows nothing")
	}
}

func TestJoinWithHold(t *testing.T) {
	t.Parallel()
	old := layout{uniform.hosts[:6], []poolSpec{{"hosts", 3, 2048, 30 * tib}}}.build(1)
	joined := old.beforeBackfill(joinLike(old))
	hold := Hold(joined, Options{ForCeph: true})
	held := joined.apply(hold.Moves).afterBackfill()
	if moves := placement.CompareTables(old.Table, held.Table, nil); moves.Copies != 0 || hold.Stop != Done ||
		hold.BackfillAfter != 0 || hold.BackfillBefore != placement.CompareTables(old.Table, joined.Table, old.Bytes).Bytes {
		t.Fatalf("%d replicas still move; stop %q, backfill %d → %d", moves.Copies, hold.Stop, hold.BackfillBefore, hold.BackfillAfter)
	}
	plan := Optimize(held, Options{})
	checkTargets(t, held, plan)
	undone := slices.DeleteFunc(slices.Clone(plan.Moves), func(m Move) bool { return !strings.Contains(m.Reason, "removes an upmap") })
	if len(undone) < len(plan.Moves)/3 {
		t.Errorf("only %d of %d moves remove an upmap item", len(undone), len(plan.Moves))
	}
}

func TestEveryRule(t *testing.T) {
	t.Parallel()
	in := classes.build(1)
	for _, opt := range []Options{{}, {ForCeph: true}} {
		plan := Optimize(in, opt)
		verify(t, in, opt, plan)
		if plan.Stop != Done {
			t.Errorf("%+v: obstacles: %v", opt, plan.Obstacles)
		}
		// Pool 6 uses the rule rack-each, which has two take steps. Ceph would drop this pool's upmaps, because it
		// counts the racks chosen by both steps together and compares that total with the limit of a single step.
		if moved := slices.ContainsFunc(plan.Moves, func(m Move) bool { return m.PG.Pool == 6 }); moved && opt.ForCeph {
			t.Error("the plan for Ceph has a move that Ceph would drop")
		}
	}
}

func TestSmallPoolOnAllDevicesDoesNotJoinClasses(t *testing.T) {
	t.Parallel()
	in := layout{classes.hosts, []poolSpec{{"hdd", 3, 512, 8 * tib}, {"ssd", 3, 512, 6 * tib}, {"hosts", 3, 8, gib}}}.build(1)
	plan := Optimize(in, Options{})
	verify(t, in, Options{}, plan)
	var groups []string
	for _, g := range plan.After.Groups {
		groups = append(groups, fmt.Sprint(g.Name, " ", g.OSDs))
	}
	if want := []string{"default+default~hdd 27", "default~ssd 18"}; !slices.Equal(groups, want) || plan.Stop != Done {
		t.Errorf("groups %q, want %q; obstacles: %v", groups, want, plan.Obstacles)
	}
}

func TestEveryPrefixIsAnImprovement(t *testing.T) {
	t.Parallel()
	in := small.build(1)
	plan := Optimize(in, Options{})
	deviations := func(in Input) (all []Deviation) {
		for _, o := range Eval(in).OSDs {
			all = append(all, -o.Deviation)
		}
		return slices.Sorted(slices.Values(all))
	}
	for i := range plan.Moves {
		if was, is := deviations(in.apply(plan.Moves[:i])), deviations(in.apply(plan.Moves[:i+1])); slices.Compare(is, was) <= 0 {
			t.Errorf("move %d: %v → %v", i, was, is)
		}
	}
}

func TestLimits(t *testing.T) {
	t.Parallel()
	in := small.build(1)
	all := Optimize(in, Options{})
	three := all.Moves[0].Bytes + all.Moves[1].Bytes + all.Moves[2].Bytes
	for _, c := range []struct {
		opt   Options
		moves int
		stop  Stop
	}{
		{Options{MaxMoves: 2}, 2, MoveLimit},
		{Options{MaxMoves: len(all.Moves)}, len(all.Moves), Done},
		{Options{MaxBytes: three}, 3, ByteLimit},
		{Options{MaxBytes: three - 1}, 2, ByteLimit},
		{Options{MaxBytes: 1}, 0, ByteLimit},
		{Options{Tolerance: osdmap.Whole}, 0, Done},
	} {
		plan := Optimize(in, c.opt)
		if plan.Stop != c.stop || len(plan.Moves) != c.moves || c.moves > 0 && !reflect.DeepEqual(plan.Moves, all.Moves[:c.moves]) {
			t.Errorf("%+v: %d moves, stop %q; want the first %d and %q", c.opt, len(plan.Moves), plan.Stop, c.moves, c.stop)
		}
	}
}

func TestObstacles(t *testing.T) {
	t.Parallel()
	in := small.build(1)
	full := in
	full.Disks = make(map[osdmap.OSDID]Disk)
	for id := range in.Table.Map().OSDs() {
		full.Disks[id] = Disk{Size: tib, Used: tib / 10 * 9}
	}
	for _, c := range []struct {
		in   Input
		opt  Options
		want string
	}{
		{layout{[]host{{1, 1}, {1, 1}, {1}}, small.pools}.build(1), Options{}, "are both in host"},
		{layout{small.hosts, []poolSpec{{"hosts", 3, 7, tib}}}.build(1), Options{}, "its PGs are too large"},
		{in, Options{SkipPools: []osdmap.PoolID{1, 2}}, "left out"},
		{in.imagine("osd down " + Eval(in).Groups[0].Fullest.ID.String()), Options{}, "it is down"},
		{full, Options{}, "backfillfull"},
	} {
		plan := Optimize(c.in, c.opt)
		verify(t, c.in, c.opt, plan)
		if plan.Stop != Blocked || !strings.Contains(plan.Obstacles[0].Reason, c.want) {
			t.Errorf("obstacles %v, want first %q", plan.Obstacles, c.want)
		}
	}
}

func TestWithoutSizesPGsAreCounted(t *testing.T) {
	t.Parallel()
	in := small.build(1)
	in.Bytes = nil
	for _, o := range Optimize(in, Options{}).After.OSDs {
		if o.PGs != 32 {
			t.Errorf("%v has %d PGs, want 32", o.ID, o.PGs)
		}
	}
}

func TestEmptyPoolsAreLeftAlone(t *testing.T) {
	t.Parallel()
	in := layout{repeat(7, host{1}), []poolSpec{{"hosts", 3, 32, tib}, {"hosts", 3, 128, 0}}}.build(1)
	for _, m := range Optimize(in, Options{}).Moves {
		if m.PG.Pool == 2 {
			t.Fatalf("the plan moves the empty PG %v", m.PG)
		}
	}
}

func TestEmptyMaps(t *testing.T) {
	t.Parallel()
	for _, in := range []Input{
		{Table: must(placement.NewTable(osdmap.New(osdmap.UUID{1}, 0)))},
		layout{hosts: small.hosts}.build(1),
		small.build(1).imagine("osd out 0 1 2 3 4 5"),
	} {
		for _, plan := range []*Plan{Optimize(in, Options{Primaries: true}), Hold(in, Options{})} {
			if len(plan.Moves) > 0 || plan.Stop != Done || len(plan.After.OSDs) > 0 {
				t.Errorf("plan %+v", plan)
			}
		}
	}
}

func BenchmarkOptimize(b *testing.B) {
	for _, n := range []uint32{100, 1000} {
		b.Run(fmt.Sprint(n, " OSDs"), func(b *testing.B) {
			pgs := map[uint32]uint32{100: 4096, 1000: 32768}[n]
			in := layout{
				repeat(int(n)/10, host{4, 4, 4, 4, 8, 8, 8, 8, 16, 16}),
				[]poolSpec{{"hosts", 3, pgs, uint64(n) * tib}, {"hosts", 3, pgs / 4, uint64(n) * tib / 10}},
			}.build(1)
			for b.Loop() {
				in.Table = must(placement.NewTable(in.Table.Map()))
				plan := Optimize(in, Options{ForCeph: true, Primaries: true})
				b.ReportMetric(float64(fullest(plan.After))/1e4, "fullest-%")
				b.ReportMetric(float64(plan.Bytes)/float64(plan.Least), "moved/least")
			}
		})
	}
}

func TestSearchInPortions(t *testing.T) {
	t.Parallel()
	in := small.build(1)
	want, s, calls := NewSearch(in, Options{}).Run(1<<30), NewSearch(in, Options{}), 1
	got := s.Run(1)
	for ; got == nil; calls++ {
		got = s.Run(1)
	}
	if !reflect.DeepEqual(got, want) || len(want.Moves) == 0 || calls <= len(want.Moves) {
		t.Errorf("%d calls gave %+v; want one for each move of %+v", calls, got, want)
	}
}

func TestOptionsOfTheMonitors(t *testing.T) {
	t.Parallel()
	in := small.build(1)
	if plan := Optimize(in, Options{MaxBytes: 1, AtLeastOne: true}); len(plan.Moves) != 1 || plan.Stop != ByteLimit {
		t.Errorf("AtLeastOne: %d moves, %s", len(plan.Moves), plan.Stop)
	}
	if plan := Optimize(in, Options{KeepData: true, Primaries: true}); len(plan.Moves) == 0 || plan.Replicas > 0 {
		t.Errorf("KeepData: %d moves, of which %d move a replica", len(plan.Moves), plan.Replicas)
	}
}
