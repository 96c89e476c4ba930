package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon"
	"zeph/internal/core/osd"
	"zeph/internal/test/testenv"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// TestMistakes is like TestSeeds for each of the operator's mistakes, until a run has reached the state it aims at.
func TestMistakes(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "each recovery takes the OSDs through 1,000 epochs")
	for kind, state := range map[string]string{
		"recover-stale-monitor": "the monitors have lost epochs",
		"restore-monitors":      "the monitors have lost epochs",
		"recover-from-osds":     "the monitors are recovered from the OSDs",
		"remove-while-away":     "an osd returns after its maps were trimmed",
		"old-osd-copy":          "an osd starts from an old copy",
	} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			for seed, reached := uint64(1), 0; reached < 2; seed++ {
				if seed > 30 {
					t.Fatalf("%d runs have reached %q", reached, state)
				}
				o := Options{Seed: seed, OSDs: 5, PGs: 1, Objects: 4, Seconds: 8, Faults: []string{kind, "snap", "crash"}, Quiet: true}
				reached += min(1, mustPass(t, o).Reached[state])
			}
		})
	}
}

// TestDisasterWithKeys loses the monitors of clusters with tenants, until health has led the operator to OSDs whose
// keys were lost.
func TestDisasterWithKeys(t *testing.T) {
	t.Parallel()
	testenv.Long(t, "each recovery takes the OSDs through 1,000 epochs")
	const state = "a locked-out osd registers a new key"
	given := read("testdata/mutants/tenants.yaml")
	for seed := uint64(1); seed <= 10; seed++ {
		o := Options{Seed: seed, Scenario: given, Seconds: 6, Faults: []string{"recover-from-osds", "restore-monitors"}, Quiet: true}
		if mustPass(t, o).Reached[state] > 0 {
			return
		}
	}
	t.Errorf("no run has reached %q", state)
}

// TestRecoveryWithinJump loses the monitors again while the OSDs are partway through the epochs that the first recovery
// has skipped. A recovery from those OSDs has all their epochs, but one from the first backup has lost some.
func TestRecoveryWithinJump(t *testing.T) {
	t.Parallel()
	for _, fromOSDs := range []bool{true, false} {
		run := idleCluster(t)
		c := run.c
		backup, before := c.state(), c.state().Epoch()
		d := &disaster{fault: run.injector.newFault("disaster", nil)}
		d.disaster = d
		d.stopMonitors(d.recoverFromOSDs)
		hasStarted := func(o *Node) bool { return o.Core().(*osd.Core).Epoch() > before }
		for !slices.ContainsFunc(c.osds, hasStarted) && c.w.now < time.Minute {
			c.w.Run(c.w.now + 20*time.Microsecond)
		}
		d.stopMonitors(func() {})
		c.w.Run(c.w.now + 2*time.Second)
		maps := d.readOSDs()
		if maps.Epoch <= before || maps.Epoch >= c.state().Epoch() {
			t.Fatalf("the OSDs have epoch %d, which is not between %d and %d", maps.Epoch, before, c.state().Epoch())
		}
		plan := &mon.Recovery{Backup: reloaded(backup)}
		if fromOSDs {
			plan = &mon.Recovery{OSDs: maps}
		}
		d.recover(c.statesBefore(before+1)-1, mon.Machine().New(), plan, "a test")
		if isStale := d.stale != nil; isStale == fromOSDs {
			t.Errorf("from the OSDs: %v, but the monitors count as stale: %v", fromOSDs, isStale)
		}
	}
}

