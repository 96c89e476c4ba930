package sim

import (
	"maps"
	"slices"
	"strings"
	"time"

	"zeph/internal/measure"
	"zeph/pkg/core"
	"zeph/pkg/history"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Measured holds the measurements of a run's fault phase: latency, recovery, the busiest resources, and a timeline.
type Measured = measure.Result

// gauge measures the fault phase of a run without affecting it. The methods of a nil gauge do nothing.
type gauge struct {
	c        *Cluster
	recorder measure.Recorder
	result   *Measured // nil until the fault phase has ended

	network, uplink uint64
	recovered       uint64        // unlike the result, this includes the time after the fault phase
	lastRecovered   time.Duration // when recovery last made progress; 0 if it never has

	unclean      int // number of PGs at the last look
	epoch        osdmap.Epoch
	faults       int
	watchUntil   time.Duration // until then, the PGs' states may change at any moment
	nextSlowLook time.Duration
}

// shownResources is the number of resources that a report lists.
const shownResources = 8

// startGauge starts measuring, if the run is an experiment or its options ask for it.
func (c *Cluster) startGauge() {
	if !c.opt.Measure && !c.cfg.IsExperiment() {
		return
	}
	g, w := &gauge{c: c}, c.w
	c.gauge = g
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
func (g *gauge) countOp(kind history.Kind, began time.Duration, o measure.Outcome) {
	if g.isRunning() {
		g.recorder.Op(kind != history.Read, began-g.c.began, g.now(), o)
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
	if g.recovered += n; n > 0 || g.isRunning() && !g.recorder.Recovering() {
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
	if epoch := c.state().Epoch(); epoch != g.epoch || c.faults != g.faults {
		g.epoch, g.faults, g.watchUntil = epoch, c.faults, c.w.now+time.Second/2
	}
	if c.w.now < g.nextSlowLook && c.observed.gapSince == 0 && (c.w.now >= g.watchUntil || !g.isRunning()) {
		return true
	}
	g.nextSlowLook = c.w.now + c.slowLookEvery()
	return false
}

// slowLookEvery is a polling interval that grows with the number of PGs.
func (c *Cluster) slowLookEvery() time.Duration { return lookEvery * time.Duration(1+c.pgCount()/256) }

// look records the state of the PGs.
func (g *gauge) look() {
	if !g.isRunning() {
		return
	}
	c := g.c
	var s measure.State
	g.unclean = 0
	for i := range c.pgCount() {
		id := c.pgAt(i)
		serves := c.canWrite(id)
		if serves && c.isCleanPG(id) {
			continue
		}
		if g.unclean++; !serves {
			s.Unavailable++
		}
		if g.isDegraded(id) {
			s.Degraded++
		}
	}
	if s.Clean = g.unclean == 0; s.Unavailable > 0 {
		g.watchUntil = max(g.watchUntil, c.w.now+2*lookEvery)
	}
	was := g.recorder.Recovering()
	if g.recorder.Look(g.now(), s); was && s.Clean && c.w.machines != nil {
		c.w.machines.Measure(c.w.now, false)
	}
	if c.load != nil && c.hasFaultyDisk() {
		c.load.sawFaultyDisk = true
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
	for _, cl := range c.clients {
		for _, token := range slices.Sorted(maps.Keys(cl.open)) {
			if op := &cl.open[token].op; op.Client != "" {
				g.countOp(op.Kind, op.Begin, measure.Unfinished)
			}
		}
	}
	for _, line := range c.story.lines {
		if line.Who == "step" {
			g.recorder.Mark(line.At, line.Text)
		}
	}
	g.result = g.recorder.Finish(g.now())
	if g.result.NetworkBytes = &g.network; c.cfg.Racks > 0 {
		g.result.UplinkBytes = &g.uplink
	}
	if c.w.machines != nil {
		g.result.Resources = c.w.machines.Busiest(c.w.now, shownResources)
	}
}
