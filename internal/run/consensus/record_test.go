package consensus

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"zeph/internal/core"
	"zeph/internal/core/raftrecord"
	"zeph/internal/run/consensus/logtest"
	"zeph/pkg/wire"
)

// record returns the record of member m.
func (a *observer) record(m int) (r raftrecord.Record) {
	a.t.Helper()
	b, err := a.c.members[m].node.Inspect()
	if err == nil {
		err = json.Unmarshal(b, &r)
	}
	if err != nil {
		a.t.Fatal(err)
	}
	return r
}

// wantKinds checks that the events of a term include the given kinds, in that order.
func wantKinds(t *testing.T, events []raftrecord.Event, term uint64, want ...raftrecord.Kind) {
	t.Helper()
	for _, e := range events {
		if len(want) > 0 && e.Term == term && e.Kind == want[0] {
			want = want[1:]
		}
	}
	if len(want) > 0 {
		t.Errorf("term %d has no %v in its place: %+v", term, want[0], events)
	}
}

// A leader is cut off with an entry that it cannot commit. The record shows the election of its successor, and what
// happens to the old leader and its entry.
func TestRecordOfElection(t *testing.T) {
	inBubble(t, 3, nil, func(t *testing.T, a *observer) {
		old := a.leader()
		a.commit(old)
		before := a.record(old)
		change := before.Log[len(before.Log)-1]
		wantKinds(t, change.Events, before.Term,
			raftrecord.Proposes, raftrecord.Sends, raftrecord.Acked, raftrecord.Commits, raftrecord.Applies)

		time.Sleep(time.Second)
		a.c.Cut(old)
		a.c.Do(old, core.Propose{Token: core.Token{N: 1 << 40}, Command: logtest.Command(1<<40, 0)})
		time.Sleep(10 * time.Second)
		if r := a.record(old); r.Last != before.Last+1 || r.Commit != before.Last || r.Term != before.Term {
			t.Errorf("the old leader, cut off: %+v", r.State)
		}
		a.collect()
		winner := a.leader()
		a.c.Heal(old)
		time.Sleep(10 * time.Second)

		won, voter, lost := a.record(winner), a.record(3-old-winner), a.record(old)
		if won.Role != raftrecord.Leader || voter.VotedFor != won.Leader || voter.VoteTerm != won.Term {
			t.Errorf("the winner: %+v; the voter: %+v", won.State, voter.State)
		}
		wantKinds(t, won.Events, before.Term+1, raftrecord.TimesOut, raftrecord.Asks)
		wantKinds(t, won.Events, won.Term, raftrecord.Granted, raftrecord.StartsTerm, raftrecord.VotesForSelf,
			raftrecord.Wins, raftrecord.Proposes, raftrecord.Sends, raftrecord.Acked, raftrecord.Commits)
		wantKinds(t, voter.Events, won.Term, raftrecord.Grants, raftrecord.Follows, raftrecord.Stores, raftrecord.Learns)
		wantKinds(t, lost.Events, before.Term+1, raftrecord.StepsDown, raftrecord.TimesOut, raftrecord.Retries)
		wantKinds(t, lost.Events, won.Term, raftrecord.Follows, raftrecord.Discards, raftrecord.Stores)
		if !slices.ContainsFunc(lost.Events, func(e raftrecord.Event) bool { return strings.Contains(e.Detail, "a majority") }) {
			t.Errorf("no reason for stepping down: %+v", lost.Events)
		}
		ageOf := func(r raftrecord.Record, kind raftrecord.Kind) (age int64) {
			for _, e := range r.Events {
				if e.Kind == kind {
					age = r.Ages[e.Seq]
				}
			}
			return age
		}
		// The cut was 20 s ago. Either event can come first, because the lease is as long as a follower's timeout.
		down, win := ageOf(lost, raftrecord.StepsDown), ageOf(won, raftrecord.Wins)
		if down < 19_000 || down >= 20_000 || win < 10_000 || win >= 20_000 {
			t.Errorf("the old leader stepped down %d ms ago, and the new one won %d ms ago", down, win)
		}
		if end := lost.Log[len(lost.Log)-1]; end.Index != before.Last+1 || end.Kind != raftrecord.NoOp || end.Term != won.Term {
			t.Errorf("the old leader's log ends with %+v", end)
		}

		a.c.Crash(old)
		a.c.Cut(old)
		a.c.Restart(old)
		time.Sleep(100 * time.Millisecond)
		if r := a.record(old); r.Term != lost.Term || r.VotedFor != lost.VotedFor || len(r.Log) != len(lost.Log) {
			t.Errorf("after a restart: %+v, want the state and log of %+v", r, lost)
		}
	})
}

