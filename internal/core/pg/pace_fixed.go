package pg

import (
	"time"

	"zeph/internal/core/sched"
	"zeph/pkg/osdmap"
)

// fixedPace copies at the configured rates, and idleFactor times faster without clients. No daemon uses it. It suits
// tests and simulations in which nothing else takes time; see Settings.IdleDepth.
type fixedPace struct {
	*env

	budget  sched.Budget // for this PG alone
	ops     uint64       // client operation count at the last refill
	busy    bool         // clients were active at the last refill
	isSmall bool         // the last object was small
	limit   lastLimit
}

func (p *fixedPace) refill() {
	if !p.budget.IsDue(p.now.Mono) {
		return
	}
	ops := p.counts.readOps + p.counts.writeOps
	p.busy = ops != p.ops || p.settings.Busy
	p.ops = ops
	rates := p.settings.recoveryRates(idleFactor)
	if p.busy {
		rates = p.settings.recoveryRates(1)
	}
	p.budget.Refill(p.now.Mono, rates)
}

func (p *fixedPace) mayStart() bool {
	p.refill()
	if limit := p.budget.Exhausted(); limit != "" {
		p.limit = lastLimit{limit, p.now.Mono}
		return false
	}
	return true
}

func (p *fixedPace) limitedBy() string { return p.limit.ifRecent(p.now.Mono) }

func (p *fixedPace) transfersAtOnce() int {
	if p.busy && !p.isSmall {
		return 1
	}
	return p.settings.RecoveryOps
}

func (p *fixedPace) waitsForGroup(int) bool { return false }

func (p *fixedPace) batchLimits() batchLimits {
	return batchLimits{objects: p.settings.Batch, bytes: batchBytes, transfers: 2 * p.settings.RecoveryOps}
}

func (p *fixedPace) batchLimitsFor(osdmap.OSDID) batchLimits { return p.batchLimits() }

func (p *fixedPace) spend(n int, _ bool) { p.budget.Spend(n) }

func (p *fixedPace) transferred(n uint64, _ time.Duration) { p.isSmall = n < sched.Large }

// A fixed pace has no use for the other measurements.

func (p *fixedPace) pulledForClient(uint64, time.Duration) {}
func (p *fixedPace) done(time.Duration)                    {}
func (p *fixedPace) compared(int, int)                     {}
func (p *fixedPace) batchDone(int, time.Duration)          {}
