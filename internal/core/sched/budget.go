package sched

import "time"

// What can limit recovery, apart from the hardware. The names of settings are the ones that operators use.
const (
	Clients      = "clients"
	MaxBytes     = "osd_recovery_max_bytes"
	MaxOps       = "osd_recovery_max_ops"
	MaxBackfills = "osd_max_backfills"
)

// Rates are limits per second. Zero means no limit.
type Rates struct{ Bytes, Pushes int64 }

// Budget enforces Rates, with bursts of up to a second's worth. The zero value is ready to use.
type Budget struct {
	rates   Rates
	bytes   int64 // negative after a large object
	pushes  int64 // in thousandths
	at      time.Duration
	started bool
}

// refillEvery keeps the rounding of a refill small.
const refillEvery = 10 * time.Millisecond

// IsDue reports whether Refill would do anything.
func (b *Budget) IsDue(now time.Duration) bool { return !b.started || now-b.at >= refillEvery }

// Refill adds what has accrued at the given rates, which apply from now on.
func (b *Budget) Refill(now time.Duration, r Rates) {
	if !b.IsDue(now) {
		return
	}
	ms := min(now-b.at, time.Second).Milliseconds()
	if !b.started {
		ms = 250
	}
	b.bytes = min(b.bytes+r.Bytes/1000*ms, r.Bytes)
	b.pushes = min(b.pushes+r.Pushes*ms, r.Pushes*1000)
	b.rates, b.at, b.started = r, now, true
}

// Rates returns the rates of the last refill.
func (b *Budget) Rates() Rates { return b.rates }

// Spend charges one push of n bytes.
func (b *Budget) Spend(n int) {
	const header = 1024
	if b.rates.Bytes > 0 {
		b.bytes -= int64(n) + header
	}
	if b.rates.Pushes > 0 {
		b.pushes -= 1000
	}
}

// Exhausted returns the setting whose budget is used up, or "" if there is none.
func (b *Budget) Exhausted() string {
	switch {
	case b.rates.Bytes > 0 && b.bytes <= 0:
		return MaxBytes
	case b.rates.Pushes > 0 && b.pushes <= 0:
		return MaxOps
	}
	return ""
}
