package sched

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
)

// Disk bounds the data in an OSD's store queue by the time that the disk needs to write it (protocol 16.8). The store
// commits in order, so a map or a small write waits for everything in that queue. The rest of the data waits here,
// where they can pass it. The zero value is ready to use.
//
// A PG asks Admits before it submits data, and calls Submitted afterwards. If it is not admitted, it calls Wait, and
// the OSD later resumes it with the result of Next.
type Disk struct {
	// Latency is how long an empty commit takes while the disk is idle, or 0 if that is unknown.
	Latency time.Duration
	// NoClients lets the queue be longer, so that more of recovery's writes share each sync.
	NoClients bool

	small, large lane
	hurryUntil   time.Duration // see Hurry
}

const (
	queueTime = 300 * time.Millisecond // how much transfer time a lane may have in the store's queue
	// A large write takes two syncs, and may first wait for the two of the previous commit. A shorter queue would not
	// save that time, and would only leave fewer writes to share the syncs.
	syncsPerWrite = 4

	leastWindow = 4 << 20     // bytes that any disk may have queued
	restartIdle = time.Second // an idle disk's rate is forgotten, because caches and burst credits change it

	// headStart lets data that others are waiting for pass new data, but only by so much that nothing starves.
	headStart = time.Second

	hurryTime    = 500 * time.Millisecond // covers the round trips between two steps of peering
	hurryDivisor = 4

	// A disk is strained if every large write for strainAfter has taken longer than strainTime, although it was alone.
	strainTime  = 200 * time.Millisecond
	strainAfter = 10 * time.Second
)

// lane admits the writes of one size class, so that small writes never wait for the turn of a large one.
type lane struct {
	window  int     // bytes that may be queued in the store, if that is more than leastWindow
	queued  int     // total bytes of writes
	writes  []write // submitted and not yet durable, in order
	waiters []Waiter
	granted bool // the waiter that Next has returned may submit one write

	took      time.Duration // how long the last write took
	doneAt    time.Duration // when it became durable
	slowSince time.Duration // since when every write has been slow; see strainTime
}

// write is a transaction in the store's queue.
type write struct {
	token core.Token
	at    time.Duration // when it was submitted
	bytes int
	depth int // lane.queued just after it was submitted
}

// Waiter is data that waits for room in the store's queue.
type Waiter struct {
	PG      osdmap.PGID
	Bytes   int
	Since   time.Duration // when the data arrived at the OSD
	Awaited bool          // it is a sub-write, or a part of an object that a client is waiting for
	Resume  func()        // submits the data if that is still needed; it must run within a step of the PG
}

func (w *Waiter) rank() time.Duration {
	if w.Awaited {
		return w.Since - headStart
	}
	return w.Since
}

func (d *Disk) laneOf(bytes int) *lane {
	if bytes >= Large {
		return &d.large
	}
	return &d.small
}

// target returns how long a write should spend in the store.
func (d *Disk) target() time.Duration {
	if d.NoClients {
		return 2*queueTime + syncsPerWrite*d.Latency
	}
	return queueTime + syncsPerWrite*d.Latency
}

func (d *Disk) hasRoom(bytes int, now time.Duration) bool {
	l := d.laneOf(bytes)
	window := max(l.window, leastWindow)
	if now < d.hurryUntil && !d.NoClients {
		window = max(l.window/hurryDivisor, leastWindow)
	}
	return l.queued == 0 || l.queued+bytes <= window
}

// Hurry shortens the queue for a moment, because a new osdmap is being stored. Peering may follow, which needs several
// commits in a row while its clients wait.
func (d *Disk) Hurry(now time.Duration) { d.hurryUntil = now + hurryTime }

// Admits reports whether a write of the given size may be submitted now.
func (d *Disk) Admits(bytes int, now time.Duration) bool {
	l := d.laneOf(bytes)
	return bytes == 0 || ((l.granted || len(l.waiters) == 0) && d.hasRoom(bytes, now))
}

// Wait queues data that was not admitted.
func (d *Disk) Wait(w Waiter) {
	l := d.laneOf(w.Bytes)
	at := len(l.waiters)
	for at > 0 && l.waiters[at-1].rank() > w.rank() {
		at--
	}
	l.waiters = slices.Insert(l.waiters, at, w)
}

// Withdraw drops all of a PG's waiters.
func (d *Disk) Withdraw(pg osdmap.PGID) {
	for _, l := range [...]*lane{&d.small, &d.large} {
		l.waiters = slices.DeleteFunc(l.waiters, func(w Waiter) bool { return w.PG == pg })
	}
}

// Next removes and returns a waiter for which there is room now. It is admitted ahead of the others until Next is
// called again, so the caller must repeat the call until it returns false.
func (d *Disk) Next(now time.Duration) (Waiter, bool) {
	d.small.granted, d.large.granted = false, false
	for _, l := range [...]*lane{&d.small, &d.large} {
		if len(l.waiters) > 0 && d.hasRoom(l.waiters[0].Bytes, now) {
			w := l.waiters[0]
			l.waiters[0] = Waiter{}
			l.waiters, l.granted = l.waiters[1:], true
			return w, true
		}
	}
	return Waiter{}, false
}

// Submitted records that admitted data is in the transaction with the given token.
func (d *Disk) Submitted(token core.Token, bytes int, now time.Duration) {
	if bytes == 0 {
		return
	}
	l := d.laneOf(bytes)
	if l.queued == 0 && (l.took == 0 || now-l.doneAt > restartIdle) {
		l.window, l.slowSince = 0, now
	}
	l.queued, l.granted = l.queued+bytes, false
	l.writes = append(l.writes, write{token: token, at: now, bytes: bytes, depth: l.queued})
}

// Durable records the outcome of a transaction. It must be called for all of them, in order.
func (d *Disk) Durable(token core.Token, now time.Duration) {
	for _, l := range [...]*lane{&d.small, &d.large} {
		if len(l.writes) > 0 && l.writes[0].token == token {
			l.finishFirst(d.target(), now)
		}
	}
}

// finishFirst removes the oldest write, and moves the window toward what the disk writes within the target time.
func (l *lane) finishFirst(target, now time.Duration) {
	w := l.writes[0]
	if len(l.writes) == 1 {
		l.writes = l.writes[:0] // keep the array, so that a single writer does not allocate
	} else {
		l.writes = l.writes[1:]
	}
	l.queued -= w.bytes
	l.took, l.doneAt = max(now-w.at, time.Microsecond), now
	if isAlone := w.depth <= max(w.bytes, leastWindow); !isAlone || l.took <= strainTime {
		l.slowSince = now
	}
	// The window at most doubles, because a cache can absorb a short queue much faster than the disk writes a long one.
	fits := int(min(int64(w.depth)*target.Microseconds()/l.took.Microseconds(), 2*int64(w.depth)))
	if l.took > target {
		l.window = fits
	} else { // a short queue is dominated by the syncs, so it is no evidence against a longer one
		l.window = max(l.window, fits)
	}
}

// Strain returns how long a large write takes, if even the shortest queue has been too much for the disk for some time.
// Otherwise it returns 0.
func (d *Disk) Strain(now time.Duration) time.Duration {
	l := &d.large
	isInUse := l.queued > 0 || now-l.doneAt <= restartIdle
	if isInUse && l.doneAt-l.slowSince >= strainAfter {
		return l.took
	}
	return 0
}

// Queued returns how many admitted bytes are not yet durable.
func (d *Disk) Queued() int { return d.small.queued + d.large.queued }
