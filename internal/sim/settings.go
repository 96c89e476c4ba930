package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/pg"
	"zeph/internal/sim/scenario"
)

// generateSettings generates a whole run from the seed: cluster size, fault kinds and rates, timeouts and latencies.
// Each seed enables its own subset of faults (Groce et al., Swarm Testing, 2012), so that one kind does not mask the
// effects of another.
func generateSettings(o Options) settings {
	r := core.RandFor(o.Seed, "draw")
	s := settings{Seed: o.Seed, Luck: o.Luck}
	s.Name = fmt.Sprintf("seed %d", o.Seed)
	s.Mons = cmp.Or(o.Mons, pick(r, 1, 3, 3, 3, 5))
	s.OSDs = cmp.Or(o.OSDs, pick(r, 3, 4, 5, 5, 5, 6, 7))
	s.PGs = cmp.Or(o.PGs, pick(r, 1, 1, 2, 4, 8, 16))
	s.Hosts = s.OSDs
	// Always consume the random number, so that --osds changes no other choice.
	if shared := r.IntN(4) == 0; shared && s.OSDs > 4 {
		s.Hosts = (s.OSDs + 1) / 2
	}
	s.Size = min(s.Hosts, pick(r, 2, 3, 3, 3, 3, 4))
	s.MinSize = min(s.Size, pick(r, 1, 2, 2, 2, 2, 2, 3))
	if p := core.RandFor(o.Seed, "draw/pools"); o.PGs == 0 && p.IntN(4) == 0 {
		size := min(s.Size, pick(p, 2, 3))
		s.Pools = []scenario.Pool{{Name: "sim", PGs: s.PGs, Size: s.Size, MinSize: s.MinSize, Domain: "host"},
			{Name: "sim2", PGs: pick(p, 1, 2, 4), Size: size, MinSize: min(size, pick(p, 1, 2, 2)), Domain: "host"}}
	}
	s.Seconds = cmp.Or(o.Seconds, pick(r, 15, 20, 30, 40))
	s.Heal = 90
	s.Workload = scenario.Workload{
		Writers: pick(r, 1, 2, 3, 4),
		Readers: pick(r, 1, 2, 3),
		Lanes:   pick(r, 1, 1, 2),
		Think:   pick(r, 20*time.Millisecond, 100*time.Millisecond, 300*time.Millisecond),
	}
	s.Workload.Objects = cmp.Or(o.Objects, (s.Workload.Writers*s.Workload.Lanes+2)*pick(r, 1, 2, 4))
	if h := core.RandFor(o.Seed, "draw/popular"); h.IntN(3) == 0 {
		s.Workload.Hot = scenario.Percent(pick(h, 50_00, 80_00))
	}
	s.pickFaults(core.RandFor(o.Seed, "draw/faults"), o.Faults)
	if len(o.Erasure) > 0 {
		s.pickErasure(&o)
	}
	s.End = pick(r, scenario.Healed, scenario.Healed, scenario.Lost, scenario.Lost, scenario.Few)
	if o.End != "" {
		s.End = o.End
	}
	if s.End == scenario.Lost && !s.hasSpareHosts() {
		// The caller explicitly asked for an OSD to be lost at the end of the run.
		if o.End == scenario.Lost && s.Hosts > 1 && s.K == 0 {
			s.Size = s.Hosts - 1
			s.MinSize = min(s.MinSize, s.Size)
			for i := range s.Pools {
				p := &s.Pools[i]
				p.Size, p.MinSize = min(p.Size, s.Size), min(p.MinSize, s.Size)
			}
		} else {
			s.End = scenario.Healed
		}
	}
	s.Grace = pick(r, 400*time.Millisecond, time.Second, 2*time.Second)
	s.Heartbeat = s.Grace / 4
	s.Lease = min(800*time.Millisecond, s.Grace*2/5)
	// Sometimes use a long lease, so that a new interval can start before the old interval's lease expires.
	if r.IntN(4) == 0 {
		s.Lease = pick(r, 2*time.Second, 5*time.Second)
	}
	s.DownOut = pick(r, 3*time.Second, 10*time.Second, 60*time.Second)
	s.MinLog = pick(r, 2, 2, 2, 10, 1000)
	s.PG = pg.Settings{MinLog: s.MinLog}
	if s.MinLog < 1000 {
		s.PG.DegradedLog = s.MinLog * pick(r, 1, 2, 10)
	}
	if r.IntN(3) == 0 { // keep very few duplicate-detection records, so that they are evicted quickly
		s.PG.MinDups, s.PG.MaxDups = 3, pick(r, 5, 30)
	}
	s.MinMaps = pick(r, 3, 20, 500)
	s.PG.Batch = pick(r, 1, 2, 32)
	s.PG.PushBytes = pick(r, 512, 4096, 4<<20)
	s.PG.Repeat = pick(r, 100*time.Millisecond, 500*time.Millisecond)
	if b := core.RandFor(o.Seed, "draw/buggify"); b.IntN(2) == 0 {
		s.PG.Buggify, s.PG.RetryFull = b.Uint64()|1, pick(b, 100*time.Millisecond, time.Second)
	}
	s.World = Config{
		EncodeMessages: o.Seed%10 == 0,
		Latency:        pick(r, 20*time.Microsecond, 50*time.Microsecond, 500*time.Microsecond),
		Jitter:         pick(r, 50*time.Microsecond, 200*time.Microsecond, 2*time.Millisecond),
		SlowMessages:   pick(r, 0, 1000, 20_000),
		QueueFull:      pick(r, 0, 0, 1000, 10_000),
		HintLoss:       pick(r, 0, 50_000, 500_000),
		Commit:         pick(r, 100*time.Microsecond, 500*time.Microsecond, 5*time.Millisecond),
		DriftPPM:       10_000,
	}
	s.Log = LogConfig{
		Slow:    pick(r, 2*time.Millisecond, 20*time.Millisecond, 20*time.Millisecond, 500*time.Millisecond),
		Lag:     pick(r, time.Millisecond, 20*time.Millisecond, 200*time.Millisecond),
		Refuse:  pick(r, 0, 0, 10_000),
		Depose:  pick(r, 0, 0, 5_000),
		Skip:    pick(r, 0, 200_000),
		Install: pick(r, 0, 200_000),
	}
	return s
}

