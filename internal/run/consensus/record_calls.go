package consensus

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"zeph/internal/core"
	"zeph/internal/core/raftrecord"
	"zeph/pkg/wire"
)

// ballot identifies a request for a vote or a pre-vote.
type ballot struct {
	candidate string
	term      uint64
	preVote   bool
}

// ballotOf returns the ballot of a request, and the end of the candidate's log in words. It returns false if the
// request does not ask for a vote or a pre-vote.
func ballotOf(request any) (b ballot, logEnd string, ok bool) {
	const format = "its log ends with entry %d of term %d"
	switch q := request.(type) {
	case *raft.RequestPreVoteRequest:
		return ballot{nameOf(string(q.ID)), q.Term, true}, fmt.Sprintf(format, q.LastLogIndex, q.LastLogTerm), true
	case *raft.RequestVoteRequest:
		return ballot{nameOf(string(q.ID)), q.Term, false}, fmt.Sprintf(format, q.LastLogIndex, q.LastLogTerm), true
	}
	return ballot{}, "", false
}

func (b ballot) event(kind raftrecord.Kind, peer, detail string) raftrecord.Event {
	return raftrecord.Event{Kind: kind, Term: b.term, Peer: peer, PreVote: b.preVote, Detail: detail}
}

// termsReason explains a refusal by the voter's term, if that is the newer one. Raft logs nothing in that case.
func (b ballot) termsReason(voterTerm uint64) string {
	if voterTerm > b.term {
		return fmt.Sprintf("it is already in term %d", voterTerm)
	}
	return raftrecord.NoReason
}

// sending records a request that this member is about to send to peer.
func (r *recorder) sending(peer string, request any) {
	b, logEnd, isBallot := ballotOf(request)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.noteCommit(0)
	if isBallot {
		r.add(b.event(raftrecord.Asks, peer, logEnd))
	}
	switch q := request.(type) {
	case *raft.TimeoutNowRequest:
		r.add(raftrecord.Event{Kind: raftrecord.HandsOver, Term: r.state.Term + 1, Peer: peer})
	case *raft.AppendEntriesRequest:
		r.addToAppended(q, raftrecord.Event{Kind: raftrecord.Sends, Peer: peer})
	}
}

// addToAppended records an event for each entry that a request carries. It does nothing after a change of term, when
// the log may hold other entries at those indexes. r.mu must be held.
func (r *recorder) addToAppended(q *raft.AppendEntriesRequest, e raftrecord.Event) {
	if n := len(q.Entries); n > 0 && q.Term == r.state.Term {
		r.addToEntries(q.Entries[0].Index, q.Entries[n-1].Index, e)
	}
}

// replied records the outcome of a request to peer, before raft acts on it.
func (r *recorder) replied(peer string, request any, a answer, err error) {
	b, _, isBallot := ballotOf(request)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.noteCommit(0)
	switch {
	case !isBallot:
	case err != nil:
		r.add(b.event(raftrecord.Unanswered, peer, whyNoReply(err)))
	case a.success:
		r.add(b.event(raftrecord.Granted, peer, ""))
	default:
		r.add(b.event(raftrecord.Refused, peer, b.termsReason(a.term)))
	}
	q, isAppend := request.(*raft.AppendEntriesRequest)
	if !isAppend {
		return
	}
	e := raftrecord.Event{Kind: raftrecord.Unacked, Peer: peer}
	switch {
	case err != nil:
		e.Detail = whyNoReply(err)
	case a.success:
		e.Kind = raftrecord.Acked
	case a.term > q.Term:
		e.Detail = fmt.Sprintf("it is already in term %d", a.term)
		r.noteNewerTerm(peer, a.term)
	default:
		e.Detail = "it rejects the append"
	}
	r.addToAppended(q, e)
}

// whyNoReply classifies the error of a call. The error's own text stays out of the record, because a peer may have
// written it.
func whyNoReply(err error) string {
	if e, ok := errors.AsType[*wire.Error](err); ok {
		return fmt.Sprintf("it returns the error %q", e.Code.Error())
	}
	switch {
	case core.NotSent(err):
		return "it cannot be reached"
	case errors.Is(err, core.ErrTimeout), errors.Is(err, context.DeadlineExceeded):
		return "the request timed out"
	}
	return "the call failed"
}

// noteNewerTerm remembers a message with a newer term as the reason why this member steps down. r.mu must be held.
func (r *recorder) noteNewerTerm(peer string, term uint64) {
	if term > r.state.Term && r.state.Role == raftrecord.Leader {
		r.deposed = fmt.Sprintf("mon.%s is in the newer term %d", peer, term)
	}
}

// receiving records a request from peer before raft handles it.
func (r *recorder) receiving(peer string, request any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch q := request.(type) {
	case *raft.TimeoutNowRequest:
		r.add(raftrecord.Event{Kind: raftrecord.TakesOver, Term: r.state.Term + 1, Peer: peer})
	case *raft.AppendEntriesRequest:
		r.noteNewerTerm(peer, q.Term)
	case *raft.InstallSnapshotRequest:
		r.noteNewerTerm(peer, q.Term)
	}
}

// served records raft's response to a request. Two kinds are already recorded: a vote, which raft has stored, and a
// refusal that it has explained in a log line.
func (r *recorder) served(request any, a answer) {
	b, _, isBallot := ballotOf(request)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.noteCommit(0)
	switch {
	case !isBallot, a.success && !b.preVote:
	case a.success:
		r.add(b.event(raftrecord.Grants, b.candidate, ""))
	case r.explained[b]:
		delete(r.explained, b)
	default:
		r.add(b.event(raftrecord.Refuses, b.candidate, b.termsReason(a.term)))
	}
}
