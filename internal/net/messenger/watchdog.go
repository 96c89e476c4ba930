package messenger

import (
	"slices"
	"sync"
	"time"

	"zeph/pkg/wire"
)

// watchdog closes connections whose peers have stalled. I/O deadlines would achieve the same, but setting one for each
// message is too expensive.
type watchdog struct {
	mu      sync.Mutex
	all     map[watchedConn]*stalls
	evicted watchedConn // session that was evicted to free memory and is still closing; nil if none

	transfer chan struct{} // signaled when a large message starts to arrive
}

// watchedConn is a connection that the watchdog can close.
type watchedConn interface {
	// progress returns the progress in each direction.
	progress() (in, out progress)
	end(cause error)
}

// progress tracks the transfer in one direction. item is the sequence number of the frame or batch being transferred,
// or 0 if there is none. moved is the number of bytes transferred so far.
type progress struct{ item, moved uint64 }

type stalls struct{ in, out, credit stall }

// stall records the time and position at which one direction last made significant progress.
type stall struct {
	progress
	since time.Time
	begun time.Time // when the current frame or batch was first observed
	first uint64    // value of moved at that time
}

// minProgress is the number of bytes that a peer must transfer within Limits.Stall to stay connected.
const minProgress = wire.StallBytes

// observe updates the stall with the current progress. The timer restarts if enough bytes have been transferred, or if
// the transfer has moved on to a new item.
func (w *stall) observe(p progress, now time.Time) {
	if p.item == 0 || p.item != w.item {
		w.begun, w.first = now, p.moved
	} else if p.moved-w.moved < minProgress {
		return
	}
	w.progress, w.since = p, now
}

// stalledFor returns how long the current frame or batch has gone without advancing by minProgress bytes.
func (w *stall) stalledFor(now time.Time) time.Duration { return now.Sub(w.since) }

func (w *watchdog) add(c watchedConn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.all == nil {
		w.all = make(map[watchedConn]*stalls)
	}
	w.all[c] = new(stalls)
}

func (w *watchdog) remove(c watchedConn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.all, c)
	if w.evicted == c {
		w.evicted = nil
	}
}

// sessions returns the sessions of some classes.
func (w *watchdog) sessions(classes ...wire.Class) []*Session {
	w.mu.Lock()
	defer w.mu.Unlock()
	var all []*Session
	for x := range w.all {
		if s, ok := x.(*Session); ok && slices.Contains(classes, s.class) {
			all = append(all, s)
		}
	}
	return all
}

func (w *watchdog) endAll(cause error) {
	w.mu.Lock()
	var all []watchedConn
	for c := range w.all {
		all = append(all, c)
	}
	w.mu.Unlock()
	for _, c := range all {
		c.end(cause)
	}
}

// isSending reports whether any connection is still writing.
func (w *watchdog) isSending() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for c := range w.all {
		if _, out := c.progress(); out.item != 0 {
			return true
		}
	}
	return false
}

// runWatchdog closes connections that stall. It also closes the slowest session when the queues of a class are full.
// While nothing is being transferred or queued, it checks less often, because each check wakes the process.
func (m *Messenger) runWatchdog() {
	every := min(max(m.limits.Stall/20, 5*time.Millisecond), 250*time.Millisecond)
	pause := every
	last := time.Now()
	for m.doze(pause, every) {
		now := time.Now()
		if lost := now.Sub(last) - pause; lost > every {
			m.watchdog.addPause(lost)
		}
		last = now
		stalled, idle := m.watchdog.stalled(now, m.limits.Stall)
		for _, c := range stalled {
			c.end(errStalled)
		}
		if m.watchdog.observeFlows(now) {
			idle = false
		}
		for c := range wire.NumClasses {
			queued := m.queued[c].Load()
			if queued > int64(m.limits.Class[c].Send) {
				m.evict(c, m.minBlocked(), (*Session).blockedOutput)
			}
			idle = idle && queued == 0
		}
		pause = every
		if idle {
			// Align the wakeup to a multiple of the idle interval (one second by default), so that it coincides with
			// the periodic work in package daemon and the process wakes less often.
			long := 4 * every
			pause = now.Truncate(long).Add(long).Sub(now)
		}
	}
}

// doze is like sleep, but ends at most a short time after a large message has started to arrive.
func (m *Messenger) doze(d, short time.Duration) bool {
	end := time.Now().Add(d)
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-m.watchdog.transfer:
		return m.sleep(min(short, time.Until(end)))
	case <-m.ctx.Done():
		return false
	}
}

// addPause excludes from all stall timers a period during which this process was not running, so that the pause is not
// mistaken for a stalled peer.
func (w *watchdog) addPause(lost time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, st := range w.all {
		for _, s := range []*stall{&st.in, &st.out, &st.credit} {
			s.since, s.begun = s.since.Add(lost), s.begun.Add(lost)
		}
	}
}

// restartOutput restarts the stall timer for a connection's output. It is called when the peer reports that its receive
// memory is full, which is a legitimate reason not to read, or that it is reading slowly. A slow reader may still be
// evicted.
func (w *watchdog) restartOutput(c watchedConn, isFull bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if st := w.all[c]; st != nil {
		st.out.since = time.Now()
		if isFull {
			st.out.begun, st.out.first = st.out.since, st.out.moved
		}
	}
}

// stalled returns the connections that have stalled for at least limit. The idle result reports that no connection is
// transferring anything.
func (w *watchdog) stalled(now time.Time, limit time.Duration) (found []watchedConn, idle bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	idle = true
	for c, s := range w.all {
		in, out := c.progress()
		idle = idle && in.item == 0 && out.item == 0
		s.in.observe(in, now)
		s.out.observe(out, now)
		if session, ok := c.(*Session); ok {
			session.noteSlowTransfer(s, now)
		}
		if max(s.in.stalledFor(now), s.out.stalledFor(now)) >= limit {
			found = append(found, c)
		}
	}
	return found, idle
}
