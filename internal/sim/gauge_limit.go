package sim

import (
	"maps"
	"slices"

	"zeph/internal/core/sched"
	"zeph/internal/sim/measure"
	"zeph/pkg/osdmap"
	"zeph/pkg/status"
)

// limitTally counts what holds recovery back, at each poll during recovery.
type limitTally struct {
	polls  int
	held   map[string]int // polls at which some PG reported this limit
	queued int            // polls at which some PG waited for a reservation
}

func (t *limitTally) add(c *Cluster, unclean []osdmap.PGID) {
	seen, queued := map[string]bool{}, false
	for _, id := range unclean {
		primary := c.osdCore(c.mapping(id).ActingPrimary)
		if primary == nil || primary.PG(id) == nil {
			continue
		}
		s := primary.PG(id).Stat()
		seen[s.Limit] = true
		queued = queued || status.HasState(s.State, "recovery_wait") || status.HasState(s.State, "backfill_wait")
	}
	t.polls++
	if t.held == nil {
		t.held = map[string]int{}
	}
	for limit := range seen {
		if limit != "" {
			t.held[limit]++
		}
	}
	if queued {
		t.queued++
	}
}

// result returns what held recovery back for most of the time, or nil if that was the busiest resource. PGs nearly
// always queue for reservations, so that counts only if the hardware had time to spare.
func (t *limitTally) result(busiest []measure.Usage) *measure.Usage {
	const spare = 700 // utilization, in thousandths
	name, polls := "", 0
	for _, limit := range slices.Sorted(maps.Keys(t.held)) {
		if t.held[limit] > polls {
			name, polls = limit, t.held[limit]
		}
	}
	if 2*polls <= t.polls && len(busiest) > 0 && busiest[0].Busy < spare {
		name, polls = sched.MaxBackfills, t.queued
	}
	if 2*polls <= t.polls {
		return nil
	}
	return &measure.Usage{Name: name, Busy: 1000 * polls / t.polls}
}
