package messenger

import (
	"time"

	"zeph/pkg/wire"
)

// When memory is short, sessions wait their turn. One is evicted only if it has stalled or trickles. Evicting a session
// that is merely slow would waste what it has transferred, and its resend would need the same memory again.

// A transfer trickles if, on average, it moves less than leastPerStall bytes in each Limits.Stall, or would take more
// than mostStalls of them. By default, that is about 100 kbit/s and 5 minutes. The first graceStalls are not counted.
const (
	leastPerStall = 64 * kib
	mostStalls    = 64
	graceStalls   = 2
)

// tricklingFor returns how long a transfer of size bytes has been in flight if it trickles, and otherwise 0. A message
// is in flight only once it has its memory.
func (w *stall) tricklingFor(now time.Time, size int, period time.Duration) time.Duration {
	earned := float64(w.moved-w.first) / float64(max(leastPerStall, size/mostStalls))
	if d := now.Sub(w.begun); w.item != 0 && float64(d) > (graceStalls+earned)*float64(period) {
		return d
	}
	return 0
}

// minBlocked returns the time after which a transfer counts as slow, or as blocked if it has made no progress.
func (m *Messenger) minBlocked() time.Duration { return min(m.limits.Stall/10, 500*time.Millisecond) }

// noteSlowTransfer records whether the session is making progress with a transfer that takes long.
func (s *Session) noteSlowTransfer(st *stalls, now time.Time) {
	lasted := max(st.in.since.Sub(st.in.begun), st.out.since.Sub(st.out.begun))
	if lasted >= s.m.minBlocked() && s.isOpen() {
		s.m.budget.slowUntil[s.class][side(s.peer.Entity.Kind())].Store(new(now.Add(s.m.limits.Stall / 2)))
	}
}

// HasSlowTransfers reports whether messages of a class are crossing a slow link that is making progress. This includes
// the other messengers that share the Budget.
func (m *Messenger) HasSlowTransfers(c wire.Class) bool {
	return m.budget.isSlow(c, wire.Client) || m.budget.isSlow(c, wire.OSD)
}

// stalledOrZero returns the length of a pause if it is a reason for eviction, and otherwise 0. Connections that share a
// slow link starve each other for seconds, so there only Limits.Stall tells a pause from a stall.
func (s *Session) stalledOrZero(pause time.Duration) time.Duration {
	if pause < s.m.limits.Stall && s.m.HasSlowTransfers(s.class) {
		return 0
	}
	return pause
}

// evictSlowest closes the stalled or trickling session that ties up the most of the memory that s is waiting for.
func (m *Messenger) evictSlowest(s *Session) {
	shortest := 2 * m.minBlocked() // by then, a slow link has been noticed
	m.evict(s.class, shortest, func(x *Session, st *stalls, now time.Time) (time.Duration, int) {
		output, _ := x.blockedOutput(st, now)
		stalled := x.stalledOrZero(max(output, st.in.stalledFor(now)))
		trickling := st.in.tricklingFor(now, int(x.in.arriving.Load()), m.limits.Stall)
		return max(stalled, trickling), x.in.heldFrom(s.peer.Entity.Kind())
	})
}

// blockedOutput returns how long a session's queued output has made no progress, and the number of queued bytes.
func (s *Session) blockedOutput(st *stalls, now time.Time) (time.Duration, int) {
	return max(st.out.stalledFor(now), st.credit.stalledFor(now)), s.writer.queuedBytes()
}

// EvictBlocked closes the session in class c that holds up the most queued data because its peer reads very slowly or
// not at all. It does nothing if all peers keep reading.
func (m *Messenger) EvictBlocked(c wire.Class) {
	m.evict(c, m.limits.Stall/2, func(s *Session, st *stalls, now time.Time) (time.Duration, int) {
		d, queued := s.blockedOutput(st, now)
		return max(s.stalledOrZero(d), st.out.tricklingFor(now, queued, m.limits.Stall)), queued
	})
}

// evict closes the session that startEviction chooses, if any.
func (m *Messenger) evict(c wire.Class, shortest time.Duration, blocked blockedFunc) {
	if worst := m.watchdog.startEviction(c, shortest, blocked); worst != nil {
		m.logger.Warn("closed the slowest session: its class has used all its memory", "class", c, "peer", worst.peer)
		worst.end(errStalled)
	}
}

// blockedFunc returns how long a session has been blocked, and how many bytes of shared memory it is tying up.
type blockedFunc func(s *Session, st *stalls, now time.Time) (time.Duration, int)

// startEviction picks a session to close in order to free memory for the other sessions of its class; see mostBlocked.
// It returns nil while the previous victim is still closing, because that eviction may free enough memory.
func (w *watchdog) startEviction(class wire.Class, shortest time.Duration, blocked blockedFunc) *Session {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.evicted != nil {
		return nil
	}
	now := time.Now()
	w.observeSessions(class, now)
	worst := w.mostBlocked(class, shortest, blocked, now)
	if worst != nil {
		w.evicted = worst
	}
	return worst
}

// observeSessions updates the stall timers of all sessions in a class. The caller must hold mu.
func (w *watchdog) observeSessions(class wire.Class, now time.Time) {
	for c, st := range w.all {
		if s, ok := c.(*Session); ok && s.class == class {
			in, out := s.progress()
			st.in.observe(in, now)
			st.out.observe(out, now)
			st.credit.observe(s.out.creditProgress(), now)
			s.noteSlowTransfer(st, now)
		}
	}
}

// mostBlocked scores each session in the class by blocked time multiplied by blocked bytes, and returns the session
// with the highest score. It returns nil if that session's blocked time is below the minimum given by shortest. The
// caller must hold mu.
func (w *watchdog) mostBlocked(class wire.Class, shortest time.Duration, blocked blockedFunc, now time.Time) *Session {
	var worst *Session
	var longest time.Duration
	most := 0.0
	for c, st := range w.all {
		s, ok := c.(*Session)
		if !ok || s.class != class {
			continue
		}
		d, bytes := blocked(s, st, now)
		if product := d.Seconds() * float64(bytes); product > most {
			worst, longest, most = s, d, product
		}
	}
	if longest < shortest {
		return nil
	}
	return worst
}
