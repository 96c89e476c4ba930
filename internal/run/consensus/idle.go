package consensus

import (
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"zeph/pkg/wire"
)

// Even with nothing to append, raft tries to send each follower 13 heartbeats and 13 appends per second, so that
// followers quickly learn which entries are committed. The transport reduces this to five messages per second by
// holding back each empty append until there is "news", meaning new entries or a new commit index. While an append is
// held back, a copy of it is sent in place of each heartbeat:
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

// doubt forgets the log position that a follower has confirmed, so that the next append is sent rather than held back.
// It is called when the follower fails to reply or no longer follows this member.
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

// awaitNews holds back the append r while it is redundant, that is, while it has no entries and the follower has
// already confirmed its log position and commit index. It returns true if r can be skipped because raft has newer
// entries or a newer commit index to send.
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
			// Raft counts a skipped append as contact with the follower, so skip it only if the follower replied
			// recently.
			return t.answeredWithin(id, 2*t.times.beat)
		}
		select {
		case <-news:
		case <-t.beatInstead(id):
			return false
		case <-t.done.Done():
			return false
		}
	}
}

// beatInstead returns a channel that says when a held append must serve as a heartbeat. Raft pauses for up to a fifth of
// the election timeout between two heartbeats, so with a long timeout it sends too few. Otherwise the channel is nil.
func (t *transport) beatInstead(id raft.ServerID) <-chan time.Time {
	if t.times.heartbeat/5 <= t.times.beat {
		return nil
	}
	return time.After(t.untilBeat(id))
}

// hold records that an empty append to a follower is being held back, and returns a channel that is closed when there
// may be something new to send. It returns nil if the follower has not confirmed the append's log position, in which
// case the append must be sent.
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

// heartbeat sends a heartbeat once it is due. If an empty append to the follower is being held back, heartbeat sends
// that append instead. Because the append carries a log position, it lets the leader notice a follower that has
// restarted without its last entries, and tells a restarted follower which entries are committed.
func (t *transport) heartbeat(id raft.ServerID, addr raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	t.awaitBeat(id)
	t.mu.Lock()
	held := t.contact(id).held
	t.mu.Unlock()
	switch {
	case held == nil:
	case held.Term != args.Term || !t.leads(args.Term) || !t.member(id):
		t.doubt(id) // Unblock the held append, because raft keeps sending heartbeats until that append returns.
	default:
		err := t.request(id, addr, held, resp, t.times.heartbeat)
		if err == nil && resp.Success {
			return nil
		}
		t.doubt(id)
		isWriting := errors.Is(err, wire.Busy) // such a follower still replies to a plain heartbeat
		if !isWriting && (err != nil || resp.Term > args.Term) {
			return err
		}
	}
	err := t.request(id, addr, args, resp, t.times.heartbeat)
	if err != nil || !resp.Success {
		t.doubt(id)
	}
	return err
}

// untilBeat returns the time until the next heartbeat to a follower is due, which is at most times.beat after the
// follower last accepted one. Heartbeats to all followers are aligned, so that the process wakes only once for them.
func (t *transport) untilBeat(id raft.ServerID) time.Duration {
	t.mu.Lock()
	followed := t.contact(id).followed
	t.mu.Unlock()
	beat := t.times.beat
	return min(beat-time.Since(t.started)%beat, time.Until(followed.Add(beat)))
}

func (t *transport) awaitBeat(id raft.ServerID) {
	due := time.NewTimer(t.untilBeat(id))
	defer due.Stop()
	select {
	case <-due.C:
	case <-t.done.Done():
	}
}
