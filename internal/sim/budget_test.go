package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"zeph/internal/sim/history"
)

// TestBudget breaks disks of a PG with three replicas. Only the faults decide whether the budget is exceeded.
func TestBudget(t *testing.T) {
	t.Parallel()
	type fault struct {
		osd    int
		object string // empty for the whole disk
	}
	for _, tt := range []struct {
		name   string
		faults []fault
		beyond []string
	}{
		{"one disk, repeatedly", []fault{{0, "reg.0"}, {0, ""}}, nil},
		{"different objects", []fault{{0, "reg.0"}, {1, "reg.1"}}, nil},
		{"one object on two disks", []fault{{0, "reg.0"}, {1, "reg.0"}}, []string{"reg.0"}},
		{"an object and another whole disk", []fault{{0, "reg.1"}, {1, ""}}, []string{"reg.1"}},
		{"two objects and another whole disk", []fault{{0, "reg.0"}, {0, "reg.1"}, {1, ""}}, []string{"reg.0", "reg.1"}},
	} {
		run := idleCluster(t)
		c := run.c
		for i, f := range tt.faults {
			next := run.budget.faultOf(c.osds[f.osd], c.pgAt(0), f.object)
			if want := i < len(tt.faults)-1 || tt.beyond == nil; run.budget.affords(next) != want {
				t.Errorf("%s: fault %d: affords is %v", tt.name, i, !want)
			}
			run.budget.charge(next)
		}
		got := slices.DeleteFunc(slices.Clone(c.names), func(name string) bool { return !run.budget.isBeyond(name) })
		if !slices.Equal(got, tt.beyond) {
			t.Errorf("%s: beyond the budget: %v, want %v", tt.name, got, tt.beyond)
		}
		// Other objects are still checked.
		if run.findings.violation(writeIsGone, "", c.objectSubject("reg.2")); len(run.findings.violations) != 1 {
			t.Errorf("%s: the loss of another object is excused", tt.name)
		}
	}
}

// TestRemovalsOnOneDisk checks that a corrupt record affects another object only if that disk alone has removed it.
func TestRemovalsOnOneDisk(t *testing.T) {
	t.Parallel()
	for inRecord, want := range map[bool][]string{false: nil, true: {"reg.1"}} {
		run := idleCluster(t)
		c, b := run.c, run.budget
		run.ledger.acked["reg.1"], run.ledger.acked["reg.2"] = ackedWrite{removed: true}, ackedWrite{removed: true}
		b.of("reg.1").fragileOn, b.of("reg.3").fragileOn = c.stores[:1], c.stores[:1]
		f := b.faultOf(c.osds[0], c.pgAt(0), "reg.0")
		f.inRecord = inRecord
		b.charge(f)
		if got := slices.DeleteFunc(slices.Clone(c.names), func(name string) bool { return !b.isBeyond(name) }); !slices.Equal(got, want) {
			t.Errorf("inRecord %v: beyond the budget: %v, want %v", inRecord, got, want)
		}
	}
}

// TestCoveredWrites checks what an object may return after it has lost a write that had no redundancy.
func TestCoveredWrites(t *testing.T) {
	t.Parallel()
	op := func(at time.Duration, kind history.Kind, value string, outcome history.Outcome) history.Operation {
		return history.Operation{Object: "reg.0", Kind: kind, Value: value, Outcome: outcome, Begin: at, End: at + 1}
	}
	writes := []history.Operation{op(10, history.Write, "old;", history.Done), op(20, history.Write, "covered;", history.Done),
		op(30, history.Write, "alone;", history.Done)}
	run := idleCluster(t)
	run.budget.of("reg.0").lastCovered = &writes[1]
	for value, isOK := range map[string]bool{"alone;": true, "covered;": true, "old;": false, "": false} {
		read := op(40, history.Read, value, history.Done)
		if value == "" {
			read.Outcome = history.Missing
		}
		run.findings.violations = nil
		if (&historyChecker{run.findings, run.ledger}).checkCoveredWrites(append(slices.Clip(writes), read)); (run.findings.violations == nil) != isOK {
			t.Errorf("%v: %v", &read, run.findings.violations)
		}
	}
}

// TestOperatorFollowsAdvice crashes both members of a PG, and one never returns. The other's log is unconfirmed, so the
// PG waits until the operator marks the OSD lost, as health advises.
func TestOperatorFollowsAdvice(t *testing.T) {
	t.Parallel()
	o := aimed(`
cluster: {mons: 1, osds: 3, pg_num: 1, size: 2, min_size: 2}
workload: {writers: 1, think: 300ms}
steps: [{at: 1s, do: kill, on: all osds}]
seconds: 2
end: lost`)
	for o.Seed = 1; o.Seed <= 20; o.Seed++ { // the seed picks the OSD, which must be a member
		r := mustPass(t, *o)
		if r.BeyondBudget != "" {
			t.Fatalf("seed %d: %s", o.Seed, r.BeyondBudget)
		}
		if slices.ContainsFunc(r.Story, func(l StoryLine) bool { return strings.Contains(l.Text, "the operator runs zeph osd lost") }) {
			return
		}
	}
	t.Error("the operator never marks the OSD lost")
}
