package sim

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"time"

	"zeph/internal/core"
	"zeph/internal/sim/history"
	"zeph/internal/sim/policy"
	"zeph/internal/sim/scenario"
	"zeph/internal/view"
	"zeph/pkg/osdmap"
)

// Options describes a run. Fields left at zero are taken from the scenario or generated from the seed.
type Options struct {
	Seed     uint64
	Scenario *scenario.Scenario // overridden by the other options; if nil, everything is generated
	Mons     int
	OSDs     int
	PGs      int
	Seconds  int      // duration of the fault phase, in virtual seconds
	Faults   []string // kinds of random faults; if nil, chosen by the seed
	End      scenario.End
	// Erasure makes the first pool an erasure pool, with one of these codes chosen by the seed. It cannot be combined
	// with Scenario.
	Erasure []scenario.Code
	// Snapshots adds the fault "snap" to the other faults.
	Snapshots bool
	// FastRecovery makes the OSDs recover as zeph-osd does: in bundles, and without a rate limit while clients are
	// idle.
	FastRecovery bool
	// Mixed lets the seed add features to the run, alone and together: fast recovery, an erasure pool, snapshots, PG
	// splits, the balancer, watchers, partial writes, late replies, contending clients, the operator's mistakes,
	// clocks that are wrong by years, and a slow link. Every eighth seed gets all of them.
	// About a third of all seeds configure the cores as the daemons do, and every 29th has 13 to 20 OSDs.
	Mixed bool
	// Operator generates the scenario from the seed: an operator overlaps and undoes changes to a cluster with the
	// balancer, which must then settle. It is ignored if Scenario is set.
	Operator bool
	// Luck is a second seed. It varies the random numbers for links, disks, clocks and daemons without changing the
	// planned faults and operations.
	Luck    uint64
	Objects int      // number of objects that clients use
	Strikes []Strike // if not nil, replaces the generated random faults
	Ops     []Op     // if not nil, replaces the generated client operations
	// Steps lists the scenario steps to execute, numbered from 1; nil means all. An unlisted step still waits for its
	// time or condition, which preserves the timing of later steps, but then does nothing.
	Steps  []int
	Trace  io.Writer // receives a line for each event
	Detail bool      // include message contents in the lines of Trace
	// Quiet limits the report to violations. The trace hash is omitted, and so is the narrative of events unless the
	// scenario has steps.
	Quiet bool
	// HistorySteps limits the search for a legal order of one object's operations; default history.DefaultSteps.
	HistorySteps int

	// Measure fills in Report.Measured, which a run always has if its scenario is an experiment.
	Measure bool
	// Open opens the scenario's trace, and decompresses it if necessary. If it is nil, a trace is invalid.
	Open func(name string) (io.ReadCloser, error)
	// Memory is the number of bytes that are available. Validate rejects a run that needs more, unless it is 0.
	Memory uint64
	// Progress, if set, is called many times per virtual second. If it returns false, the run is abandoned.
	Progress func(Progress) (goOn bool)
	// Policy, if set, manages the cluster during the fault phase. Only zeph itself can provide one.
	Policy policy.Policy
}

// settings resolves the options into the run's settings.
func (o *Options) settings() settings {
	draw := generateSettings
	if o.Scenario != nil {
		draw = scenarioSettings
	}
	given, features := *o, newMix(o.Seed)
	if o.Mixed {
		features.pickLargeCluster(&given)
		features.pickFirstPool(&given)
	}
	s := draw(given)
	if o.Snapshots {
		s.addSnapshots(o.Seed)
	}
	if o.FastRecovery {
		s.recoverFast()
	}
	if o.Mixed {
		features.addFeatures(&s)
	}
	if s.Hardware != nil {
		s.useHardware()
	} else if s.End == scenario.Settled {
		s.useShipped()
	}
	s.scaleLimits(o)
	if o.Mixed {
		features.pickCores(&s)
	}
	s.referSmallReads(o)
	if s.IsExperiment() && s.Seconds == 0 {
		s.Seconds, s.openEnded = s.PlannedSeconds(), true
	}
	if s.End == "" { // an experiment, which would spend a third of its time on moving the data back
		s.End, s.keepsOut = scenario.Healed, true
	}
	s.keepsOut = s.keepsOut || s.End == scenario.Settled
	return s
}

