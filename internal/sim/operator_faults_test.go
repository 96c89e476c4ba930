package sim

import (
	"testing"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/mon"
	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// These tests check the simulator's operator and faults, whose mistakes would make correct runs fail.

// recoverOwnState stops the monitors, and recovers one that has missed nothing.
func recoverOwnState(run *Running) *disaster {
	c := run.c
	d := &disaster{fault: run.injector.newFault("disaster", nil)}
	d.disaster = d
	hasStopped := false
	d.stopMonitors(func() { hasStopped = true })
	c.runUntil(time.Minute, func() bool { return hasStopped })
	newest := len(c.followed) - 1
	d.recover(newest, c.followed[newest], &mon.Recovery{}, "its own state")
	return d
}

func (c *Cluster) isConfirmed() bool { return c.monitorState().Issued() == c.monitorState().Epoch() }

// TestOperatorGivesUpReplacedWitnesses recovers monitors that do not know that most disks have been replaced.
func TestOperatorGivesUpReplacedWitnesses(t *testing.T) {
	t.Parallel()
	run := idleCluster(t)
	c := run.c
	for id := 1; id <= 2; id++ {
		c.osds[id].Crash(true)
		c.osds[id].Wipe()
		c.mkfs(id)
		c.gone[id], run.operator.declaredLost[c.osds[id]] = true, c.w.now
	}
	recoverOwnState(run)
	if c.runUntil(20*time.Second, c.isConfirmed) {
		t.Fatal("one of three OSDs has confirmed the recovery")
	}
	run.operator.releaseKept()
	if !c.runUntil(20*time.Second, c.isConfirmed) {
		t.Error("the monitors still wait for the replaced disks")
	}
}

// TestCopyFromBeforeConfirmation starts monitors from a copy that has every epoch, but not the confirmation of the
// recovery that made them. They will report an old state, so the operator must expect that.
func TestCopyFromBeforeConfirmation(t *testing.T) {
	t.Parallel()
	run := idleCluster(t)
	c := run.c
	d := recoverOwnState(run)
	unconfirmed := len(c.states()) - 1
	if !c.runUntil(time.Minute, func() bool { return c.osdCore(0).Epoch() == c.state().Epoch() }) {
		t.Fatal("the OSDs do not follow the recovered monitors")
	}
	if c.states()[unconfirmed].(*mon.State).Epoch() != c.state().Epoch() {
		t.Fatal("the copy would have lost epochs")
	}
	d.stopMonitors(func() {})
	if d.startFromCopies(unconfirmed); d.stale == nil {
		t.Error("the monitors do not count as stale")
	}
}

// TestOperatorAwaitsUnusedMaps stops the monitors while the only OSD with their newest map is shutting down. It has
// stored that map without using it, so the operator can tell that it is a witness only once it has exited.
func TestOperatorAwaitsUnusedMaps(t *testing.T) {
	t.Parallel()
	run := idleCluster(t)
	c, o := run.c, run.c.osds[0]
	c.w.inject(func() {
		for _, other := range c.osds[1:] {
			c.w.Cut(c.mons[0], other, wire.AllClasses)
			c.w.Cut(o, other, wire.AllClasses)
		}
	})
	speedUp := c.w.inject(func() { o.SlowDisk(500 * time.Millisecond) })
	run.operator.runCommand("flag set", "flag", "noscrub")
	c.w.Run(c.w.now + 100*time.Millisecond)
	speedUp()
	o.Put(core.Stop{})
	d, hasDecided := &disaster{fault: run.injector.newFault("disaster", nil)}, false
	d.stopMonitors(func() {
		hasDecided = true
		if o.hasUnusedMaps() {
			t.Error("the operator goes on while an OSD hides a map")
		}
	})
	if !c.runUntil(time.Second, o.hasUnusedMaps) || !c.runUntil(time.Minute, func() bool { return hasDecided }) {
		t.Errorf("the OSD never has an unused map, or the operator never goes on: %v", hasDecided)
	}
}

// TestOperatorUnblocksTheBalancer has a PG wait for a lost OSD when the operator is no longer on call, as happens to the
// pools outside the workload.
func TestOperatorUnblocksTheBalancer(t *testing.T) {
	t.Parallel()
	run := NewRunning(Options{Seed: 1, Scenario: &scenario.Scenario{Mons: 1, OSDs: 3, PGs: 1, Size: 2, MinSize: 2}})
	if !run.startCluster() {
		t.Fatal(run.findings.violations)
	}
	c := run.c
	run.operator.runCommand("balancer on")
	acting := c.mapping(c.pgAt(0)).Acting
	for _, id := range acting {
		c.osds[id].Crash(false)
	}
	c.lost, c.gone[acting[0]] = int(acting[0]), true
	c.restart(c.osds[acting[1]])
	run.operator.runCommand("osd out", "id", idOf(c.osds[c.lost]))
	if c.runUntil(20*time.Second, c.allClean) {
		t.Fatal("the PG does not wait for the lost OSD")
	}
	final := &finalChecker{findings: run.findings, operator: run.operator, mappings: run.checkers.mappings, limit: time.Minute}
	if final.awaitRest(); run.findings.violations != nil {
		t.Error(run.findings.violations)
	}
}

// TestLostOSDStaysOut checks that the late end of a fault marks an OSD in, unless it has been lost permanently.
func TestLostOSDStaysOut(t *testing.T) {
	t.Parallel()
	run := idleCluster(t)
	c, f := run.c, run.injector.newFault("out", nil)
	run.operator.runCommand("osd out", "ids", "0,1")
	c.lost, c.faultsEnded = 0, true
	f.markIn(c.osds[0])
	f.markIn(c.osds[1])
	c.w.Run(c.w.now + time.Second)
	for id, want := range []bool{false, true} {
		if c.state().Map().IsIn(osdmap.OSDID(id)) != want {
			t.Errorf("osd.%d is in: %v", id, !want)
		}
	}
}

// TestSecondCorruptionOutlastsTheFirst checks that the end of one fault in a PG's metadata does not end the next one.
func TestSecondCorruptionOutlastsTheFirst(t *testing.T) {
	t.Parallel()
	run := idleCluster(t)
	c, o := run.c, run.c.osds[0]
	for range 2 {
		o.disk.corruptMetadata = true
		o.disk.decays++
		run.injector.clearCorruptMetadata(o, o.disk, o.disk.decays)
		c.w.Run(c.w.now + 3*time.Second)
	}
	if !o.disk.corruptMetadata {
		t.Error("the second fault has ended with the first")
	}
	if c.w.Run(c.w.now + 2*time.Second); o.disk.corruptMetadata {
		t.Error("the second fault does not end")
	}
}
