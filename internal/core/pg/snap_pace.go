package pg

import "time"

// TrimPace limits how fast all PGs of an OSD together remove clones (25.6). The zero value is ready to use.
//
// A removal delays the client operations in the same commit, and a batch of removals delays them barely more than a
// single removal does. While clients are active, the OSD therefore trims one batch per second, which delays too few
// operations to affect p99 latency.
type TrimPace struct {
	// This OSD is considered busy with clients, as a primary or as a replica, until this time.
	busyUntil time.Duration
	// The replicas that this OSD sends removals to are considered busy with clients until this time.
	peerBusyUntil time.Duration
	nextTurn      time.Duration // when the budget is refilled
	budget        int           // removals left until the next refill; negative if listings overdrew it
}

const (
	busyTrimTurn, busyTrimBatch = time.Second, 50
	idleTrimTurn, idleTrimBatch = 100 * time.Millisecond, 200

	// busyFor is how long an OSD is considered busy after client activity. It is longer than the time between trim
	// batches, because a replica reports client activity only when it acknowledges a removal.
	busyFor = 2 * busyTrimTurn

	keysPerRemoval = 100 // listing this many keys costs about as much as one removal
)

// noteClient records client activity on this OSD.
func (p *TrimPace) noteClient(now time.Duration) { p.busyUntil = now + busyFor }

// hasClients reports whether this OSD has recently served a client.
func (p *TrimPace) hasClients(now time.Duration) bool { return now < p.busyUntil }

// noteBusyPeer records that a replica has recently served a client.
func (p *TrimPace) noteBusyPeer(now time.Duration) { p.peerBusyUntil = now + busyFor }

// refill replenishes the removal budget if a new period has started. Periods are aligned to the clock, like the ticks
// that spend the budget.
func (p *TrimPace) refill(now time.Duration) {
	if now < p.nextTurn {
		return
	}
	turn, batch := idleTrimTurn, idleTrimBatch
	if p.hasClients(now) || now < p.peerBusyUntil {
		turn, batch = busyTrimTurn, busyTrimBatch
	}
	p.nextTurn, p.budget = now.Truncate(turn)+turn, min(p.budget, 0)+batch
}
