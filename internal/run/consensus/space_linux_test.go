package consensus

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/run/consensus/logtest"
	"zeph/internal/test/smalldisk"
)

// TestFullDisk restarts all members on a full disk, and then exhausts their reserved space. The members must keep
// waiting beyond ExitAfter instead of exiting, and must resume once space is available.
func TestFullDisk(t *testing.T) {
	smalldisk.Run(t, "64m", func(t *testing.T, dir string) {
		t.Setenv("GOTMPDIR", dir)
		t.Setenv("TMPDIR", dir)
		other := filepath.Join(dir, "other")
		const exitAfter = time.Second
		inBubble(t, 3, func(c *Config) { c.ExitAfter = exitAfter }, func(t *testing.T, a *observer) {
			a.commit(a.leader())
			a.commit(a.leader())
			smalldisk.Fill(t, other)
			a.crash(0, 1, 2)
			a.restart(0, 1, 2)
			leader := a.leader()
			a.commit(leader)
			if a.c.members[leader].node.snaps.unsaved.Load() == nil {
				t.Error("the start has not needed a snapshot in memory")
			}

			for n := range uint64(6) {
				a.c.Do(leader, core.Propose{Token: core.Token{N: 1000 + n}, Command: logtest.Command(1000+n, logReserve/4)})
			}
			full := &a.c.members[leader].node.store.writeTimer.full
			a.until("the leader waits for space", full.Load)
			time.Sleep(3 * exitAfter)
			if a.collect(); a.leading[leader].Me {
				t.Error("a member that cannot write still leads")
			}
			if d := a.c.members[leader].node.Stalled(); d > spacePause {
				t.Errorf("a health check would take the full disk for one that has hung for %v", d)
			}

			if err := os.Remove(other); err != nil {
				t.Fatal(err)
			}
			time.Sleep(5 * time.Second)
			a.commit(a.leader())
			count := a.state[a.leader()].Count
			a.crash(0, 1, 2)
			clear(a.state)
			a.restart(0, 1, 2)
			a.until("the state is back", func() bool { return a.state[0] != nil && a.state[0].Count >= max(4, count) })
		})
	})
}