// Each request here makes raft refuse for another reason, so the test fails if the library rewords its log lines.
func TestRecordOfRefusals(t *testing.T) {
	inBubble(t, 3, nil, func(t *testing.T, a *observer) {
		leader := a.leader()
		a.commit(leader)
		time.Sleep(time.Second)
		voter, other := (leader+1)%3, logtest.MemberName((leader+2)%3)
		s := a.record(voter).State
		ask := func(m int, from string, preVote bool, term, lastIndex, lastTerm uint64, want string) {
			t.Helper()
			id := raft.ServerID(MemberID(from, from))
			head := raft.RPCHeader{ProtocolVersion: protocolVersion, ID: []byte(id), Addr: encodePeer(id, raft.ServerAddress(testID(from).Addr))}
			var request any = &raft.RequestVoteRequest{RPCHeader: head, Term: term, LastLogIndex: lastIndex, LastLogTerm: lastTerm}
			if preVote {
				request = &raft.RequestPreVoteRequest{RPCHeader: head, Term: term, LastLogIndex: lastIndex, LastLogTerm: lastTerm}
			}
			before := len(a.record(m).Events)
			kind, b := encodeRequest(request)
			if _, _, err := a.c.members[m].node.Serve(t.Context(), entityOf(string(id)), &wire.LogCall{Kind: kind}, b); err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, e := range a.record(m).Events[before:] {
				if e.Peer == from && e.Term == term && e.PreVote == preVote && (e.Kind == raftrecord.Grants || e.Kind == raftrecord.Refuses) {
					got = append(got, fmt.Sprint(e.Kind, ": ", e.Detail))
				}
			}
			if len(got) != 1 || !strings.Contains(got[0], want) {
				t.Errorf("pre-vote %v: recorded %q, want %q", preVote, got, want)
			}
		}
		for _, preVote := range []bool{true, false} {
			ask(voter, "x", preVote, s.Term+1, s.Last, s.Term, "not a member")
			ask(voter, other, preVote, s.Term+1, s.Last, s.Term, "still follows mon."+s.Leader)
			ask(leader, other, preVote, s.Term+1, s.Last, s.Term, "considers itself the leader")
		}
		a.c.Cut(voter)
		time.Sleep(5 * time.Second) // it forgets its leader
		for _, preVote := range []bool{true, false} {
			ask(voter, other, preVote, s.Term-1, s.Last, s.Term, fmt.Sprint("already in term ", s.Term))
			ask(voter, other, preVote, s.Term+1, s.Last, s.Term-1, fmt.Sprint("its log ends in term ", s.Term))
			ask(voter, other, preVote, s.Term+1, s.Last-1, s.Term, fmt.Sprint("its log ends with entry ", s.Last))
			ask(voter, other, preVote, s.Term+1, s.Last, s.Term, "grants")
		}
		ask(voter, s.Leader, false, s.Term+1, s.Last, s.Term, "already voted for mon."+other)
	})
}

// The record does not grow with the number of entries, elections or retries, and a hung disk does not block a reader.
func TestRecordIsBounded(t *testing.T) {
	inBubble(t, 3, nil, func(t *testing.T, a *observer) {
		leader := a.leader()
		for range 2 * keptEntries {
			a.commit(leader)
		}
		a.ask(leader, core.Propose{Command: logtest.Command(a.next+1, 2*keptEntryBytes)})
		for range 100 {
			a.ask(leader, core.Barrier{})
		}
		r := a.record(leader)
		if n := len(r.Log); n != keptEntries || r.Log[n-1].Text != "100 read barriers" || !strings.HasPrefix(r.Log[n-2].Text, "command of 128") {
			t.Errorf("%d entries, ending with %+v", n, r.Log[n-2:])
		}

		lone := (leader + 1) % 3
		a.c.Cut(lone)
		time.Sleep(10 * time.Second)
		before := a.record(lone)
		time.Sleep(2 * time.Minute)
		after := a.record(lone)
		retries := slices.IndexFunc(after.Events, func(e raftrecord.Event) bool { return e.Kind == raftrecord.Retries && e.Count > 50 })
		if len(after.Events) != len(before.Events) || retries < 0 || after.Term != r.Term || after.Role != raftrecord.Candidate {
			t.Errorf("a lone candidate had %d events, and two minutes later: %+v %+v", len(before.Events), after.State, after.Events)
		}

		record := a.c.members[lone].node.record
		record.mu.Lock()
		for term := range uint64(10 * keptEvents) {
			record.add(raftrecord.Event{Kind: raftrecord.TimesOut, Term: term})
		}
		record.mu.Unlock()
		if n := len(a.record(lone).Events); n != keptEvents {
			t.Errorf("%d events", n)
		}

		a.c.Heal(lone) // the leader goes silent only if the others can do without it
		a.c.Hang(leader)
		a.c.Do(leader, core.Propose{Token: core.Token{N: 1 << 40}, Command: logtest.Command(1<<40, 0)})
		time.Sleep(time.Second)
		if hung := a.record(leader); !hung.DiskHung || hung.Last != r.Last {
			t.Errorf("with a hung disk: %+v", hung.State)
		}
	})
}
