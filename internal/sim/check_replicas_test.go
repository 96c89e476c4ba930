package sim

import (
	"fmt"
	"testing"
	"time"

	"zeph/internal/core/objecter"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// TestLaterWritesAreNotRequired checks that an activation is not blamed for lacking a write of a later interval.
func TestLaterWritesAreNotRequired(t *testing.T) {
	t.Parallel()
	run := idleCluster(t)
	c := run.c
	id := c.pgAt(0)
	p := c.osdCore(0).PG(id)
	for want, v := range []wire.PGVersion{{Epoch: p.Epoch() + 1, Seq: 1}, {Epoch: p.Epoch(), Seq: 1}} {
		if run.checkers.replicas.checkActivation(0, id, p, []write{{"reg.0", ackedWrite{version: v}}}); len(run.findings.violations) != want {
			t.Errorf("a write at %v, in e%d: %v", v, p.Epoch(), run.findings.violations)
		}
	}
}

// TestOnlyTheNewestIntervalIsActing checks that I11 blames the members of an interval for lacking a write until the PG
// has been active in a later one.
func TestOnlyTheNewestIntervalIsActing(t *testing.T) {
	t.Parallel()
	run := idleCluster(t)
	id, ck := run.c.pgAt(0), run.checkers.replicas.redundancy
	p := run.c.osdCore(0).PG(id)
	absent := []write{{"reg.0", ackedWrite{version: wire.PGVersion{Epoch: p.Epoch(), Seq: 1}}}}
	ck.trackCalm()
	if ck.checkRedundancy(id, p, absent); len(run.findings.violations) != 1 {
		t.Errorf("the newest interval lacks a write: %v", run.findings.violations)
	}
	if older := p.History().Interval.First - 1; !ck.isSuperseded(id, older) {
		t.Errorf("the interval of e%d still counts as acting", older)
	}
}

// TestRemovedObjectsNeedNoBackup checks that an OSD is not needed for an object that another OSD still lists as
// missing, but that has been removed since.
func TestRemovedObjectsNeedNoBackup(t *testing.T) {
	t.Parallel()
	run := idleCluster(t)
	c := run.c
	c.osds[1].Crash(false)
	row := wire.AppendBody(nil, &wire.PGMissing{Object: wire.PGObject{Hash: c.keyOf("reg.0").Hash, Name: "reg.0"}, Need: wire.PGVersion{Epoch: 1, Seq: 1}})
	var txn store.Txn
	txn.SetRows(c.pgAt(0), store.Row{Key: "missing/reg.0", Value: row})
	if err := c.osds[1].Store().Submit(&txn, func(error) {}); err != nil {
		t.Fatal(err)
	}
	c.osds[1].Store().Commit(1)
	if run.checkers.needs.hasBackups(0) {
		t.Error("no disk has the missing object, but osd.0 is not needed")
	}
	run.ledger.acked["reg.0"] = ackedWrite{version: wire.PGVersion{Epoch: 1, Seq: 2}, removed: true}
	if !run.checkers.needs.hasBackups(0) {
		t.Error("osd.0 is needed for a removed object")
	}
}

// TestWritesThatALogMustKeep checks when I4 starts to require an acknowledged write of a replica. The write must be on
// its disk, and the replica must have reached the interval that acknowledged it.
func TestWritesThatALogMustKeep(t *testing.T) {
	t.Parallel()
	run := idleCluster(t)
	c, ck, id := run.c, run.checkers.replicas, run.c.pgAt(0)
	replica := c.mapping(id).Acting[1]
	p := c.osdCore(replica).PG(id)
	ck.checkReplicas()
	c.w.inject(func() { c.osds[replica].SlowDisk(2 * time.Second) })
	run.operator.write(c.pools[0].Name, "reg.0", func(objecter.Done) {})
	c.w.Run(c.w.now + time.Second)
	now := p.Look()
	if now.Head.IsZero() {
		t.Fatal("the replica has not logged the write")
	}
	isRequired := func(w ackedWrite) bool {
		ck.checkReplica(int(replica), 0, id, p, []write{{"reg.0", w}}, true)
		return ck.recordOf(int(replica), 0, id).acked == w.version
	}
	if isRequired(ackedWrite{version: now.Head, interval: now.Interval}) {
		t.Error("a write that is not on the disk is required")
	}
	c.w.Run(c.w.now + 2*time.Second)
	if isRequired(ackedWrite{version: now.Head, interval: now.Interval + 1}) {
		t.Error("a write that only a later interval has acknowledged is required")
	}
	if !isRequired(ackedWrite{version: now.Head, interval: now.Interval}) {
		t.Error("a durable write of the current interval is not required")
	}
}

// TestResendAcknowledgedLater checks that I3 blames the members of a write's interval unless a later primary may have
// acknowledged it. Paused OSDs still show the old interval then. A newer map at the client is no excuse by itself.
func TestResendAcknowledgedLater(t *testing.T) {
	t.Parallel()
	run := idleCluster(t)
	c, id := run.c, run.c.pgAt(0)
	primary := c.mapping(id).ActingPrimary
	absent := wire.PGVersion{Epoch: c.osdCore(primary).PG(id).Epoch(), Seq: 1}
	for _, o := range c.osds {
		o.Pause()
	}
	expect := func(when string, ackedIn osdmap.Epoch, isBlamed bool) {
		t.Helper()
		without, _ := run.checkers.durability.firstActingWithout(id, c.keyOf("reg.0"), absent, ackedIn, nil)
		if (without != "") != isBlamed {
			t.Errorf("%s: %q is blamed", when, without)
		}
	}
	expect("in the same epoch", absent.Epoch, true)
	run.operator.runCommand("flag set", "flag", "noout")
	unrelated := c.state().Epoch()
	expect("after an unrelated change", unrelated, true)
	run.operator.runCommand("osd down", "id", fmt.Sprint(int(primary)))
	expect("under the next primary", c.state().Epoch(), false)
	expect("before the client knows the next primary", unrelated, true)
}
