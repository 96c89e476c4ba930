package pg

import (
	"cmp"
	"time"

	"zeph/internal/sched"
	"zeph/pkg/osdmap"
)

// pace decides when a PG's recovery and backfill start transfers, and how many (10.4).
type pace struct {
	turns

	own  sched.Budget // used without a scheduler; see Settings.IdleDepth
	ops  uint64       // client operation count at the last refill
	busy bool         // clients were active at the last refill

	size uint64 // of the last object, plus 1; 0 before the first
	slow bool   // the last transfer took so long that a longer queue would cause resends
	// How many objects to copy at once at full speed. It grows with each small object, and is 0 after a large one.
	window int

	// While there are clients, depth further limits the transfers, so that requests do not queue behind many of them.
	depth    int
	adjusted time.Duration // when depth was last adjusted
	fastest  time.Duration // the shortest time that a transfer of about the current size has taken

	spread int // how many objects backfill has recently compared for each one that it had to copy

	limit     string // what last kept a transfer from starting
	limitedAt time.Duration
}

// idleFactor is how much faster recovery runs while clients are idle, if it is limited then.
const idleFactor = 8

// idleBytes is roughly how much data a PG has in flight while it recovers small objects at full speed.
const idleBytes = 8 << 20

// windowStep is how much each small object adds to the window, which therefore opens within two round trips.
const windowStep = 16

// budget returns the budget that the PG draws on.
func (p *pace) budget() *sched.Budget {
	if p.settings.isScheduled() {
		return &p.cfg.Sched.Budget
	}
	return &p.own
}

// refill adds the budget that has accrued since the last refill.
func (p *pace) refill() {
	s, ops := &p.settings, p.counts.readOps+p.counts.writeOps
	if !p.budget().IsDue(p.now.Mono) {
		return
	}
	// The scheduler's budget is shared, so its rates must not depend on the PG.
	p.busy = ops != p.ops || s.Busy
	if s.isScheduled() {
		p.busy = p.cfg.Sched.Turn() > 0
	}
	r := sched.Rates{Bytes: int64(s.RecoveryBytes), Pushes: int64(s.RecoveryRate)}
	switch {
	case p.busy:
	case s.LimitIdle || !s.isScheduled():
		r.Bytes, r.Pushes = r.Bytes*idleFactor, r.Pushes*idleFactor
	default:
		r = sched.Rates{}
	}
	p.ops = ops
	p.budget().Refill(p.now.Mono, r)
}

// mayStart reports whether recovery may copy the next object or start the next batch.
func (p *pace) mayStart() bool {
	p.refill()
	if limit := p.budget().Exhausted(); limit != "" {
		p.limit, p.limitedAt = limit, p.now.Mono
		return false
	}
	if p.take() {
		return true
	}
	if p.clientTurn() >= sched.Round/4 && !p.isLimited() {
		p.limit, p.limitedAt = sched.Clients, p.now.Mono
	}
	return false
}

// isLimited reports whether an operator's limit has recently held recovery back.
func (p *pace) isLimited() bool { return p.limitedBy() != "" && p.limit != sched.Clients }

// limitedBy returns what has recently held recovery back, or "" if nothing has.
func (p *pace) limitedBy() string {
	if p.now.Mono > p.limitedAt+2*sched.Round {
		return ""
	}
	return p.limit
}

// transfersAtOnce returns how many objects recovery may currently transfer concurrently.
func (p *pace) transfersAtOnce() int {
	if !p.settings.isScheduled() {
		if p.busy && p.window == 0 {
			return 1
		}
		return p.settings.RecoveryOps
	}
	// Ramp up gradually, because the size of the next objects is unknown.
	n := max(p.idleTransfers(), min(p.window, p.settings.IdleDepth))
	if turn := p.clientTurn(); turn > 0 {
		n = max(min(n, p.depth), p.leastDepth(turn))
	}
	return p.withinRates(n)
}

// leastDepth returns how many transfers run at once however long they take. Beside saturating clients there are more,
// because they queue behind the clients' requests and have only a short part of the round.
func (p *pace) leastDepth(turn time.Duration) int {
	const mostObjects, mostBytes = 32, 16 << 20
	switch {
	case isContended(turn) && p.size > 0:
		return max(p.settings.RecoveryOps, int(min(mostObjects, mostBytes/p.size)))
	case p.window == 0:
		return 2
	}
	return p.settings.RecoveryOps
}

// withinRates reduces a number of objects to what the operator's limits allow in one tick, so that they come evenly.
func (p *pace) withinRates(n int) int {
	const ticksPerSecond = 10
	r := p.budget().Rates()
	if r.Pushes > 0 {
		n = int(min(int64(n), r.Pushes/ticksPerSecond))
	}
	if r.Bytes > 0 {
		n = int(min(uint64(n), uint64(r.Bytes)/ticksPerSecond/cmp.Or(p.size, batchBytes)))
	}
	return max(n, 1)
}

// idleTransfers returns how many objects of any size are transferred at once at full speed. A fast disk gets twice the
// usual number, so that it has work while acknowledgements and new requests are in flight. Until its first
// transfer, a PG assumes that the objects are large.
func (p *pace) idleTransfers() int {
	s := &p.settings
	part := s.PushBytes
	if p.size > 0 {
		part = int(min(p.size-1, uint64(part)))
	}
	exceedsBudget := s.TransferBytes > 0 && 2*s.RecoveryOps*part > s.TransferBytes
	if p.slow || exceedsBudget {
		return s.RecoveryOps
	}
	return 2 * s.RecoveryOps
}

