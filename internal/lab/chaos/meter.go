package chaos

import (
	"context"
	"slices"
	"sync"
	"time"

	"zeph/internal/lab"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/scenario"
	"zeph/internal/sim/workload"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// The pause between two polls of the PGs' states grows with their number, so that polling does not become a load itself.
const (
	pollPause      = 40 * time.Millisecond
	pollPausePerPG = 500 * time.Microsecond
)

// meter feeds the requests of a load and the states of the PGs to a recorder. It is safe for concurrent use.
//
// The states come from the monitors, so the times of recovery are accurate only to a few tenths of a second.
type meter struct {
	now func() time.Duration

	mu       sync.Mutex
	recorder measure.Recorder
	end      time.Duration // of the measured period; 0 while it lasts
	progress time.Duration // when recovery last copied something
	lost     error         // of the first request whose object had disappeared
}

// op records a request that has just ended, for the workload with the index part. After stop, it records the request as
// unfinished instead, and reports whether the request was due before the end.
func (m *meter) op(part int, req workload.Request, outcome measure.Outcome) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	write := req.Op.Writes()
	switch {
	case m.end == 0:
		m.recorder.WorkloadOp(part, write, req.Due, m.now(), outcome)
	case req.Due < m.end:
		m.recorder.WorkloadOp(part, write, req.Due, m.end, measure.Unfinished)
	default:
		return false
	}
	return true
}

func (m *meter) lose(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.lost == nil {
		m.lost = err
	}
}

// stop ends the measured period.
func (m *meter) stop() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.end = m.now()
}

// isRecovering reports whether a recovery is in progress, and has copied something within the given time.
func (m *meter) isRecovering(within time.Duration) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.recorder.Recovering() && m.now() < m.progress+within
}

// follow records the state of the PGs until ctx is done. It pauses for at least minPause between polls.
func (m *meter) follow(ctx context.Context, c *client.Client, minPause time.Duration) {
	pgs := make(map[string]*pgMeter)
	for pause := time.Duration(0); lab.Sleep(ctx, pause) == nil; {
		list, err := targets.Query[status.PGList](ctx, c, "pg ls", nil)
		pause = max(minPause, pollPause+time.Duration(len(pgs))*pollPausePerPG)
		if err != nil || !list.Known {
			continue
		}
		state, copying, copied := measure.State{Clean: true}, false, uint64(0)
		for i := range list.PGs {
			pg := &list.PGs[i]
			has := func(word string) bool { return scenario.HasWord(pg.State, word) }
			if pgs[pg.PG] == nil {
				pgs[pg.PG] = &pgMeter{holders: pg.Up, bytes: pg.TransferBytes(), counters: map[osdmap.OSDID]uint64{pg.Primary: pg.Recovered}}
			}
			p, clean := pgs[pg.PG], has("clean") && pg.Epoch >= pg.Interval
			if has("active") || has("peered") { // while a PG peers, its state does not tell
				p.degraded = has("degraded") || has("undersized")
			}
			if p.degraded {
				state.Degraded++
			}
			if !status.Serves(pg.State) {
				state.Unavailable++
			}
			state.Clean = state.Clean && clean
			copying, copied = copying || has("recovering") || has("backfilling"), copied+p.update(pg, clean)
		}
		m.look(state, copying, copied)
	}
}

// look records a poll. OSDs report that they are copying at once, but how much only every second.
func (m *meter) look(state measure.State, copying bool, copied uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.end != 0 {
		return
	}
	now := m.now()
	if copied > 0 || (copying && !m.recorder.Recovering()) {
		m.progress = now
		m.recorder.Recovered(now, copied)
	}
	m.recorder.Look(now, state)
}

// pgMeter follows one PG.
type pgMeter struct {
	degraded bool
	holders  []osdmap.OSDID          // when the PG was last clean
	bytes    uint64                  // the size of a replica or shard then
	counted  uint64                  // bytes copied since then
	counters map[osdmap.OSDID]uint64 // each primary's latest count of recovered bytes
}

// update returns how many bytes have been copied since the last call. A primary that hands over its PG never reports
// its last count, so once the PG is clean, each new member counts as a whole replica or shard at least. The new
// primary may not have reported the PG's size yet, so the earlier size counts too.
func (p *pgMeter) update(pg *status.PG, clean bool) uint64 {
	copied := pg.Recovered
	if before := p.counters[pg.Primary]; before <= copied { // otherwise the primary has restarted
		copied -= before
	}
	p.counters[pg.Primary], p.counted = pg.Recovered, p.counted+copied
	if clean {
		joined := slices.DeleteFunc(slices.Clone(pg.Up), func(id osdmap.OSDID) bool { return slices.Contains(p.holders, id) })
		least := uint64(len(joined)) * max(pg.TransferBytes(), p.bytes)
		copied += max(least, p.counted) - p.counted
		p.holders, p.bytes, p.counted = pg.Up, pg.TransferBytes(), 0
	}
	return copied
}
