package consensus

import (
	"errors"
	"os"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/run/consensus/logtest"
	"zeph/internal/test/bubble"
)

// newLogCluster creates directories with MakeUnverified, so each member checks with its peers before it votes. It
// starts no members.
func newLogCluster(t *testing.T, names ...string) *observer {
	c := newCluster(t, 0, nil)
	for _, name := range names {
		c.members = append(c.members, &testMember{c: c, name: name, dir: t.TempDir()})
		c.nodes[MemberID(name, name)] = c.members[len(c.members)-1]
	}
	for _, m := range c.members {
		m.empty()
	}
	return observe(t, c)
}

// empty replaces a member's data directory with an empty one under the same member id, as rerunning mkfs with an
// unchanged cluster file would.
func (m *testMember) empty() { m.remake(unverifiedDir{directory: newDirID()}) }

func (m *testMember) remake(b unverifiedDir) {
	var first []core.Member
	for _, other := range m.c.members {
		first = append(first, testID(other.name))
	}
	if err := errors.Join(os.RemoveAll(m.dir), os.Mkdir(m.dir, 0o700), makeDirAs(m.dir, MemberID(m.name, m.name), first, b, false)); err != nil {
		m.c.t.Fatal(err)
	}
}

// noLeader checks that no member becomes leader during the given period.
func (a *observer) noLeader(during time.Duration) {
	a.t.Helper()
	for range during / (100 * time.Millisecond) {
		time.Sleep(100 * time.Millisecond)
		a.collect()
		for m, l := range a.leading {
			if l.Me {
				a.t.Fatalf("%v leads in term %d", a.c.members[m], l.Term)
			}
		}
	}
}

// wantEmptied waits until a member exits with ErrEmptied.
func (a *observer) wantEmptied(m int) {
	a.t.Helper()
	mem := a.c.members[m]
	select {
	case err := <-mem.ended:
		if !errors.Is(err, ErrEmptied) {
			a.t.Errorf("%v ends with %v", mem, err)
		}
	case <-time.After(time.Minute):
		a.t.Fatalf("%v continues with its old id", mem)
	}
	mem.mu.Lock()
	mem.node = nil
	mem.mu.Unlock()
	delete(a.leading, m)
}

func (a *observer) restart(members ...int) {
	clear(a.leading)
	for _, m := range members {
		a.c.Restart(m)
	}
}

func (a *observer) crash(members ...int) {
	for _, m := range members {
		a.c.Crash(m)
		delete(a.leading, m)
	}
}

// TestNewLog starts the founding members of a new cluster in various orders, some of them late. The cluster must elect
// a leader soon after the last member has started.
func TestNewLog(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		a := newLogCluster(t, "a", "b", "c")
		a.restart(2)
		a.noLeader(time.Minute)
		a.restart(0)
		a.noLeader(time.Minute)
		a.crash(2) // a restart does not create a new directory
		a.restart(2)
		a.noLeader(10 * time.Second)
		began := time.Now()
		a.c.Restart(1)
		a.commit(a.leader())
		if took := time.Since(began); took > 3*time.Second {
			t.Errorf("a leader after %v", took)
		}
		a.wantVoters("a b c", 0, 1, 2)
	})
}

// TestNewLogWithoutOne checks that a member counts as a founding member even if it replied to its peers only once and
// was then down for a long time.
func TestNewLogWithoutOne(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		a := newLogCluster(t, "a", "b", "c")
		a.restart(0, 1, 2)
		a.until("a and c found the log", func() bool {
			for _, m := range []int{0, 2} {
				if o, err := a.c.members[m].node.origin(); err != nil || o.status != statusMember {
					return false
				}
			}
			return true
		})
		// Roll member b's directory back to its state before b's peers replied.
		b := a.c.members[1]
		o, err := b.node.origin()
		if err != nil {
			t.Fatal(err)
		}
		a.crash(1)
		s, err := openLog(b.dir, "b/b", false, func(error) {})
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(s.Set(keyOrigin, (&origin{status: statusNew, directory: o.directory}).encode()), s.close()); err != nil {
			t.Fatal(err)
		}
		for range 5 {
			a.commit(a.leader())
		}
		time.Sleep(time.Minute)
		a.c.Restart(1)
		a.until("b has the state", func() bool { return a.state[1] != nil && a.state[1].Count == 5 })
	})
}

