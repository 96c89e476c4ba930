package sim

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"zeph/internal/sim/hardware"
	"zeph/internal/sim/resource"
	"zeph/internal/sim/scenario"
	"zeph/internal/sim/workload"
	"zeph/internal/text/units"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

// Progress tells how far a run has come.
type Progress struct {
	Phase   string
	Objects int           // while Preloading, the number of objects so far
	Time    time.Duration // afterwards, the virtual time since the faults started

	// In a measured run: the number of PGs that are not clean, and the bytes that recovery has copied.
	UncleanPGs     int
	RecoveredBytes uint64
}

// The phases in Progress.
const (
	Preloading = "preloading"
	Faulting   = "running"
	Healing    = "healing and checking"
)

// reportProgress calls Options.Progress, and halts the run if it says so.
func (r *Running) reportProgress(p Progress) {
	if r.c.opt.Progress == nil {
		return
	}
	if p.Phase == "" {
		p.Phase = Faulting
		if !r.injector.started {
			return
		} else if r.c.faultsEnded {
			p.Phase = Healing
		}
		p.Time = r.c.w.now - r.c.began
		if r.gauge.isRunning() {
			p.UncleanPGs, p.RecoveredBytes = r.gauge.unclean, r.gauge.recovered
		}
	}
	r.c.w.halted = !r.c.opt.Progress(p)
}

// What a run keeps in memory, in bytes. The figures are measured, and include the garbage collector's headroom.
const (
	baseMemory       = 40 << 20
	memoryPerPair    = 20 << 10 // of OSDs that talk to each other
	memoryPerPG      = 24 << 10 // for each replica
	memoryPerReplica = 1800     // for each replica or shard of an object
	memoryPerEntry   = 800      // in a replica's log
	memoryForShards  = 8 << 20  // that an OSD encodes or decodes
)

// memoryFor estimates the peak memory of a run whose clients use the given number of objects, and write so often.
func (s *settings) memoryFor(objects, writes int) uint64 {
	pools := s.AllPools()
	sum, peers := uint64(baseMemory), uint64(0)
	for _, p := range pools {
		sum += s.memoryForPool(&p, objects/len(pools)+1, writes/len(pools))
		if p.K > 0 {
			sum += uint64(s.OSDs) * memoryForShards
		}
		peers += uint64(p.PGs * p.Size * p.Size)
	}
	return sum + min(peers, uint64(s.OSDs)*uint64(s.OSDs))*memoryPerPair
}

// memoryForPool estimates the memory for the replicas of a pool.
func (s *settings) memoryForPool(p *scenario.Pool, objects, writes int) uint64 {
	pgs := uint64(p.PGs)
	entries := min(uint64(objects+writes), pgs*uint64(3*s.MinLog))
	return uint64(p.Size) * (pgs*memoryPerPG + uint64(objects)*memoryPerReplica + entries*memoryPerEntry)
}

// planWorkload plans the requests of a run with a load.
func (s *settings) planWorkload(open workload.Open) (*workload.Plan, error) {
	given := s.Scenario
	if s.openEnded {
		given.Seconds = 0
	}
	return workload.New(&given, s.Seed, open)
}

// EstimateMemory returns roughly how many bytes of memory a run with valid options needs. It reads the scenario's
// trace, if there is one.
func (o *Options) EstimateMemory() (uint64, error) {
	s := o.settings()
	if s.Map != nil && s.Map.Cluster != nil {
		return s.memoryForMap(s.Map.Scale, allPools), nil
	}
	if len(s.Workloads) > 0 {
		return s.memoryForWorkloads(o.Open)
	}
	objects, writes, err := s.demand(o.Open)
	if err != nil {
		return 0, err
	}
	return s.memoryFor(objects, writes), nil
}

// demand returns the number of objects in a run with one workload, and of its writes as far as they are known.
func (s *settings) demand(open workload.Open) (objects, writes int, err error) {
	w := &s.Workload
	if w.Trace != "" {
		plan, err := s.planWorkload(open)
		if err != nil {
			return 0, 0, err
		}
		return plan.Objects, plan.TraceWrites, nil
	}
	if !s.openEnded {
		writes = int(w.Arrivals/1_000_000) * s.Seconds
	}
	if s.Data != nil {
		return s.Data.Objects, writes, nil
	}
	return w.Objects, writes, nil
}

// valueFaults lists the kinds of random faults that need the values which the usual workload writes.
var valueFaults = []string{"partial-write-bad-disk", "corrupt-omap", "recreate", "snap", "partial-write"}

