package sim

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/internal/sim/history"
	"zeph/internal/sim/workload"
	"zeph/pkg/osdmap"
)

// clientSet holds the simulated applications of a run, and what they share.
type clientSet struct {
	reporter
	c          *Cluster
	ledger     *ledger
	budget     *budget
	primaries  *primaryChecker
	durability *durabilityChecker
	mons       *monChecker
	once       *onceChecker
	onEnd      func(osdmap.PoolID, *history.Operation) // measures an operation that has ended

	all      []*client // the workload's writers, readers, watchers and notifiers
	admin    *client   // the operator's client
	tenants  []*tenant
	watching watching
	listers  []*lister  // a run without any gets one when some pool's pg_num is raised
	snaps    *snapshots // nil unless the run has the fault "snap"
	load     *load      // nil if the clients run the usual workload
	writes   writeLog
	served   servedRate

	workloadByClient map[string]int // see workloadOf; never iterated

	silence   time.Duration // see pickSilence
	capsDelay time.Duration // how long OSDs may keep honoring old caps after a change
	lastCaps  time.Duration // when the final check of the caps started; 0 until then
	idle      bool          // a step has turned the workload off
	useOmap   bool          // whether clients also store values in omaps
	useLarge  bool          // whether half of all values span several blocks
	hasSums   bool          // whether some object of the load has had a checksum
}

// addAll adds the clients that exist from the start of a run, without starting them.
func (cs *clientSet) addAll() {
	cfg := &cs.c.cfg
	cs.capsDelay, cs.useLarge = capsDelayFaulty, cfg.hasFault("partial-write-bad-disk")
	omapBySeed := cfg.hasFault("snap", "partial-write-bad-disk") && cfg.Seed%2 == 0
	cs.useOmap = cfg.hasFault("corrupt-omap", "backlog") || omapBySeed || cs.c.hasErasurePool()
	cs.silence = cs.c.pickSilence()
	cs.workloadByClient = make(map[string]int)
	for _, planned := range workload.Clients(&cfg.Scenario) {
		cl := cs.add(planned.Name, planned.IsWriter)
		cl.readsPerMillion, cl.longestPause, cl.lanes = 950_000, planned.Think, planned.Lanes
		cl.silence = cs.silence
		if planned.IsWriter {
			cl.readsPerMillion = 300_000
		}
		cs.workloadByClient[cl.n.name] = planned.Workload
		cs.all = append(cs.all, cl)
	}
	if len(cs.all) == 0 { // the final checks need a client
		cs.all = append(cs.all, cs.add("w0", true))
	}
	cs.admin = cs.add("operator", true)
	cs.addTenants()
	cs.addWatchers()
	if cfg.Zones > 0 {
		cs.placeInZones()
	}
}

// add adds a client that runs a real objecter. If hints is set, the client subscribes to notifications of new
// maps.
func (cs *clientSet) add(name string, hints bool) *client {
	cl := &client{c: cs.c, set: cs, open: make(map[uint64]*request), lastSeen: make(map[string]string)}
	cl.n = cs.c.w.Add(Spec{
		Entity: "client." + name,
		Hints:  hints,
		Make: func(s Start) (core.Core, []core.Event) {
			return objecter.New(cs.c.clientConfig(cl.silence, s)), nil
		},
		CarryOut: cl.execute,
		Identity: cs.c.cfg.identityOf("client." + name),
	})
	return cl
}

// nodes returns the nodes of all clients.
func (cs *clientSet) nodes() []*Node {
	var nodes []*Node
	for _, cl := range cs.all {
		nodes = append(nodes, cl.n)
	}
	return nodes
}

// setIdle pauses or resumes the workload. Idle clients start no new operations, but operations in flight are not
// affected.
func (cs *clientSet) setIdle(idle bool) {
	cs.idle = idle
	for _, cl := range cs.all {
		for ; !idle && cl.idleLanes > 0; cl.idleLanes-- {
			cl.scheduleNext()
		}
	}
}

// hasOperations reports whether one of the workload's clients has an operation in flight.
func (cs *clientSet) hasOperations() bool {
	return slices.ContainsFunc(cs.all, func(cl *client) bool { return len(cl.operations()) > 0 })
}

// isBusy reports whether one of the workload's clients has a request of any kind in flight.
func (cs *clientSet) isBusy() bool {
	return slices.ContainsFunc(cs.all, func(cl *client) bool { return len(cl.open) > 0 })
}

// isRemoving reports whether a client has a remove of an object in flight.
func (cs *clientSet) isRemoving(name string) bool {
	isRemoving := func(cl *client) bool {
		for _, r := range cl.open { // the order does not matter
			if r.op.Kind.Removes() && r.op.Object == name {
				return true
			}
		}
		return false
	}
	return slices.ContainsFunc(cs.all, isRemoving) ||
		slices.ContainsFunc(cs.tenants, func(t *tenant) bool { return isRemoving(t.client) })
}
