package sim

import (
	"slices"
	"time"

	"zeph/internal/sim/history"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// Phase holds the measurements for one interval of a multi-zone run. Each step that injects or clears a fault starts a
// new phase. The first phase precedes all such steps, and the last one ends when fault injection stops.
type Phase struct {
	Step  string        `json:"step"` // the step that started it, or "start"
	At    time.Duration `json:"at"`   // time since Report.Began
	For   time.Duration `json:"for"`
	Pools []PoolPhase   `json:"pools"`
}

// PoolPhase holds one pool's measurements during a Phase. Stalls are measured every 50 ms.
type PoolPhase struct {
	Pool string `json:"pool"`
	// Writes counts the workload's successful writes that started and ended within the phase. Median and P99 are
	// their latencies, as clients saw them.
	Writes int           `json:"writes"`
	Median time.Duration `json:"median"`
	P99    time.Duration `json:"p99"`
	// Stalled is the total time during which at least one of the pool's PGs could not complete a write.
	Stalled time.Duration `json:"stalled"`
	// Resumed is the time from the start of the phase to the end of its last stall. It is 0 if there was no stall, and
	// -1 if the stall outlasted the phase.
	Resumed time.Duration `json:"resumed"`
	// Recovery counts the bytes of objects and shards that OSDs sent each other for recovery and backfill.
	// RecoveryAcross is the part that crossed from one zone to another.
	Recovery       uint64 `json:"recovery_bytes"`
	RecoveryAcross uint64 `json:"recovery_bytes_between_zones"`

	latencies []time.Duration
}

// phaseMeter measures the phases of a run without affecting it. The methods of a nil meter do nothing.
type phaseMeter struct {
	c      *Cluster
	phases []Phase
}

// startPhases starts measuring, if the run has zones.
func (r *Running) startPhases() {
	if r.c.cfg.Zones == 0 {
		return
	}
	r.meter = &phaseMeter{c: r.c}
	r.meter.next("start")
	r.c.w.onArrival = r.meter.countRecovery
}

// isRunning reports whether the meter is non-nil and fault injection has not ended yet.
func (pm *phaseMeter) isRunning() bool {
	return pm != nil && !pm.c.faultsEnded
}

func (pm *phaseMeter) current() *Phase { return &pm.phases[len(pm.phases)-1] }

// elapsed returns the time since the current phase started.
func (pm *phaseMeter) elapsed() time.Duration { return pm.c.w.now - pm.c.began - pm.current().At }

// next starts a new phase. Steps that happen at the same time share a phase.
func (pm *phaseMeter) next(step string) {
	if !pm.isRunning() {
		return
	}
	if len(pm.phases) > 0 {
		if pm.current().For = pm.elapsed(); pm.current().For == 0 {
			pm.current().Step += "; " + step
			return
		}
	}
	p := Phase{Step: step, At: pm.c.w.now - pm.c.began}
	for i := range pm.c.pools {
		p.Pools = append(p.Pools, PoolPhase{Pool: pm.c.pools[i].Name})
	}
	pm.phases = append(pm.phases, p)
}

// pool returns a pool's measurements in the current phase, or nil if the workload does not use the pool.
func (pm *phaseMeter) pool(id osdmap.PoolID) *PoolPhase {
	if i := slices.IndexFunc(pm.c.pools, func(p createdPool) bool { return p.id == id }); i >= 0 {
		return &pm.current().Pools[i]
	}
	return nil
}

// countWrite records the latency of an operation that has just ended, if it is a successful write.
func (pm *phaseMeter) countWrite(pool osdmap.PoolID, op *history.Operation) {
	if pm.isRunning() && op.Kind != history.Read && op.Outcome == history.Done && op.End-op.Begin <= pm.elapsed() {
		p := pm.pool(pool)
		p.latencies = append(p.latencies, op.End-op.Begin)
	}
}

// recoveryPool returns the pool of a message that carries recovery data: either a push, or a shard that a primary has
// requested in order to reconstruct another shard.
func recoveryPool(class wire.Class, m *message) (osdmap.PoolID, bool) {
	switch body := m.body.(type) {
	case *wire.PGPush:
		return body.PG.Pool, class == wire.Bulk
	case *wire.PGBundle:
		return body.PG.Pool, class == wire.Bulk
	case *wire.SubReadReply:
		return m.call.subject.pg.Pool, class == wire.Bulk
	}
	return 0, false
}

// countRecovery counts a delivered message if it carries recovery data.
func (pm *phaseMeter) countRecovery(from, to *Node, class wire.Class, m *message) {
	id, ok := recoveryPool(class, m)
	if !ok || !pm.isRunning() {
		return
	}
	if p := pm.pool(id); p != nil {
		size := uint64(m.size())
		p.Recovery += size
		if areApart(from, to) {
			p.RecoveryAcross += size
		}
	}
}

// poll records which pools are stalled. The checkers call it at every poll.
func (pm *phaseMeter) poll() {
	if !pm.isRunning() {
		return
	}
	c, ids := pm.c, pm.c.allPGs()
	pm.current().For = pm.elapsed()
	for i := range c.pools {
		p := &pm.current().Pools[i]
		if slices.ContainsFunc(ids, func(id osdmap.PGID) bool { return id.Pool == c.pools[i].id && !c.canWrite(id) }) {
			p.Stalled += min(pollInterval, pm.elapsed())
			p.Resumed = -1
		} else if p.Resumed < 0 {
			p.Resumed = pm.elapsed()
		}
	}
}

// finish returns the phases, with their latency percentiles.
func (pm *phaseMeter) finish() []Phase {
	if pm == nil {
		return nil
	}
	for _, phase := range pm.phases {
		for i := range phase.Pools {
			p := &phase.Pools[i]
			if p.Writes = len(p.latencies); p.Writes > 0 {
				slices.Sort(p.latencies)
				p.Median, p.P99 = p.latencies[p.Writes/2], p.latencies[p.Writes*99/100]
			}
		}
	}
	return pm.phases
}
