package raftview

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"zeph/internal/core"
	rec "zeph/internal/core/raftrecord"
	_ "zeph/internal/test/testenv"
	"zeph/pkg/wire"
)

// recorded returns a monitor's reply with the events of an election for term 3.
func recorded(mon string, state rec.State, events ...rec.Event) reply {
	for i := range events {
		events[i].Seq, events[i].Term, events[i].Count = uint64(i+1), 3, max(1, events[i].Count)
	}
	state.Voters = []string{"a", "b", "c"}
	return reply{mon: mon, record: rec.Record{State: state, Events: events}}
}

func wantStory(t *testing.T, s Story, want string) {
	t.Helper()
	got := "\n" + s.Title + "\n"
	for _, step := range s.Steps {
		got += step.Text + "\n"
	}
	if got != want {
		t.Errorf("got %swant %s", got, want)
	}
}

// The leader, mon.a, was paused. mon.b timed out first, but mon.c won. Only the messages tell the order of the events.
func TestOrderOfElection(t *testing.T) {
	v := merge([]reply{
		recorded("a", rec.State{Term: 3, Leader: "c"},
			rec.Event{Kind: rec.StepsDown, Detail: "why"},
			rec.Event{Kind: rec.Follows, Peer: "c"}),
		recorded("b", rec.State{Term: 3, Leader: "c"},
			rec.Event{Kind: rec.TimesOut, Peer: "a"},
			rec.Event{Kind: rec.Asks, Peer: "c", PreVote: true, Detail: "log"},
			rec.Event{Kind: rec.Asks, Peer: "a", PreVote: true, Detail: "log"},
			rec.Event{Kind: rec.Refused, Peer: "c", PreVote: true, Detail: rec.NoReason},
			rec.Event{Kind: rec.Grants, Peer: "c", PreVote: true},
			rec.Event{Kind: rec.Grants, Peer: "c"},
			rec.Event{Kind: "new-kind", Detail: "of a later release"}),
		recorded("c", rec.State{Term: 3, Leader: "c"},
			rec.Event{Kind: rec.Refuses, Peer: "b", PreVote: true, Detail: "it still follows mon.a"},
			rec.Event{Kind: rec.TimesOut, Peer: "a"},
			rec.Event{Kind: rec.Asks, Peer: "b", PreVote: true, Detail: "log"},
			rec.Event{Kind: rec.Granted, Peer: "b", PreVote: true},
			rec.Event{Kind: rec.Asks, Peer: "b", Detail: "log"},
			rec.Event{Kind: rec.Granted, Peer: "b"},
			rec.Event{Kind: rec.Wins, Detail: "2"}),
	})
	wantStory(t, v.Elections[0], `
term 3: mon.c won
mon.b times out without a heartbeat from mon.a, and becomes a candidate
mon.b asks mon.a and mon.c for a pre-vote; log
mon.c refuses to give mon.b its pre-vote: it still follows mon.a
mon.c times out without a heartbeat from mon.a, and becomes a candidate
mon.c asks mon.b for a pre-vote; log
mon.b grants mon.c its pre-vote
mon.c asks mon.b for a vote; log
mon.b grants mon.c its vote
mon.c has a majority of the votes (2, with its own), and is the leader of term 3
mon.a steps down as the leader: why (the records do not show whether this was before or after mon.c won)
mon.a follows mon.c in term 3
mon.b: new-kind of a later release
`)
	if steps := v.Elections[0].Steps; steps[5].Role != "" || steps[7].Role != rec.Follower {
		t.Errorf("mon.b is %q after its pre-vote, and %q after its vote", steps[5].Role, steps[7].Role)
	}
}

