package softstate_test

import (
	"slices"
	"testing"

	"zeph/internal/core/mon/softstate"
	"zeph/internal/core/mon/softstate/softtest"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// growing returns a cluster whose pool has the given number of PGs, each with the given number of 1 MiB objects, and a
// pg_num target.
func growing(pgs, target uint32, objects uint64) *softtest.Cluster {
	c := softtest.New()
	c.Edit(func(ch *osdmap.Change) {
		ch.Require = osdmap.FeatureSplit
		for pg := range c.Map.AllUpmaps() {
			ch.Upmap[pg] = nil
		}
	})
	c.EditPool(func(p *osdmap.Pool) { p.PGNum, p.PGPNum, p.PGNumTarget, p.PGPNumTarget = pgs, pgs, target, target })
	fill(c, objects)
	return c
}

// fill makes all PGs report that they are clean and hold the given number of 1 MiB objects.
func fill(c *softtest.Cluster, objects uint64) {
	pool, _ := c.Map.Pool(1)
	c.PGs = nil
	for seed := range pool.PGNum {
		pg := wire.PG{Pool: 1, Seed: seed}
		c.PGs = append(c.PGs, wire.PGStat{PG: pg, State: "active+clean", Objects: objects, Bytes: objects * softtest.MiB})
	}
}

// takeStep applies the pool's next resize step, and returns the step and the number of replicas that it moves.
func takeStep(t *testing.T, c *softtest.Cluster) (step softstate.Step, moved int) {
	t.Helper()
	pool, _ := c.Map.Pool(1)
	v := c.View()
	before := v.Mappings.Table.Pool(1)
	if step = v.NextStep(&pool); step.Waits != "" {
		t.Fatalf("pg_num %d, pgp_num %d: waits %s", pool.PGNum, pool.PGPNum, step.Waits)
	}
	c.EditPool(func(p *osdmap.Pool) { p.PGNum, p.PGPNum = step.PGNum, step.PGPNum })
	for seed, now := range v.Mappings.Table.Pool(1) {
		for _, id := range now.Up {
			if !slices.Contains(before[pool.PGOf(uint32(seed)).Seed].Up, id) {
				moved++
			}
		}
	}
	return step, moved
}

func resizing(c *softtest.Cluster) bool { p, _ := c.Map.Pool(1); return p.Resizing() }

func TestStepsStayWithinBudget(t *testing.T) {
	t.Parallel()
	c := growing(32, 128, 10)
	var splits []uint32
	moves := 0
	for resizing(c) {
		step, moved := takeStep(t, c)
		switch budget := 128 * 3 * 5 / 100; {
		case step.PGPNum == 32 && moved == 0:
			splits = append(splits, step.PGNum)
		case step.PGNum != 128 || moved > budget || moved < budget-2 && step.PGPNum < 128:
			t.Fatalf("step %+v moves %d replicas, and the budget is %d", step, moved, budget)
		default:
			moves++
		}
		fill(c, 10)
	}
	if !slices.Equal(splits, []uint32{64, 128}) || moves < 3 {
		t.Errorf("split to %v, then moved in %d steps", splits, moves)
	}
}

func TestEmptyPoolMovesInOneStep(t *testing.T) {
	t.Parallel()
	c := growing(4, 8, 0)
	takeStep(t, c)
	fill(c, 0)
	if step, _ := takeStep(t, c); step.PGPNum != 8 {
		t.Errorf("step %+v", step)
	}
}

func TestSplitLimitsObjectsPerOSD(t *testing.T) {
	t.Parallel()
	for objects, want := range map[uint64]uint32{1_000: 16, 9_000: 10, 500_000: 9} {
		if step, _ := takeStep(t, growing(8, 16, objects)); step.PGNum != want {
			t.Errorf("PGs with %d objects: split to %d, want %d", objects, step.PGNum, want)
		}
	}
}

// At the target pg_num, the average number of PGs per OSD equals mon_max_pg_per_osd, so any imbalance pushes some OSDs
// over that limit. The resize must still finish, by rebalancing PGs between splits.
func TestFullOSDsSpreadTheirPGsBeforeMoreSplit(t *testing.T) {
	t.Parallel()
	c := growing(2, 64, 0)
	c.Settings.MaxPGsPerOSD = 48
	interleaved := false
	for steps := 0; resizing(c); steps++ {
		if steps > 64 {
			t.Fatal("the target is not reached")
		}
		step, _ := takeStep(t, c)
		interleaved = interleaved || step.PGPNum > 2 && step.PGNum < 64
		fill(c, 0)
	}
	if !interleaved {
		t.Error("all PGs split before any moved")
	}
}

func TestLateReportOfParentIsIgnored(t *testing.T) {
	t.Parallel()
	c := growing(2, 4, 11)
	late := *c.Beacons[0]
	late.PGs = []wire.PGStat{c.View().PGs[osdmap.PGID{Pool: 1}].PGStat}
	takeStep(t, c)
	c.PGs = nil
	c.State.Beacon(c.Map, c, c.Now.Mono, &late, false)
	pool, _ := c.Map.Pool(1)
	if use := c.View().PoolUse(&pool); use.Objects != 22 || use.Bytes != 22*softtest.MiB || !use.Known {
		t.Errorf("after the split the pool has %+v", use)
	}
}