// Validate reports every problem with the options.
func (o *Options) Validate() error {
	if o.Operator && o.Scenario == nil {
		o = new(*o)
		o.generateScenario()
	}
	if o.Scenario != nil && len(o.Erasure) > 0 {
		return errors.New("erasure codes cannot be combined with a scenario; set cluster.k in the scenario instead")
	}
	if o.Snapshots && len(o.Erasure) > 0 {
		return errors.New("erasure pools have no snapshots")
	}
	for _, code := range o.Erasure { // check them all, because other seeds choose other codes
		if o.OSDs != 0 && o.OSDs < code.K+code.M {
			return fmt.Errorf("%d osds: the code %v needs at least %d", o.OSDs, code, code.K+code.M)
		}
	}
	s := o.settings()
	for _, strike := range o.Strikes {
		if k := scenario.KindNamed(strike.Kind); k != nil && k.NeedsZones && s.Zones == 0 {
			return fmt.Errorf("strike %v: requires a scenario with cluster.zones", &strike)
		}
	}
	if err := s.Validate(); err != nil {
		return err
	}
	return o.checkExperiment(&s)
}

// Report is the result of a run.
type Report struct {
	Seed       uint64            `json:"seed"`
	Scenario   scenario.Scenario `json:"scenario"`
	OK         bool              `json:"ok"`
	Violations []Violation       `json:"violations"`
	Counts     Counts            `json:"operations"`
	Objects    int               `json:"objects"`
	// Undecided lists the objects whose history could not be checked within HistorySteps. Each is a violation.
	Undecided []string `json:"undecided,omitempty"`
	// Unchecked lists the PGs that stayed down beyond the fault budget, so that their replicas were not compared.
	Unchecked []string `json:"unchecked_pgs,omitempty"`
	// BeyondBudget explains how the run exceeded the fault budget, if it did. The affected objects may then lose
	// writes without a violation, and Lost lists those that did.
	BeyondBudget string         `json:"beyond_budget,omitempty"`
	Faults       int            `json:"faults"`
	Strikes      []*Strike      `json:"strikes,omitempty"` // the faults that were injected
	Began        time.Duration  `json:"began"`             // when the workload and the faults started
	BegunOps     []Op           `json:"-"`                 // client operations, in the order they started
	Epochs       osdmap.Epoch   `json:"epochs"`
	Virtual      time.Duration  `json:"virtual"`
	Available    int            `json:"available"` // fraction of the fault phase with all PGs active, in thousandths
	Gap          time.Duration  `json:"gap"`       // longest period in which some PG was inactive
	Healing      time.Duration  `json:"healing"`   // time from the end of the faults until every PG had settled
	Steps        uint64         `json:"steps"`
	Reached      map[string]int `json:"reached,omitempty"` // how often each state in Rare was reached
	TraceHash    string         `json:"trace_hash"`
	Story        []StoryLine    `json:"story,omitempty"`
	Shares       []Share        `json:"by_fault,omitempty"`
	Phases       []Phase        `json:"phases,omitempty"`      // only if the scenario has zones
	Lost         []LostWrite    `json:"lost,omitempty"`        // writes lost beyond the budget, one per object
	MarkedDown   []MarkedDown   `json:"marked_down,omitempty"` // in chronological order; empty with Quiet
	Last         []string       `json:"-"`                     // the end of the trace; nil if the run is OK

	Measured *Measured `json:"measured,omitempty"` // see Options.Measure; a prediction only with hardware
	Stopped  bool      `json:"stopped,omitempty"`  // Options.Progress abandoned the run, so there is no result

	stepsWithoutEffect []int // indexes into Scenario.Steps
}

// Run executes one simulation. A panic in a core propagates to the caller. To see the events that led up to a panic,
// use NewRunning instead and call Running.Last.
func Run(o Options) *Report { return NewRunning(o).Finish() }

// Running is a run in progress. It owns the parts of the run, and takes them through its phases.
type Running struct {
	c          *Cluster
	story      *story
	ledger     *ledger
	budget     *budget
	findings   *findings
	checkers   *checkers
	clients    *clientSet
	operator   *operator
	injector   *injector
	narrator   *narrator
	conditions *conditions
	timeline   *timeline   // nil if the scenario has no steps
	meter      *phaseMeter // nil if the scenario has no zones
	gauge      *gauge      // nil unless the run is measured
	settling   *settling   // nil unless the run ends as scenario.Settled
	policy     *policyHost // nil unless the run has a policy

	availability availability
	healing      time.Duration     // from the end of the faults until every PG had settled, or the time allowed
	isHealed     bool              // every PG became clean
	unchecked    []string          // see Report.Unchecked
	record       func(*view.Frame) // nil unless the run is being recorded

	stepsWithoutEffect []int // as of the end of the faults
}

// NewRunning prepares a run.
func NewRunning(o Options) *Running {
	o.generateScenario()
	return newRunning(o.settings(), o)
}

// Last returns the last n lines of the trace.
func (r *Running) Last(n int) []string { return r.c.w.Last(n) }

