package sim

import (
	"cmp"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/sim/scenario"
)

// mixedCodes are the erasure codes of mixed runs, smallest first.
var mixedCodes = []scenario.Code{{K: 2, M: 1}, {K: 2, M: 2}, {K: 4, M: 2}}

// mistakes are the kinds of faults in which the operator uses old state, or removes what an OSD cannot hear about.
var mistakes = []string{"recover-stale-monitor", "restore-monitors", "recover-from-osds", "remove-while-away", "old-osd-copy"}

// races are the kinds of faults that make a resend meet another state than its first attempt did.
var races = []string{"contend", "lag"}

// codesWithin returns the codes that fit on the given number of hosts.
func codesWithin(hosts int) []scenario.Code {
	return slices.DeleteFunc(slices.Clone(mixedCodes), func(c scenario.Code) bool { return c.K+c.M > hosts })
}

// mix chooses the features of a run with Options.Mixed. Each feature is on for some seeds, so that it is also tested
// without the others.
type mix struct {
	*core.Rand
	everything bool
}

// everythingEvery is the distance between two seeds that turn on every feature.
const everythingEvery = 8

func newMix(seed uint64) mix { return mix{core.RandFor(seed, "draw/mixed"), seed%everythingEvery == 0} }

// has turns a feature on for the given percentage of seeds.
func (m mix) has(percent int) bool { return m.IntN(100) < percent || m.everything }

// pickFirstPool makes the first pool an erasure pool for some seeds, unless the options already describe that pool.
// Snapshots need the first pool to be replicated, so a run with every feature gets its erasure pool from addFeatures.
func (m mix) pickFirstPool(o *Options) {
	if m.has(20) && !m.everything && o.Scenario == nil && o.Erasure == nil && !o.Snapshots {
		o.Erasure = mixedCodes
		if o.OSDs != 0 {
			o.Erasure = codesWithin(o.OSDs - 1) // leave a spare, in case the run ends with a lost OSD
		}
	}
}

// largeEvery is the distance between two seeds that get a large cluster, whose run takes several times as long. It is
// prime, so some of them get every feature.
const largeEvery = 29

// pickLargeCluster gives some seeds so many OSDs that they do not ping all of their peers (protocol 15.17), and enough
// PGs that most faults hit one. It leaves alone what the options describe.
func (m mix) pickLargeCluster(o *Options) {
	if o.Seed%largeEvery != largeEvery-1 || o.Scenario != nil || o.OSDs != 0 {
		return
	}
	r := core.RandFor(o.Seed, "draw/large")
	o.OSDs = core.MaxSmallCluster + pick(r, 1, 2, 4, 8)
	o.PGs = cmp.Or(o.PGs, pick(r, 8, 16))
}

// addFeatures adds features to a run's settings.
func (m mix) addFeatures(s *settings) {
	if m.has(70) {
		s.recoverFast()
	}
	if m.has(25) && s.Workload.Watchers == 0 {
		s.Workload.Watchers = 2
	}
	if m.has(20) && !slices.ContainsFunc(s.AllPools(), func(p scenario.Pool) bool { return p.K > 0 }) {
		m.addErasurePool(s)
	}
	if m.has(35) && s.K == 0 {
		s.addSnapshots(s.Seed)
	}
	// A long run gets as many of these faults as a short one, because it is meant to stay quiet between faults.
	every := time.Duration(s.Seconds) * time.Second / 8
	for _, kind := range []string{"resize", "balance", "partial-write"} {
		if m.has(25) {
			s.addFault(kind, randomDuration(m.Rand, every/2, 2*every))
		}
	}
	if m.has(50) {
		s.addFault("partial-write-bad-disk", every)
	}
	for _, kind := range mistakes {
		if m.has(15) && s.Steps == nil { // steps expect the monitors to work
			s.addFault(kind, 4*every)
		}
	}
	if m.has(30) {
		s.addFault("clock-leap", 2*every)
	}
	for _, kind := range races {
		if m.has(50) && s.Steps == nil { // steps have deadlines
			s.addFault(kind, every)
		}
	}
	if m.has(20) && s.Steps == nil {
		s.addFault("slow-link", 3*every)
	}
}

// pickCores chooses the configuration of the cores. About a third of the seeds run what ships, and the others vary it.
func (m mix) pickCores(s *settings) {
	if !s.hasSmallLimits() && core.RandFor(s.Seed, "draw/shipped").IntN(100) < 40 {
		s.useShipped()
		return
	}
	if r := core.RandFor(s.Seed, "draw/log-budget"); r.IntN(100) < 50 || m.everything {
		s.addLogBudgets(r)
	}
	s.cores.mon.PrimesTemps = core.RandFor(s.Seed, "draw/prime").IntN(100) < 70 || m.everything
}

// addLogBudgets gives each OSD a log budget, as zeph-osd does. Most are so small that they limit the short logs of a
// simulation.
func (s *settings) addLogBudgets(r *core.Rand) {
	s.logBytes = make(map[int]uint64)
	for id := range s.OSDs {
		s.logBytes[id] = pick[uint64](r, 1, 5_000, 20_000, 100_000, 512<<20)
	}
}

// addErasurePool adds an erasure pool, if the cluster has enough hosts for one.
func (m mix) addErasurePool(s *settings) {
	hosts := s.Hosts
	if s.End == scenario.Lost {
		hosts--
	}
	if codes := codesWithin(hosts); len(codes) > 0 {
		code := pick(m.Rand, codes...)
		s.Pools = append(s.AllPools(), scenario.Pool{Name: "coded", PGs: pick(m.Rand, 1, 2), K: code.K,
			Size: code.K + code.M, MinSize: code.K + 1, Domain: "host"})
	}
}

// addFault adds a kind of random fault, unless the run already has it. Reports in JSON keep its short name.
func (s *settings) addFault(kind string, every time.Duration) {
	if !s.hasFault(kind) {
		s.Faults = append(slices.Clip(s.Faults), scenario.Fault{Kind: scenario.KindName(kind), Every: every})
	}
}

// recoverFast makes the OSDs recover as zeph-osd does, but at a depth that the few objects of a run can fill.
func (s *settings) recoverFast() { s.PG.Bundles, s.PG.IdleDepth = true, 16 }
