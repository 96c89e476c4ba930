package consensus

import (
	"time"

	"github.com/hashicorp/raft"
)

// joinTimeout is how long one attempt to add a member waits for it to catch up. It is short enough for the result to
// reach the monitor or client that asked, and for the next change to get its turn.
const joinTimeout = 5 * time.Second

// match is a member's confirmation that its log equals the leader's up to an index. Raft does not expose its own.
type match struct {
	index uint64
	at    time.Time // zero if the member has confirmed nothing
}

// noteMatch records that a member has accepted an append. An idle member does so at every heartbeat; see idle.go.
func (t *transport) noteMatch(id raft.ServerID, r *raft.AppendEntriesRequest) {
	if isHeartbeat(r) {
		return // a plain heartbeat carries no log position
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.contact(id).match = match{r.PrevLogEntry + uint64(len(r.Entries)), time.Now()}
}

func (t *transport) matchOf(id raft.ServerID) match {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.contact(id).match
}

// awaitCatchUp reports whether a member is close enough to the end of the log to vote without holding up commits. The
// log may keep growing, so it waits in rounds, each until the member has all entries that existed when the round
// started. The member has caught up when a round takes no longer than an election timeout.
//
// It gives up after joinTimeout, or as soon as a removal or a leadership transfer is waiting.
func (n *Node) awaitCatchUp(id raft.ServerID) bool {
	tick := time.NewTicker(usualTimeout / 20)
	defer tick.Stop()
	deadline := time.Now().Add(joinTimeout)
	target, roundStart := n.raft.LastIndex(), time.Now()
	for !time.Now().After(deadline) && n.urgentChanges.Load() == 0 {
		if m := n.transport.matchOf(id); m.index >= target && !m.at.Before(roundStart) {
			if time.Since(roundStart) <= 2*n.cfg.patience() {
				return true
			}
			target, roundStart = n.raft.LastIndex(), time.Now()
		}
		select {
		case <-tick.C:
		case <-n.stopping:
			return false
		}
	}
	return false
}
