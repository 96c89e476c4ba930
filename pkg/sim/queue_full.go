package sim

import (
	"zeph/pkg/core"
	"zeph/pkg/wire"
)

// A send queue is full when the peer does not read, or when the network is slow. A message is then not sent, and a
// call ends with core.ErrQueueFull. Reserved messages and answers have space of their own. If a peer lets that fill
// up, too, its session ends.
//
// Queues are full for single messages (Config.QueueFull), or for all messages from one node to another for a while
// (Choke).

// reservedShare is how many times as often the queue is full for other messages as for reserved ones.
const reservedShare = 10

// drawQueueFull draws whether a message from one node to another finds its queue full.
func (w *World) drawQueueFull(from, to *Node, c wire.Class, reserved bool) bool {
	if c == wire.Heartbeat { // heartbeats are short and have sessions of their own
		return false
	}
	share := w.cfg.QueueFull
	if to != nil && w.linkFaults[from.index][to.index].queueFull {
		share = 900_000 // now and then a message leaves the queue, and makes space for another
	}
	if reserved {
		share /= reservedShare
	}
	return share > 0 && w.rand.Chance(share)
}

// drawSendRefused draws whether a message finds its queue full.
func (proc *process) drawSendRefused(e *core.Send) bool {
	w := proc.n.w
	return w.drawQueueFull(proc.n, w.nodeOf(e.To.Peer), e.Class, e.Reserved)
}

// Choke makes the queues from one node to another full, most of the time, until Heal.
func (w *World) Choke(from, to *Node) {
	w.alterLink(from, to, func(f *linkFaults) { f.queueFull = true })
	w.Note(from.name, "choke", to.name)
}

// drawAnswerStuck draws whether an answer cannot be sent, because the dialler reads nothing and even the space for
// answers is full.
func (s *session) drawAnswerStuck() bool {
	from, to := s.process[listener].n, s.process[dialler].n
	return s.up[listener] && s.w.linkFaults[from.index][to.index].queueFull && s.w.drawQueueFull(from, to, s.class, true)
}
