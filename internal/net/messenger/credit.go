package messenger

import "zeph/pkg/wire"

// In its hello, each side advertises a window: the number of bytes it is willing to buffer. Later it reports how many
// bytes it has processed. The sender keeps the number of unprocessed bytes in flight within the peer's window.

// credit tracks, on the sending side, how much of the peer's flow-control window is in use.
type credit struct {
	window uint64 // bytes the peer is willing to buffer from this side
	sent   uint64 // bytes sent so far
	done   uint64 // bytes that the peer has processed so far
}

// covers reports whether an n-byte message fits in the window. To let oversized messages through, the window is ignored
// if nothing is in flight.
func (c *credit) covers(n int) bool { return c.sent == c.done || c.sent-c.done+uint64(n) <= c.window }

// left returns the unused bytes of the window, which is negative after an oversized message.
func (c *credit) left() int64 { return int64(c.window) - int64(c.sent-c.done) }

// apply records the total bytes that the peer has processed. A total above the number of bytes sent is an error.
func (c *credit) apply(done uint64) error {
	if done < c.done || done > c.sent {
		return wire.Malformed.Errorf("credit for %d bytes, but %d were sent and %d of them credited before",
			done, c.sent, c.done)
	}
	c.done = done
	return nil
}

// handleCredit handles a Credit from the peer. It sends the messages that were waiting for it, and extends the
// deadlines of the calls that the peer is still working on. If the peer has stopped reading for lack of memory, it also
// restarts the session's stall timer.
func (s *Session) handleCredit(m *Message) {
	var c wire.Credit
	err := m.Parse(&c)
	m.Release()
	if err != nil {
		s.end(err)
		return
	}
	if c.Full || c.Arrived > 0 {
		s.m.watchdog.restartOutput(s, c.Full)
	}
	if c.Slow || c.Arrived > 0 {
		s.notifyBacklog()
	}
	s.mu.Lock()
	if c.Full && c.Arrived == 0 {
		s.expectPause()
	}
	s.calls.extendDeadlines(&c)
	if err := s.out.credit.apply(c.Done); err != nil {
		s.endLocked(err)
	}
	s.unlockAndResume()
}

// returnCredit adds n bytes to the total that this side has processed. Once at least creditStep bytes are unreported,
// it sends the peer a Credit message.
func (in *receiver) returnCredit(n int) {
	done := in.done.Add(uint64(n))
	if done-in.reported.Load() < in.limits.creditStep() {
		return
	}
	in.mu.Lock()
	if done = in.done.Load(); in.state == open && done-in.reported.Load() >= in.limits.creditStep() {
		in.reported.Store(done)
		in.out.sendControl(wire.Header{Type: wire.TypeCredit}, wire.AppendBody(nil, &wire.Credit{Done: done}))
	}
	in.writer.unlockAndWrite(true)
}

// creditStep returns how many processed bytes must accumulate before a Credit message is sent, normally a quarter of
// the window. The step is reduced if the remaining three quarters could not hold a maximum-size message. Otherwise the
// peer could wait forever for credit that this side never reports.
func (l *ClassLimits) creditStep() uint64 {
	return uint64(max(1, min(l.Window/4, l.Window-l.Message)))
}

// ReportInProgress tells the peer that the requests with these ids are still being processed. Without such a report,
// the peer eventually assumes that a request was lost and resends it.
func (s *Session) ReportInProgress(requests []uint64) { s.reportOpen(requests, false) }

// ReportDelayed is like ReportInProgress, for requests that may be waiting for a slow link to a third party. It also
// restarts the Patience of those that are Elastic.
func (s *Session) ReportDelayed(requests []uint64) { s.reportOpen(requests, true) }

func (s *Session) reportOpen(requests []uint64, slow bool) {
	for len(requests) > 0 {
		n := min(len(requests), maxOpenIDs)
		s.in.sendCredit(&wire.Credit{Open: requests[:n], Slow: slow})
		requests = requests[n:]
	}
}

// maxOpenIDs is the number of request ids that fit into one Credit.
const maxOpenIDs = (maxCredit - wire.HeaderSize - 32) / 9

// sendCredit sends a periodic report, unless many are already queued behind a long transfer.
func (in *receiver) sendCredit(c *wire.Credit) {
	in.mu.Lock()
	if in.state == open && in.writer.ready.urgent < maxUrgent/2 {
		c.Done = in.done.Load()
		in.reported.Store(c.Done)
		in.out.sendControl(wire.Header{Type: wire.TypeCredit}, wire.AppendBody(nil, c))
	}
	in.writer.unlockAndWrite(false)
}
