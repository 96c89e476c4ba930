package consensus

import (
	"time"

	"github.com/hashicorp/raft"
)

// Even when there is nothing to append, raft wants to send each follower thirteen heartbeats and as many appends per
// second, so that followers quickly learn which entries are committed. The transport cuts this to five messages per
// second. It holds back an append that contains nothing new until there is something new to send ("news"), and sends
// the held append's content in place of heartbeats:
//
//	raft ──▶ append ──▶ nothing new ──▶ news ──▶ return to raft, which sends the news
//	                      ▲      └────▶ the follower may have changed ──▶ send it
//	                      │ content
//	raft ──▶ heartbeat ──▶ wait until it is due ──▶ send it

// confirmed is the log position that a follower has confirmed in its reply to an append. The zero value means that
// nothing is confirmed.
type confirmed struct{ term, previous, previousTerm, commit uint64 }

func confirmedBy(r *raft.AppendEntriesRequest) confirmed {
	return confirmed{r.Term, r.PrevLogEntry, r.PrevLogTerm, r.LeaderCommitIndex}
}

// confirm records a follower's reply to an append.
func (t *transport) confirm(id raft.ServerID, r *raft.AppendEntriesRequest) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.contact(id).confirmed = confirmedBy(r)
}

// doubt forces the next append to a follower to be sent rather than held. It is called when the follower fails to reply
// or no longer follows this member.
func (t *transport) doubt(id raft.ServerID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.contact(id)
	if c.confirmed == (confirmed{}) {
		return
	}
	c.confirmed = confirmed{}
	t.wake()
}

// hasNews signals that entries have been stored or applied, so there is something new to send.
func (t *transport) hasNews() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.wake()
}

// wake wakes all goroutines that are waiting for new entries to send. t.mu must be held.
func (t *transport) wake() {
	close(t.news)
	t.news = make(chan struct{})
}

// awaitNews blocks while an append contains only what its follower has already confirmed. It returns true if the append
// can be skipped because there is something newer to send.
func (t *transport) awaitNews(id raft.ServerID, r *raft.AppendEntriesRequest) bool {
	if len(r.Entries) > 0 {
		return false
	}
	held := *r
	defer t.release(id, &held)
	for {
		news := t.hold(id, &held)
		if news == nil {
			return false
		}
		if stored, applied := t.lastEntry(); stored > r.PrevLogEntry || applied > r.LeaderCommitIndex {
			return t.answeredWithin(id, 2*t.times.beat) // raft treats success as contact, so require a recent reply
		}
		select {
		case <-news:
		case <-t.done.Done():
			return false
		}
	}
}

// hold records that an append is being held for a follower, and returns a channel that is closed when there is news. It
// returns nil if the follower has not confirmed the append's content.
func (t *transport) hold(id raft.ServerID, r *raft.AppendEntriesRequest) <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.contact(id)
	if c.confirmed != confirmedBy(r) {
		return nil
	}
	c.held = r
	return t.news
}

func (t *transport) release(id raft.ServerID, r *raft.AppendEntriesRequest) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if c := t.contact(id); c.held == r {
		c.held = nil
	}
}

// heartbeat sends a heartbeat once it is due. If an append is being held for the follower, its content is sent instead.
// This lets the leader notice a follower that has restarted without its last entries, and tells a restarted follower
// which entries are committed.
func (t *transport) heartbeat(id raft.ServerID, addr raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	t.awaitBeat(id)
	t.mu.Lock()
	held := t.contact(id).held
	t.mu.Unlock()
	switch {
	case held == nil:
	case held.Term != args.Term || !t.leads(args.Term) || !t.member(id):
		t.doubt(id) // release the held append, since raft keeps sending heartbeats until then
	default:
		err := t.request(id, addr, held, resp, t.times.heartbeat)
		if err == nil && resp.Success {
			return nil
		}
		t.doubt(id)
		if err != nil || resp.Term > args.Term {
			return err
		}
	}
	err := t.request(id, addr, args, resp, t.times.heartbeat)
	if err != nil || !resp.Success {
		t.doubt(id)
	}
	return err
}

// awaitBeat waits until the next heartbeat to a follower is due, which is at most times.beat after the follower last
// accepted one. Heartbeats to all followers are aligned, so that the process wakes only once for all of them.
func (t *transport) awaitBeat(id raft.ServerID) {
	t.mu.Lock()
	followed := t.contact(id).followed
	t.mu.Unlock()
	beat := t.times.beat
	due := time.NewTimer(min(beat-time.Since(t.started)%beat, time.Until(followed.Add(beat))))
	defer due.Stop()
	select {
	case <-due.C:
	case <-t.done.Done():
	}
}
