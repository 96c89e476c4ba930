package sim

import (
	"testing"
	"time"

	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
)

// However late the OSDs' timers are, no running OSD is marked down, and a paused one is within the bound of protocol
// 15.15. Without lateness, it takes no longer than the grace period and the next report.
func TestStarvedCluster(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ late, within time.Duration }{
		{0, 2500 * time.Millisecond},
		{300 * time.Millisecond, 11 * time.Second},
		{3 * time.Second, 11 * time.Second},
	} {
		run := newRunning(calmScenario(scenario.Scenario{Mons: 1, OSDs: 6, PGs: 8}), Options{Seed: 1})
		if !run.startCluster() {
			t.Fatal(run.findings.violations)
		}
		c := run.c
		for _, o := range c.osds {
			o.LateTimers(tt.late)
		}
		c.w.Run(c.w.now + 15*time.Second)
		const paused = osdmap.OSDID(0)
		c.osds[paused].Pause()
		if !c.runUntil(tt.within, func() bool { return !c.state().Map().IsUp(paused) }) {
			t.Errorf("timers up to %v late: the paused OSD is still up after %v", tt.late, tt.within)
		}
		for id, o := range c.state().Map().OSDs() {
			if id != paused && o.DownAt != 0 {
				t.Errorf("timers up to %v late: %v was marked down", tt.late, id)
			}
		}
	}
}
