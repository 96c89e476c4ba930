package sim

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/sim/history"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/workload"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Measured holds the measurements of a run's fault phase: latency, recovery, the busiest resources, and a timeline.
type Measured = measure.Result

// availability measures whether all PGs are active, at each poll of the checkers.
type availability struct {
	polls       int
	activePolls int           // number of polls at which every PG was active
	gap         time.Duration // longest period in which some PG was inactive
	gapSince    time.Duration // when the current gap started; 0 while all PGs are active
}

func (a *availability) note(now time.Duration, allActive bool) {
	a.polls++
	if allActive {
		a.activePolls, a.gapSince = a.activePolls+1, 0
		return
	}
	a.gapSince = cmp.Or(a.gapSince, now)
	a.gap = max(a.gap, now-a.gapSince)
}

// gauge measures the fault phase of a run without affecting it. The methods of a nil gauge do nothing.
type gauge struct {
	c            *Cluster
	story        *story
	clients      *clientSet
	injector     *injector
	availability *availability

	recorder measure.Recorder
	result   *Measured // nil until the fault phase has ended

	network, uplink uint64
	recovered       uint64        // unlike the result, this includes the time after the fault phase
	lastRecovered   time.Duration // when recovery last made progress; 0 if it never has

	limits    limitTally
	detection *detectionTally
	isWarm    bool // the warm-up is over

	unclean      int  // number of PGs that had not settled at the last poll
	isGapFinal   bool // some PGs were inactive at the last poll, and all of those had settled
	epoch        osdmap.Epoch
	faults       int
	watchUntil   time.Duration // until then, the PGs' states may change at any moment
	nextSlowPoll time.Duration
}

// shownResources is the number of resources that a report lists.
const shownResources = 8

// startGauge starts measuring, if the run is an experiment or its options ask for it.
func (r *Running) startGauge() {
	if !r.c.opt.Measure && !r.c.cfg.IsExperiment() {
		return
	}
	w := r.c.w
	g := &gauge{c: r.c, story: r.story, clients: r.clients, injector: r.injector, availability: &r.availability}
	r.gauge, g.recorder.Warmup = g, r.c.cfg.Workload.Warmup
	g.recorder.NameWorkloads(workload.Names(&r.c.cfg.Scenario))
	g.detection = startDetectionTally(r.c)
	onEffect, onArrival := w.onEffect, w.onArrival
	w.onEffect = func(n *Node, e core.Effect) {
		onEffect(n, e)
		g.watchRecovery(e)
	}
	w.onArrival = func(from, to *Node, class wire.Class, m *message) {
		if onArrival != nil {
			onArrival(from, to, class, m)
		}
		g.countTraffic(from, to, class, m)
	}
	if w.machines != nil {
		w.machines.Reset(w.now)
	}
}

func (g *gauge) isRunning() bool { return g != nil && g.result == nil }

func (g *gauge) now() time.Duration { return g.c.w.now - g.c.began }

// countOp records an operation that has just ended.
func (g *gauge) countOp(op *history.Operation, o measure.Outcome) {
	if g.isRunning() {
		g.recorder.WorkloadOp(g.clients.workloadOf(op.Client), op.Kind != history.Read, op.Begin-g.c.began, g.now(), o)
	}
}

// outcomeOf tells whether an operation has had its effect, or has been rejected by the object's state.
func outcomeOf(op *history.Operation) measure.Outcome {
	if op.Outcome == 0 || op.Outcome == history.Unknown {
		return measure.Failed
	}
	return measure.Done
}

// watchRecovery notices when the first recovery data is sent, and counts the data that recovery stores.
func (g *gauge) watchRecovery(effect core.Effect) {
	switch e := effect.(type) {
	case core.Send:
		if e.Type == wire.TypePGPush || e.Type == wire.TypePGBundle {
			g.countRecovered(0)
		}
	case core.Call:
		if e.Type == wire.TypeSubRead && e.Class == wire.Bulk {
			g.countRecovered(0)
		}
	case core.Submit:
		if e.Token.PG.Pool == 0 || isClientWrite(e.Txn) {
			return
		}
		for i := range e.Txn.Ops {
			if op := &e.Txn.Ops[i]; op.Kind == store.OpWrite {
				g.countRecovered(uint64(len(op.Data)))
			}
		}
	}
}

func (g *gauge) countRecovered(n uint64) {
	w, first := g.c.w, g.lastRecovered == 0
	g.recovered += n
	if n > 0 || (g.isRunning() && !g.recorder.Recovering()) {
		g.lastRecovered = w.now
	}
	if !g.isRunning() {
		return
	}
	if w.machines != nil && first { // from now on, only the time of recovery counts for the bottleneck
		w.machines.Reset(w.now)
	} else if w.machines != nil {
		w.machines.Measure(w.now, true)
	}
	g.recorder.Recovered(g.now(), n)
}

