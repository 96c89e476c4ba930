package sim

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/history"
	"zeph/pkg/osdmap"
	"zeph/pkg/scenario"
	"zeph/pkg/view"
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
	// splits, the balancer, watchers, and partial writes. Every eighth seed gets all of them.
	Mixed bool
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
	// HistoryTimeout limits the time spent checking one object's history; default 10 s.
	HistoryTimeout time.Duration

	// Measure fills in Report.Measured, which a run always has if its scenario is an experiment.
	Measure bool
	// Open opens the scenario's trace. If it is nil, a scenario with a trace is invalid.
	Open func(name string) (io.ReadCloser, error)
	// Memory is the number of bytes that are available. Validate rejects a run that needs more, unless it is 0.
	Memory uint64
	// Progress, if set, is called many times per virtual second. If it returns false, the run is abandoned.
	Progress func(Progress) (goOn bool)

	// Deprecated: use HistoryTimeout.
	Check time.Duration
}

// settings resolves the options into the run's settings.
func (o *Options) settings() settings {
	draw := drawSettings
	if o.Scenario != nil {
		draw = scenarioSettings
	}
	given, features := *o, newMix(o.Seed)
	if o.Mixed {
		features.drawFirstPool(&given)
	}
	s := draw(given)
	if o.Snapshots {
		s.drawSnapshots(o.Seed)
	}
	if o.FastRecovery {
		s.recoverFast()
	}
	if o.Mixed {
		features.addFeatures(&s)
	}
	s.scaleLimits(o)
	if s.Hardware != nil {
		s.useHardware()
	}
	if s.IsExperiment() && s.Seconds == 0 {
		s.Seconds, s.openEnded = s.PlannedSeconds(), true
	}
	if s.End == "" { // an experiment, which would spend a third of its time on moving the data back
		s.End, s.keepsOut = scenario.Healed, true
	}
	return s
}

// Validate reports every problem with the options.
func (o *Options) Validate() error {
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
	// Undecided lists the objects whose history could not be checked within HistoryTimeout.
	Undecided []string `json:"undecided,omitempty"`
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
	Healing      time.Duration  `json:"healing"`   // time from the end of the faults until every PG was clean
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

	// Deprecated: use BeyondBudget.
	Beyond string `json:"-"`
	// Deprecated: use BegunOps.
	Begun []Op `json:"-"`
}

// Run executes one simulation. A panic in a core propagates to the caller. To see the events that led up to a panic,
// use NewRunning instead and call Running.Last.
func Run(o Options) *Report { return NewRunning(o).Finish() }

// Running is a run in progress.
type Running struct {
	c      *Cluster
	opt    Options
	record func(*view.Frame) // nil unless the run is being recorded
}

// NewRunning prepares a run.
func NewRunning(o Options) *Running {
	o.upgrade()
	cfg := o.settings()
	cfg.World.Detail, cfg.World.NoTrace = o.Detail, o.Quiet
	c := newCluster(cfg, o.Trace)
	c.opt = o
	return &Running{c: c, opt: o}
}

// Last returns the last n lines of the trace.
func (r *Running) Last(n int) []string { return r.c.w.Last(n) }

// Scenario returns the run's scenario, including all generated values.
func (r *Running) Scenario() scenario.Scenario { return r.c.cfg.Scenario }

// Finish executes the run and checks it.
func (r *Running) Finish() *Report {
	st := r.begin()
	if st != nil {
		r.runFaults()
	}
	return r.conclude(st)
}

// begin starts the cluster, its clients, and the faults. It returns the fault injector that will later end the faults,
// or nil if the cluster does not start.
func (r *Running) begin() *striker {
	c := r.c
	if !c.startCluster() || !c.startExperiment() {
		return nil
	}
	c.runJudges()
	c.began = c.w.now
	c.startPhases()
	c.startGauge()
	c.load.startArrivals()
	for _, cl := range c.clients {
		cl.start()
	}
	c.startTenants()
	c.startSnapshots()
	st := c.startStrikes()
	c.strikeRun = st.strikeRun
	c.startStory()
	c.startSteps(st)
	return st
}

// conclude ends the faults and checks the run. st is the striker returned by begin.
func (r *Running) conclude(st *striker) *Report {
	c := r.c
	verdict := history.Verdict{}
	c.endExperiment()
	if st != nil && !c.w.halted {
		looked := c.observed
		c.endSteps()
		c.endAndJudge(st)
		verdict = c.judgeHistory(cmp.Or(r.opt.HistoryTimeout, 10*time.Second))
		c.observed = looked
		c.judgeExpectations()
	}
	if c.w.halted {
		return &Report{Seed: r.opt.Seed, Scenario: c.cfg.Scenario, Stopped: true}
	}
	return r.report(&verdict)
}