// hasSpareHosts reports whether another OSD can take the place of a lost one.
func (s *settings) hasSpareHosts() bool {
	usesAllHosts := func(p scenario.Pool) bool { return p.Size >= s.Hosts }
	return (!slices.ContainsFunc(s.AllPools(), usesAllHosts) || s.OSDs >= 2*s.Hosts) && hasSpareInEachZone(&s.Scenario)
}

// seededKinds lists the fault kinds that a seed may pick for a run that it generates.
var seededKinds = slices.DeleteFunc(slices.Clone(scenario.Kinds), func(k scenario.Kind) bool { return k.OnlyOnRequest })

// pickFaults picks the fault kinds and their rates. If want is not nil, those kinds are used and only the rates are
// random.
func (s *settings) pickFaults(r *core.Rand, want []string) {
	// The mean time between two faults of any kind.
	every := pick(r, 300*time.Millisecond, 700*time.Millisecond, 1500*time.Millisecond, 3*time.Second)
	if want == nil {
		share := pick(r, 100_000, 250_000, 500_000)
		for _, k := range seededKinds {
			if r.Chance(share) {
				want = append(want, k.Name)
			}
		}
		if len(want) == 0 {
			want = []string{pick(r, seededKinds...).Name}
		}
	}
	for _, kind := range want {
		e := every * time.Duration(len(want))
		s.Faults = append(s.Faults, scenario.Fault{Kind: kind, Every: randomDuration(r, e/2, 2*e)})
	}
}

// scenarioSettings returns the settings for a scenario. Unset values take the defaults of a new cluster on a healthy
// network. If the scenario sets Swarm, they are instead generated from the seed, as for a run without a scenario.
func scenarioSettings(o Options) settings {
	given := *o.Scenario
	if given.Swarm {
		o.Erasure = codeOf(given)
		s := generateSettings(o.withoutScenario())
		s.Scenario = s.mergeScenario(&given)
		return s.overridden(&o)
	}
	given.Seconds = cmp.Or(o.Seconds, given.Seconds)
	given.Fill()
	s := settings{Scenario: given, Seed: o.Seed, Luck: o.Luck}
	s.PG = pg.Settings{MinLog: s.MinLog}
	s.World = Config{EncodeMessages: o.Seed%10 == 0, Commit: 500 * time.Microsecond, DriftPPM: 1_000, SameWallClocks: true}
	s.Log = LogConfig{Slow: 5 * time.Millisecond, Lag: 5 * time.Millisecond}
	s.useShipped()
	return s.overridden(&o)
}

// withoutScenario returns a copy of the options with Scenario cleared.
func (o Options) withoutScenario() Options {
	o.Scenario = nil
	return o
}

