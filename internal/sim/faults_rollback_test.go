package sim

import (
	"testing"
	"time"

	"zeph/internal/sim/scenario"
)

// TestRollbacksOnlyGoBack starts two power failures at once. The second must not give a disk the state that the first
// has taken from it.
func TestRollbacksOnlyGoBack(t *testing.T) {
	t.Parallel()
	s, err := scenario.Parse(t.Name(), []byte(`
cluster: {mons: 1, osds: 3, pg_num: 1}
workload: {writers: 1, think: 1s}
steps:
  - {at: 1s, do: strike, random: rollback-all-disks}
  - {at: 1100ms, do: strike, random: rollback-all-disks, outcome: any}
seconds: 5`))
	if err != nil {
		t.Fatal(err)
	}
	l := NewLive(Options{Seed: 1, Scenario: s, Quiet: true})
	if err := l.Begin(); err != nil {
		t.Fatal(err)
	}
	l.Advance(l.Now() + 4*time.Second)
	for _, o := range l.run.c.osds {
		if o.disk.rollbacks != 1 {
			t.Errorf("the disk of %s was rolled back %d times", o.name, o.disk.rollbacks)
		}
	}
}
