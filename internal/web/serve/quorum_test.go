package serve

import (
	"slices"
	"testing"

	"zeph/internal/core/raftrecord"
	"zeph/internal/view"
	"zeph/internal/view/raftview"
)

func TestOutage(t *testing.T) {
	t.Parallel()
	voters := []string{"b", "c", "d"}
	var o outage
	o.note([]raftview.Monitor{
		{Name: "a", State: &raftrecord.State{Last: 4, Voters: []string{"a", "b", "c", "d"}}}, // it has missed its removal
		{Name: "b", Contact: raftview.NoReply},
		{Name: "c", State: &raftrecord.State{Last: 5, Voters: voters}},
	})
	if !slices.Equal(o.voters, voters) || !slices.Equal(o.silent, []string{"mon.b"}) {
		t.Fatalf("%+v", o)
	}
	for _, c := range []struct {
		outage   outage
		promises bool
	}{
		{o, true},
		{outage{}, false},
		{outage{voters: voters, polls: electionPolls}, false},
		{outage{voters: voters, silent: []string{"mon.b", "mon.c"}}, false},
	} {
		v := view.Verdict{Next: view.Answer{Level: view.Busy}}
		c.outage.amend(&v)
		if (v.Next.Level == view.Busy) != c.promises {
			t.Errorf("%+v: %+v", c.outage, v.Next)
		}
	}
}