// TestOneEmptied checks a cluster in which one member lags, one has lost its data directory, and only the third is up
// to date. If the wiped member could vote under its old id, it could help elect the lagging member, and committed
// entries would be lost.
func TestOneEmptied(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		a := newLogCluster(t, "a", "b", "c")
		a.restart(0, 1, 2)
		a.commit(a.leader())
		a.crash(2)
		for range 5 {
			a.commit(a.leader())
		}
		a.crash(0, 1)
		a.c.members[1].empty()
		a.restart(2)
		a.c.Restart(1)
		a.wantEmptied(1)
		a.noLeader(time.Minute)
		a.c.Restart(0)
		a.until("c has all commands", func() bool { return a.state[2] != nil && a.state[2].Count == 6 })
		a.commit(a.leader())

		// The wiped monitor rejoins under a new member id.
		b := a.c.members[1]
		for range 2 { // Renew must be idempotent
			if err := Renew(b.dir, "b", "b", "b2"); err != nil {
				t.Fatal(err)
			}
		}
		if err := Renew(a.c.members[0].dir, "a", "a", "a2"); !errors.Is(err, ErrInUse) {
			t.Errorf("Renew for a running member: %v", err)
		}
		a.crash(0)
		if err := Renew(a.c.members[0].dir, "a", "a", "a2"); err == nil {
			t.Error("a member that has voted got another id")
		}
		a.c.Restart(0)
		renewed := core.Member{Name: "b", ID: "b/b2", Addr: "inproc://b", Voter: true}
		a.c.mu.Lock()
		a.c.nodes[renewed.ID] = b
		a.c.mu.Unlock()
		a.c.edit = func(cfg *Config) {
			if cfg.Name == "b" {
				cfg.Store = "b2"
			}
		}
		a.c.Restart(1)
		l := a.leader()
		if p := a.change(l, core.RemoveMember, testID("b")); p.Outcome != core.Committed {
			t.Fatalf("remove the old b: %+v", p)
		}
		if p := a.change(l, core.AddMember, renewed); p.Outcome != core.Committed {
			t.Fatalf("add the new b: %+v", p)
		}
		a.until("b has all commands", func() bool { return a.state[1] != nil && a.state[1].Count == 7 })
	})
}

// TestTwoEmptied checks that two members that lost their data directories do not form a second cluster, either while
// the third member is down or after it returns.
func TestTwoEmptied(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		a := newLogCluster(t, "a", "b", "c")
		a.restart(0, 1, 2)
		a.commit(a.leader())
		a.crash(0, 1, 2)
		a.c.members[0].empty()
		a.c.members[1].empty()
		a.restart(0, 1)
		a.noLeader(10 * time.Minute)
		a.c.Restart(2)
		a.wantEmptied(0)
		a.wantEmptied(1)
		a.noLeader(time.Minute)
		a.crash(2)
		if _, err := Recover(a.c.members[2].dir, "c", "c", logtest.Machine{}, []core.Member{testID("c")}, nil); err != nil {
			t.Fatal(err)
		}
		a.restart(2)
		a.commit(a.leader())
	})
}

// TestAllEmptied checks that the members start a new log if all of them have lost their data directories.
func TestAllEmptied(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		a := newLogCluster(t, "a", "b", "c")
		for range 2 {
			a.restart(0, 1, 2)
			a.commit(a.leader())
			a.until("one command is all there is", func() bool { return a.state[0].Count == 1 })
			a.crash(0, 1, 2)
			clear(a.state)
			for _, m := range a.c.members {
				m.empty()
			}
		}
	})
}

// TestVouched checks data directories that an operator created by hand. With such directories, two of three members are
// enough to start a new log, and the third joins later. A member whose directory was lost and recreated by hand must
// not vote under its old id.
func TestVouched(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		a := newLogCluster(t, "a", "b", "c")
		for _, m := range a.c.members {
			m.remake(unverifiedDir{newDirID(), true})
		}
		a.restart(0)
		a.noLeader(time.Minute)
		a.c.Restart(1)
		for range 3 {
			a.commit(a.leader())
		}
		a.c.Restart(2) // No peer has recorded this member's directory id, so it must join under a new member id.
		a.wantEmptied(2)

		a.crash(0, 1)
		a.c.members[0].remake(unverifiedDir{newDirID(), true})
		a.restart(0)
		a.noLeader(time.Minute) // the only member that has the log is down
		a.c.Restart(1)
		a.wantEmptied(0)
	})
}
