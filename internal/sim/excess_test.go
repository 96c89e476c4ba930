package sim

import (
	"fmt"
	"slices"
	"testing"

	"zeph/internal/core"
	"zeph/internal/core/pg"
	"zeph/internal/sim/history"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// begunRun returns a run of a scenario whose workload has just started.
func begunRun(t *testing.T, text string) *Running {
	t.Helper()
	run := NewRunning(*aimed(text))
	if !run.begin() {
		t.Fatal(run.findings.violations)
	}
	return run
}

const twoPGs = `
cluster: {mons: 1, osds: 3, pg_num: 2}
workload: {writers: 1, objects: 8, think: 300ms}
seconds: 1
heal: 12`

// TestExcusesStayInTheirPG breaks two disks of one PG, which excuses nothing in the other PG.
func TestExcusesStayInTheirPG(t *testing.T) {
	t.Parallel()
	run := begunRun(t, twoPGs)
	c, b := run.c, run.budget
	broken, other := c.pgAt(0), c.pgAt(1)
	objectIn := func(id osdmap.PGID) string {
		return c.names[slices.IndexFunc(c.names, func(name string) bool { return c.pgOf(name) == id })]
	}
	if b.charge(b.faultOf(c.osds[0], broken, "")); b.mayStayDown(broken) {
		t.Error("a PG with one faulty disk may stay down")
	}
	b.charge(b.faultOf(c.osds[1], broken, ""))
	for _, what := range []string{"a PG waits needlessly (I7)", "a log lost what was acknowledged (I4)", snapshotLost} {
		for about, want := range map[subject]bool{
			{pg: broken}: true, c.objectSubject(objectIn(broken)): true,
			{pg: other}: false, c.objectSubject(objectIn(other)): false, {}: false,
		} {
			if b.followsFromExcess(what, about) != want {
				t.Errorf("%s about %v: excused is %v", what, about, !want)
			}
		}
	}
	if run.checkers.replicas.checkRemoval(2, other, []write{{objectIn(other), ackedWrite{version: wire.PGVersion{Epoch: 99}}}}); run.findings.violations == nil {
		t.Error("the last replica of an object in the other PG may be removed")
	}
}

// TestUncleanPGs keeps an OSD down at the end of a run. Only a PG with two faulty disks may stay unclean, and the report
// then says that it was not checked.
func TestUncleanPGs(t *testing.T) {
	t.Parallel()
	for broken := range 3 {
		run := begunRun(t, twoPGs)
		c, b := run.c, run.budget
		c.osds[2].Crash(false)
		c.gone[2] = true
		run.ledger.side.inUse = true // the check of removed pools also waits for clean PGs
		for i := range broken {
			b.charge(b.faultOf(c.osds[1], c.pgAt(i), ""), b.faultOf(c.osds[2], c.pgAt(i), ""))
		}
		r := run.conclude()
		if r.OK != (broken == 2) || r.OK && !slices.Equal(r.Unchecked, []string{"1.0", "1.1"}) {
			t.Errorf("%d PGs beyond the budget: violations %v, unchecked %v", broken, r.Violations, r.Unchecked)
		}
	}
}

// TestRevertExcusesOnlySnapshots checks what a revert excuses after a corrupt object and a corrupt record on two disks.
func TestRevertExcusesOnlySnapshots(t *testing.T) {
	t.Parallel()
	run := idleCluster(t)
	c, b, id := run.c, run.budget, run.c.pgAt(0)
	isExcused := func(what, object string) bool { return b.followsFromExcess(what, c.objectSubject(object)) }
	b.charge(b.faultOf(c.osds[0], id, "reg.0"))
	if b.noteRevert(id); isExcused(snapshotLost, "reg.0") {
		t.Error("a single fault excuses a revert")
	}
	record := b.faultOf(c.osds[1], id, "reg.1")
	record.inRecord = true
	b.charge(record)
	line := core.Log{Message: "pg cannot read an object", Args: []any{"object", c.keyOf("reg.0").String()}}
	if b.noteEffect(line); isExcused(snapshotLost, "reg.0") {
		t.Error("a failed read excuses a snapshot")
	}
	line.Message = pg.GivesUpForWrite
	if b.noteEffect(line); !isExcused(snapshotLost, "reg.0") || isExcused(snapshotLost, "reg.2") {
		t.Error("a write that gives up the corrupt version excuses less than a revert")
	}
	clear(b.snapsExposed)
	if b.noteRevert(id); !isExcused(snapshotLost, "reg.0") || isExcused(snapshotLost, "reg.2") || isExcused(writeIsGone, "reg.0") {
		t.Errorf("exposed: in snapshots %v, heads %v", b.snapsExposed, b.exposed)
	}
}

// TestOnlyMember checks that a disk counts as having served alone only in the maps in which it did.
func TestOnlyMember(t *testing.T) {
	t.Parallel()
	run := begunRun(t, `
cluster: {mons: 1, osds: 3, pg_num: 1, min_size: 1}
workload: {writers: 1, think: 300ms}
steps: [{at: 0s, do: kill, osd: [1, 2], for: 4s}]
seconds: 8`)
	c := run.c
	run.runFaults()
	key, now := c.keyOf("reg.0"), c.state().Epoch()
	if !c.wasOnlyMember(c.stores[0], key, 0) || c.wasOnlyMember(c.stores[1], key, 0) || c.wasOnlyMember(c.stores[0], key, now) {
		t.Error("osd.0 alone has served the PG, and only until the others returned")
	}
}

// TestLoadExcuses checks that a load's object may lose a write only if the faulty disk stored it without redundancy.
func TestLoadExcuses(t *testing.T) {
	t.Parallel()
	run := begunRun(t, `
cluster: {mons: 1, osds: 3, pg_num: 1, min_size: 1}
data: {objects: 4, size: 4KiB}
seconds: 1`)
	c, b, l := run.c, run.budget, run.clients.load
	id := c.pgAt(0)
	alone := func(osd osdmap.OSDID) []wire.PGMember { return []wire.PGMember{{OSD: osd, Store: c.stores[osd]}} }
	b.noteLoadWrite(subject{id, l.objects[0].name}, alone(0))
	b.noteLoadWrite(subject{id, l.objects[1].name}, alone(1))
	b.charge(b.faultOf(c.osds[0], id, ""))
	for i := range 3 {
		l.checkVersion(&l.objects[i], wire.PGVersion{}, "a test read")
	}
	if len(b.lostWrites) != 1 || b.lostWrites[0].Object != l.objects[0].name || len(run.findings.violations) != 2 {
		t.Errorf("lost %v, violations %v", b.lostWrites, run.findings.violations)
	}
}

// TestUndecidedHistory checks that a history fails the run if the search for an order runs out of steps.
func TestUndecidedHistory(t *testing.T) {
	t.Parallel()
	run := idleCluster(t)
	for i := range 64 { // no order of these concurrent operations explains the last swap, and there are too many to try
		value := fmt.Sprint(i, ";")
		run.ledger.history = append(run.ledger.history,
			history.Operation{Object: "reg.0", Kind: history.Write, Value: value, Outcome: history.Done, End: 1},
			history.Operation{Object: "reg.0", Kind: history.Swap, Expected: value, Value: "y;", Outcome: history.Differs, End: 1})
	}
	run.ledger.history = append(run.ledger.history,
		history.Operation{Object: "reg.0", Kind: history.Swap, Expected: "none;", Value: "x;", Outcome: history.Done, Begin: 2, End: 3})
	v := (&historyChecker{run.findings, run.ledger}).checkHistory(100_000)
	if r := run.report(&v); r.OK || !slices.Equal(r.Undecided, []string{"reg.0"}) {
		t.Errorf("undecided %v, violations %v", r.Undecided, r.Violations)
	}
}
