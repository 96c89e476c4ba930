package messenger

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"zeph/pkg/wire"
)

// calls is the part of a session that tracks outstanding requests and their deadlines. Callers of its methods must hold
// the session's mu. Each call completes exactly once, because only the goroutine that removes it from the table may
// complete it.
type calls struct {
	pending callTable
	lastID  uint64

	reserved reservations

	onTimer  func() // called when a deadline may have passed
	timer    *time.Timer
	timerAt  time.Time      // when the timer fires; zero if it is not set
	calledAt time.Time      // when the last call with a deadline started
	rare     bool           // the last two calls with a deadline started more than rareAfter apart
	expiring sync.WaitGroup // counts running invocations of onTimer

	arrivingAt     time.Time // when a partly received message was last seen to make progress
	newestAnswered time.Time // the latest start of a call that has had its reply

	roundTrip time.Duration // moving average of the calls' round-trip time
}

// call is one outstanding request.
type call struct {
	done     func(*Message, error)
	timeout  time.Duration
	patience time.Duration // see Message.Patience
	deadline time.Time     // zero means no deadline
	// Progress reports from the peer can extend the deadline up to this time. If it is zero, the deadline is fixed.
	latestDeadline time.Time
	startedAt      time.Time   // zero if this call's round trip is not measured
	room           reservation // the space reserved for the reply
	// sent is set once the request has been encoded for sending. From then on, its room counts as reserved.
	sent   bool
	expect int // maximum size of the reply's bulk payload, in bytes
	spare  int // see Message.Spare
	id     uint64

	elastic  bool      // see Message.Elastic
	calledAt time.Time // when the call started
	end      uint64    // position of the request's end in the outgoing stream, once it is sent
}

// ownIDBit is set in request ids that the messenger generates, and clear in ids that callers supply.
const ownIDBit = 1 << 63

// The round-trip time is sampled for only one in every timedEvery calls, because reading the clock twice per call would
// be too expensive.
const timedEvery = 16

// open records the reply limit that the peer announced in the handshake.
func (cs *calls) open(t *terms) { cs.reserved.limit = t.replies }

func (cs *calls) len() int { return cs.pending.len() }

// reservationOf returns the space to reserve for a call's reply. wanted is false if the call has already completed.
func (cs *calls) reservationOf(id uint64) (_ reservation, wanted bool) {
	if c := cs.pending.get(id); c != nil {
		return c.room, true
	}
	return reservation{}, false
}

// markSent reserves the bytes for the reply to a request that has been encoded, up to position end of the stream.
func (cs *calls) markSent(id, end uint64) {
	if c := cs.pending.get(id); c != nil {
		c.sent, c.end = true, end
		cs.reserved.add(c.room)
	}
}

// register records an outstanding call, and assigns the request an id if it has none.
func (cs *calls) register(w *outgoing, c *call, at time.Time) error {
	id := w.header.Request
	if id == 0 {
		cs.lastID++
		id = cs.lastID | ownIDBit
	} else if id&ownIDBit != 0 || cs.pending.get(id) != nil {
		return ErrRequestID
	}
	w.header.Request, c.id, c.calledAt = id, id, at
	if cs.lastID%timedEvery == 0 {
		c.startedAt = at
	}
	if c.timeout > 0 {
		c.deadline = at.Add(c.timeout)
		cs.rare, cs.calledAt = at.Sub(cs.calledAt) > rareAfter, at
		if c.patience > 0 {
			c.latestDeadline = at.Add(c.patience)
		}
	}
	cs.pending.put(c)
	if !c.deadline.IsZero() && (cs.timerAt.IsZero() || c.deadline.Before(cs.timerAt)) {
		cs.setTimer(c.deadline)
	}
	return nil
}

// setTimer schedules onTimer to run at the given time.
func (cs *calls) setTimer(at time.Time) {
	cs.timerAt = at
	if cs.timer == nil {
		cs.timer = time.AfterFunc(time.Until(at), cs.onTimer)
	} else {
		cs.timer.Reset(time.Until(at))
	}
}

// rareAfter is the gap between calls beyond which a session counts as rarely used.
const rareAfter = 250 * time.Millisecond

// stopTimer stops the deadline timer of a rarely used session once no calls remain, so that it does not needlessly wake
// an idle process. A busy session leaves the timer running, because stopping it after each call would cost more than
// letting it fire occasionally.
func (cs *calls) stopTimer() {
	if cs.rare && !cs.timerAt.IsZero() && cs.pending.len() == 0 {
		cs.timer.Stop()
		cs.timerAt = time.Time{}
	}
}

