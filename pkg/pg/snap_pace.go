package pg

import "time"

// TrimPace limits how fast all PGs of an OSD together remove clones (25.6). The zero value is ready to use.
//
// A removal delays the client operations that share its commit, and a batch of removals delays them little more than a
// single one does. While clients are active, the OSD therefore trims in one batch per second, which delays too few
// operations to move their 99th percentile.
type TrimPace struct {
	busyUntil     time.Duration // until when this OSD counts as serving clients, as a primary or as a replica
	peerBusyUntil time.Duration // the same for the replicas that this OSD sends removals to
	nextTurn      time.Duration // when the budget is refilled
	budget        int           // removals left in this turn; negative if listings have overdrawn it
}

const (
	busyTrimTurn, busyTrimBatch = time.Second, 50
	idleTrimTurn, idleTrimBatch = 100 * time.Millisecond, 200

	// busyFor is how long a sign of client activity lasts. It exceeds a turn, because a replica reports its clients only
	// when it acknowledges a removal.
	busyFor = 2 * busyTrimTurn

	keysPerRemoval = 100 // listing this many keys costs about as much as one removal
)

// noteClient records that this OSD is working for a client.
func (p *TrimPace) noteClient(now time.Duration) { p.busyUntil = now + busyFor }

// hasClients reports whether this OSD has recently worked for a client.
func (p *TrimPace) hasClients(now time.Duration) bool { return now < p.busyUntil }

// noteBusyPeer records that a replica has recently worked for a client.
func (p *TrimPace) noteBusyPeer(now time.Duration) { p.peerBusyUntil = now + busyFor }

// refill starts the next turn if it is due. Turns are aligned to the clock, like the ticks that use them.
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
