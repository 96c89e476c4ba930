package messenger

import (
	"sync"
	"sync/atomic"
	"time"

	"zeph/pkg/wire"
)

// Budget limits how many received bytes a daemon holds in memory. A daemon's messengers may share a Budget. Each kind
// of traffic has its own partition of the budget, which other kinds cannot use. Partitioning prevents a deadlock
// between two daemons that replicate to each other: even if client writes have filled their partition, a daemon still
// has memory to accept replicated writes.
type Budget struct {
	parts    [wire.NumClasses][2]*budget // by class, one part for clients and one for daemons
	small    [wire.NumClasses][2]*budget // for small messages; if nil, they are charged to the regular parts
	maxSmall int                         // the size in bytes of the largest such message
	// For the data of clients on fast links, while slow transfers fill their regular part; may be nil.
	express *budget

	slowUntil [wire.NumClasses][2]atomic.Pointer[time.Time] // see isSlow
}

// side returns the index of the part for peers of a kind.
func side(k wire.Kind) int {
	if k == wire.Client {
		return 0
	}
	return 1
}

// isSlow reports whether a slow transfer has recently made progress, with a client or with a daemon as k says.
func (b *Budget) isSlow(c wire.Class, k wire.Kind) bool {
	until := b.slowUntil[c][side(k)].Load()
	return until != nil && time.Now().Before(*until)
}

// NewBudget returns a budget of the given size, divided among the kinds of traffic.
func NewBudget(bytes int64) *Budget {
	part := func(of64 int64) *budget { return newBudget(int(max(1, bytes*of64/64))) }
	b := &Budget{maxSmall: maxSmall}
	b.parts[wire.Data] = [2]*budget{part(22), part(22)}
	b.express = part(2)
	b.small[wire.Data] = [2]*budget{part(3), part(3)}
	b.parts[wire.Control] = [2]*budget{part(2), part(2)}
	recovery, heartbeats := part(7), part(1)
	b.parts[wire.Bulk] = [2]*budget{recovery, recovery}
	b.parts[wire.Heartbeat] = [2]*budget{heartbeats, heartbeats}
	return b
}

// budgetByClass returns a budget in which each traffic class gets ClassLimits.Receive bytes for clients and the same
// amount for daemons. Clients' shortest control messages get an eighth more, so that a monitor's ordinary commands do not
// wait behind large ones whose senders have stalled.
func budgetByClass(l *Limits) *Budget {
	b := &Budget{maxSmall: freeCharge}
	b.small[wire.Control][side(wire.Client)] = newBudget(l.Class[wire.Control].Receive / 8)
	for c := range wire.NumClasses {
		b.parts[c] = [2]*budget{newBudget(l.Class[c].Receive), newBudget(l.Class[c].Receive)}
	}
	return b
}

// Held returns the number of bytes currently charged to the budget.
func (b *Budget) Held() int64 {
	sum := int64(0)
	for c := range wire.NumClasses {
		sum += b.held(c)
	}
	return sum
}

// held returns the number of bytes currently charged to a class.
func (b *Budget) held(c wire.Class) int64 {
	sum := b.parts[c][0].used.Load()
	if b.parts[c][1] != b.parts[c][0] {
		sum += b.parts[c][1].used.Load()
	}
	if c == wire.Data && b.express != nil {
		sum += b.express.used.Load()
	}
	for _, small := range b.small[c] {
		if small != nil {
			sum += small.used.Load()
		}
	}
	return sum
}

// maxSmall is the size in bytes of the largest message that NewBudget charges to Budget.small: 64 KiB of data, with its
// header and body.
const maxSmall = 68 * kib

// partFor returns the part of the budget to which an n-byte message is charged.
func (b *Budget) partFor(c wire.Class, k wire.Kind, n int) *budget {
	from := side(k)
	if small := b.small[c][from]; small != nil && n <= b.maxSmall {
		return small
	}
	return b.parts[c][from]
}

// budget is one part of a Budget. When it is full, readers wait in a FIFO queue (the "line").
type budget struct {
	limit   int64
	used    atomic.Int64
	waiting atomic.Int32 // number of readers waiting for memory

	overdrawn atomic.Bool // a message exceeds the limit; see Message.Charge

	mu   sync.Mutex
	line []*claim
}

// claim is a reader's queued request for memory.
type claim struct {
	n       int
	granted chan struct{} // closed when the bytes have been granted
}

func newBudget(limit int) *budget { return &budget{limit: int64(limit)} }

// evictInterval is how often a reader that is waiting for memory calls the evict callback; see acquire.
const evictInterval = 100 * time.Millisecond

// acquire reserves n bytes, waiting until they are free and all earlier requests have been granted. While it waits, it
// calls evict periodically. It returns false if done is closed first. If the budget is entirely unused, even a request
// that exceeds the limit succeeds.
func (b *budget) acquire(n int, done <-chan struct{}, evict func()) bool {
	if b.tryAcquire(n) {
		return true
	}
	c := &claim{n, make(chan struct{})}
	b.mu.Lock()
	b.line = append(b.line, c)
	b.waiting.Add(1)
	b.serveLine() // bytes may have been released before this request was queued
	b.mu.Unlock()
	tick := time.NewTicker(evictInterval)
	defer tick.Stop()
	for {
		select {
		case <-c.granted:
			return true
		case <-done:
			return !b.withdraw(c)
		case <-tick.C:
			evict()
		}
	}
}

// tryAcquire takes n bytes without blocking. It fails if they are not free or another reader is waiting.
func (b *budget) tryAcquire(n int) bool { return b.waiting.Load() == 0 && b.take(n) }

func (b *budget) take(n int) bool {
	for {
		used := b.used.Load()
		if used > 0 && used+int64(n) > b.limit {
			return false
		}
		if b.used.CompareAndSwap(used, used+int64(n)) {
			return true
		}
	}
}

// serveLine grants queued memory requests in order, as long as enough bytes are free. The caller must hold b.mu.
func (b *budget) serveLine() {
	for len(b.line) > 0 && b.take(b.line[0].n) {
		close(b.line[0].granted)
		b.line[0] = nil
		b.line = b.line[1:]
		b.waiting.Add(-1)
	}
}

// withdraw removes a memory request from the queue. It returns false if the request has already been granted.
func (b *budget) withdraw(c *claim) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for i := range b.line {
		if b.line[i] == c {
			b.line = append(b.line[:i], b.line[i+1:]...)
			b.waiting.Add(-1)
			b.serveLine()
			return true
		}
	}
	return false
}

func (b *budget) release(n int) {
	b.used.Add(-int64(n))
	if b.waiting.Load() == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.serveLine()
}
