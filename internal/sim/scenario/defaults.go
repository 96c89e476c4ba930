package scenario

import (
	"cmp"
	"strconv"
	"time"
)

// Fill sets every unset value to its default. Cluster settings default to the values of a new cluster, except that
// a down OSD stays in for longer.
func (s *Scenario) Fill() {
	s.Mons = cmp.Or(s.Mons, 3)
	s.OSDs = cmp.Or(s.OSDs, len(s.OSDHosts), 5)
	s.Hosts = cmp.Or(s.Hosts, countOf("host", s.OSDHosts), s.OSDs)
	s.Racks = cmp.Or(s.Racks, countOf("rack", s.HostRacks))
	s.fillExperiment()
	s.fillPools()
	s.Heartbeat = cmp.Or(s.Heartbeat, 500*time.Millisecond)
	s.Grace = cmp.Or(s.Grace, 2*time.Second)
	s.Lease = cmp.Or(s.Lease, min(800*time.Millisecond, max(100*time.Millisecond, s.Grace*2/5)))
	s.DownOut = orDefault(s, "settings.mon_osd_down_out_interval", s.DownOut, 10*time.Minute)
	s.MinLog = cmp.Or(s.MinLog, defaultMinLog)
	s.MinMaps = cmp.Or(s.MinMaps, 500)
	s.fillWorkload()
	for i := range s.Faults {
		s.Faults[i].Every = cmp.Or(s.Faults[i].Every, 2*time.Second)
	}
	if !s.IsExperiment() { // nobody knows beforehand how long an experiment's recovery takes
		s.Seconds = s.PlannedSeconds()
		s.Heal = cmp.Or(s.Heal, DefaultHeal)
		s.End = cmp.Or(s.End, Healed)
	}
}

// fillPools sets the pools' defaults. The scenario's top-level PGs, Size, MinSize and K apply to the first pool.
func (s *Scenario) fillPools() {
	for i := range s.Pools {
		p := &s.Pools[i]
		p.Name = cmp.Or(p.Name, []string{"sim", "sim" + strconv.Itoa(i+1)}[min(i, 1)])
		pgs, size, minSize := s.poolDefaults(p.K, p.Size)
		p.PGs, p.Size, p.MinSize = cmp.Or(p.PGs, pgs), size, cmp.Or(p.MinSize, minSize)
		p.Domain = cmp.Or(p.Domain, "host")
	}
	if len(s.Pools) > 0 {
		first := &s.Pools[0]
		s.PGs = cmp.Or(s.PGs, first.PGs)
		s.Size = cmp.Or(s.Size, first.Size)
		s.MinSize = cmp.Or(s.MinSize, first.MinSize)
		s.K = cmp.Or(s.K, first.K)
	}
	pgs, size, minSize := s.poolDefaults(s.K, s.Size)
	s.PGs, s.Size, s.MinSize = cmp.Or(s.PGs, pgs), size, cmp.Or(s.MinSize, minSize)
}

// AllPools returns all pools. The first pool takes its values from PGs, Size, MinSize and K.
func (s *Scenario) AllPools() []Pool {
	first := Pool{Name: "sim", Domain: "host"}
	var others []Pool
	if len(s.Pools) > 0 {
		first, others = s.Pools[0], s.Pools[1:]
	}
	first.PGs, first.Size, first.MinSize, first.K = s.PGs, s.Size, s.MinSize, s.K
	return append([]Pool{first}, others...)
}

// fillWorkload sets the workload's defaults. Writers and Readers get defaults only if there are none of either.
func (s *Scenario) fillWorkload() {
	if len(s.Workloads) > 0 {
		return // see ByWorkload
	}
	w := &s.Workload
	if w.Writers == 0 && w.Readers == 0 {
		w.Writers, w.Readers = orDefault(s, "workload.writers", 0, 2), orDefault(s, "workload.readers", 0, 2)
	}
	w.Lanes = cmp.Or(w.Lanes, 1)
	w.Objects = cmp.Or(w.Objects, 16)
	// Derive Think from Rate, given that the average pause between operations is Think/2.
	if w.Rate > 0 && w.Think == 0 {
		w.Think = 2 * time.Second * time.Duration((w.Writers+w.Readers)*w.Lanes) / time.Duration(w.Rate)
	}
	w.Think = orDefault(s, "workload.think", w.Think, 100*time.Millisecond)
}

// stepSeconds returns the default length of the fault phase, in seconds: the steps' maximum total duration plus ten
// seconds, or 30 seconds if there are no steps. A warm-up counts as a step, or comes before the 30 seconds.
func (s *Scenario) stepSeconds() int {
	if len(s.Steps) == 0 {
		return 30 + int(s.Workload.Warmup/time.Second)
	}
	at, end := time.Duration(0), s.Workload.Warmup
	for i := range s.Steps {
		step := &s.Steps[i]
		at = max(step.At, at+step.After)
		if step.When != nil {
			at += step.Patience()
		}
		end = max(end, at+step.For)
	}
	return int((end + 10*time.Second) / time.Second)
}
