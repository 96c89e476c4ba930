package sim

import (
	"cmp"
	"strings"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/osd"
	"zeph/pkg/osdmap"
	"zeph/pkg/scenario"
)

// maxGrowth is the largest factor by which a pool's pg_num may grow (five doublings). maxResizedPGs limits the growth
// of larger pools further, so that their runs stay cheap.
const (
	maxGrowth     = 32
	maxResizedPGs = 32
)

// resize raises the pg_num of a pool by a factor of up to four, not always to a power of two. Sometimes it also crashes
// an OSD right after that OSD has submitted the transaction that splits its PGs.
func (st *striker) resize() {
	c := st.c
	p := &c.pools[st.rand.IntN(len(c.pools))]
	had := cmp.Or(p.requestedPGs, p.PGs)
	p.requestedPGs = min(had+1+st.rand.IntN(pick(st.rand, had, had, 3*had)), p.PGs*maxGrowth, max(maxResizedPGs, 2*p.PGs))
	if p.requestedPGs <= had {
		p.requestedPGs = had
		return
	}
	c.startLister()
	step := scenario.Step{Do: "pool", Pool: p.Name, PGs: p.requestedPGs}
	do, _ := step.Commands(new(scenario.Layout), nil)
	c.operator.command(nil, do[0].Name, do[0].Args...)
	if st.chance(30) {
		st.crashAtSplit(st.drawOSD(), p.id)
	}
}

// crashAtSplit crashes an OSD as soon as it has applied the next split of a pool, before the split is durable.
func (st *striker) crashAtSplit(o *Node, id osdmap.PoolID) {
	before, _ := st.c.state().Map().Pool(id)
	o.onEvent = func(core.Event) {
		running, _ := o.Core().(*osd.Core)
		if running == nil || running.Map() == nil {
			return
		}
		if pool, _ := running.Map().Pool(id); pool.PGNum > before.PGNum {
			o.onEvent = nil
			st.recording(func() {
				lo, hi := st.drawDowntime()
				st.kill(o, lo, hi)
			})
		}
	}
}

// awaitTargets checks that every pool reaches its target pg_num and pgp_num after the fault phase (I7).
func (c *Cluster) awaitTargets() {
	if len(c.resizingPools()) == 0 {
		return
	}
	isDone := func() bool { return len(c.resizingPools()) == 0 && c.allClean() }
	if !c.runUntil(time.Duration(c.cfg.Heal)*time.Second, isDone) {
		c.violation("the target is not reached (I7)", strings.Join(append(c.resizingPools(), c.uncleanPGs()), "; "))
	}
}
