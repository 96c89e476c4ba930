package consensus

import (
	"testing"

	"zeph/internal/core"
	"zeph/internal/run/consensus/logtest"
)

// TestAddAfterEarlyRecovery checks that members can be added after disaster recovery of a log that had only one entry.
// New members must be sent the snapshot written by the recovery, even though no earlier entries have been trimmed from
// the log.
func TestAddAfterEarlyRecovery(t *testing.T) {
	inBubble(t, 3, nil, func(t *testing.T, a *observer) {
		for m := range 3 {
			a.c.Crash(m)
		}
		r, err := Recover(a.c.members[0].dir, "a", "a", logtest.Machine{}, []core.Member{testID("a")}, nil)
		if err != nil || r.Index != 1 {
			t.Fatalf("%+v, %v", r, err)
		}
		a.restart(0)
		a.commit(a.leader())
		a.c.add("d", nil)
		if p := a.change(0, core.AddMember, testID("d")); p.Outcome != core.Committed {
			t.Fatalf("add d: %+v", p)
		}
		a.commit(0)
		a.until("d has both commands", func() bool { return a.state[3] != nil && a.state[3].Count == 2 })
	})
}

// TestNeverAgreedBehindSnapshot checks that a member discards its uncommitted entries when it installs a snapshot from
// the new leader, even if those entries extend past the snapshot's last index.
func TestNeverAgreedBehindSnapshot(t *testing.T) {
	inBubble(t, 3, nil, func(t *testing.T, a *observer) {
		old := a.leader()
		for range 150 {
			a.commit(old)
		}
		a.c.Cut(old)
		for n := range uint64(14) {
			a.c.Do(old, core.Propose{Token: core.Token{N: 1000 + n}, Command: logtest.Command(1000+n, 0)})
		}
		delete(a.leading, old)
		var next int
		a.until("another leads", func() bool {
			for m, l := range a.leading {
				if m != old && l.Me {
					next = m
					return true
				}
			}
			return false
		})
		a.commit(next)
		if err := a.c.members[next].node.Snapshot(); err != nil {
			t.Fatal(err)
		}
		a.c.add("d", nil)
		if p := a.change(next, core.AddMember, testID("d")); p.Outcome != core.Committed {
			t.Fatalf("add d: %+v", p)
		}
		d := a.c.members[3].node
		if p := a.change(next, core.TransferTo, testID("d")); p.Outcome != core.Committed {
			t.Fatalf("transfer to d: %+v", p)
		}
		a.until("d leads", func() bool { return a.leading[3].Me })
		b, anchor := d.store.currentBounds(), d.store.snapshotEnd.index
		if last, _ := a.c.members[old].node.store.LastIndex(); b.first != anchor+1 || last <= anchor {
			t.Fatalf("d has entries from %d after a snapshot up to %d, the old leader up to %d", b.first, anchor, last)
		}
		a.c.Heal(old)
		a.commit(3)
		a.until("the old leader has all commands", func() bool { return a.state[old].Count == a.state[3].Count })
	})
}

// The leader learns a new member's bulk address from an entry that may need the member's own vote, so the member must
// be able to catch up on the control class alone.
func TestCatchUpWithoutBulkClass(t *testing.T) {
	inBubble(t, 1, nil, func(t *testing.T, a *observer) {
		a.c.noBulk.Store(true)
		leader := a.leader()
		commit := func(count, size int) {
			for range count {
				p := a.ask(leader, core.Propose{Command: logtest.Command(a.next+1, size)})
				if p.Outcome != core.Committed {
					t.Fatalf("%+v", p)
				}
			}
		}
		commit(150, 1<<10)
		a.c.Snapshot(leader)
		commit(10, controlBulk/3)
		commit(3, 16*controlBulk)
		a.c.add("b", nil)
		if p := a.change(leader, core.AddMember, testID("b")); p.Outcome != core.Committed {
			t.Fatalf("add b: %+v", p)
		}
		a.until("b has all commands", func() bool { return a.state[1] != nil && a.state[1].Count == 163 })
	})
}
