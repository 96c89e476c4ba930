package sim

import (
	"fmt"
	"testing"

	"zeph/internal/test/testenv"
)

// TestLogBudget mixes OSDs without a log budget and OSDs with a tiny one, so logs grow long and then have to shrink.
func TestLogBudget(t *testing.T) {
	testenv.Long(t, "runs many seeds")
	t.Parallel()
	for seed := uint64(1); seed <= 24; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			o := Options{Seed: seed, OSDs: 5, PGs: 2, Seconds: 10, Mixed: true, Quiet: true}
			o.generateScenario()
			s := o.settings()
			if !s.hasSmallLimits() {
				s.PG.MinLog, s.PG.DegradedLog = 2, 1000
			}
			s.cores.osd.LogBytes = 0
			s.logBytes = map[int]uint64{0: 1, 2: 10_000, int(seed % 5): 5000}
			for _, v := range newRunning(s, o).Finish().Violations {
				t.Error(v)
			}
		})
	}
}