// endAndJudge ends the faults as specified by the scenario's End field, and checks the final state.
func (c *Cluster) endAndJudge(st *striker) {
	if c.cfg.End == scenario.Few {
		c.leaveTooFew(st)
	}
	if c.cfg.End == scenario.Lost {
		c.loseOSD(st.rand.IntN(len(c.osds)))
	}
	st.endFaults()
	ended := c.w.now
	c.w.Run(c.w.now + 2*time.Second)
	for _, cl := range c.clients {
		cl.stopped = true
	}
	for _, t := range c.tenants {
		t.stopped = true
	}
	limit := time.Duration(cmp.Or(c.cfg.Heal, scenario.DefaultHeal)) * time.Second
	if !c.awaitClean(limit) {
		c.violation("not clean after the faults (I7)", fmt.Sprintf("within %.0f s: %s", limit.Seconds(), c.uncleanPGs()))
	}
	c.healing = c.w.now - ended
	c.awaitTargets()
	if c.cfg.hasFault("balance") {
		c.awaitRest()
	}
	c.judgeWatchers()
	if c.lister != nil {
		c.lister.stopped = true
	}
	c.runUntil(12*time.Second, func() bool {
		for _, cl := range c.clients {
			if len(cl.open) > 0 {
				return false
			}
		}
		return true
	})
	c.load.judgeObjects()
	// Read back the last writes before anything overwrites them.
	c.readBack("reader", 20*time.Second)
	c.repairAll()
	c.settleSnapshots()
	if !c.runUntil(10*time.Second, c.allClean) {
		return
	}
	c.compareCopies()
	c.judgeTenants()
	c.judgeAnswerTimes()
	c.endSnapshots()
	c.readBack("reader2", 20*time.Second)
	if c.runUntil(10*time.Second, c.allClean) {
		c.compareCopies()
		c.judgeKept()
	}
}

// repairAll repairs all corrupt objects. Within the fault budget, each of them still has an intact replica to repair
// from.
func (c *Cluster) repairAll() {
	for range 6 {
		if c.forgetRepaired(); len(c.damaged) == 0 {
			return
		}
		for _, id := range c.allPGs() {
			c.operator.commandPG(id, "pg repair")
		}
		c.runUntil(10*time.Second, func() bool {
			c.forgetRepaired()
			return len(c.damaged) == 0
		})
	}
	for _, d := range c.damaged {
		if !c.isBeyondBudget(d.object) { // otherwise there may be no intact replica left to repair from
			c.violation("damage is not repaired (I8)", fmt.Sprintf("%v on %s", d.key, d.n.name), c.objectSubject(d.object))
		}
	}
}

// leaveTooFew stops OSDs until fewer than min_size are left, and checks that every operation blocks. Afterwards the
// stopped OSDs are allowed to restart.
func (c *Cluster) leaveTooFew(st *striker) {
	st.faultsEnded = true
	c.w.Note("nemesis", "ends", "too few OSDs are left")
	c.w.HealAll()
	c.endAllTwins()
	left := max(0, c.smallestMinSize()-1)
	first := st.rand.IntN(len(c.osds))
	for i := range c.osds {
		o := c.osds[(first+i)%len(c.osds)]
		o.Resume()
		if i >= left {
			c.barred[(first+i)%len(c.osds)] = true
			o.Crash(st.chance(50))
		}
	}
	alone := c.w.now + 2*c.longestLease() + time.Second
	c.w.Run(c.w.now + 8*time.Second)
	for i := range c.history {
		if op := &c.history[i]; op.Begin > alone && op.Outcome != history.Unknown {
			c.violation("served by too few (I3)", op.String())
			break
		}
	}
	clear(c.barred)
}

// report collects the results of the run.
func (r *Running) report(v *history.Verdict) *Report {
	c := r.c
	rep := &Report{
		Seed: r.opt.Seed, Scenario: c.cfg.Scenario, OK: len(c.violations) == 0, Violations: c.violations, Counts: c.counts,
		Objects: v.Objects, Undecided: v.Undecided, BeyondBudget: c.budget.why, Faults: c.faults, Epochs: c.state().Epoch(), Virtual: c.w.now,
		Gap: c.observed.gap, Healing: c.healing, Steps: c.w.steps, TraceHash: c.w.Hash(), Reached: c.reached,
		Story: c.story.lines, Shares: c.finishShares(), Lost: c.lostWrites, MarkedDown: c.story.markedDown,
	}
	if c.strikeRun != nil {
		rep.Strikes = c.strikeRun.strikes
		for _, s := range rep.Strikes {
			s.describe()
		}
	}
	rep.Phases = c.meter.finish()
	if c.gauge != nil {
		rep.Measured = c.gauge.result
	}
	rep.Began, rep.BegunOps = c.began, c.begunOps
	rep.Beyond, rep.Begun = rep.BeyondBudget, rep.BegunOps
	if c.observed.lookCount > 0 {
		rep.Available = 1000 * c.observed.activeLooks / c.observed.lookCount
	}
	if !rep.OK {
		rep.Last = c.w.Last(keptLines)
	}
	return rep
}

// pick returns one of the values at random.
func pick[T any](r *core.Rand, of ...T) T { return of[r.IntN(len(of))] }
