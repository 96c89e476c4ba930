package sim

import (
	"cmp"

	"zeph/internal/core"
	"zeph/internal/core/osd"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
)

// maxGrowth is the largest factor by which a pool's pg_num may grow (five doublings). maxResizedPGs limits the growth
// of larger pools further, so that their runs stay cheap.
const (
	maxGrowth     = 32
	maxResizedPGs = 32
)

// splitPGs raises the pg_num of a pool by a factor of up to four, not always to a power of two. Sometimes it also
// crashes an OSD right after that OSD has submitted the transaction that splits its PGs.
func splitPGs(f *fault) {
	c := f.c
	p := &c.pools[f.rand.IntN(len(c.pools))]
	had := cmp.Or(p.requestedPGs, p.PGs)
	p.requestedPGs = min(had+1+f.rand.IntN(pick(f.rand, had, had, 3*had)), p.PGs*maxGrowth, max(maxResizedPGs, 2*p.PGs))
	if p.requestedPGs <= had {
		p.requestedPGs = had
		return
	}
	f.clients.ensureLister()
	step := scenario.Step{Do: "pool", Pool: p.Name, PGs: p.requestedPGs}
	do, _ := step.Commands(new(scenario.Layout), nil)
	f.operator.command(nil, do[0].Name, do[0].Args...)
	if f.chance(30) {
		f.crashAtSplit(f.pickOSD(), p.id)
	}
}

// crashAtSplit crashes an OSD as soon as it has applied the next split of a pool, before the split is durable.
func (f *fault) crashAtSplit(o *Node, id osdmap.PoolID) {
	before, _ := f.c.state().Map().Pool(id)
	o.onEvent = func(core.Event) {
		running, _ := o.Core().(*osd.Core)
		if running == nil || running.Map() == nil {
			return
		}
		if pool, _ := running.Map().Pool(id); pool.PGNum > before.PGNum {
			o.onEvent = nil
			f.recording(func() {
				lo, hi := f.pickDowntime()
				f.kill(o, lo, hi)
			})
		}
	}
}
