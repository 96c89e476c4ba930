package view

import (
	"fmt"
	"strings"
	"testing"

	"zeph/pkg/status"
)

func TestAssurances(t *testing.T) {
	t.Parallel()
	wait := status.Check{Code: "PG_COPY_DAMAGED", Next: []string{"zeph osd tree", "wait: it is backfilled"},
		Remedies: []status.Remedy{{Kind: status.Inspect}, {Step: 1, Kind: status.Await, Wait: "wait", Reason: "it is backfilled"}}}
	for _, c := range []struct {
		status    *status.Status
		want, not string
	}{
		{cluster(func(s *status.Status) { s.PGs.Unfound, s.PGs.Corrupt = 1, 1 }), "1 object corrupt", "running"},
		{cluster(func(s *status.Status) { s.PGs.Damaged, s.PGs.Corrupt = 1, 1 }), "Some operations fail", "repair"},
		{cluster(func(s *status.Status) { s.PGs.Unconfirmed = 2 }), "Not confirmed in 2", "All is well"},
		{cluster(func(s *status.Status) { s.PGs.Unconfirmed = 2 }), "Some reads may be blocked", "Served"},
		{cluster(func(s *status.Status) { s.PGs.Unreplicated = 8 }), "Only one copy in 8", "Safe"},
		{cluster(checks(status.Check{Code: "POOL_RESTORE_UNFINISHED"})), "Objects may be missing", "Safe"},
		{cluster(checks(status.Check{Code: "OSD_SPLIT_BRAIN"})), "Objects may be missing", "Safe"},
		{cluster(checks(status.Check{Code: "OSD_ORPHANED_OBJECTS"})), "Objects may be missing", "Safe"},
		{cluster(states(status.StateCount{State: "incomplete", Count: 32})), "Unavailable", "that are down"},
		{cluster(down(3), func(s *status.Status) { s.Flags = []string{"norecover"} }), "norecover", "Recovery starts"},
		{cluster(checks(wait)), "Wait it is backfilled", needsAction},
		{cluster(checks(wait, status.Check{Code: "MON_DOWN", Next: []string{"start mon.b"}})), "start mon.b", "Wait"},
	} {
		if got := fmt.Sprint(Judge(c.status)); !strings.Contains(got, c.want) || strings.Contains(got, c.not) {
			t.Errorf("%s: want %q, and not %q", got, c.want, c.not)
		}
	}
}

func TestElectionIsPromisedOnlyWithAMajority(t *testing.T) {
	t.Parallel()
	voters := func(names ...string) func(*Frame) { return func(f *Frame) { f.Mons = names } }
	dead := state("mon.a", Dead)
	for name, c := range map[string]struct {
		frame *Frame
		want  bool
	}{
		"two of three":              {lab(noLeader, dead), true},
		"a removed monitor runs":    {lab(noLeader, dead, voters("a", "b")), false},
		"a removed monitor is dead": {lab(noLeader, dead, state("mon.b", Dead), voters("c")), true},
		"voters outside the lab":    {lab(noLeader, dead, voters("a", "b", "c", "d", "e")), false},
		"the survivors are apart":   {lab(noLeader, dead, cut("mon.b", "mon.c")), false},
	} {
		if next := JudgeFrame(c.frame).Next; strings.Contains(next.Detail, "will elect") != c.want {
			t.Errorf("%s: %+v", name, next)
		}
	}
}