// waitsForGroup reports whether recovery should let more transfers finish before it starts new ones. At full speed,
// transfers start in groups, to amortize the system calls and the search for the next objects to recover.
func (p *pace) waitsForGroup(active int) bool {
	atOnce := p.transfersAtOnce()
	return atOnce > p.idleTransfers() && active > atOnce*3/4
}

// batchBytes is the size limit of a backfill batch without a scheduler.
const batchBytes = 4 << 20

// batchLimits bounds a backfill batch.
type batchLimits struct {
	objects   int
	bytes     uint64 // an object larger than this forms a batch of its own
	transfers int    // objects in flight
	partBytes int    // the most data in one push; 0 means Settings.PushBytes
}

// batchLimits returns the current limits. While there are clients, a batch takes only a few round trips, because it
// blocks writes to its objects and cannot pause.
func (p *pace) batchLimits() batchLimits {
	if !p.settings.isScheduled() {
		return batchLimits{objects: p.settings.Batch, bytes: batchBytes, transfers: 2 * p.settings.RecoveryOps}
	}
	l := batchLimits{objects: idleFactor * p.settings.Batch, bytes: 4 * batchBytes, transfers: 2 * p.settings.IdleDepth}
	turn, most := p.clientTurn(), l.objects
	if turn > 0 {
		l.transfers = p.transfersAtOnce()
		l.objects = min(l.objects, p.batchBeside(turn, l.transfers))
	}
	if isContended(turn) {
		most = p.settings.Batch
	}
	// These limits are for copying. Objects that the target already has cost almost nothing.
	copies := p.withinRates(l.objects)
	l.objects = max(copies, min(most, copies*p.spread))
	return l
}

// batchLimitsFor returns the limits for a target. Under a light load, a batch is one short round of pushes, or one large
// object in small parts.
func (p *pace) batchLimitsFor(target osdmap.OSDID) batchLimits {
	l := p.batchLimits()
	bytes, isQuick := p.cfg.Sched.LightBatch(target)
	if !isQuick || !p.host.favorsLatency(p.clientTurn()) {
		return l
	}
	most, spread := idleFactor*p.settings.Batch, max(1, p.spread)
	l.transfers = p.withinRates(int(min(bytes/sched.ObjectCost, uint64(most))))
	l.objects, l.bytes = min(most, l.transfers*spread), min(l.bytes, bytes*uint64(spread))
	l.partBytes = int(min(bytes, uint64(p.settings.PushBytes)))
	return l
}

// compared records how many objects of a backfill batch differed. The spread grows gradually, because a few objects
// say little about the next ones.
func (p *pace) compared(objects, different int) {
	seen := idleFactor * p.settings.Batch
	if different > 0 {
		seen = objects / different
	}
	p.spread = max(1, min(2*p.spread, seen))
}

// batchBeside returns how many objects a batch may have beside clients with the given turn. Beside saturating clients,
// it is sized to end with the round. That matters most to writers, because they soon all wait for one of its objects.
func (p *pace) batchBeside(turn time.Duration, transfers int) int {
	const roundTrips = 4
	s := p.cfg.Sched
	switch {
	case !isContended(turn):
		return roundTrips * transfers
	case s.PerObject == 0:
		return transfers
	}
	fit := int((sched.Round - s.Phase(p.now.Mono) + p.overrun(turn)) / s.PerObject)
	if p.hasWriters() {
		return min(transfers, max(p.settings.RecoveryOps, fit))
	}
	return max(transfers, fit)
}

// batchDone records the end of a backfill batch.
func (p *pace) batchDone(objects int, startedAt time.Duration) {
	p.done(startedAt)
	if objects >= p.settings.RecoveryOps {
		p.cfg.Sched.PerObject = max(p.took/time.Duration(objects), time.Microsecond)
	}
}

// transferred records that an object of n bytes has been copied in the background. One that a client has waited for
// says little about the objects that come next.
func (p *pace) transferred(n uint64, startedAt time.Duration) {
	took := max(p.now.Mono-startedAt, 1)
	if p.fastest == 0 || took < p.fastest || n/4 > p.size {
		p.fastest = took
	}
	if startedAt >= p.adjusted && p.settings.isScheduled() { // once in each round trip
		const growth = 8
		now := time.Duration(p.transfersAtOnce())
		p.depth, p.adjusted = int(min(now*growth, now*p.cfg.Sched.Profile.Tolerates(p.fastest)/took)), p.now.Mono
	}
	p.size, p.slow = n+1, took > p.settings.Repeat
	p.window = min(p.window+windowStep, int(idleBytes/p.size))
	if n >= sched.Large {
		p.window = 0
	} else if p.slow {
		p.window = min(p.window, p.settings.RecoveryOps)
	}
}

// pulledForClient records that a client has waited for an object of n bytes.
func (p *pace) pulledForClient(n uint64, startedAt time.Duration) {
	p.cfg.Sched.Excuse(startedAt, p.now.Mono)
	if n < bundledBytes {
		p.cfg.Sched.Hurry(startedAt, p.now.Mono)
	}
}

// spend charges one push of n bytes to the budget. The scheduler's budget is not charged for what clients wait for,
// because their debt would stop all of the OSD's PGs, even one that is down to its last copy.
func (p *pace) spend(n int, forClient bool) {
	if !forClient || !p.settings.isScheduled() {
		p.budget().Spend(n)
	}
}