// Scenario returns the run's scenario, including all generated values.
func (r *Running) Scenario() scenario.Scenario { return r.c.cfg.Scenario }

// Finish executes the run and checks it.
func (r *Running) Finish() *Report {
	if r.begin() {
		r.runFaults()
	}
	return r.conclude()
}

// begin starts the cluster, its clients, and the faults. It reports whether the cluster has started.
func (r *Running) begin() bool {
	c := r.c
	if !r.startCluster() || !r.startExperiment() {
		return false
	}
	r.poll()
	c.began = c.w.now
	r.startPhases()
	r.startGauge()
	r.clients.load.startArrivals()
	for _, cl := range r.clients.all {
		cl.start()
	}
	r.clients.startTenants()
	r.clients.startSnapshots()
	r.clients.startListers()
	r.injector.start()
	if c.cfg.Steps != nil {
		r.conditions.askHealth()
	}
	r.narrator.start()
	r.startSettling()
	r.startSteps()
	r.startPolicy()
	return true
}

// startCluster starts all nodes, creates the pools, and waits until they are clean.
func (r *Running) startCluster() bool {
	// Creating an erasure-coded pool requires a feature report from every monitor. Delay no leader announcements during
	// startup, because a monitor does not report until it has one.
	if r.c.hasErasurePool() {
		defer func(skip int) { r.c.log.cfg.Skip = skip }(r.c.log.cfg.Skip)
		r.c.log.cfg.Skip = 0
	}
	for _, n := range r.c.w.nodes {
		r.c.restart(n)
	}
	r.reportStart()
	allUp := func() bool {
		m := r.c.state().Map()
		if m == nil {
			return false
		}
		for id := range r.c.osds {
			if !m.IsUp(osdmap.OSDID(id)) && !r.c.isAbsent(id) {
				return false
			}
		}
		return true
	}
	if !r.c.runUntil(60*time.Second, allUp) {
		r.findings.violation("the cluster does not start", "not all osds are up after a minute")
		return false
	}
	for zone, grace := range r.c.cfg.ZoneGraces {
		r.operator.commandUntilDone("config set", "who", scenario.ZoneName(zone),
			"name", "osd_heartbeat_grace", "value", scenario.Millis(grace))
	}
	if !r.operator.makePools() || !r.c.runUntil(60*time.Second, r.c.allSettled) {
		r.findings.violation("the cluster does not start", "its pools are not clean after a minute: "+r.c.uncleanPGs())
		return false
	}
	return true
}

// poll runs the checkers and the measurements, and reschedules itself after pollInterval.
func (r *Running) poll() {
	defer r.c.w.After(pollInterval, r.poll)
	r.reportProgress(Progress{})
	if r.gauge.skipsPoll() { // the same PGs are active as at the last poll
		r.availability.note(r.c.w.now, r.availability.gapSince == 0)
		return
	}
	if d := r.injector.disaster; d != nil {
		d.stale.poll()
	}
	r.availability.note(r.c.w.now, r.checkers.poll())
	r.meter.poll()
	r.gauge.poll()
	r.budget.renew()
}

// conclude ends the faults and checks the run.
func (r *Running) conclude() *Report {
	c := r.c
	verdict := history.Verdict{}
	r.endExperiment()
	r.policy.finish()
	if r.injector.started && !c.w.halted {
		underFaults := r.availability
		r.settling.check()
		r.endSteps()
		r.endAndCheck()
		verdict = (&historyChecker{r.findings, r.ledger}).checkHistory(cmp.Or(c.opt.HistorySteps, history.DefaultSteps))
		r.availability = underFaults
		r.checkExpectations()
	}
	if c.w.halted && !r.policy.hasAborted() {
		return &Report{Seed: c.opt.Seed, Scenario: c.cfg.Scenario, Stopped: true}
	}
	return r.report(&verdict)
}