// checkExperiment checks what only the options can tell about a valid scenario.
func (o *Options) checkExperiment(s *settings) error {
	if err := o.checkMap(s); err != nil {
		return err
	}
	if s.ElectionTimeout != 0 {
		return errors.New("cluster.election_timeout: the simulator does not run Raft; use real processes, with " +
			"zeph experiment --target lab or with zeph chaos run")
	}
	if s.Hardware != nil && s.Hardware.File != "" {
		return fmt.Errorf("hardware %s: files cannot be read here; copy its keys into the scenario", s.Hardware.File)
	}
	if s.IsExperiment() && (o.Mixed || o.Snapshots) {
		return errors.New("a scenario with hardware, data or sized requests cannot be mixed with other features")
	}
	for _, kind := range valueFaults {
		strikes := func(step scenario.Step) bool { return step.Random != "" && scenario.KindLabel(step.Random) == kind }
		if keys := s.LoadKeys(); keys != nil && (s.hasFault(kind) || slices.ContainsFunc(s.Steps, strikes)) {
			return fmt.Errorf("the fault %s cannot be combined with %s", kind, keys[0])
		}
	}
	need, err := o.EstimateMemory()
	if err != nil || o.Memory == 0 || need <= o.Memory {
		return err
	}
	advice := "use fewer objects, PGs or OSDs"
	if s.Map != nil {
		advice = s.adviseOnMemory(o.Memory)
	}
	return fmt.Errorf("the run needs about %s of memory, but only %s is available; %s",
		units.SizeText(need), units.SizeText(o.Memory), advice)
}

// checkedObjects returns the number of objects for the usual workload and its checkers. With a load, they serve only
// the checks at the end.
func (s *settings) checkedObjects() int {
	if s.LoadKeys() != nil {
		return 1
	}
	return s.Workload.Objects
}

// prepareExperiment adds the hardware and the filler to a world that has no nodes yet.
func (c *Cluster) prepareExperiment() {
	if c.cfg.IsExperiment() {
		c.w.filler = new(mem.Filler)
	}
	if c.cfg.Hardware != nil {
		c.w.machines = &machines{Model: resource.New(*c.cfg.Hardware, c.cfg.Seed), locate: c.locate, dataShards: c.readsNeed}
	}
}

// locate returns the name of a node's host, and where it is. Every monitor and client has a host of its own.
func (c *Cluster) locate(n *Node) (string, hardware.Place) {
	id, isOSD := n.entity.Number(wire.OSD)
	if !isOSD {
		return n.name, hardware.Place{OSD: -1, Host: -1, Rack: -1}
	}
	host := c.hostOf(int(id))
	return c.hostName(host), hardware.Place{OSD: int(id), Host: host, Rack: c.cfg.RackOf(host)}
}

// startExperiment preloads the data and turns the hardware on. It reports whether it succeeded.
func (r *Running) startExperiment() bool {
	if r.c.cfg.LoadKeys() != nil {
		plan, err := r.c.cfg.planWorkload(r.c.opt.Open)
		if err != nil {
			r.findings.violation("the cluster does not start", err.Error())
			return false
		}
		r.clients.load = &load{c: r.c, set: r.clients, findings: r.findings, plan: plan, index: make(map[objectID]int), shardBytes: make(map[[2]int]byte)}
		r.budget.load = loadExcess{isUsed: true, fragile: map[store.Span]map[store.Key][]osdmap.UUID{}, exposed: map[store.Key]diskFault{}}
		if !r.clients.load.preload(r.reportProgress) || !r.operator.finishInstall() {
			return false
		}
	}
	if r.c.w.machines != nil {
		r.c.w.machines.on = true
	}
	return true
}

// afterSteps is how long a run of no given length continues after its last step.
const afterSteps = 10 * time.Second

// isFaultPhaseOver reports whether it is time to end the faults. If the run has no given length, it then sets Seconds.
func (r *Running) isFaultPhaseOver() bool {
	elapsed := r.c.w.now - r.c.began
	planned := elapsed >= time.Duration(r.c.cfg.Seconds)*time.Second
	if !r.c.cfg.openEnded || r.c.w.halted {
		return planned || r.c.w.halted
	}
	over, t := planned, r.timeline
	hasTrace := r.c.cfg.HasTrace()
	if t != nil && t.taken == len(r.c.cfg.Steps) {
		over = r.c.w.now >= max(t.busyUntil, r.c.began+r.c.cfg.Workload.Warmup)+afterSteps && (t.untils == 0 || planned)
	} else if t == nil && hasTrace {
		over = true
	}
	if hasTrace {
		over = over && !r.clients.load.isReplaying()
	}
	over = over && !r.gauge.isFollowingMap(scenario.DefaultHeal*time.Second)
	stalled := !r.gauge.isRecovering(scenario.DefaultHeal * time.Second)
	if over = over && elapsed > 0 && elapsed%time.Second == 0 && (!r.gauge.recorder.Recovering() || stalled); over {
		r.c.cfg.Seconds = int(elapsed / time.Second)
	}
	return over
}

// endExperiment ends the measurements and the open loops.
func (r *Running) endExperiment() {
	r.gauge.finish()
	if r.clients.load != nil {
		for _, stop := range r.clients.load.stopArrivals {
			stop()
		}
	}
}

// awaitHealing runs until every PG has settled, and reports whether that happened within the limit. In an experiment
// without the key heal, the limit starts again as long as recovery makes progress.
func (r *Running) awaitHealing(limit time.Duration) bool {
	clean := r.c.runUntil(limit, r.c.allSettled)
	for !clean && r.c.cfg.IsExperiment() && r.c.cfg.Heal == 0 && r.gauge.isRecovering(limit) {
		clean = r.c.runUntil(limit, r.c.allSettled)
	}
	if r.c.w.machines != nil {
		r.c.w.machines.on = false
	}
	return clean
}