// TestRemovalChecker shows the checker deletions that no OSD makes. They need an order for the very pool or snapshot,
// and not just for its name.
func TestRemovalChecker(t *testing.T) {
	t.Parallel()
	run := idleCluster(t)
	c, ck := run.c, run.checkers.removals
	command := func(name string, args ...string) {
		t.Helper()
		run.operator.runCommand(name, args...)
		if !c.runUntil(10*time.Second, c.allClean) || run.operator.setback != "" {
			t.Fatalf("%s: %s %s", name, run.operator.setback, c.uncleanPGs())
		}
		ck.checkIDs()
	}
	expect := func(when, want string) {
		t.Helper()
		var got []string
		for _, v := range run.findings.violations {
			got = append(got, v.What)
		}
		if run.findings.violations = nil; strings.Join(got, "; ") != want {
			t.Errorf("%s: violations %q, want %q", when, got, want)
		}
	}
	pool := &c.pools[0]
	trimNewest := func() func() {
		id := c.state().Map().Snaps(pool.id)[0].ID
		clone := wire.PGVersion{Epoch: id - 1, Seq: 1}
		entry := &wire.PGEntry{Object: wire.PGObject{Name: "o", Clone: clone}, Prior: wire.PGVersion{Epoch: id, Seq: 2}, Delete: true}
		var txn store.Txn
		txn.Remove(store.Key{Pool: pool.id, Name: "o", Clone: store.Version(clone)})
		txn.AppendLog(c.pgAt(0), store.LogEntry{Entry: wire.AppendBody(nil, entry)})
		return func() { ck.checkEffect(c.osds[0], core.Submit{Txn: &txn}) }
	}

	command("snap create", "name", pool.Name, "snap", "s")
	trimFirst := trimNewest()
	trimFirst()
	expect("a clone of a snapshot", removedWithoutOrder)
	command("snap rm", "name", pool.Name, "snap", "s")
	command("snap create", "name", pool.Name, "snap", "s")
	trimFirst()
	expect("a clone of a removed snapshot", "")
	trimNewest()()
	expect("a clone of its successor with the same name", removedWithoutOrder)

	newest := c.state().Map().Snaps(pool.id)[0].ID
	for until, want := range map[osdmap.Epoch]string{newest - 1: "", newest: removedWithoutOrder} {
		var txn store.Txn
		marker := store.Key{Pool: pool.id, Name: "o", Clone: store.Version{Epoch: newest - 1, Seq: 1}}
		txn.SetVersion(marker, store.Version{Epoch: newest, Seq: 2}, lossMarkers+osdmap.UnixMilli(until))
		ck.checkEffect(c.osds[1], core.Submit{Txn: &txn})
		trimNewest()()
		expect(fmt.Sprintf("a loss marker up to epoch %d, with snapshot %d", until, newest), want)
	}
	clear(ck.markers)

	var unchanged store.Txn
	unchanged.SetVersion(store.Key{Pool: pool.id, Name: "o"}, store.Version{Epoch: newest - 1, Seq: 1}, 1)
	if err := c.osds[0].Store().Submit(&unchanged, func(error) {}); err != nil {
		t.Fatal(err)
	}
	c.osds[0].Store().Commit(1)
	trimNewest()()
	expect("a clone whose head has the same content", "")

	command("pool create", c.likeFirstPool(sidePool)...)
	side, _ := c.state().Map().PoolNamed(sidePool)
	before := c.state()
	command("pool rm", "name", sidePool, "name2", sidePool, "yes", "true")
	c.w.Run(c.w.now + time.Second)
	expect("the PGs of a removed pool", "")
	ck.checkCommit(before, c.state())
	expect("a removal after its order has been executed", removedWithoutOrder)
	clear(ck.removed)
	ck.checkPG(c.osds[0], osdmap.PGID{Pool: side.ID})
	expect("the PG of a pool that has just disappeared", removedWithoutOrder)

	other := ck.pools[pool.id]
	other.Created++
	ck.pools[pool.id], ck.stores[0] = other, []osdmap.UUID{{1}}
	clear(ck.maps)
	ck.checkIDs()
	expect("another pool and another store", idIsReused+"; "+idIsReused)
}

// TestLateMessagesPostponeTheNotice checks that stale monitors get their time to notice a witness only once a delayed
// message has arrived, which may be long after its fault has ended.
func TestLateMessagesPostponeTheNotice(t *testing.T) {
	t.Parallel()
	c := idleCluster(t).c
	witness, leader := c.osds[0], c.mons[0]
	heal := c.w.inject(func() { c.w.Delay(witness, leader, time.Minute) })
	c.w.Run(c.w.now + 10*time.Second)
	heal()
	if late, other := c.clearAt(witness, leader), c.clearAt(c.osds[1], leader); late < c.w.now+50*time.Second || other != c.w.now {
		t.Errorf("at %v, the delayed route is clear at %v, and another at %v", c.w.now, late, other)
	}
}
