package messenger

import (
	"time"

	"zeph/pkg/wire"
)

// grants are the flow control limits that the two sides of a session set for each other. The session's mu guards them.
//
// In its hello, the receiver advertises a window: the number of bytes it is willing to buffer. Later it reports how
// many bytes it has processed. The sender never has more unprocessed bytes in flight than the window allows. This
// applies in both directions.
//
// The requesting side also limits the total size of the replies that it is waiting for, so that they fit in the peer's
// send queue. As a result, a requester that respects these limits cannot overflow that queue, and is never disconnected
// for reading slowly.
type grants struct {
	window  uint64 // bytes the peer is willing to buffer from this side
	sentSum uint64 // bytes sent so far
	doneSum uint64 // bytes that the peer has processed so far

	// replies is the number of reply bytes that the peer is willing to queue for this side. If it is 0 (unknown), only
	// one call may be outstanding.
	replies  int
	expected int // reply bytes reserved by outstanding calls
}

// canSend reports whether there is enough flow control credit for an n-byte message whose reply reserves cost bytes. To
// let oversized messages through, the window is ignored if nothing is in flight, and the reply limit is ignored if no
// replies are outstanding.
func (g *grants) canSend(n, cost int) bool {
	inFlight := g.sentSum - g.doneSum
	return (inFlight == 0 || inFlight+uint64(n) <= g.window) && (cost == 0 || g.expected == 0 || g.expected+cost <= g.replies)
}

func (g *grants) spend(n, cost int) {
	g.sentSum += uint64(n)
	g.expected += cost
}

// answerCost returns the number of bytes that a call reserves for its reply.
func (s *Session) answerCost(c *call) int {
	if c == nil {
		return 0
	}
	return wire.HeaderSize + min(wire.ReplyAllowance, s.limits.Message) + c.expect
}

// pausedCost returns the bytes to reserve for the reply to a request in the paused queue, which holds messages that
// cannot be sent yet. wanted is false if the call has already completed. The caller must hold s.mu.
func (s *Session) pausedCost(id uint64) (cost int, wanted bool) {
	if c := s.pending.get(id); c != nil {
		return c.cost, true
	}
	return 0, false
}

// markSent records that a request from the paused queue has been encoded for sending, so the bytes reserved for its
// reply now count against the flow control credit. The caller must hold s.mu.
func (s *Session) markSent(id uint64) {
	if c := s.pending.get(id); c != nil {
		c.sent = true
	}
}

// applyCredit handles a Credit, in which the peer reports the total bytes it has processed. A total above the number of
// bytes sent is an error.
func (s *Session) applyCredit(done uint64) error {
	s.mu.Lock()
	if done < s.doneSum || done > s.sentSum {
		s.mu.Unlock()
		return wire.Malformed.Errorf("credit for %d bytes, but %d were sent and %d of them credited before", done, s.sentSum, s.doneSum)
	}
	s.doneSum = done
	s.sendPaused()
	s.unlockAndWrite(false)
	return nil
}

// returnCredit adds n bytes to the total that this side has processed. Once at least creditStep bytes are unreported,
// it sends the peer a Credit message.
func (s *Session) returnCredit(n int) {
	done := s.in.done.Add(uint64(n))
	if done-s.in.reported.Load() < s.limits.creditStep() {
		return
	}
	s.mu.Lock()
	if done = s.in.done.Load(); s.state == open && done-s.in.reported.Load() >= s.limits.creditStep() {
		s.in.reported.Store(done)
		h := wire.Header{Type: wire.TypeCredit}
		s.queueUrgent(s.encodeUrgent(&h, wire.AppendBody(nil, &wire.Credit{Done: done})))
	}
	s.unlockAndWrite(true)
}

// creditStep returns how many processed bytes must accumulate before a Credit message is sent, normally a quarter of
// the window. The step is reduced if the remaining three quarters could not hold a maximum-size message. Otherwise the
// peer could wait forever for credit that this side never reports.
func (l *ClassLimits) creditStep() uint64 {
	return uint64(max(1, min(l.Window/4, l.Window-l.Message)))
}

// encodeUrgent encodes a frame for one of the messenger's own control messages, which are exempt from flow control. The
// caller must hold s.mu.
func (s *Session) encodeUrgent(h *wire.Header, body []byte) []byte {
	s.counter++
	s.sender.fillHeader(h, s.counter, s.now(), len(body), 0)
	s.log(logSent, h, body)
	n := wire.HeaderSize + len(body) + h.Tags()
	return s.appendFront(appendFrameHeader(make([]byte, 0, maxFrameHeader+n), 0, n), h, body)
}

// waitForMemory waits until the budget has n free bytes. It returns false if the session closes first. Meanwhile it
// tells the peer that this side is out of memory, because otherwise the peer would close the session as stalled, or
// resend requests that are still in flight.
func (s *Session) waitForMemory(b *budget, n int) bool {
	s.sendFull()
	return b.acquire(n, s.ctx.Done(), func() {
		s.m.evictSlowest(s)
		s.sendFull()
	})
}

// sendFull tells the peer, at most once a second, that this side has no memory for further messages. It runs on the
// reading goroutine.
func (s *Session) sendFull() {
	if now := time.Now(); now.Sub(s.in.fullSentAt) >= time.Second {
		s.in.fullSentAt = now
		s.sendCredit(&wire.Credit{Full: true})
	}
}

// ReportInProgress tells the peer that the requests with these ids are still being processed. Without such a report,
// the peer eventually assumes that a request was lost and resends it.
func (s *Session) ReportInProgress(requests []uint64) {
	for len(requests) > 0 {
		n := min(len(requests), maxOpenIDs)
		s.sendCredit(&wire.Credit{Open: requests[:n]})
		requests = requests[n:]
	}
}

// maxOpenIDs is the number of request ids that fit into one Credit.
const maxOpenIDs = (maxCredit - wire.HeaderSize - 32) / 9

func (s *Session) sendCredit(c *wire.Credit) {
	s.mu.Lock()
	if s.state == open {
		c.Done = s.in.done.Load()
		s.in.reported.Store(c.Done)
		h := wire.Header{Type: wire.TypeCredit}
		s.queueUrgent(s.encodeUrgent(&h, wire.AppendBody(nil, c)))
	}
	s.unlockAndWrite(false)
}

// extendDeadlines extends the deadlines of the calls that the peer is still working on. If the peer has stopped reading
// for lack of memory, all deadlines are extended and the session's stall timer is restarted.
func (s *Session) extendDeadlines(c *wire.Credit) {
	if len(c.Open) == 0 && !c.Full {
		return
	}
	now := time.Now()
	s.mu.Lock()
	ids := c.Open
	if c.Full {
		ids = s.pending.ids()
	}
	for _, id := range ids {
		if call := s.pending.get(id); call != nil {
			call.extendDeadline(now)
		}
	}
	s.mu.Unlock()
	if c.Full {
		s.m.watchdog.restartOutput(s)
	}
}

// extendDeadline restarts the call's timeout, capped at latestDeadline.
func (c *call) extendDeadline(now time.Time) {
	if next := now.Add(c.timeout); !c.latestDeadline.IsZero() && next.After(c.deadline) {
		c.deadline = next
		if next.After(c.latestDeadline) {
			c.deadline = c.latestDeadline
		}
	}
}