// countTraffic counts a delivered message if it carries recovery data between hosts.
func (g *gauge) countTraffic(from, to *Node, class wire.Class, m *message) {
	if _, ok := recoveryPool(class, m); !ok || !g.isRunning() {
		return
	}
	_, a := g.c.locate(from)
	_, b := g.c.locate(to)
	if a.Host != b.Host {
		g.network += uint64(m.size())
	}
	if a.Rack != b.Rack {
		g.uplink += uint64(m.size())
	}
}

// skipsPoll reports whether the checkers and the gauge may leave out a poll. In an experiment with many PGs, they leave
// out most, except while PGs may be about to stop or start serving.
func (g *gauge) skipsPoll() bool {
	if g == nil || !g.c.cfg.IsExperiment() {
		return false
	}
	c := g.c
	if epoch := c.state().Epoch(); epoch != g.epoch || g.injector.count != g.faults {
		g.epoch, g.faults, g.watchUntil = epoch, g.injector.count, c.w.now+time.Second/2
	}
	isSteady := g.availability.gapSince == 0 || g.isGapFinal
	if c.w.now < g.nextSlowPoll && isSteady && (c.w.now >= g.watchUntil || !g.isRunning()) {
		return true
	}
	g.nextSlowPoll = c.w.now + c.slowPollInterval()
	return false
}

// slowPollInterval is a polling interval that grows with the number of PGs.
func (c *Cluster) slowPollInterval() time.Duration {
	return pollInterval * time.Duration(1+c.pgCount()/256)
}

// poll records the state of the PGs.
func (g *gauge) poll() {
	if !g.isRunning() {
		return
	}
	c := g.c
	if warmup := g.recorder.Warmup; !g.isWarm && warmup > 0 && g.now() >= warmup {
		g.isWarm = true
		if c.w.machines != nil && g.lastRecovered == 0 {
			c.w.machines.Reset(c.w.now)
		}
	}
	var s measure.State
	var unclean []osdmap.PGID
	mayResume := false // some PG that cannot serve has not settled
	for i := range c.pgCount() {
		id := c.pgAt(i)
		serves, stands := c.canWrite(id), c.standingOf(id)
		if serves {
			c.noteActing(id, stands)
		}
		if serves && stands == standsClean {
			continue
		}
		if isSettled := (serves && stands == standsShort) || stands.deniesService(); !isSettled {
			unclean, mayResume = append(unclean, id), mayResume || !serves
		}
		if !serves {
			s.Unavailable++
		}
		if g.isDegraded(id) {
			s.Degraded++
		}
	}
	g.unclean, g.isGapFinal = len(unclean), s.Unavailable > 0 && !mayResume
	s.Clean = g.unclean == 0
	if mayResume {
		g.watchUntil = max(g.watchUntil, c.w.now+2*pollInterval)
	}
	was := g.recorder.Recovering()
	if was && c.w.machines != nil {
		g.limits.add(c, unclean)
	}
	g.recorder.Look(g.now(), s)
	if was && s.Clean && c.w.machines != nil {
		c.w.machines.Measure(c.w.now, false)
	}
}

// isDegraded reports whether a PG is missing replicas or objects, even if no daemon has noticed yet.
func (g *gauge) isDegraded(id osdmap.PGID) bool {
	c := g.c
	mapping := c.mapping(id)
	pool, _ := c.state().Map().Pool(id.Pool)
	if len(mapping.Acting) < int(pool.Size) || slices.ContainsFunc(mapping.Acting, func(o osdmap.OSDID) bool { return !c.osds[o].Up() }) {
		return true
	}
	state, _ := c.osdCore(mapping.ActingPrimary).PGState(id)
	return strings.Contains(state, "degraded")
}

// isRecovering reports whether recovery has made progress within the given time.
func (g *gauge) isRecovering(within time.Duration) bool {
	return g.lastRecovered > 0 && g.c.w.now < g.lastRecovered+within
}

// finish ends the measurements.
func (g *gauge) finish() {
	if !g.isRunning() {
		return
	}
	c := g.c
	for _, cl := range g.clients.all {
		for _, token := range slices.Sorted(maps.Keys(cl.open)) {
			if op := &cl.open[token].op; op.Client != "" {
				g.countOp(op, measure.Unfinished)
			}
		}
	}
	var notes []string
	if l := g.clients.load; l != nil {
		notes = slices.Concat(l.plan.Notes, l.checkReplay())
	}
	for _, line := range g.story.lines {
		if line.Who == "step" {
			g.recorder.Mark(line.At, line.Text)
		} else if line.Who == "sim" && !slices.Contains(notes, line.Text) {
			notes = append(notes, line.Text)
		}
	}
	g.result = g.recorder.Finish(g.now())
	g.result.Notes = notes
	g.result.Detection = g.detection.result()
	g.result.NetworkBytes = &g.network
	if c.cfg.Racks > 0 {
		g.result.UplinkBytes = &g.uplink
	}
	if c.w.machines != nil {
		g.result.Resources = c.w.machines.Busiest(c.w.now, shownResources)
		g.result.Limit = g.limits.result(g.result.Resources)
	}
	g.measureMap()
}
