package watch

import (
	"context"
	"encoding/json"

	"zeph/pkg/chaos/targets"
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
	case !known || now.Recovered < before.Recovered || now.Txns < before.Txns: // a new process
		t.copied += now.Recovered
	default:
		t.copied += now.Recovered - before.Recovered
	}
	t.last[id] = &now
}

// pollOSDs asks the OSDs that are up for their totals. It does not wait long, because a later reply makes up for a
// missing one.
func (w *Watcher) pollOSDs(ctx context.Context) {
	m := w.NewestMap()
	if m == nil {
		return
	}
	var up []osdmap.OSDID
	for id := range m.OSDs() {
		if m.IsUp(id) {
			up = append(up, id)
		}
	}
	w.mu.Lock()
	w.totals.start(up)
	w.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, 2*statusInterval)
	defer cancel()
	targets.InParallel(up, func(id osdmap.OSDID) error {
		var total osdTotal
		if answer, err := w.client.OSDCommand(ctx, id, "osd stats", nil); err == nil && json.Unmarshal(answer.JSON, &total) == nil {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.totals.update(id, total)
		}
		return nil
	})
}
