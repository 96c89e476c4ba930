package balance

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
)

// firstSeed is the first random seed to test. It is chosen so that some of the generated clusters have OSDs down during
// backfill.
const firstSeed = 100

var seeds = flag.Uint64("seeds", 30, "number of random clusters")

// randomCluster returns a deliberately messy cluster, with OSDs that are down, out, reweighted or drained, a weight
// set, arbitrary upmaps, and unfinished backfills.
func randomCluster(seed uint64) Input {
	rng := rand.New(rand.NewPCG(seed, 1))
	l := layout{hosts: []host{{1, -1}}}
	for range 2 + rng.IntN(8) {
		var h host
		for range 1 + rng.IntN(4) {
			h = append(h, []float64{1, 1, 2, 4, -1, -0.5}[rng.IntN(6)])
		}
		l.hosts = append(l.hosts, h)
	}
	for range 1 + rng.IntN(3) {
		rule := testRules[rng.IntN(len(testRules))].name
		l.pools = append(l.pools, poolSpec{rule, 1 + rng.Uint32N(5), 1 + rng.Uint32N(48), rng.Uint64N(4) * rng.Uint64N(tib)})
	}
	in := l.build(seed)
	if rng.IntN(5) == 0 {
		in.Bytes = nil
	}
	anyOSD := func() osdmap.OSDID { return osdmap.OSDID(rng.IntN(in.Table.Map().MaxOSD())) }
	in = in.edit(func(c *osdmap.Change) {
		for pg, m := range in.each {
			from, to := append(slices.Clone(m.Raw), anyOSD())[rng.IntN(len(m.Raw)+1)], anyOSD()
			switch n := rng.IntN(40); {
			case n < 6 && from != to && from != osdmap.NoOSD:
				c.UpmapItems[pg] = []osdmap.UpmapItem{{From: from, To: to}}
			case n == 6 && len(m.Raw) > 0 && !slices.Contains(m.Raw, to) && len(slices.Compact(slices.Sorted(slices.Values(m.Raw)))) == len(m.Raw):
				c.Upmap[pg] = append([]osdmap.OSDID{to}, m.Raw[1:]...)
			case n < 10 && poolType(l.pools[pg.Pool-1].rule) == osdmap.Replicated && from != osdmap.NoOSD:
				c.UpmapPrimary[pg] = from
			}
		}
		c.OSDs[anyOSD()] = osdmap.OSDChange{PrimaryAffinity: new(crush.One / 2 * crush.Weight(rng.IntN(3)))}
		if rng.IntN(3) == 0 {
			c.Crush = in.Table.Map().Crush().Clone()
			root, _ := c.Crush.ItemNamed("default")
			c.Crush.ChooseArgs = []crush.ChooseArgs{{ID: crush.DefaultChooseArgs, Args: []crush.ChooseArg{
				{Bucket: root, Weights: [][]crush.Weight{{crush.One, 2 * crush.One, 5 * crush.One}}},
			}}}
		}
	})
	for range rng.IntN(4) {
		edit := fmt.Sprintf([]string{"osd out %d", "osd drain %d", "osd reweight %d 0.6", "crush weight osd.%d 6"}[rng.IntN(4)], anyOSD())
		in = in.beforeBackfill(edit)
	}
	if rng.IntN(3) == 0 {
		in = in.imagine(fmt.Sprint("osd down ", anyOSD()))
	}
	return in
}

func TestRandomClusters(t *testing.T) {
	t.Parallel()
	for seed := range *seeds {
		seed += firstSeed
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			in := randomCluster(seed)
			opt := Options{ForCeph: seed%2 == 0, Primaries: seed%3 == 0}
			if seed%7 == 0 {
				opt.SkipPools = []osdmap.PoolID{1}
			}
			plan := Optimize(in, opt)
			checkLegal(t, in, verify(t, in, opt, plan), plan)
			if again := Optimize(randomCluster(seed), opt); !reflect.DeepEqual(plan, again) {
				t.Error("the same input gives another plan")
			}

			reviewed := in.apply(Review(in.Table))
			if left := Review(reviewed.Table); len(left) > 0 {
				t.Errorf("a second review finds %+v", left)
			}
			hold := Hold(reviewed, Options{})
			held := reviewed.apply(hold.Moves)
			checkLegal(t, reviewed, held, hold)
			again := Hold(held, Options{})
			if len(again.Moves) > 0 || again.BackfillBefore != hold.BackfillAfter || hold.BackfillAfter > hold.BackfillBefore {
				t.Errorf("hold: backfill %d → %d; then %d and moves %+v",
					hold.BackfillBefore, hold.BackfillAfter, again.BackfillBefore, again.Moves)
			}
		})
	}
}

// checkLegal checks that the upmap items left by a plan are legal, and cross-checks the result against the count from
// CompareTables.
func checkLegal(t *testing.T, before, after Input, plan *Plan) {
	t.Helper()
	for _, m := range plan.Moves {
		items, _ := after.Table.Map().UpmapItems(m.PG)
		if err := NewChecker(after.Table).Items(m.PG, items); err != nil && m.Kind == SetItems {
			t.Errorf("pg %v, items %v: %v", m.PG, items, err)
		}
	}
	if shared := placement.CompareTables(before.Table, after.Table, nil).Shared; shared.After > shared.Before {
		t.Errorf("PGs that share a failure domain: %+v", shared)
	}
}
