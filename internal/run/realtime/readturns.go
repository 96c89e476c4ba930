package realtime

import (
	"cmp"
	"slices"
	"sync/atomic"
	"time"

	"zeph/internal/core"
	"zeph/internal/net/messenger"
	"zeph/pkg/store"
)

// The messenger refuses a reply that does not fit its budget, but by then the read has used memory and time, and the
// client backs off. So while that budget is filling up, the reads that would overfill it wait before they run, and
// their sessions take turns. A waiting read holds its object's lock, so it leaves its line as soon as a write needs that
// lock, and is skipped if its turn does not come soon.

const (
	// backlogBytes is the amount of unsent replies at which a client's reads wait, once half of the budget is in use.
	// The socket's buffer keeps its connection busy meanwhile.
	backlogBytes = 32 << 10
	// leastResult is the size in bytes from which a read's result counts until it has been queued for sending. The
	// budget for requests bounds the smaller ones.
	leastResult = 1 << 10
	// turnPatience is how long a read waits for its turn, and how long a client's pages are expected to stay large.
	turnPatience = time.Second
	// Reads in line count against the OSD's limit on operations, by default 4,096, and must leave room for other clients.
	// Once maxInLines are waiting, a read is skipped at once unless its line is shorter than shortLine.
	maxInLines, shortLine = 2048, 4
)

// replySession is the part of a messenger.Session that readTurns needs.
type replySession interface{ Unsent() int64 }

// replyMemory is the part of a messenger.ReplyBudget that readTurns needs.
type replyMemory interface {
	Held() int64
	Limit() int64
}

// readTurns holds the reads that wait for room for their replies. readers.mu guards it.
type readTurns struct {
	replies replyMemory

	results   atomic.Int64 // bytes of results that the loop has yet to send; may be read without the lock
	byToken   map[core.Token]result
	bySession map[replySession]int64     // the part of results that was read while memory was short
	largeAt   map[replySession]time.Time // when a session last got a large page while memory was short

	lines   []*line // in the order of their turns
	byKey   map[lineKey]*line
	waiting int // the number of reads in all lines
}

// result is the result of a read, on its way to the messenger.
type result struct {
	bytes   int64
	session replySession // nil if memory was not short
}

// line holds waiting reads in arrival order. Pages have a line of their own, so that small reads can pass them.
type line struct {
	lineKey
	reads []reading
}

type lineKey struct {
	session replySession
	isPage  bool
}

func newReadTurns(replies replyMemory) *readTurns {
	return &readTurns{
		replies: replies, byToken: make(map[core.Token]result), bySession: make(map[replySession]int64),
		largeAt: make(map[replySession]time.Time), byKey: make(map[lineKey]*line),
	}
}

func (t *readTurns) used() int64 { return t.replies.Held() + t.results.Load() }

// isShort reports whether any read may have to wait. It needs no lock.
func (t *readTurns) isShort() bool { return t.used() >= t.replies.Limit()/2 }

// hasRoom reports whether the reply to a read is likely to fit. A page's size is unknown, so it is taken to be small
// unless the session has just had a large one.
func (t *readTurns) hasRoom(k lineKey, now time.Time) bool {
	switch {
	case !t.isShort():
		return true
	case k.session.Unsent()+t.bySession[k.session] >= backlogBytes:
		return false
	case !k.isPage:
		return true
	case t.results.Load() >= t.replies.Limit()/2: // the loop is about to send or drop these
		return false
	}
	return t.used() < t.replies.Limit() || now.Sub(t.largeAt[k.session]) >= turnPatience
}

// turn is what happens to a new read.
type turn uint8

const (
	runsNow turn = iota
	waitsInLine
	isSkipped
)

// hold puts a read in line, unless it may run now or there is no room in the lines.
func (t *readTurns) hold(e reading, s replySession, now time.Time) turn {
	k := lineKey{s, e.IsPage}
	if e.isHurried {
		if t.used() < t.replies.Limit() || t.hasRoom(k, now) {
			return runsNow
		}
		return isSkipped
	}
	l := t.byKey[k]
	if l == nil {
		if t.hasRoom(k, now) {
			return runsNow
		}
		l = &line{lineKey: k}
		t.byKey[k], t.lines = l, append(t.lines, l)
	}
	if t.waiting >= maxInLines && len(l.reads) >= shortLine {
		return isSkipped
	}
	e.heldAt = now
	l.reads = append(l.reads, e)
	t.waiting++
	return waitsInLine
}

// next removes and returns the read whose turn it is, if any.
func (t *readTurns) next(now time.Time, mayBePage bool) (reading, bool) {
	i := slices.IndexFunc(t.lines, func(l *line) bool { return (mayBePage || !l.isPage) && t.hasRoom(l.lineKey, now) })
	if i < 0 {
		return reading{}, false
	}
	l := t.lines[i]
	e := t.pop(l)
	t.lines = slices.Delete(t.lines, i, i+1)
	if len(l.reads) > 0 {
		t.lines = append(t.lines, l)
	} else {
		delete(t.byKey, l.lineKey)
	}
	return e, true
}

func (t *readTurns) pop(l *line) reading {
	t.waiting--
	e := l.reads[0]
	l.reads[0] = reading{}
	l.reads = l.reads[1:]
	return e
}

// withdraw removes and returns the waiting reads that match.
func (t *readTurns) withdraw(matches func(reading) bool) (found []reading) {
	t.lines = slices.DeleteFunc(t.lines, func(l *line) bool {
		l.reads = slices.DeleteFunc(l.reads, func(e reading) bool {
			isMatch := matches(e)
			if isMatch {
				found = append(found, e)
			}
			return isMatch
		})
		if len(l.reads) == 0 {
			delete(t.byKey, l.lineKey)
		}
		return len(l.reads) == 0
	})
	t.waiting -= len(found)
	return found
}

