package simmap

import (
	"fmt"
	"slices"
	"strings"

	"zeph/internal/cli/pgsizes"
	"zeph/internal/cli/space"
	"zeph/internal/sim/measure"
	"zeph/pkg/osdmap"
)

// spaceCheck returns a realmap.Cluster's Space. whole includes the pools that the run leaves out, because they fill the
// same disks. planned is the map after all plans.
func spaceCheck(whole, planned *osdmap.Map, sizes *pgsizes.Sizes, plans []string) func(*osdmap.Map) *measure.Space {
	return func(last *osdmap.Map) *measure.Space {
		var edits []string // what other steps, the monitors or a policy have done to the OSDs
		weights, plannedWeights := pgsizes.Weights(last.Crush()), pgsizes.Weights(planned.Crush())
		for id, o := range last.OSDs() {
			expected, exists := planned.OSD(id)
			if !exists {
				continue
			}
			if o.Weight != expected.Weight {
				edits = append(edits, fmt.Sprintf("osd reweight %v %v", id, o.Weight))
			}
			if weight, isPlaced := plannedWeights[id]; isPlaced && weight != weights[id] {
				edits = append(edits, fmt.Sprintf("crush weight %v %f", id, weights[id]))
			}
			if expected.Up && !o.Up {
				edits = append(edits, fmt.Sprint("osd down ", id))
			}
		}
		if edits == nil {
			return space.Check(whole, sizes, plans...)
		}
		return space.Check(whole, sizes, append(slices.Clone(plans), strings.Join(edits, "; "))...)
	}
}

// Space returns the result of the run with the most OSDs that are too full, or nil if no run had a map.
func Space(runs ...*measure.Result) (worst *measure.Space) {
	for _, r := range runs {
		if r == nil || r.Map == nil || r.Map.Space == nil {
			continue
		}
		if worst == nil || len(r.Map.Space.TooFull) > len(worst.TooFull) {
			worst = r.Map.Space
		}
	}
	return worst
}
