package main

import (
	"testing"

	"zeph/pkg/status"
	"zeph/zephtest"
)

// TestWrite runs the program's operations against a cluster in this process, while daemons stop and start.
func TestWrite(t *testing.T) {
	c := zephtest.Start(t, 3, 3, zephtest.Disk(), zephtest.Hosts(3))
	pool := c.Pool("notes")
	faults := map[int]func(){
		10: func() { c.Kill("osd.1") },
		20: func() { c.Restart("osd.1"); c.WaitHealthy() },
		25: func() { c.Stop(c.Leader()) },
		30: func() { c.Cut(zephtest.Refusal, "osd.2") },
		35: func() { c.Heal() },
	}
	for round := range 50 {
		if fault := faults[round]; fault != nil {
			fault()
		}
		if err := write(t.Context(), pool, round); err != nil {
			t.Fatalf("round %d: %v", round, err)
		}
	}
	c.Wait("three OSDs that are up", func(s *status.Status) bool { return s.OSDs.Up == 3 })
}
