package sim

import (
	"time"

	"zeph/internal/core"
	"zeph/internal/sim/history"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// A part holds only the parts that it needs, and only those that newRunning creates before it. The interfaces in this
// file narrow that access further. TestPartsPointDown enforces the order.

// reporter is the interface through which the parts report violations.
type reporter interface {
	// violation returns false if the fault budget excuses the finding. The checker must then go on to the next object.
	violation(what, text string, about ...subject) (counts bool)
	wrongData(what, text string, about ...subject) (counts bool)
	violationOf(kind ViolationKind, what, text string, about ...subject) (counts bool)
	unexpected(Violation)
}

// allowance is the interface through which observers access the fault budget, which they must not change.
type allowance interface {
	hasFaultyDisk() bool                 // some PG has not recovered from a faulty disk yet
	faultyDisks(store.Key) []osdmap.UUID // the disks whose injected faults affect an object
	isBeyond(object string) bool         // the object may lose acknowledged writes
	hasCorrupted(corruptObject) bool     // the corruption was injected, and may not have been repaired yet
	rejectedOriginals() []*Node          // the OSDs for which health must report a split brain
}

// removals is the interface through which the checkers access the clients.
type removals interface {
	isRemoving(object string) bool
}

// diskRecords is the interface through which the faults access the replica checker.
type diskRecords interface {
	forgetDisk(osd int)
}

// traffic is the interface through which the world reports its events and messages to a follower.
type traffic interface {
	afterEvent()
	noteSent(*pipe, *message)
	noteArrival(*message)
	noteHint(from, to *process, e *core.Publish, delay time.Duration)
}

// newRunning creates the parts of a run, and wires them together.
func newRunning(cfg settings, o Options) *Running {
	c := newCluster(cfg, o)
	r := &Running{c: c, story: &story{c: c}, ledger: newLedger(c)}
	r.budget = &budget{c: c, ledger: r.ledger, story: r.story, objects: make([]objectBudget, len(c.names)),
		excess: excess{exposed: map[string]*exposure{}, snapsExposed: map[string]*exposure{}}}
	r.findings = &findings{c: c, budget: r.budget}
	r.clients = new(clientSet)
	ck := newCheckers(checker{r.findings, c, r.ledger, r.budget}, r.clients)
	r.checkers = ck
	*r.clients = clientSet{reporter: r.findings, c: c, ledger: r.ledger, budget: r.budget,
		primaries: ck.primaries, durability: ck.durability, mons: ck.mons, once: ck.once}
	r.clients.addAll()
	r.operator = &operator{client: r.clients.admin, reporter: r.findings, budget: r.budget, story: r.story, needs: ck.needs,
		declaredLost: map[*Node]time.Duration{}}
	r.injector = &injector{reporter: r.findings, c: c, budget: r.budget, clients: r.clients, operator: r.operator,
		needs: ck.needs, replicas: ck.replicas}
	r.narrator = &narrator{c: c, story: r.story}
	r.conditions = &conditions{c: c, story: r.story, admin: r.clients.admin, claimMet: map[int]bool{}}

	// Events travel up through these hooks.
	c.splits.onChild, c.w.onExit, c.w.onReply = ck.mappings.checkChild, r.operator.daemonExited, r.budget.noteReply
	c.log.onCommit, c.onContinue = ck.removals.checkCommit, ck.continueAfter
	c.w.onCall = ck.once.noteCall
	c.w.onEffect = func(n *Node, e core.Effect) {
		ck.limits.checkEffect(n, e)
		ck.removals.checkEffect(n, e)
		r.budget.noteEffect(e)
		n.triggerTxnFaults(e)
	}
	r.clients.onEnd = func(pool osdmap.PoolID, op *history.Operation) {
		r.meter.countWrite(pool, op)
		r.gauge.countOp(op, outcomeOf(op))
		r.clients.served.count(c.w.now-c.began, op.Outcome)
	}
	return r
}
