package experiment

import (
	"fmt"
	"slices"

	"zeph/internal/sim/scenario"
)

// noCPUForErasure says why a comparison of pool types needs a CPU.
const noCPUForErasure = "without hardware.cpu, erasure coding and its extra messages take no time, so erasure pools " +
	"look faster than they are"

// CheckCPU returns an error if the simulated scenarios compare replicated with erasure pools, and one of them does not
// state its processor. Their files must have been read.
func CheckCPU(scenarios ...*scenario.Scenario) error {
	// A swarm cannot have hardware.
	needsCPU := func(s *scenario.Scenario) bool { return !s.Swarm && (s.Hardware == nil || !s.Hardware.CPU.IsStated()) }
	if !slices.ContainsFunc(scenarios, needsCPU) || !comparesPoolTypes(scenarios) {
		return nil
	}
	return fmt.Errorf("a comparison of pool types must state a cpu: %s\n"+
		"add one under hardware, such as this calibrated one: cpu: %s\n"+
		"to measure your own, run zeph sim calibrate; to leave processors out on purpose, write cpu: unlimited",
		noCPUForErasure, scenario.CalibratedCPU)
}

// comparesPoolTypes reports whether results for different types of pools would stand side by side, as with two
// scenarios or two workloads. A cluster that merely has pools of both types is no comparison.
func comparesPoolTypes(scenarios []*scenario.Scenario) bool {
	var first []bool
	for _, s := range scenarios {
		var types, measured []bool // true for an erasure pool
		for _, p := range s.AllPools() {
			types = append(types, p.K > 0)
			if slices.ContainsFunc(s.Workloads, func(w scenario.Workload) bool { return w.Pool == p.Name }) {
				measured = append(measured, p.K > 0)
			}
		}
		types = slices.Compact(types)
		if first == nil {
			first = types
		}
		if !slices.Equal(types, first) || len(slices.Compact(measured)) > 1 {
			return true
		}
	}
	return false
}
