package consensus

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"zeph/internal/core/raftrecord"
)

// observe records one of raft's observations. Raft's main loop calls it before it acts on the observation.
func (r *recorder) observe(o *raft.Observation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch data := o.Data.(type) {
	case raft.RequestPreVoteRequest:
		r.deciding, _, _ = ballotOf(&data)
	case raft.RequestVoteRequest:
		r.deciding, _, _ = ballotOf(&data)
	case raft.LeaderObservation:
		r.noteLeader(nameOf(string(data.LeaderID)))
	case raft.RaftState:
		r.noteRole(data)
	}
}

// noteLeader records that raft has accepted a leader, or has lost it if name is empty. r.mu must be held.
func (r *recorder) noteLeader(name string) {
	r.state.Leader = name
	if name == "" || name == r.name {
		return
	}
	e := raftrecord.Event{Kind: raftrecord.Follows, Term: r.state.Term, Peer: name}
	if r.campaign > r.state.Term {
		e.Kind, e.Term = raftrecord.GivesUp, r.campaign
		e.Detail = fmt.Sprintf("the leader of term %d", r.state.Term)
	}
	r.campaign = 0
	r.add(e)
}

// noteRole records a change of raft's state. A leader's step down belongs to the election of its successor. r.mu must
// be held.
func (r *recorder) noteRole(s raft.RaftState) {
	if r.state.Role == raftrecord.Leader && s != raft.Leader {
		r.noteCommit(0)
		why := cmp.Or(r.deposed, raftrecord.NoReason)
		r.add(raftrecord.Event{Kind: raftrecord.StepsDown, Term: r.state.Term + 1, Detail: why})
	}
	switch s {
	case raft.Leader:
		r.state.Role = raftrecord.Leader
	case raft.Candidate:
		r.state.Role = raftrecord.Candidate
	default:
		r.state.Role = raftrecord.Follower
	}
}

// logArgs are the alternating keys and values of one of raft's log lines.
type logArgs []any

func (a logArgs) get(key string) string {
	for i := 0; i+1 < len(a); i += 2 {
		if a[i] == key {
			return fmt.Sprint(a[i+1])
		}
	}
	return ""
}

// Accept records the decisions that raft reports only in its log. The messages are those of raft v1.8.0. If a later
// release rewords one, the record loses that event or says "no reason recorded".
func (r *recorder) Accept(_ string, _ hclog.Level, msg string, args ...any) {
	if rest, ok := strings.CutPrefix(msg, "rejecting pre-vote "); ok {
		msg = "rejecting vote " + rest // the reasons are the same, and r.deciding tells which it is
	}
	if note := loggedDecisions[msg]; note != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		note(r, args)
	}
}

// loggedDecisions holds, for each log line that matters, the function that records it. It is called with r.mu held.
var loggedDecisions = map[string]func(r *recorder, a logArgs){
	"heartbeat timeout reached, starting election": func(r *recorder, a logArgs) {
		r.add(raftrecord.Event{Kind: raftrecord.TimesOut, Term: r.state.Term + 1, Peer: nameOf(a.get("last-leader-id"))})
	},
	"entering candidate state": func(r *recorder, _ logArgs) {
		r.state.Role, r.campaign = raftrecord.Candidate, r.state.Term+1
	},
	"Election timeout reached, restarting election": func(r *recorder, _ logArgs) {
		r.add(raftrecord.Event{Kind: raftrecord.Retries, Term: r.campaign})
	},
	"pre-vote successful, starting election": func(r *recorder, a logArgs) {
		r.add(raftrecord.Event{Kind: raftrecord.StartsTerm, Term: r.campaign, Detail: a.get("tally")})
	},
	"election won": func(r *recorder, a logArgs) {
		r.state.Role, r.state.Leader, r.campaign, r.deposed = raftrecord.Leader, r.name, 0, ""
		r.add(raftrecord.Event{Kind: raftrecord.Wins, Term: r.state.Term, Detail: a.get("tally")})
	},
	"clearing log suffix": func(r *recorder, a logArgs) {
		which := fmt.Sprintf("entries %s to %s", a.get("from"), a.get("to"))
		if a.get("from") == a.get("to") {
			which = "entry " + a.get("from")
		}
		r.add(raftrecord.Event{Kind: raftrecord.Discards, Term: r.state.Term, Peer: r.state.Leader, Detail: which})
	},

	"failed to contact quorum of nodes, stepping down": func(r *recorder, _ logArgs) {
		r.deposed = "a majority has not replied in time"
	},
	"removed ourself, transitioning to follower": func(r *recorder, _ logArgs) {
		r.deposed = "it is no longer a voter"
	},
	"lost leadership because received a requestVote with a newer term": func(r *recorder, _ logArgs) {
		r.noteNewerTerm(r.deciding.candidate, r.deciding.term)
	},

	"rejecting vote request since node is not in configuration": func(r *recorder, _ logArgs) {
		r.refuse("the candidate is not a member according to its log")
	},
	"rejecting vote request since node is not a voter": func(r *recorder, _ logArgs) {
		r.refuse("the candidate is not a voter according to its log")
	},
	"rejecting vote request since we have a leader": func(r *recorder, a logArgs) {
		if leader := nameOf(a.get("leader-id")); leader != r.name {
			r.refuse("it still follows mon." + leader)
			return
		}
		r.refuse("it still considers itself the leader")
	},
	"rejecting vote request since our last term is greater": func(r *recorder, a logArgs) {
		r.refuse(fmt.Sprintf("its log ends in term %s, and the candidate's in term %s",
			a.get("last-term"), a.get("last-candidate-term")))
	},
	"rejecting vote request since our last index is greater": func(r *recorder, a logArgs) {
		r.refuse(fmt.Sprintf("its log ends with entry %s, and the candidate's with entry %s",
			a.get("last-index"), a.get("last-candidate-index")))
	},
	"duplicate requestVote for same term": func(r *recorder, _ logArgs) {
		if r.state.VotedFor != r.deciding.candidate { // otherwise raft grants the vote again
			r.refuse("it has already voted for mon." + r.state.VotedFor)
		}
	},
}

// maxExplained bounds recorder.explained, in which an entry remains if the caller has stopped waiting for raft.
const maxExplained = 64

// refuse records why raft refuses the request that it is handling. r.mu must be held.
func (r *recorder) refuse(why string) {
	if len(r.explained) == maxExplained {
		clear(r.explained)
	}
	r.explained[r.deciding] = true
	r.add(r.deciding.event(raftrecord.Refuses, r.deciding.candidate, why))
}
