package balance

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"zeph/pkg/osdmap"
)

// noBudget is a round of the monitors' balancer while too much data is moving to add any.
var noBudget = Options{Automatic: true, MaxBytes: 1, MaxMoves: 8}

// evened returns a cluster that has been balanced.
func evened(l layout, seed uint64) Input {
	in := l.build(seed)
	return in.apply(Optimize(in, Options{}).Moves)
}

// withDataOf returns the cluster after the monitors' review of its upmaps, with all data still where old has it.
func (in Input) withDataOf(old Input) Input {
	return in.apply(Review(in.Table)).edit(func(c *osdmap.Change) {
		for pg, was := range old.each {
			c.PGTemp[pg] = was.Acting
		}
	})
}

// redirectAll applies rounds until one has no moves, and checks that each would be safe as the last.
func redirectAll(t *testing.T, in Input) Input {
	t.Helper()
	for range 1000 {
		var plan *Plan
		for search := NewSearch(in, noBudget); plan == nil; {
			plan = search.Run(1000)
		}
		if len(plan.Moves) == 0 {
			return in
		}
		in = in.apply(plan.Moves)
		switch {
		case len(plan.Moves) > noBudget.MaxMoves, plan.BackfillAfter > plan.BackfillBefore:
			t.Fatalf("%d moves take the backfill from %d to %d", len(plan.Moves), plan.BackfillBefore, plan.BackfillAfter)
		case fullest(plan.After) > fullest(plan.Before):
			t.Fatalf("the fullest OSD goes from %v to %v", fullest(plan.Before), fullest(plan.After))
		case len(Review(in.Table)) > 0, !slices.Equal(Eval(in).OSDs, plan.After.OSDs):
			t.Fatalf("the map is not as planned; illegal upmaps: %v", Review(in.Table))
		case slices.ContainsFunc(plan.Moves, func(m Move) bool { return in.Running[m.PG] }):
			t.Fatalf("a running backfill is among %v", plan.Moves)
		}
	}
	t.Fatal("the rounds do not end")
	return in
}

func TestRedirectAfterJoin(t *testing.T) {
	t.Parallel()
	for name, l := range map[string]layout{"small": small, "classes": classes} {
		old := evened(l, 1)
		in := old.imagine(joinLike(old)).withDataOf(old)
		in.Running = make(map[osdmap.PGID]bool)
		for pg := range in.each {
			in.Running[pg] = pg.Seed%8 == 0
		}
		after := redirectAll(t, in)
		was, is := newCluster(in, Options{}).backfill(), newCluster(after, Options{}).backfill()
		if most := fullest(Eval(after)); most > Deviation(osdmap.Whole/10) || is >= was {
			t.Errorf("%s: the fullest OSD ends at %v, and the backfill goes from %d to %d", name, most, was, is)
		}
	}
}

// TestUndoneDrainUnderNestedRule restores an OSD's weight before any data has moved. The pairs of shards that were to
// leave its host can only be called back together.
func TestUndoneDrainUnderNestedRule(t *testing.T) {
	t.Parallel()
	old := evened(layout{repeat(6, host{1, 1, 1}), []poolSpec{{"ec-pairs", 6, 64, tib}}}, 1)
	drained := old.imagine("osd drain 0")
	drained = drained.apply(Review(drained.Table))
	drained = drained.apply(Optimize(drained, Options{}).Moves)
	undone := drained.edit(func(c *osdmap.Change) { c.Crush = old.Table.Map().Crush() }).withDataOf(old)
	pairs := func(in Input) (n int) {
		c := newCluster(in, Options{})
		for id := range in.each {
			n += count(c.pg(id).missing(c.pg(id).acting) > 1)
		}
		return n
	}
	if was, is := pairs(undone), pairs(redirectAll(t, undone)); was == 0 || is > 0 {
		t.Errorf("pairs of shards were to move in %d PGs, and still are in %d", was, is)
	}
}

func TestRedirectKeepsRelief(t *testing.T) {
	t.Parallel()
	old := evened(small, 1)
	in := old.imagine(joinLike(old)).withDataOf(old)
	in.Disks = make(map[osdmap.OSDID]Disk)
	for id := range osdmap.OSDID(6) {
		in.Disks[id] = Disk{Size: tib, Used: tib / 100 * 96}
	}
	for pg, is := range redirectAll(t, in).each {
		was, _ := in.Table.PG(pg)
		for id := range in.Disks {
			if slices.Contains(is.Up, id) && !slices.Contains(was.Up, id) {
				t.Errorf("pg %v is mapped to the full %v", pg, id)
			}
		}
	}
}

func TestNewMovesYieldToDrain(t *testing.T) {
	t.Parallel()
	old := layout{repeat(8, host{1, 1}), []poolSpec{{"hosts", 3, 128, tib}}}.build(1)
	in := old.imagine("osd drain 0").withDataOf(old)
	after := redirectAll(t, in)
	was, is := newCluster(in, Options{}), newCluster(after, Options{})
	for id := range in.each {
		if before, now := was.pg(id), is.pg(id); now.missing(now.acting) > before.missing(before.acting) {
			t.Errorf("pg %v got another backfill during a drain", id)
		}
	}
	unlimited := Options{Automatic: true}
	if plan := Optimize(after, unlimited); plan.Stop != Yielded || len(plan.Moves) > 0 {
		t.Errorf("during the drain: %d moves, and then %s", len(plan.Moves), plan.Stop)
	}
	if plan := Optimize(after.afterBackfill(), unlimited); len(plan.Moves) == 0 {
		t.Error("balancing does not continue after the drain")
	}
}

// TestPendingOnlyLeavesNoTraceOfAReboot compares a reboot during which replacements were redirected with a plain one.
func TestPendingOnlyLeavesNoTraceOfAReboot(t *testing.T) {
	t.Parallel()
	lopsided := []host{{1, 1, 1}, {1}, {1}, {1, 1}, {1, 1, 1}, {1}}
	redirects := 0
	for seed := range uint64(22) {
		rule := []string{"hosts", "ec"}[seed%2]
		old := evened(layout{lopsided, []poolSpec{{rule, 3, 64, tib}}}, seed)
		id := osdmap.OSDID(seed / 2)
		out := old.autoOut(id)
		out = out.apply(ReviewKeepingDormant(out.Table))
		out.Previous = old.Table
		plan := NewSearch(out, Options{Automatic: true, StandsIn: true, PendingOnly: true}).Run(math.MaxInt)
		if plan.BackfillAfter > plan.BackfillBefore {
			t.Errorf("seed %d: the backfill grows from %d to %d", seed, plan.BackfillBefore, plan.BackfillAfter)
		}
		redirects += len(plan.Moves)

		back := func(in Input) Input {
			in = in.imagine(fmt.Sprint("osd in ", id))
			return in.apply(Review(in.Table))
		}
		plain, planned := back(out), back(out.apply(plan.Moves))
		for pg, want := range plain.each {
			got, _ := planned.Table.PG(pg)
			was, _ := old.Table.PG(pg)
			if slices.Equal(want.Up, was.Up) && !slices.Equal(got.Up, want.Up) {
				t.Errorf("seed %d: pg %v returns to %v instead of %v", seed, pg, got.Up, want.Up)
			}
		}
	}
	if redirects == 0 {
		t.Error("no replica was redirected")
	}
}
