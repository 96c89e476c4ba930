package realtime

import (
	"time"

	"zeph/internal/core"
	"zeph/internal/net/messenger"
)

// A reply holds its memory until the client has taken it, so slow clients fill any budget that they may use. Two
// reserves are therefore closed to them. A new client's speed is a guess, and the weaker guesses have a reserve of
// their own, so that a wrong one does not hold up the clients that are known to be fast.

// The indexes of readers.budgets. A read uses the first one that is open to it and has room.
const (
	anyClient      = iota
	daemons        // recovery and scrubs, and shards that a primary collects
	fastClients    // clients that are fast, or very likely to be
	untriedClients // nearby clients whose speed is unknown
	numBudgets
)

// budgetSet has a bit for each index of readers.budgets.
type budgetSet uint8

func (s budgetSet) has(i int) bool { return s&(1<<i) != 0 }

// readBudget limits the bytes that reads of one kind may use.
type readBudget struct{ limit, used int }

func newBudgets(memory int64) [numBudgets]readBudget {
	part := func(of32 int64) readBudget { return readBudget{limit: int(memory / 32 * of32)} }
	return [...]readBudget{anyClient: part(4), daemons: part(2), fastClients: part(1), untriedClients: part(1)}
}

// fits reports whether a read may use n more bytes. A read is always allowed if no other read is using this budget,
// even if n exceeds the limit.
func (l *readBudget) fits(n int) bool { return l.used == 0 || l.used+n <= l.limit }

// clientSession is the part of a messenger.Session that the budgets need.
type clientSession interface{ SendsFast() (isFast, isKnown bool) }

// recipient says where the data of a read goes.
type recipient struct {
	isClient bool               // see core.Read.Client
	request  core.Request       // see core.Read.For
	session  clientSession      // nil until the read turns out to be large
	link     messenger.Downlink // zero if the session was known to be fast by then
}

// identify looks up a recipient's session. If that has closed, the read stops counting as a reply: its memory is free
// as soon as it ends, so it need not hold its shards in line behind slow clients. r.mu must not be held.
func (r *readers) identify(to *recipient) {
	if to.request == 0 {
		return
	}
	switch s := r.w.box.sessionOf(to.request); {
	case s == nil:
	case !s.IsOpen():
		to.request = 0
	case to.session == nil:
		to.session = s
		if isFast, _ := s.SendsFast(); !isFast {
			to.link = s.Downlink()
		}
	}
}

// briefBytes is the size up to which a wrong guess costs little, because a socket's buffer takes much of the reply.
const briefBytes = 256 << 10

// openTo returns the budgets from which a read may take n bytes now. r.mu must be held.
func (r *readers) openTo(to *recipient, n int) budgetSet {
	open := budgetSet(1 << anyClient)
	switch {
	case !to.isClient:
		return 1 << daemons
	case to.request == 0: // the replies that are waiting for this shard may have reserved all of the clients' memory
		return open | 1<<daemons | 1<<untriedClients
	case to.session == nil:
		return open
	}
	isFast, isKnown := to.session.SendsFast()
	if isFast {
		return open | 1<<fastClients | 1<<untriedClients
	}
	if isKnown || r.bySession[to.session] > 0 {
		return open
	}
	isHostIdle := r.byHost[to.link.Host] == 0
	if n <= briefBytes || (to.link.IsLocal && isHostIdle && !to.link.IsBacklogged) {
		open |= 1 << fastClients
	}
	if to.link.IsLocal || (to.link.IsNear && isHostIdle) {
		open |= 1 << untriedClients
	}
	return open
}

// roomIn returns the first of some budgets that has room for n bytes, or nil. r.mu must be held.
func (r *readers) roomIn(open budgetSet, n int) *readBudget {
	for i := range r.budgets {
		if open.has(i) && r.budgets[i].fits(n) {
			return &r.budgets[i]
		}
	}
	return nil
}

// roomToGrow returns a budget for a running read's memory and n more bytes, or nil if the read must wait its turn. r.mu
// must be held.
func (r *readers) roomToGrow(l *readMemory, n int) *readBudget {
	open := r.openTo(&l.to, l.bytes+n) &^ r.awaited()
	if r.roomIn(open, n) == l.budget {
		return l.budget
	}
	return r.roomIn(open, l.bytes+n)
}

// awaited returns the budgets that queued reads are waiting for. r.mu must be held.
func (r *readers) awaited() (all budgetSet) {
	for i := range r.queue {
		if e := &r.queue[i]; e.needs > 0 {
			all |= r.openTo(&e.memory.to, e.needs)
		}
	}
	return all
}

// grant adds n bytes to a read's memory, and charges all of that memory to b. r.mu must be held.
func (r *readers) grant(l *readMemory, b *readBudget, n int) {
	l.budget.used -= l.bytes
	l.budget, l.bytes = b, l.bytes+n
	b.used += l.bytes
	if l.to.link.Host != "" && !l.isCounted {
		l.isCounted = true
		r.bySession[l.to.session]++
		r.byHost[l.to.link.Host]++
	}
}

func countDown[K comparable](counts map[K]int, k K) {
	counts[k]--
	if counts[k] == 0 {
		delete(counts, k)
	}
}

// reservation is the memory for a reply whose shards are being collected.
type reservation struct {
	readMemory
	since time.Time
}

// reserveFor limits the reservation of a live request, so that a PG that is stuck does not hold up the others. It is
// generous, because a read that has lost its reservation holds its shards while it waits again.
const reserveFor = 10 * time.Second

// ReserveReply sets n bytes aside for the next read of the same request. Erasure-coded reads call it.
func (m *meteredReader) ReserveReply(n int) {
	m.reserves = m.to.request != 0 && n > fewBytes && m.take(n)
}

// reserve keeps a read's memory for its request, or releases it if the request has ended. r.mu must be held, so a
// request that ends after this check finds its reservation to cancel.
func (r *readers) reserve(l *readMemory) {
	request := l.to.request
	r.unreserve(request)
	if s := r.w.box.sessionOf(request); s == nil || !s.IsOpen() {
		r.releaseLocked(l, l.bytes)
		return
	}
	r.reserved[request] = &reservation{*l, time.Now()}
}

// cancelSession releases the reservations of a session that has closed.
func (r *readers) cancelSession(s clientSession) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for request, l := range r.reserved {
		if l.to.session == s {
			r.unreserve(request)
		}
	}
}

// cancelReservation releases the reservation of a request that has left the mailbox, if it has one.
func (r *readers) cancelReservation(request core.Request) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.unreserve(request)
}

func (r *readers) unreserve(request core.Request) {
	if l := r.reserved[request]; l != nil {
		delete(r.reserved, request)
		r.releaseLocked(&l.readMemory, l.bytes)
	}
}

// review expires reservations, and wakes the readers if a change in a session's speed has made a read runnable.
func (r *readers) review() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for request, l := range r.reserved {
		if time.Since(l.since) >= reserveFor {
			r.unreserve(request)
		}
	}
	if len(r.queue)+len(r.turns.lines) > 0 {
		r.more.Broadcast()
	}
}
