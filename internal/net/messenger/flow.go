package messenger

import (
	"time"

	"zeph/pkg/wire"
)

// A timer cannot tell a lost message from one that waits for a slow link, and a resend would join the same queue. So
// the watchdog samples each session's flow of bytes. Progress restarts the timeouts of the calls that depend on it.

// flow is the state of a session's connection at one time.
type flow struct {
	at                 time.Time
	encoded, delivered uint64 // outgoing bytes
	received           uint64
	isArriving         bool      // a message is partly received
	reportAt           time.Time // when to tell the peer that its messages are still arriving
}

const (
	// fastRate is the rate in bytes per second above which a connection drains its queue before any timer expires.
	fastRate           = 32 * mib
	reportArrivalEvery = time.Second
)

// observeFlow takes a sample and acts on it. It reports whether anything is in transit.
func (s *Session) observeFlow(at time.Time) (isBusy bool) {
	last := s.flow
	s.mu.Lock()
	if s.state != open {
		s.mu.Unlock()
		return false
	}
	now := flow{at, s.writer.encoded, s.writer.delivered(), s.received(), s.in.item.Load() != 0, last.reportAt}
	sent, received := now.delivered-last.delivered, now.received-last.received
	if sent > 0 && now.delivered < now.encoded {
		s.calls.restartBeyond(now.delivered, at)
	}
	if received > 0 && now.isArriving {
		s.calls.arrivingAt = at
	}
	s.out.undelivered.prune(now.delivered)
	s.expirePause(at)
	s.writer.noteSpeed(false)
	s.mu.Unlock()

	isSlow := func(n uint64) bool { return n > 0 && float64(n) < fastRate*at.Sub(last.at).Seconds() }
	sendsSlowly := now.delivered+minProgress < last.encoded && isSlow(sent)
	receivesSlowly := last.isArriving && now.isArriving && isSlow(received)
	if sendsSlowly || receivesSlowly {
		s.notifyBacklog()
	}
	switch {
	case !last.isArriving && !now.isArriving:
		now.reportAt = at.Add(reportArrivalEvery)
	case receivesSlowly && !at.Before(now.reportAt):
		// The peer may not see its own progress, because of a proxy, its ZeroMQ library or its operating system.
		s.in.sendCredit(&wire.Credit{Arrived: now.received, Full: !s.dialled})
		now.reportAt = at.Add(reportArrivalEvery)
	}
	s.flow = now
	return now.isArriving || now.delivered+minProgress < now.encoded
}

func (s *Session) notifyBacklog() {
	if f := s.m.cfg.OnBacklog; f != nil {
		f(s)
	}
}

// observeFlows samples all sessions that can carry large messages, and reports whether anything is in transit.
func (w *watchdog) observeFlows(now time.Time) (isBusy bool) {
	for _, s := range w.sessions(wire.Control, wire.Data, wire.Bulk) {
		if s.observeFlow(now) {
			isBusy = true
		}
	}
	return isBusy
}
