package sim

import (
	"time"

	"zeph/internal/sim/scenario"
	"zeph/pkg/wire"
)

// TCP turns packet loss into delay. Everything that is due on a pipe travels as one packet, whatever its size. If that
// is lost, it is sent again after a timeout, and later messages wait behind it. A link without loss uses no random
// numbers here.

// Linux's retransmission timeouts, with the cap that the messenger sets.
const (
	minRetransmit = 200 * time.Millisecond // in addition to a round trip
	maxRetransmit = time.Second
	synRetransmit = time.Second
)

// retransmission is the state of a pipe whose first message has been lost. It is zero otherwise.
type retransmission struct {
	losses  int // in a row
	since   time.Duration
	timeout time.Duration
}

// looksLost reports whether the real messenger would take the connection for blocked, as it does once two
// retransmissions have gone unacknowledged.
func (r *retransmission) looksLost() bool { return r.losses > 2 }

// dropPackets makes the link from one node to another lose a share of its packets.
func (w *World) dropPackets(from, to *Node, share scenario.Percent) {
	w.alterLink(from, to, func(f *linkFaults) { f.loss = int(share) * 100 })
	w.Note(from.name, "lossy", to.name+" "+share.String())
}

// rollLoss decides whether a packet is lost.
func (w *World) rollLoss(from, to *Node) bool {
	share := w.linkFaults[from.index][to.index].loss
	return share > 0 && w.random().Chance(share)
}

// losePacket decides whether the messages that are due are lost. If so, it schedules their retransmission.
func (p *pipe) losePacket() bool {
	s, w, r := p.s, p.s.w, &p.retransmission
	from, to := s.process[p.from].n, s.process[1-p.from].n
	if len(p.queue) == 0 || p.queue[0].arrives > w.now {
		return false
	}
	if !w.rollLoss(from, to) {
		*r = retransmission{}
		return false
	}
	if r.losses == 0 {
		r.since = w.now
		r.timeout = minRetransmit + w.latency(from, to, s.class, 0) + w.latency(to, from, s.class, 0)
	}
	r.losses++
	p.queue[0].arrives = w.now + r.timeout
	r.timeout = max(r.timeout, min(2*r.timeout, maxRetransmit))
	if w.now-r.since >= wire.StallTimeout {
		s.close(p.from, false)
	}
	p.schedule()
	return true
}
