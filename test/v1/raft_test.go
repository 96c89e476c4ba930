package v1

import (
	"encoding/json"
	"slices"
	"testing"

	"zeph/internal/view/raftview"
)

// A monitor of a release without "mon raft" passes the command to the leader. It must appear as "no details" whether
// the leader is old, new or missing, and never with the leader's record as its own.
func TestRaftViewOfOlderMonitors(t *testing.T) {
	begin(t)
	now := current.programs(t)
	c := startReleased(t, v06.programs(t), "--osds", "3")
	shows := func(what string, want ...raftview.Contact) {
		t.Helper()
		c.waitFor(what, func() bool {
			var v raftview.View
			must(t, json.Unmarshal(c.zeph(now, "mon", "raft", "-o", "json"), &v))
			return slices.EqualFunc(v.Mons, want, func(m raftview.Monitor, c raftview.Contact) bool { return m.Contact == c })
		})
	}
	shows("all monitors are old", raftview.NoDetails, raftview.NoDetails, raftview.NoDetails)
	c.replace("mon.c", now)
	c.zeph(now, "mon", "transfer", "c")
	shows("the leader is new", raftview.NoDetails, raftview.NoDetails, raftview.Replied)
	must(t, c.Stop(t.Context(), "mon.b"))
	must(t, c.Stop(t.Context(), "mon.c"))
	shows("there is no leader", raftview.NoDetails, raftview.NoReply, raftview.NoReply)
}
