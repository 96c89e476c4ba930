package sim

import (
	"slices"

	"zeph/internal/sim/scenario"
	"zeph/internal/sim/workload"
)

// isReplaying reports whether some trace has requests that are not due yet, or are in flight.
func (l *load) isReplaying() bool {
	for i, cl := range l.set.all {
		if len(cl.open) > 0 && l.plan.PartOf(i).IsTrace() {
			return true
		}
	}
	return l.tracesLeft > 0
}

// workloadOf returns the index of the workload to which the client with the given node name belongs, or -1.
func (cs *clientSet) workloadOf(name string) int {
	if i, ok := cs.workloadByClient[name]; ok {
		return i
	}
	return -1
}

// memoryForWorkloads is Options.EstimateMemory for a scenario with several workloads.
func (s *settings) memoryForWorkloads(open workload.Open) (uint64, error) {
	pools, sizes := s.AllPools(), 0
	for _, p := range pools {
		sizes += p.Size
	}
	objects, writes := 0, 0
	if s.Data != nil {
		objects = s.Data.Objects
	}
	for _, one := range s.ByWorkload() {
		alone, w := *s, &one.Workload
		alone.Scenario = *one
		ownObjects, ownWrites, err := alone.demand(open)
		if err != nil {
			return 0, err
		}
		if one.Data != nil && w.Data == nil { // it uses the scenario's data
			ownObjects = 0
		}
		// memoryFor spreads everything evenly over the pools, so weigh a single pool by its size.
		if i := slices.IndexFunc(pools, func(p scenario.Pool) bool { return p.Name == w.Pool }); i >= 0 {
			weight := pools[i].Size * len(pools)
			ownObjects, ownWrites = ownObjects*weight/sizes, ownWrites*weight/sizes
		}
		objects, writes = objects+ownObjects, writes+ownWrites
	}
	return s.memoryFor(objects, writes), nil
}