// No message links the step down of mon.a to the election. mon.b timed out 2 s before it was asked, and won 0.5 s later.
func TestOrderOfStepDown(t *testing.T) {
	const timesOut, stepsDown = "mon.b times out without a heartbeat from mon.a, and becomes a candidate\n", "mon.a steps down as the leader: why"
	const wins = "mon.b has a majority of the votes (2, with its own), and is the leader of term 3\n"
	const unknown = " (the records do not show whether this was before or after mon.b won)"
	for name, tt := range map[string]struct {
		age       int64 // of the step down, in milliseconds
		roundTrip time.Duration
		want      string
	}{
		"partitioned":     {2500, time.Millisecond, stepsDown + "\n" + timesOut + wins},
		"in the election": {1700, time.Millisecond, timesOut + stepsDown + "\n" + wins},
		"paused":          {100, time.Millisecond, timesOut + wins + stepsDown + "\n"},
		"slow reply":      {1700, time.Second, timesOut + wins + stepsDown + unknown + "\n"},
	} {
		t.Run(name, func(t *testing.T) {
			a := recorded("a", rec.State{}, rec.Event{Kind: rec.StepsDown, Detail: "why"})
			b := recorded("b", rec.State{}, rec.Event{Kind: rec.TimesOut, Peer: "a"}, rec.Event{Kind: rec.Wins, Detail: "2"})
			a.record.Ages, b.record.Ages = map[uint64]int64{1: tt.age}, map[uint64]int64{1: 2000, 2: 1500}
			asked := time.Unix(1000, 0)
			a.askedAt, a.repliedAt, b.askedAt, b.repliedAt = asked, asked.Add(tt.roundTrip), asked, asked
			wantStory(t, merge([]reply{a, b}).Elections[0], "\nterm 3: mon.b won\n"+tt.want)
		})
	}
}

// mon.a was paused, and its followers needed two terms to elect mon.b. Both led at once, if the times show that.
func TestOldLeaderLeadsUntilItStepsDown(t *testing.T) {
	for want, ages := range map[rec.Role]map[uint64]int64{rec.Leader: {1: 100}, "": nil} {
		a := recorded("a", rec.State{}, rec.Event{Kind: rec.StepsDown}, rec.Event{Kind: rec.Grants, Peer: "b"},
			rec.Event{Kind: rec.Follows, Peer: "b"})
		b := recorded("b", rec.State{}, rec.Event{Kind: rec.TimesOut, Peer: "a"}, rec.Event{Kind: rec.Wins})
		a.record.Events[2].Term, b.record.Events[1].Term = 4, 4
		a.record.Ages, b.record.Ages = ages, map[uint64]int64{1: 2000, 2: 1500}
		now := time.Unix(1000, 0)
		a.askedAt, a.repliedAt, b.askedAt, b.repliedAt = now, now, now, now
		steps := merge([]reply{a, b}).Elections[1].Steps
		if len(steps) != 3 || steps[0].Kind != rec.Wins || steps[1].Kind != rec.StepsDown || steps[1].Was != want {
			t.Errorf("got %+v, want a step down from the role %q after the win", steps, want)
		}
	}
}

// mon.a had been campaigning on its own before mon.b started and won.
func TestVotersHistoryComesFirst(t *testing.T) {
	v := merge([]reply{
		recorded("a", rec.State{}, rec.Event{Kind: rec.Retries, Count: 9}, rec.Event{Kind: rec.Grants, Peer: "b"}),
		recorded("b", rec.State{},
			rec.Event{Kind: rec.Asks, Peer: "a", Detail: "log"},
			rec.Event{Kind: rec.Granted, Peer: "a"},
			rec.Event{Kind: rec.Wins, Detail: "2"}),
	})
	wantStory(t, v.Elections[0], `
term 3: mon.b won
mon.a has no majority when its election timer expires, and tries again (9 times)
mon.b asks mon.a for a vote; log
mon.a grants mon.b its vote
mon.b has a majority of the votes (2, with its own), and is the leader of term 3
`)
}

