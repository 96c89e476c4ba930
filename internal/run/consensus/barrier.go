package consensus

import "zeph/internal/core"

// sharedBarrier batches all waiting requests into one Raft barrier (protocol 14.3). A request never joins a barrier
// that is already in flight. That barrier may have committed before the request arrived, in which case it would not
// cover the commands acknowledged in between.
type sharedBarrier struct {
	waiting  []core.Token // requests for the next barrier
	underWay bool
}

// joinBarrier queues a request for the next barrier.
func (n *Node) joinBarrier(token core.Token) {
	n.mu.Lock()
	n.barrier.waiting = append(n.barrier.waiting, token)
	begin := !n.barrier.underWay
	n.barrier.underWay = true
	n.mu.Unlock()
	if begin {
		n.nextBarrier()
	}
}

// nextBarrier starts a barrier for all waiting requests. No other barrier may be in flight.
func (n *Node) nextBarrier() {
	n.mu.Lock()
	tokens := n.barrier.waiting
	n.barrier.waiting = nil
	n.barrier.underWay = len(tokens) > 0
	n.mu.Unlock()
	if len(tokens) == 0 {
		return
	}
	n.start(proposal{barrier: true, end: func(p core.Proposed) {
		for _, p.Token = range tokens {
			n.queue.put(p)
		}
		n.nextBarrier()
	}})
}
