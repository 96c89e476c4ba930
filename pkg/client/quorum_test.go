package client

import (
	"strings"
	"testing"

	"zeph/internal/core/raftrecord"
)

func TestWhyNoQuorum(t *testing.T) {
	t.Parallel()
	voter := func(name string, role raftrecord.Role) monProbe {
		return monProbe{name, true, raftrecord.State{Role: role, Last: 9, Voters: []string{"a", "b", "c"}}}
	}
	a, b, c := voter("a", raftrecord.Candidate), monProbe{name: "b"}, monProbe{name: "c"}
	slow, hung := voter("b", raftrecord.Follower), voter("c", raftrecord.Leader)
	slow.state.SlowCommitMS, hung.state.DiskHung = 800, true
	for _, tt := range []struct {
		probes []monProbe
		want   string
	}{
		{[]monProbe{a, b, c}, "no reply from mon.b, mon.c, and a quorum needs 2 of the 3 monitors; for details: zeph mon raft"},
		{[]monProbe{a, b, c, {name: "removed", replies: true}}, "needs 2 of the 3 monitors"},
		{[]monProbe{{name: "a", replies: true}, b, c}, "no reply from mon.b, mon.c"},
		{[]monProbe{{name: "a"}, b, c}, "no monitor replies (mon.a, mon.b, mon.c)"},
		{[]monProbe{a, voter("b", raftrecord.Follower), c}, "have not elected"},
		{[]monProbe{a, voter("b", raftrecord.Leader), c}, ""},
		{[]monProbe{a, slow, c}, "slow, hung or full on mon.b; the monitors have not elected"},
		{[]monProbe{a, slow, hung}, "slow, hung or full on mon.b, mon.c; for details"},
		{[]monProbe{{name: "a", replies: true}, {name: "b", replies: true}, c}, ""},
	} {
		if got := whyNoQuorum(tt.probes); !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
			t.Errorf("%+v: %q, want %q", tt.probes, got, tt.want)
		}
	}
}