// Without the voters' records, the candidate's side tells the story, and no reason is made up.
func TestMonitorsWithoutRecord(t *testing.T) {
	v := merge([]reply{
		{mon: "a", err: core.ErrDown},
		{mon: "b", err: wire.NoQuorum.Errorf("mon.b does not know which monitor is the leader")},
		recorded("c", rec.State{Term: 2},
			rec.Event{Kind: rec.Unanswered, Peer: "a", PreVote: true, Detail: "it cannot be reached", Count: 7},
			rec.Event{Kind: rec.Refused, Peer: "b", PreVote: true, Detail: rec.NoReason}),
	})
	wantStory(t, v.Elections[0], `
term 3: not started, as no pre-vote was won
mon.c gets no pre-vote from mon.a: it cannot be reached (7 times)
mon.c hears that mon.b refuses its pre-vote: no reason recorded
`)
	if v.Mons[0].Contact != NoReply || v.Mons[1].Contact != NoDetails || !strings.Contains(v.Summary, "needs 2 of 3 votes") {
		t.Errorf("%+v; %s", v.Mons, v.Summary)
	}
}

// Records that have lost their oldest events can make two events seem to cause each other.
func TestCycleOfCauses(t *testing.T) {
	v := merge([]reply{
		recorded("a", rec.State{}, rec.Event{Kind: rec.Grants, Peer: "b"}, rec.Event{Kind: rec.Asks, Peer: "b"}),
		recorded("b", rec.State{}, rec.Event{Kind: rec.Grants, Peer: "a"}, rec.Event{Kind: rec.Asks, Peer: "a"}),
	})
	if n := len(v.Elections[0].Steps); n != 4 {
		t.Errorf("%d steps", n)
	}
}

// mon.a has an entry that the others will replace, mon.b lags, and the record of mon.c starts late.
func TestLogsSideBySide(t *testing.T) {
	entry := func(first, last, term uint64, kind rec.EntryKind) rec.Entry {
		return rec.Entry{Index: first, Last: last, Term: term, Kind: kind, Text: string(kind)}
	}
	with := func(mon string, commit, applied uint64, log ...rec.Entry) reply {
		return reply{mon: mon, record: rec.Record{State: rec.State{Commit: commit, Applied: applied}, Log: log}}
	}
	var got strings.Builder
	for _, l := range mergeLogs([]reply{
		with("a", 4, 4, entry(4, 4, 2, rec.Change), entry(5, 5, 2, rec.Change)),
		with("b", 7, 5, entry(4, 4, 2, rec.Change), entry(5, 5, 3, rec.NoOp), entry(6, 7, 3, rec.Barrier)),
		with("c", 7, 7, entry(5, 5, 3, rec.NoOp), entry(6, 9, 3, rec.Barrier)),
	}) {
		fmt.Fprintf(&got, "\n%d-%d term %d %s %v", l.Index, l.Last, l.Term, l.Text, l.On)
	}
	want := `
4-4 term 2 command map[a:applied b:applied c:applied]
5-5 term 2 command map[a:stored]
5-5 term 3 no-op map[b:applied c:applied]
6-7 term 3 2 read barriers map[b:committed c:applied]
8-9 term 3 2 read barriers map[c:stored]`
	if got.String() != want {
		t.Errorf("got %s\nwant %s", &got, want)
	}
}

// The cluster file may have neither a monitor that is joining, nor one that has joined since the file was written.
func TestListsEveryMember(t *testing.T) {
	v := merge([]reply{
		recorded("a", rec.State{Commit: 9, Learners: []string{"d"}}),
		recorded("b", rec.State{Commit: 5, Learners: []string{"removed"}}),
	})
	var got []string
	for _, m := range v.Mons {
		got = append(got, fmt.Sprintf("%s: %s: %.13s", m.Name, m.Contact, m.Why))
	}
	const want = "a: ok: |b: ok: |c: not asked: it has a vote|d: not asked: a learner: it"
	if strings.Join(got, "|") != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
