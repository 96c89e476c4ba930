package watch

import (
	"context"
	"encoding/json"
	"strings"
	"sync"
	"time"

	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/scenario"
	"zeph/pkg/client"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// askPrimaries asks the primary of each PG for its state, which is "unknown" if there is no reply in time.
func (w *Watcher) askPrimaries(ctx context.Context, ids []osdmap.PGID, timeout time.Duration) map[string]string {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var mu sync.Mutex
	states := map[string]string{}
	targets.InParallel(ids, func(id osdmap.PGID) error {
		state := "unknown"
		var q status.Query
		if answer, err := w.client.PGCommand(ctx, id, "pg query", nil); err == nil && json.Unmarshal(answer.JSON, &q) == nil {
			state = q.State
		}
		mu.Lock()
		defer mu.Unlock()
		states[id.String()] = state
		return nil
	})
	return states
}

// confirmTimeout is short, because a primary that is slow to reply must not delay the sample.
const confirmTimeout = 50 * time.Millisecond

// confirmPeering corrects the PGs that the monitors list as peering although they serve again. An OSD reports at most
// four times a second, so a peering of a few milliseconds would otherwise count as an outage of 250 ms. epoch is the
// monitors' epoch, and keeps the primary of an earlier interval from being asked.
func (w *Watcher) confirmPeering(ctx context.Context, pgs map[string]string, epoch osdmap.Epoch) {
	ids := peeringPGs(pgs)
	if len(ids) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	if _, err := w.client.Map(ctx, client.MapOptions{AtLeast: epoch}); err == nil {
		markActive(pgs, w.askPrimaries(ctx, ids, confirmTimeout))
	}
}

func peeringPGs(pgs map[string]string) (ids []osdmap.PGID) {
	for name, state := range pgs {
		isPeering := scenario.HasWord(state, "peering") || scenario.HasWord(state, "activating")
		if id, err := osdmap.ParsePGID(name); err == nil && isPeering {
			ids = append(ids, id)
		}
	}
	return ids
}

// markActive adopts from the primaries only the word "active", and those that keep an active PG from serving. Whether a
// PG is clean is left to the monitors, because they judge the commands of later steps by it.
func markActive(pgs, atPrimaries map[string]string) {
	for name, state := range atPrimaries {
		if !scenario.HasWord(state, "active") {
			continue
		}
		pgs[name] = "active"
		for word := range strings.SplitSeq(state, "+") {
			if !status.Serves("active+" + word) {
				pgs[name] += "+" + word
			}
		}
	}
}
