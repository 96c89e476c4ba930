package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/sim/history"
	"zeph/internal/sim/scenario"
)

// TestClaimChecker kills OSDs for longer than the monitors need to notice. Their real status must pass, even if no OSD
// is left to report the others, and a status that keeps reassuring must not.
func TestClaimChecker(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		dead int
		says claim  // empty for the real status
		want string // part of the violation
	}{
		{1, "", ""},
		{3, "", ""},
		{1, dataIsSafe, ""},
		{1, copiesAreAll, "too few running OSDs"},
		{1, allIsWell, "too few running OSDs"},
		{2, clientsServed, "cannot complete a write"},
		{3, dataIsSafe, "the running OSDs do not have"},
	} {
		s := &scenario.Scenario{Mons: 1, OSDs: 3, PGs: 1, Seconds: 30, Steps: []scenario.Step{
			{At: 300 * time.Millisecond, Do: "kill", OSD: []string{"0", "1", "2"}[:c.dead]},
		}}
		s.Fill()
		run := NewRunning(Options{Seed: 1, Scenario: s, Quiet: true})
		run.checkers.claims.isOn = true
		if c.says != "" {
			run.checkers.claims.claims = func() []claim { return []claim{c.says} }
		}
		if !run.begin() {
			t.Fatal(run.findings.violations)
		}
		run.c.w.Run(run.c.w.now + 200*time.Millisecond)
		for _, cl := range run.clients.all {
			cl.stopped = true
		}
		run.c.w.Run(run.c.w.now + 25*time.Second)
		got := run.findings.violations
		isWanted := func(v Violation) bool { return v.What == falseAssurance && strings.Contains(v.Text, c.want) }
		if slices.ContainsFunc(got, isWanted) != (c.want != "") {
			t.Errorf("%d dead, status says %q: got %v, want %q", c.dead, c.says, got, c.want)
		}
	}
}

func TestClaimCheckerOnlyObserves(t *testing.T) {
	t.Parallel()
	var hashes []string
	for _, isOn := range []bool{false, true} {
		run := NewRunning(Options{Seed: 17, OSDs: 4, PGs: 2, Seconds: 3, Faults: []string{"crash", "out", "rot"}})
		run.checkers.claims.isOn = isOn
		hashes = append(hashes, run.Finish().TraceHash)
	}
	if hashes[0] != hashes[1] {
		t.Errorf("the checker changes the trace: %v", hashes)
	}
}

// TestSafeToDestroyChecker moves a PG away from a stopped OSD, which the leader then calls safe to destroy. That is
// false if the other OSDs have silently lost the objects, as they did with release 0.7 on arm64.
func TestSafeToDestroyChecker(t *testing.T) {
	t.Parallel()
	for _, isLastCopy := range []bool{false, true} {
		s := &scenario.Scenario{Mons: 1, OSDs: 4, PGs: 1, Seconds: 60}
		s.Fill()
		run := NewRunning(Options{Seed: 1, Scenario: s, Quiet: true})
		run.checkers.claims.isOn = true
		run.checkers.claims.claims = func() []claim { return nil }
		if !run.begin() {
			t.Fatal(run.findings.violations)
		}
		c := run.c
		c.w.Run(c.w.now + 200*time.Millisecond)
		for _, cl := range run.clients.all {
			cl.stopped = true
		}
		c.w.Run(c.w.now + time.Second)
		old := c.actingNodes(c.pgOf(c.names[0]))[0]
		old.Crash(false)
		run.operator.repeatCommand(alwaysRetry, "osd out", "id", idOf(old))
		c.w.Run(c.w.now + 15*time.Second)
		for id, o := range c.osds {
			c.gone[id] = isLastCopy && o != old // the checkers disregard these disks, but the leader does not know
		}
		c.w.Run(c.w.now + 25*time.Second)
		fires := slices.ContainsFunc(run.findings.violations, func(v Violation) bool {
			return v.What == falseAssurance && strings.Contains(v.Text, old.name+" has the last copy of an object")
		})
		if fires != isLastCopy {
			t.Errorf("last copy %v: got %v", isLastCopy, run.findings.violations)
		}
	}
}

// TestDetectedLossIsReported corrupts the only replica of the objects, which is beyond the fault budget. Once a client
// has read one, the real status must admit it, and a status that keeps reassuring must not pass.
func TestDetectedLossIsReported(t *testing.T) {
	t.Parallel()
	for _, lies := range []bool{false, true} {
		s := &scenario.Scenario{Mons: 1, OSDs: 1, PGs: 1, Size: 1, MinSize: 1, Seconds: 30}
		s.Fill()
		run := NewRunning(Options{Seed: 1, Scenario: s, Quiet: true})
		run.checkers.claims.isOn = true
		if lies {
			run.checkers.claims.claims = func() []claim { return []claim{dataIsSafe} }
		}
		if !run.begin() {
			t.Fatal(run.findings.violations)
		}
		c := run.c
		c.w.Run(c.w.now + time.Second)
		for _, cl := range run.clients.all {
			cl.stopped = true
		}
		c.w.Run(c.w.now + time.Second)
		for _, name := range c.names {
			run.budget.charge(run.budget.faultOf(c.osds[0], c.pgOf(name), name))
			c.osds[0].Store().Damage(c.keyOf(name), 0, 1)
			run.clients.all[0].begin(history.Read, name, false, time.Second)
		}
		c.w.Run(c.w.now + 15*time.Second)
		isReported := func(v Violation) bool {
			return v.What == falseAssurance && strings.Contains(v.Text, "a read has found")
		}
		if got := run.findings.violations; slices.ContainsFunc(got, isReported) != lies {
			t.Errorf("status lies: %v; got %v", lies, got)
		}
	}
}
