package pg

import "time"

// pace rate-limits recovery so that it yields to client traffic (10.4).
type pace struct {
	*host

	bytes     int64         // byte budget; may go negative after a large object
	pushes    int64         // push budget, in thousandths of a push
	at        time.Duration // when bytes and pushes were last refilled
	ops       uint64        // client operation count at the last refill
	startedAt bool          // the budget has been initialized
	busy      bool          // clients were active at the last refill
	slow      bool          // the last transfer took so long that a longer queue would cause resends
	// How many objects to copy at once at full speed. It grows with each small object, and is 0 after a large one.
	window int
	rest   time.Duration // end of the current pause; recovery pauses only while clients are active
}

const (
	longSize   = 256 << 10 // while clients are active, recovery pauses after an object or batch of at least this size
	restFactor = 4         // pause length, as a multiple of the time that the preceding transfer took
)

// idleFactor is how much faster recovery runs while clients are idle.
const idleFactor = 8

// idleBytes is roughly how much data a PG has in flight while it recovers small objects at full speed.
const idleBytes = 8 << 20

// windowStep is how much each small object adds to the window, which therefore opens within two round trips.
const windowStep = 16

// isUnlimited reports whether recovery runs at full speed; see Settings.IdleDepth.
func (p *pace) isUnlimited() bool { return !p.busy && p.settings.IdleDepth > 0 }

// hasBudget reports whether recovery may copy the next object or start the next batch.
func (p *pace) hasBudget() bool {
	return p.isUnlimited() || p.bytes > 0 && p.pushes > 0 && !(p.busy && p.now.Mono < p.rest)
}

// transfersAtOnce returns how many objects recovery may currently transfer concurrently.
func (p *pace) transfersAtOnce() int {
	switch {
	case p.busy && p.window == 0:
		return 1
	case p.isUnlimited(): // ramp up gradually, because the size of the next objects is unknown
		return max(p.idleTransfers(), min(p.window, p.settings.IdleDepth))
	}
	return p.settings.RecoveryOps
}

// idleTransfers returns how many objects of any size are transferred at once at full speed. A fast disk gets twice the
// usual number, so that it has work while acknowledgements and new requests are in flight.
func (p *pace) idleTransfers() int {
	if p.slow {
		return p.settings.RecoveryOps
	}
	return 2 * p.settings.RecoveryOps
}

// waitsForGroup reports whether recovery should let more transfers finish before it starts new ones. At full speed,
// transfers start in groups, to amortize the system calls and the search for the next objects to recover.
func (p *pace) waitsForGroup(active int) bool {
	atOnce := p.transfersAtOnce()
	return atOnce > p.idleTransfers() && active > atOnce*3/4
}

// batchBytes is the size limit of a backfill batch while clients are active.
const batchBytes = 4 << 20

// batchLimits bounds a backfill batch.
type batchLimits struct {
	objects   int
	bytes     uint64 // an object larger than this forms a batch of its own
	transfers int    // objects in flight
}

// batchLimits returns the current limits. Batches are small while clients are active, because writes to a batch's
// objects are blocked while it runs.
func (p *pace) batchLimits() batchLimits {
	if p.isUnlimited() {
		return batchLimits{idleFactor * p.settings.Batch, 4 * batchBytes, 2 * p.settings.IdleDepth}
	}
	return batchLimits{p.settings.Batch, batchBytes, 2 * p.settings.RecoveryOps}
}

// transferred records that recovery has copied an object of n bytes. If a client was waiting for the object, the usual
// pause after a large transfer is skipped.
func (p *pace) transferred(n uint64, startedAt time.Duration, forClient bool) {
	p.window = min(p.window+windowStep, int(idleBytes/(n+1)))
	p.slow = p.now.Mono-startedAt > p.settings.Repeat
	if n >= longSize {
		p.window = 0
	} else if p.slow {
		p.window = min(p.window, p.settings.RecoveryOps)
	}
	if !forClient {
		p.copied(n, startedAt)
	}
}

// copied pauses recovery after an object or batch of n bytes has been copied, unless n is less than longSize. The pause
// is proportional to the time that the copy took, so it is longer on a loaded machine.
func (p *pace) copied(n uint64, startedAt time.Duration) {
	if n >= longSize {
		p.rest = max(p.rest, p.now.Mono+restFactor*min(p.now.Mono-startedAt, time.Second))
	}
}

// spend charges one push of n bytes to the budget.
func (p *pace) spend(n int) {
	if p.isUnlimited() {
		return
	}
	p.bytes -= int64(n) + 1024
	p.pushes -= 1000
}

// refill adds the budget that has accrued since the last refill.
func (p *pace) refill() {
	bytes, pushes := int64(p.settings.RecoveryBytes), int64(p.settings.RecoveryRate)
	if !p.startedAt {
		*p = pace{host: p.host, bytes: bytes / 4, pushes: pushes * 250, at: p.now.Mono, startedAt: true, busy: p.settings.Busy}
		return
	}
	since := p.now.Mono - p.at
	if since < 10*time.Millisecond {
		return
	}
	ops := p.counts.readOps + p.counts.writeOps
	if p.busy = ops != p.ops || p.settings.Busy; !p.busy {
		bytes, pushes = bytes*idleFactor, pushes*idleFactor
	}
	ms := int64(min(since, time.Second) / time.Millisecond)
	p.bytes = min(p.bytes+bytes/1000*ms, bytes)
	p.pushes = min(p.pushes+pushes*ms, pushes*1000)
	p.at, p.ops = p.now.Mono, ops
}

// isFull reports whether the budget is fully replenished.
func (p *pace) isFull() bool {
	return p.startedAt && p.bytes >= int64(p.settings.RecoveryBytes) && p.pushes >= int64(p.settings.RecoveryRate)*1000
}
