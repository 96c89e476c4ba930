package sim

import (
	"cmp"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/sim/scenario"
)

// pickErasure turns the first pool of a generated run into an erasure pool with one of the codes in o.Erasure. It
// scales the run down, because each write costs k+m transactions. It uses its own random number generator, so runs
// without erasure pools are unaffected.
func (s *settings) pickErasure(o *Options) {
	r := core.RandFor(o.Seed, "draw/erasure")
	code := pick(r, o.Erasure...)
	s.K, s.Size = code.K, code.K+code.M
	s.MinSize = min(s.K+pick(r, 0, 1, 1, 1, 1, 1), s.Size-1)
	spares := pick(r, 0, 1, 1, 2, 2)
	if o.End == scenario.Lost {
		spares = max(spares, 1)
	}
	s.OSDs = cmp.Or(o.OSDs, s.Size+spares)
	s.Hosts = s.OSDs
	s.Mons = cmp.Or(o.Mons, pick(r, 1, 1, 1, 3))
	s.PGs = cmp.Or(o.PGs, pick(r, 1, 1, 1, 2, 4))
	s.Seconds = cmp.Or(o.Seconds, pick(r, 6, 10, 15))
	s.Workload.Think = pick(r, 40*time.Millisecond, 150*time.Millisecond, 400*time.Millisecond)
	if s.Pools != nil {
		s.Pools[0].K = s.K
		s.Pools[0].PGs, s.Pools[0].Size, s.Pools[0].MinSize = s.PGs, s.Size, s.MinSize
	}
	if o.Faults != nil {
		return
	}
	for _, extra := range []struct {
		kind    string
		percent int // percentage of runs that get this fault
	}{{"partial-write", 60}, {"resize", 25}, {"balance", 10}} {
		every := randomDuration(r, time.Second, 4*time.Second)
		if r.IntN(100) < extra.percent {
			s.Faults = append(s.Faults, scenario.Fault{Kind: scenario.KindName(extra.kind), Every: every})
		}
	}
}

// codeOf returns the erasure code of a scenario's first pool as a value for Options.Erasure, or nil if the pool is
// replicated.
func codeOf(given scenario.Scenario) []scenario.Code {
	given.Pools, given.Faults = slices.Clone(given.Pools), nil
	given.Fill()
	if given.K == 0 {
		return nil
	}
	return []scenario.Code{{K: given.K, M: given.Size - given.K}}
}