// endAndCheck ends the faults as specified by the scenario's End field, and checks the final state.
func (r *Running) endAndCheck() {
	f := r.injector.newFault("end", nil)
	final := &finalChecker{findings: r.findings, ledger: r.ledger, clients: r.clients, operator: r.operator,
		mappings: r.checkers.mappings, limit: time.Duration(cmp.Or(r.c.cfg.Heal, scenario.DefaultHeal)) * time.Second}
	if r.c.cfg.End == scenario.Few {
		r.leaveTooFew(f)
	}
	if r.c.cfg.End == scenario.Lost {
		r.injector.loseOSD(f.rand.IntN(len(r.c.osds)))
	}
	r.injector.endFaults()
	if r.c.w.crossingUntil > 0 { // the run has had a slow link
		final.checkResends(f)
	}
	ended := r.c.w.now
	r.c.w.Run(r.c.w.now + 2*time.Second)
	for _, cl := range r.clients.all {
		cl.stopped = true
	}
	for _, t := range r.clients.tenants {
		t.stopped = true
	}
	if !r.awaitHealing(final.limit) {
		final.requireClean("")
	}
	r.healing, r.isHealed = r.c.w.now-ended, r.c.allClean()
	final.endSidePools(r.checkers.removals)
	final.awaitTargets()
	if r.c.cfg.hasFault("balance") {
		final.awaitRest()
	}
	r.clients.checkWatchers()
	for _, l := range r.clients.listers {
		l.stopped = true
	}
	r.c.runUntil(12*time.Second, func() bool { return !r.clients.isBusy() })
	r.clients.load.checkObjects()
	// Read back the last writes before anything overwrites them.
	final.readBack("reader", 20*time.Second)
	final.repairAll()
	final.settleSnapshots()
	r.injector.awaitLastSteps()
	clean, ok := final.awaitClean(" of the last repair")
	if !ok {
		return
	}
	r.checkers.contents.compareReplicas(clean)
	r.clients.checkTenants()
	final.checkResponseTimes()
	final.endSnapshots()
	final.readBack("reader2", 20*time.Second)
	if clean, ok = final.awaitClean(" of the last write"); !ok {
		return
	}
	r.checkers.contents.compareReplicas(clean)
	r.checkers.replicas.checkMaps()
	r.checkers.erasure.checkKept(clean)
	final.checkDates()
	if r.c.opt.Mixed && r.c.allClean() && r.operator.budget.why == "" {
		r.injector.newFault("ruin", nil).checkRuin(final.limit)
	}
	for _, id := range final.unchecked {
		r.unchecked = append(r.unchecked, r.c.pgName(id))
	}
}

// leaveTooFew stops OSDs until fewer than min_size are left, and checks that every operation blocks. Afterwards the
// stopped OSDs are allowed to restart.
func (r *Running) leaveTooFew(f *fault) {
	r.c.faultsEnded = true
	r.c.w.Note("nemesis", "ends", "too few OSDs are left")
	r.c.w.HealAll()
	r.injector.endAllTwins()
	left := max(0, r.c.smallestMinSize()-1)
	first := f.rand.IntN(len(r.c.osds))
	for i := range r.c.osds {
		o := r.c.osds[(first+i)%len(r.c.osds)]
		o.Resume()
		if i >= left {
			r.c.barred[(first+i)%len(r.c.osds)] = true
			o.Crash(f.chance(50))
		}
	}
	alone := r.c.w.now + 2*r.c.longestLease() + time.Second
	r.c.w.Run(r.c.w.now + 8*time.Second)
	for i := range r.ledger.history {
		if op := &r.ledger.history[i]; op.Begin > alone && op.Outcome != history.Unknown {
			r.findings.violation("served by too few (I3)", op.String())
			break
		}
	}
	clear(r.c.barred)
}

// report collects the results of the run.
func (r *Running) report(v *history.Verdict) *Report {
	c := r.c
	rep := &Report{
		Seed: c.opt.Seed, Scenario: c.cfg.Scenario, OK: len(r.findings.violations) == 0, Violations: r.findings.violations, Counts: r.ledger.counts,
		Objects: v.Objects, Undecided: v.Undecided, BeyondBudget: r.budget.why, Faults: r.injector.count - r.injector.withoutEffect, Epochs: c.state().Epoch(), Virtual: c.w.now,
		Gap: r.availability.gap, Healing: r.healing, Steps: c.w.steps, TraceHash: c.w.Hash(), Reached: c.reached,
		Story: r.story.lines, Shares: r.narrator.finishShares(r.availability.gap), Lost: r.budget.lostWrites, MarkedDown: r.narrator.markedDown,
	}
	rep.Unchecked, rep.stepsWithoutEffect = r.unchecked, r.stepsWithoutEffect
	rep.Strikes = r.injector.injected
	for _, s := range rep.Strikes {
		s.describe()
	}
	rep.Phases = r.meter.finish()
	if r.gauge != nil && !r.policy.hasAborted() {
		rep.Measured = r.gauge.result
	}
	rep.Began, rep.BegunOps = c.began, r.ledger.started
	if r.availability.polls > 0 {
		rep.Available = 1000 * r.availability.activePolls / r.availability.polls
	}
	if !rep.OK {
		rep.Last = c.w.Last(keptLines)
	}
	return rep
}

// pick returns one of the values at random.
func pick[T any](r *core.Rand, of ...T) T { return of[r.IntN(len(of))] }