// expire removes and returns the reads that have waited too long.
func (t *readTurns) expire(now time.Time) (late []reading) {
	late = t.withdraw(func(e reading) bool { return now.Sub(e.heldAt) >= turnPatience })
	for s, at := range t.largeAt {
		if now.Sub(at) >= turnPatience {
			delete(t.largeAt, s)
		}
	}
	return late
}

// add counts the result of a read until it is passed to remove.
func (t *readTurns) add(e *core.Read, r result, now time.Time) {
	t.byToken[e.Token] = r
	t.results.Add(r.bytes)
	if r.session == nil {
		return
	}
	t.bySession[r.session] += r.bytes
	if e.IsPage && r.bytes > messenger.SmallBacklog {
		t.largeAt[r.session] = now
	}
}

func (t *readTurns) remove(token core.Token) {
	r := t.byToken[token]
	delete(t.byToken, token)
	t.results.Add(-r.bytes)
	if r.session == nil {
		return
	}
	t.bySession[r.session] -= r.bytes
	if t.bySession[r.session] == 0 {
		delete(t.bySession, r.session)
	}
}

// resultBytes returns the memory of a read's result, or 0 if it does not count.
func resultBytes(result any) int64 {
	if s, ok := result.(core.Sized); ok && s.Bytes() >= leastResult {
		return int64(s.Bytes())
	}
	return 0
}

// waitsForTurn puts a new read in line, or skips it, if its reply may not fit. It returns false if the read may run.
// r.mu must be held.
func (r *readers) waitsForTurn(e *reading) bool {
	if !e.MaySkip || e.needs > 0 || !r.turns.isShort() {
		return false
	}
	s := r.w.box.sessionOf(e.For)
	if s == nil {
		return false
	}
	switch r.turns.hold(*e, s, time.Now()) {
	case runsNow:
		return false
	case isSkipped:
		r.skip(e)
		return true
	}
	r.more.Signal() // its line may have room
	select {
	case r.held <- struct{}{}:
	default:
	}
	return true
}

// hurry implements core.Hurry. The reads go ahead of their turns, unless the budget is full.
func (r *readers) hurry(locked store.Key) {
	holdsLock := func(e reading) bool { return e.Locked != nil && *e.Locked == locked }
	r.mu.Lock()
	defer r.mu.Unlock()
	if found := r.turns.withdraw(holdsLock); len(found) > 0 {
		r.queue = append(r.queue, found...)
		slices.SortFunc(r.queue, func(a, b reading) int { return cmp.Compare(a.order, b.order) })
		r.more.Broadcast()
	}
	for i := range r.queue {
		if holdsLock(r.queue[i]) {
			r.queue[i].isHurried = true
		}
	}
}

// do runs a read. While the budget is full, a page is abandoned as soon as it turns out to be too large to be sent.
func (r *readers) do(e *core.Read, m *meteredReader) any {
	m.mustBeSmall = e.MaySkip && e.IsPage && r.turns.used() >= r.turns.replies.Limit()
	result := e.Do(m)
	if m.omapBytes > messenger.SmallBacklog {
		return core.Skipped{}
	}
	return result
}

// Omap implements store.Reader.
func (m *meteredReader) Omap(k store.Key, from, to string, max int) ([]store.Row, bool, error) {
	rows, more, err := m.Reader.Omap(k, from, to, max)
	if !m.mustBeSmall {
		return rows, more, err
	}
	for _, row := range rows {
		m.omapBytes += len(row.Key) + len(row.Value)
	}
	if m.omapBytes > messenger.SmallBacklog {
		return nil, false, store.ErrBusy
	}
	return rows, more, err
}

// noteLargePage makes the next pages of a read's session wait for room. r.mu must be held.
func (r *readers) noteLargePage(e *core.Read) {
	if s := r.w.box.sessionOf(e.For); s != nil {
		r.turns.largeAt[s] = time.Now()
	}
}

// countResult counts the result of a read until the loop has sent it. r.mu must be held.
func (r *readers) countResult(e *core.Read, value any) {
	res := result{bytes: resultBytes(value)}
	if res.bytes == 0 {
		return
	}
	var now time.Time
	if r.turns.isShort() {
		if s := r.w.box.sessionOf(e.For); s != nil {
			res.session, now = s, time.Now()
		}
	}
	r.turns.add(e, res, now)
}

// resultsSent stops counting the results of some reads, which the messenger now counts, or has dropped.
func (r *readers) resultsSent(tokens []core.Token) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, t := range tokens {
		r.turns.remove(t)
	}
	if len(r.turns.lines) > 0 {
		r.more.Signal()
	}
}

// wakeForRoom wakes a reader whenever clients have taken replies while reads are in line. It runs until the world stops.
func (r *readers) wakeForRoom() {
	var freed <-chan struct{} // nil while no read is waiting, so that replies cause no wakeup
	for {
		select {
		case <-r.held:
		case <-freed:
		case <-r.w.killed:
			return
		}
		r.mu.Lock()
		freed = nil
		if len(r.turns.lines) > 0 {
			freed = r.w.replies.Freed()
			r.more.Signal()
		}
		r.mu.Unlock()
	}
}

// skipLateReads completes the reads that have waited too long for their turn, without running them.
func (r *readers) skipLateReads() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range r.turns.expire(time.Now()) {
		r.skip(&e)
	}
}

// skip completes a read without running it. r.mu must be held.
func (r *readers) skip(e *reading) {
	r.releaseLocked(&e.memory, e.memory.bytes)
	r.deliver(e.Token, core.Skipped{})
}