// overridden returns the settings with the options applied.
func (s settings) overridden(o *Options) settings {
	s.Mons, s.PGs = cmp.Or(o.Mons, s.Mons), cmp.Or(o.PGs, s.PGs)
	if o.OSDs != 0 {
		s.OSDs, s.Hosts = o.OSDs, min(s.Hosts, o.OSDs)
	}
	s.Workload.Objects = cmp.Or(o.Objects, s.Workload.Objects)
	s.Seconds = cmp.Or(o.Seconds, s.Seconds)
	if o.End != "" {
		s.End = o.End
	}
	if o.Faults != nil {
		s.Faults = nil
		for _, kind := range o.Faults {
			s.Faults = append(s.Faults, scenario.Fault{Kind: kind, Every: 2 * time.Second})
		}
	}
	if o.Steps != nil {
		s.Steps = slices.Clone(s.Steps)
		for i := range s.Steps {
			if !slices.Contains(o.Steps, i+1) {
				s.Steps[i] = s.Steps[i].AsWait()
			}
		}
	}
	return s
}

// mergeScenario returns the generated scenario, overridden by every value that is set in the given scenario.
func (s *settings) mergeScenario(given *scenario.Scenario) scenario.Scenario {
	generated := s.Scenario
	generated.Name, generated.About, generated.Swarm = given.Name, given.About, true
	generated.Mons = cmp.Or(given.Mons, generated.Mons)
	generated.Settings, generated.Zeros = given.Settings, given.Zeros
	generated.OSDHosts, generated.HostRacks = given.OSDHosts, given.HostRacks
	generated.OSDs = cmp.Or(given.OSDs, len(given.OSDHosts), generated.OSDs)
	generated.Hosts = cmp.Or(given.Hosts, distinct(given.OSDHosts), min(generated.OSDs, max(generated.Hosts, generated.Size)))
	generated.Racks = cmp.Or(given.Racks, generated.Racks)
	generated.Zones, generated.RTT, generated.Jitter, generated.Links = given.Zones, given.RTT, given.Jitter, given.Links
	generated.MonZones, generated.ClientZones = given.MonZones, given.ClientZones
	generated.PGs = cmp.Or(given.PGs, generated.PGs)
	generated.Size = cmp.Or(given.Size, generated.Size)
	if generated.K == 0 { // an erasure pool's size is k+m, so it cannot be capped at the number of hosts
		generated.Size = min(generated.Size, generated.Hosts)
	}
	generated.MinSize = cmp.Or(given.MinSize, generated.MinSize)
	generated.MinSize = min(generated.MinSize, generated.Size)
	generated.Heartbeat = cmp.Or(given.Heartbeat, generated.Heartbeat)
	generated.Grace = cmp.Or(given.Grace, generated.Grace)
	generated.ZoneGraces, generated.MinHealthy = given.ZoneGraces, given.MinHealthy
	generated.Lease = cmp.Or(given.Lease, generated.Lease)
	if given.DownOut != 0 || given.SetsZero("settings.mon_osd_down_out_interval") {
		generated.DownOut = given.DownOut
	}
	generated.MaxMisplaced, generated.BalancerInterval = given.MaxMisplaced, given.BalancerInterval
	generated.MinLog = cmp.Or(given.MinLog, generated.MinLog)
	generated.MinMaps = cmp.Or(given.MinMaps, generated.MinMaps)
	s.PG.MinLog = generated.MinLog
	inWorkload := func(key string) bool { return strings.HasPrefix(key, "workload.") }
	if given.Workload != (scenario.Workload{}) || slices.ContainsFunc(given.Zeros, inWorkload) {
		generated.Workload = given.Workload
	}
	generated.Seconds = cmp.Or(given.Seconds, generated.Seconds)
	generated.Heal = cmp.Or(given.Heal, generated.Heal)
	if given.Faults != nil || given.Steps != nil || given.SetsZero("faults") {
		generated.Faults = given.Faults
	} else if generated.Pace = given.Pace; generated.Pace != 0 {
		for i := range generated.Faults {
			generated.Faults[i].Every = generated.Pace * time.Duration(len(generated.Faults))
		}
	}
	generated.Steps, generated.Expect, generated.Pools = given.Steps, given.Expect, given.Pools
	if given.End != "" {
		generated.End = given.End
	}
	if given.Zones > 0 {
		fitZones(&generated, given)
	}
	generated.Fill()
	merged := settings{Scenario: generated}
	if given.End == "" && generated.End == scenario.Lost && !merged.hasSpareHosts() {
		generated.End = scenario.Healed // the seed chose that end for another cluster
	}
	return generated
}

// distinct returns the number of different names in a list.
func distinct(names []string) int { return len(slices.Compact(slices.Sorted(slices.Values(names)))) }
