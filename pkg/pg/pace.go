package pg

import "time"

// budget limits the rate of recovery, which yields to clients (10.4).
type budget struct {
	bytes  int64         // may be negative after a large object
	pushes int64         // in thousandths of a push
	at     time.Duration // when the budget was last refilled
	ops    uint64        // number of client operations up to that time
	began  bool          // the budget was filled for the first time
	busy   bool          // clients were active at that time
	short  bool          // the last object was shorter than longSize
	rest   time.Duration // end of the present rest; there are rests only while clients are active
}

const (
	longSize   = 256 << 10 // while clients are active, recovery rests after objects and batches from this size on
	restFactor = 4         // how much longer a rest is than the work before it
)

// idleFactor is how much faster recovery runs while clients are idle.
const idleFactor = 8

// hasBudget reports whether recovery may copy the next object, or begin the next batch.
func (pg *PG) hasBudget() bool {
	b := &pg.pri.recovery.budget
	return b.bytes > 0 && b.pushes > 0 && !(b.busy && pg.now.Mono < b.rest)
}

// transfersAtOnce returns how many objects recovery copies at once.
func (pg *PG) transfersAtOnce() int {
	if b := &pg.pri.recovery.budget; b.busy && !b.short {
		return 1
	}
	return pg.settings.RecoveryOps
}

// transferred notes that recovery has copied an object. There is no rest after one that a client has waited for.
func (pg *PG) transferred(tr *transfer) {
	pg.pri.recovery.budget.short = tr.bytes < longSize
	if !tr.client {
		pg.copied(tr.bytes, tr.began)
	}
}

// copied begins a rest after an object or a batch of n bytes, unless it was a short one. On a loaded machine the work takes
// longer, and so does the rest.
func (pg *PG) copied(n uint64, began time.Duration) {
	if b := &pg.pri.recovery.budget; n >= longSize {
		b.rest = max(b.rest, pg.now.Mono+restFactor*min(pg.now.Mono-began, time.Second))
	}
}

// spendBudget takes one push with n bytes from the budget.
func (pg *PG) spendBudget(n int) {
	b := &pg.pri.recovery.budget
	b.bytes -= int64(n) + 1024
	b.pushes -= 1000
}

// refillBudget adds what has accrued since the last refill.
func (pg *PG) refillBudget() {
	b := &pg.pri.recovery.budget
	bytes, pushes := int64(pg.settings.RecoveryBytes), int64(pg.settings.RecoveryRate)
	if !b.began {
		*b = budget{bytes: bytes / 4, pushes: pushes * 250, at: pg.now.Mono, began: true, busy: pg.settings.Busy}
		return
	}
	since := pg.now.Mono - b.at
	if since < 10*time.Millisecond {
		return
	}
	ops := pg.counts.readOps + pg.counts.writeOps
	if b.busy = ops != b.ops || pg.settings.Busy; !b.busy {
		bytes, pushes = bytes*idleFactor, pushes*idleFactor
	}
	ms := int64(min(since, time.Second) / time.Millisecond)
	b.bytes = min(b.bytes+bytes/1000*ms, bytes)
	b.pushes = min(b.pushes+pushes*ms, pushes*1000)
	b.at, b.ops = pg.now.Mono, ops
}
