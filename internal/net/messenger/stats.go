package messenger

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"zeph/pkg/wire"
)

// Stats holds a messenger's cumulative statistics.
type Stats struct {
	Classes [wire.NumClasses]ClassStats `json:"classes"`
	Links   []LinkStats                 `json:"links"` // the open sessions, oldest first

	Refused        uint64 `json:"refused"`     // connections that closed before a session was established
	Strangers      int    `json:"strangers"`   // connections that have not sent a hello yet
	Subscribers    int    `json:"subscribers"` // hint subscribers
	HintsPublished uint64 `json:"hints_published"`
	HintsDropped   uint64 `json:"hints_dropped"`   // hints dropped because a subscriber was slow
	ReportsDropped uint64 `json:"reports_dropped"` // not sent: there was no session, or the queue was full
	ReportsUnheard uint64 `json:"reports_unheard"` // received and dropped: no session, invalid or replayed
}

// ClassStats holds the statistics of one class.
type ClassStats struct {
	Traffic
	Sessions  uint64 `json:"sessions"`     // sessions opened so far
	Resets    uint64 `json:"resets"`       // sessions closed so far
	Held      int64  `json:"held_bytes"`   // bytes received and not yet released, excluding replies
	HeldLimit int64  `json:"held_limit"`   // limit on held bytes; applies separately to clients and daemons
	Queued    int64  `json:"queued_bytes"` // bytes waiting to be written
	Limit     int64  `json:"queued_limit"`
}

// Traffic counts messages, and their bytes including headers.
type Traffic struct {
	SentMessages     uint64 `json:"sent_messages"`
	SentBytes        uint64 `json:"sent_bytes"`
	ReceivedMessages uint64 `json:"received_messages"`
	ReceivedBytes    uint64 `json:"received_bytes"`
	LateAnswers      uint64 `json:"late_answers"` // replies to calls that had already completed
	Dropped          uint64 `json:"dropped"`      // one-way messages that were rejected
	CreditWaits      uint64 `json:"credit_waits"` // messages that had to wait for credit, or for the session to open
}

func (t *Traffic) add(o Traffic) {
	t.SentMessages += o.SentMessages
	t.SentBytes += o.SentBytes
	t.ReceivedMessages += o.ReceivedMessages
	t.ReceivedBytes += o.ReceivedBytes
	t.LateAnswers += o.LateAnswers
	t.Dropped += o.Dropped
	t.CreditWaits += o.CreditWaits
}

// LinkStats holds the statistics of one session.
type LinkStats struct {
	Traffic
	Peer      string        `json:"peer"`
	Class     string        `json:"class"`
	Session   uint64        `json:"session"`
	Dialled   bool          `json:"dialled"` // this side dialled
	Open      bool          `json:"open"`
	Queued    int           `json:"queued_bytes"`
	Held      int64         `json:"held_bytes"`    // received and not released yet
	Credit    int64         `json:"credit_bytes"`  // remaining flow-control credit, in bytes
	Calls     int           `json:"calls"`         // outstanding calls
	RoundTrip time.Duration `json:"round_trip_ns"` // moving average of the round-trip time
}

// totals holds the messenger-wide counters, including the accumulated statistics of closed sessions.
type totals struct {
	refused, droppedReports atomic.Uint64
	class                   [wire.NumClasses]classTotals

	// retiring is held while a closed session's counters move into class, so that Stats counts them exactly once.
	retiring sync.Mutex
}

type classTotals struct {
	begun, ended atomic.Uint64
	past         [7]atomic.Uint64
}

// addEnded adds the counters of a closed session.
func (t *classTotals) addEnded(o Traffic, opened bool) {
	if opened {
		t.ended.Add(1)
	}
	for i, n := range o.fields() {
		t.past[i].Add(n)
	}
}

func (t *Traffic) fields() [7]uint64 {
	return [7]uint64{t.SentMessages, t.SentBytes, t.ReceivedMessages, t.ReceivedBytes, t.LateAnswers, t.Dropped, t.CreditWaits}
}

func (t *classTotals) traffic() Traffic {
	p := &t.past
	return Traffic{p[0].Load(), p[1].Load(), p[2].Load(), p[3].Load(), p[4].Load(), p[5].Load(), p[6].Load()}
}

// Stats returns the current statistics.
func (m *Messenger) Stats() Stats {
	st := Stats{Refused: m.stats.refused.Load(), ReportsUnheard: m.stats.droppedReports.Load()}
	m.stats.retiring.Lock()
	for c := range wire.NumClasses {
		cs, t := &st.Classes[c], &m.stats.class[c]
		cs.Traffic, cs.Sessions, cs.Resets = t.traffic(), t.begun.Load(), t.ended.Load()
		cs.Held = m.budget.held(c)
		cs.HeldLimit, cs.Queued, cs.Limit = m.budget.parts[c][0].limit, m.queued[c].Load(), int64(m.limits.Class[c].Send)
		for _, s := range m.watchdog.sessions(c) {
			l := s.Stats()
			cs.add(l.Traffic)
			st.Links = append(st.Links, l)
		}
	}
	m.stats.retiring.Unlock()
	slices.SortFunc(st.Links, func(a, b LinkStats) int { return int(int64(a.Session) - int64(b.Session)) })
	for _, a := range m.acceptors {
		st.Strangers += a.strangers.len()
	}
	m.publisher.count(&st)
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, r := range m.reporters {
		r.mu.Lock()
		st.ReportsDropped += r.dropped
		r.mu.Unlock()
	}
	return st
}

// Stats returns the session's current statistics.
func (s *Session) Stats() LinkStats {
	s.mu.Lock()
	defer s.mu.Unlock()
	return LinkStats{
		Traffic: s.traffic(), Peer: s.peer.String(), Class: s.class.String(), Session: s.number, Dialled: s.link != nil,
		Open: s.state == open, Queued: s.writer.queued, Held: s.in.held(), Calls: s.calls.len(),
		RoundTrip: s.calls.roundTrip, Credit: s.out.credit.left(),
	}
}

// traffic returns the session's counters. mu is held.
func (s *Session) traffic() Traffic {
	return Traffic{
		SentMessages: s.out.sent.messages, SentBytes: s.out.sent.bytes,
		ReceivedMessages: s.in.published.messages, ReceivedBytes: s.in.published.bytes,
		LateAnswers: s.in.lateAnswers.Load(), Dropped: s.in.dropped.Load(), CreditWaits: s.out.creditWaits,
	}
}

func (s *strangers) len() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.order.Len()
}

func (p *publisher) count(st *Stats) {
	p.mu.Lock()
	defer p.mu.Unlock()
	st.Subscribers, st.HintsPublished, st.HintsDropped = len(p.subscribers), p.counter, p.dropped
}
