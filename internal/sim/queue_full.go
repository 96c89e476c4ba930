package sim

import (
	"zeph/internal/core"
	"zeph/pkg/wire"
)

// A send queue fills up when the peer does not read or the network is slow. Messages are then dropped, and calls fail
// with core.ErrQueueFull. Replies and messages with the Reserved flag may use extra queue space; if that fills up too,
// the session is closed.
//
// A full queue is simulated either for individual messages (Config.QueueFull) or for all messages from one node to
// another over a period (Choke).

// reservedShare is the factor by which a reserved message is less likely than an ordinary one to hit a full queue.
const reservedShare = 10

// rollQueueFull decides at random whether a message from one node to another hits a full send queue.
func (w *World) rollQueueFull(from, to *Node, c wire.Class, reserved bool) bool {
	if c == wire.Heartbeat { // Heartbeats never hit a full queue, because they are small and have their own sessions.
		return false
	}
	share := w.cfg.QueueFull
	if to != nil && w.linkFaults[from.index][to.index].queueFull {
		share = 900_000 // 90% rather than 100%, because even a slow queue occasionally has room
	}
	if reserved {
		share /= reservedShare
	}
	return share > 0 && w.random().Chance(share)
}

// rollSendRejected decides at random whether a message hits a full send queue.
func (proc *process) rollSendRejected(e *core.Send) bool {
	w := proc.n.w
	return proc.isOutboxFull(e) || w.rollQueueFull(proc.n, w.nodeOf(e.To.Peer), e.Class, e.Reserved)
}

// Choke keeps the send queues from one node to another full most of the time, until Heal.
func (w *World) Choke(from, to *Node) {
	w.alterLink(from, to, func(f *linkFaults) { f.queueFull = true })
	w.Note(from.name, "choke", to.name)
}

// rollReplyStuck decides at random whether sending a reply fails, which simulates a dialer that has stopped reading
// until even the queue space reserved for replies is full.
func (s *session) rollReplyStuck() bool {
	from, to := s.process[listener].n, s.process[dialler].n
	return s.up[listener] && s.w.linkFaults[from.index][to.index].queueFull && s.w.rollQueueFull(from, to, s.class, true)
}
