package pg

import (
	"cmp"
	"math"
	"time"

	"zeph/internal/core/sched"
	"zeph/pkg/osdmap"
)

// scheduledPace is the pace that daemons use. It adapts to the clients and to the hardware, and shares the OSD's
// scheduler and budget with the other PGs.
type scheduledPace struct {
	turns

	size uint64 // of the last object, plus 1; 0 before the first
	slow bool   // the last transfer took so long that a longer queue would cause resends
	// How many objects to copy at once at full speed. It grows with each small object, and is 0 after a large one.
	window int

	// While there are clients, depth further limits the transfers, so that requests do not queue behind many of them.
	depth    int
	adjusted time.Duration // when depth was last adjusted
	fastest  time.Duration // the shortest time that a transfer of about the current size has taken

	spread int // how many objects backfill has recently compared for each one that it had to copy

	limit lastLimit
}

// idleBytes is roughly how much data a PG has in flight while it recovers small objects at full speed.
const idleBytes = 8 << 20

// windowStep is how much each small object adds to the window, which therefore opens within two round trips.
const windowStep = 16

func (p *scheduledPace) refill() {
	r := p.settings.recoveryRates(1)
	switch {
	case p.cfg.Sched.Turn() > 0: // the budget is shared, so its rates must not depend on the PG's members
	case p.settings.LimitIdle:
		r = p.settings.recoveryRates(idleFactor)
	default:
		r = sched.Rates{}
	}
	p.cfg.Sched.Budget.Refill(p.now.Mono, r)
}

func (p *scheduledPace) mayStart() bool {
	p.refill()
	if limit := p.cfg.Sched.Budget.Exhausted(); limit != "" {
		p.limit = lastLimit{limit, p.now.Mono}
		return false
	}
	l := p.load()
	if p.take(l) {
		return true
	}
	if l.isWorthReporting() && !p.isLimited() {
		p.limit = lastLimit{sched.Clients, p.now.Mono}
	}
	return false
}

// isLimited reports whether an operator's limit has recently held recovery back.
func (p *scheduledPace) isLimited() bool {
	return p.limitedBy() != "" && p.limitedBy() != sched.Clients
}

func (p *scheduledPace) limitedBy() string { return p.limit.ifRecent(p.now.Mono) }

func (p *scheduledPace) transfersAtOnce() int { return p.transfersUnder(p.load()) }

// transfersUnder returns how many objects may be transferred concurrently under a load.
func (p *scheduledPace) transfersUnder(l load) int {
	// Ramp up gradually, because the size of the next objects is unknown.
	n := max(p.idleTransfers(), min(p.window, p.settings.IdleDepth))
	if l.level != loadIdle {
		n = max(min(n, p.depth), p.leastDepth(l))
	}
	return max(1, min(n, p.objectsPerTick()))
}

// leastDepth returns how many transfers run at once however long they take. Beside saturating clients there are more,
// because they queue behind the clients' requests and have only a short part of the round.
func (p *scheduledPace) leastDepth(l load) int {
	const mostObjects, mostBytes = 32, 16 << 20
	switch {
	case l.level >= loadContended && p.size > 0:
		return max(p.settings.RecoveryOps, int(min(mostObjects, mostBytes/p.size)))
	case p.window == 0:
		return 2
	}
	return p.settings.RecoveryOps
}

// objectsPerTick returns how many objects the operator's limits allow in one tick, which is at least one. Starting no
// more than that makes them come evenly.
func (p *scheduledPace) objectsPerTick() int {
	const ticksPerSecond = 10
	n := uint64(math.MaxInt32)
	r := p.cfg.Sched.Budget.Rates()
	if r.Pushes > 0 {
		n = min(n, uint64(r.Pushes)/ticksPerSecond)
	}
	if r.Bytes > 0 {
		n = min(n, uint64(r.Bytes)/ticksPerSecond/cmp.Or(p.size, batchBytes))
	}
	return int(max(n, 1))
}

// idleTransfers returns how many objects of any size are transferred at once at full speed. A fast disk gets twice the
// usual number, so that it has work while acknowledgements and new requests are in flight. Until its first
// transfer, a PG assumes that the objects are large.
func (p *scheduledPace) idleTransfers() int {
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

// waitsForGroup makes transfers start in groups at full speed, to amortize the system calls and the search for the next
// objects to recover.
func (p *scheduledPace) waitsForGroup(active int) bool {
	atOnce := p.transfersAtOnce()
	return atOnce > p.idleTransfers() && active > atOnce*3/4
}

func (p *scheduledPace) batchLimits() batchLimits {
	l := p.load()
	return limitBatch(l, p.batchFacts(l), &p.settings)
}

func (p *scheduledPace) batchLimitsFor(target osdmap.OSDID) batchLimits {
	l := p.load()
	facts := p.batchFacts(l)
	if bytes, isQuick := p.cfg.Sched.LightBatch(target); isQuick {
		facts.lightBytes = bytes
	}
	return limitBatch(l, facts, &p.settings)
}

func (p *scheduledPace) batchFacts(l load) batchFacts {
	return batchFacts{
		transfers: p.transfersUnder(l),
		perTick:   p.objectsPerTick(),
		spread:    max(1, p.spread),
		perObject: p.cfg.Sched.PerObject,
		roundLeft: sched.Round - p.cfg.Sched.Phase(p.now.Mono),
	}
}

// compared lets the spread grow only gradually, because a few objects say little about the next ones.
func (p *scheduledPace) compared(objects, different int) {
	seen := idleFactor * p.settings.Batch
	if different > 0 {
		seen = objects / different
	}
	p.spread = max(1, min(2*p.spread, seen))
}

func (p *scheduledPace) batchDone(objects int, startedAt time.Duration) {
	p.done(startedAt)
	if objects >= p.settings.RecoveryOps {
		p.cfg.Sched.PerObject = max(p.took/time.Duration(objects), time.Microsecond)
	}
}

func (p *scheduledPace) transferred(n uint64, startedAt time.Duration) {
	took := max(p.now.Mono-startedAt, 1)
	if p.fastest == 0 || took < p.fastest || n/4 > p.size {
		p.fastest = took
	}
	if startedAt >= p.adjusted { // once in each round trip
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

func (p *scheduledPace) pulledForClient(n uint64, startedAt time.Duration) {
	p.cfg.Sched.Excuse(startedAt, p.now.Mono)
	if n < bundledBytes {
		p.cfg.Sched.Hurry(startedAt, p.now.Mono)
	}
}

// spend does not charge for what clients wait for, because their debt would stop all of the OSD's PGs, even one that is
// down to its last replica.
func (p *scheduledPace) spend(n int, forClient bool) {
	if !forClient {
		p.cfg.Sched.Budget.Spend(n)
	}
}
