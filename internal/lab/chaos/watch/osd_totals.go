package watch

import (
	"context"
	"encoding/json"
	"time"

	"zeph/internal/lab/chaos/targets"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
)

// osdTotals adds up the bytes that the OSDs have recovered. The PGs' reports to the monitors miss some of them, because
// a primary that hands over its PG after a backfill never reports its final count.
type osdTotals struct {
	copied uint64
	// Each OSD's latest reply. The entry is nil for an OSD that was running before the run and has not replied yet.
	last map[osdmap.OSDID]*osdTotal
}

// osdTotal is the part of the reply to "osd stats" that osdTotals needs. Both counters start at 0 with the process.
type osdTotal struct {
	Recovered uint64 `json:"recovered_bytes"`
	Txns      uint64 `json:"txns"`
}

func (t osdTotal) isBehind(other *osdTotal) bool {
	return t.Recovered < other.Recovered || t.Txns < other.Txns
}

// start names the OSDs whose first reply covers the time before the run. Only the first call has an effect.
func (t *osdTotals) start(running []osdmap.OSDID) {
	if t.last == nil {
		t.last = map[osdmap.OSDID]*osdTotal{}
		for _, id := range running {
			t.last[id] = nil
		}
	}
}

// update counts what an OSD has recovered since its previous reply.
func (t *osdTotals) update(id osdmap.OSDID, now osdTotal) {
	switch before, known := t.last[id]; {
	case known && before == nil:
	case !known || now.isBehind(before): // a new process
		t.copied += now.Recovered
	default:
		t.copied += now.Recovered - before.Recovered
	}
	t.last[id] = &now
}

// pollOSDs asks all OSDs that are up for their totals. It does not wait long, because a later reply makes up for a
// missing one.
func (w *Watcher) pollOSDs(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 2*statusInterval)
	defer cancel()
	targets.InParallel(w.upOSDs(ctx), func(id osdmap.OSDID) error {
		w.pollOSD(ctx, id)
		return nil
	})
}

const lastCountTimeout = 10 * time.Second

// CountMoved asks an OSD how many bytes it has copied, unless it is down. Call it before ending the OSD's process,
// which takes its count with it. No later reply can make up for this one, so it waits up to lastCountTimeout.
func (w *Watcher) CountMoved(ctx context.Context, osd string) {
	ctx, cancel := context.WithTimeout(ctx, lastCountTimeout)
	defer cancel()
	for _, id := range w.upOSDs(ctx) {
		if id.String() == osd {
			w.pollOSD(ctx, id)
		}
	}
}

// upOSDs returns the OSDs that are up. Those of the first call count as running since before the run.
func (w *Watcher) upOSDs(ctx context.Context) (up []osdmap.OSDID) {
	m, err := w.client.Map(ctx, client.MapOptions{})
	if err != nil {
		return nil
	}
	for id := range m.OSDs() {
		if m.IsUp(id) {
			up = append(up, id)
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.totals.start(up)
	return up
}

// pollOSD asks an OSD for its total.
func (w *Watcher) pollOSD(ctx context.Context, id osdmap.OSDID) {
	w.mu.Lock()
	before := w.totals.last[id]
	w.mu.Unlock()
	var total osdTotal
	if answer, err := w.client.OSDCommand(ctx, id, "osd stats", nil); err != nil || json.Unmarshal(answer.JSON, &total) != nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	// A reply that a concurrent poll has overtaken would look like the reply of a new process.
	if last := w.totals.last[id]; last == before || !total.isBehind(last) {
		w.totals.update(id, total)
	}
}