// take removes and returns an outstanding call, which the caller must then complete.
func (cs *calls) take(id uint64) (call, bool) {
	c, ok := cs.pending.take(id)
	if ok && c.sent {
		cs.reserved.remove(c.room)
	}
	return c, ok
}

// takeAll removes and returns all outstanding calls.
func (cs *calls) takeAll() []call {
	var all []call
	for _, id := range cs.pending.ids() {
		c, _ := cs.take(id)
		all = append(all, c)
	}
	if cs.timer != nil {
		cs.timer.Stop()
	}
	return all
}

// takeExpired removes and returns the calls whose deadline has passed, and sets the timer for the next deadline. All
// calls share one timer, so in the common case, where the reply arrives well before the deadline, a call needs no timer
// operation. arriving is true if a message has been partly received, which extends the deadlines: it may be a reply
// itself, or it may be delaying replies queued behind it.
func (cs *calls) takeExpired(now time.Time, arriving bool) (late []call) {
	cs.timerAt = time.Time{}
	var next time.Time
	for _, id := range cs.pending.ids() {
		c := cs.pending.get(id)
		if arriving && !c.deadline.After(now) {
			c.extendDeadline(now)
		}
		due := cs.dueAt(c)
		switch {
		case c.deadline.IsZero():
		case !due.After(now):
			ended, _ := cs.take(id)
			late = append(late, ended)
		case next.IsZero() || due.Before(next):
			next = due
		}
	}
	if !next.IsZero() {
		cs.setTimer(next)
	}
	return late
}

// dueAt returns when a call times out. That is after its deadline if its reply may be queued behind the messages that
// are arriving. It cannot be if a call that started after the deadline has had its reply.
func (cs *calls) dueAt(c *call) time.Time {
	mayBeQueued := c.elastic && cs.newestAnswered.Before(c.deadline)
	if due := cs.arrivingAt.Add(c.timeout); mayBeQueued && due.After(c.deadline) {
		return due
	}
	return c.deadline
}

// takeAnswered is like take, but for a call whose reply has arrived. It invokes the now function only if it needs the
// current time.
func (cs *calls) takeAnswered(id uint64, now func() time.Time) (call, bool) {
	c, ok := cs.take(id)
	if ok && !c.startedAt.IsZero() {
		took := now().Sub(c.startedAt)
		cs.roundTrip = cmp.Or(cs.roundTrip, took)
		cs.roundTrip += (took - cs.roundTrip) / 8 // as in TCP, a new sample has a weight of one eighth
	}
	if c.calledAt.After(cs.newestAnswered) {
		cs.newestAnswered = c.calledAt
	}
	cs.stopTimer()
	return c, ok
}

// extendDeadlines extends the deadlines of the calls that the peer is still working on, or of all calls if the peer has
// stopped reading for lack of memory.
func (cs *calls) extendDeadlines(c *wire.Credit) {
	now, ids := time.Now(), c.Open
	switch {
	case c.Arrived > 0:
		cs.restartBeyond(c.Arrived, now)
	case c.Full:
		ids = cs.pending.ids()
	case len(c.Open) > 0: // the requests that wait for credit are queued behind these
		isSent := func(id uint64) bool { return cs.pending.get(id).sent }
		ids = append(slices.DeleteFunc(cs.pending.ids(), isSent), ids...)
	}
	for _, id := range ids {
		switch call := cs.pending.get(id); {
		case call == nil:
		case c.Slow:
			call.restart(now)
		default:
			call.extendDeadline(now)
		}
	}
}

// restartBeyond restarts the calls whose requests are not completely within the first n bytes of the stream.
func (cs *calls) restartBeyond(n uint64, now time.Time) {
	for _, id := range cs.pending.ids() {
		if c := cs.pending.get(id); !c.sent || c.end > n {
			c.restart(now)
		}
	}
}

// restart restarts the timeout and the patience of an elastic call. Other calls are only extended.
func (c *call) restart(now time.Time) {
	if !c.elastic || c.timeout <= 0 {
		c.extendDeadline(now)
		return
	}
	c.deadline = now.Add(c.timeout)
	if c.patience > 0 {
		c.latestDeadline = now.Add(c.patience)
	}
}

// extendDeadline restarts the call's timeout, capped at latestDeadline.
func (c *call) extendDeadline(now time.Time) {
	if next := now.Add(c.timeout); c.latestDeadline.After(c.deadline) && next.After(c.deadline) {
		c.deadline = next
		if next.After(c.latestDeadline) {
			c.deadline = c.latestDeadline
		}
	}
}
