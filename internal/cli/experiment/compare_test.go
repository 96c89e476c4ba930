package experiment

import (
	"math"
	"testing"
	"time"

	"zeph/internal/sim/measure"
)

func TestPoliciesAreComparedOnTheSameSeeds(t *testing.T) {
	t.Parallel()
	point := func(seconds ...int) (p Point) { // by seed; 0 for a run that has not been executed
		for i, n := range seconds {
			if n > 0 {
				result := newResult(&measure.Result{Recovery: new(time.Duration(n) * time.Second)}, "")
				p.results = append(p.results, finished{run{seed: uint64(i)}, result})
			}
		}
		return p
	}
	s := &Summary{
		Study: Study{Vary: []Vary{{"cluster.osds", []string{"3", "6"}}, {policyKey, []string{NoPolicy, "mine"}}}},
		Points: []Point{
			point(100, 0, 300, 500), point(99, 7, 298, 497),
			point(1, 2), point(3, 4),
		},
	}
	all := s.compare()
	if len(all) != 2 || all[1].Baseline != "cluster.osds=6, policy=none" {
		t.Fatalf("got %+v", all)
	}
	// The differences are -1, -2 and -3, and t is 4.303 for two degrees of freedom.
	e := all[0].Differences["recovery_seconds"]
	if e.N != 3 || e.Mean != -2 || math.Abs(e.Margin-4.303/math.Sqrt(3)) > 0.001 {
		t.Errorf("got %+v", e)
	}
	if got := differenceText(all[1].Differences["recovery_seconds"], 1, 2); got != "+2.00 ± 0.00 *" {
		t.Errorf("got %q", got)
	}

	s.Points[0].results[0].Measured.EndedUnclean = true
	s.Points[3].results[1].Measured = nil
	all = s.compare()
	if e, ok := all[0].Differences["recovery_seconds"]; ok {
		t.Errorf("a lower bound gives the difference %v", e)
	}
	if len(all[1].Differences) > 0 {
		t.Errorf("a failed run is left out of %v", all[1].Differences)
	}
}
