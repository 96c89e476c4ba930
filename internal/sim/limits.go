package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/internal/core/osd"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

// A run is far too short to fill a real transaction, message or log. Runs with the fault "backlog" therefore scale
// these limits down, and check that the OSDs stay within them.

// scaledEvery is the distance between two seeds that scale the limits down by themselves.
const scaledEvery = 5

// rareLimits is like Rare, for the states in which a run has reached a limit.
var rareLimits = []string{
	"osd finishes a staged change",
	"pg activates a member in pages",
	"pg compacts its past intervals",
	"pg pushes an object in parts",
	"pg reads an omap in pages",
	"pg receives a missing set in pages",
	"pg replica fails",
	"pg sends its log in pages",
	"pg stages a change in slices",
	"pg trims the log in slices",
	"pg trims the log past a missing object",
}

// scaleLimits lowers the limits of a run that has the fault "backlog". It adds that fault to some of the runs whose
// faults the seed chooses.
func (s *settings) scaleLimits(o *Options) {
	r := core.RandFor(o.Seed, "draw/limits")
	if o.Seed%scaledEvery == scaledEvery-1 && o.Faults == nil && (o.Scenario == nil || o.Mixed) {
		every := time.Duration(s.Seconds) * time.Second / 3
		s.addFault("backlog", every)
		if r.IntN(2) == 0 {
			s.addFault("reject-transaction", every)
		}
	}
	if !s.hasFault("backlog") {
		return
	}
	s.PG.MinLog = min(s.PG.MinLog, pick(r, 2, 4))
	s.PG.DegradedLog = pick(r, 6, 20, 40)
	s.PG.MaxLog = s.PG.DegradedLog + 2
	s.PG.TxnRows, s.PG.PageItems = 16, pick(r, 1, 2, 5)
	s.PG.PushBytes, s.PG.Batch = min(s.PG.PushBytes, 512), min(s.PG.Batch, 2)
	s.cores.osd.ShardBytes = pick[uint64](r, 1, 16<<10, 1<<20)
	s.MinLog = s.PG.MinLog
}

// hasSmallLimits reports whether the run's limits are scaled down.
func (s *settings) hasSmallLimits() bool { return s.PG.PageItems != 0 }

// buildBacklog makes an OSD miss writes, and pauses recovery when it returns, so that the logs grow past its missing
// objects. The OSD may crash again while it merges the log.
func buildBacklog(f *fault) {
	o := f.pickOSD()
	f.operator.command(func(objecter.Done) {
		f.after(2*time.Second, 6*time.Second, func() { f.operator.endBacklog() })
	}, "flag set", "flag", "norecover")
	o.Crash(f.chance(30))
	f.after(500*time.Millisecond, 3*time.Second, func() {
		f.c.restart(o)
		if f.chance(50) && !f.c.faultsEnded {
			o.afterStaging = func() {
				f.afterUnlessEnded(0, 2*f.c.w.cfg.Commit, func() { f.kill(o, 100*time.Millisecond, time.Second) })
			}
		}
	})
}

// rejectTransaction makes an OSD's store reject the next transaction of a PG, as it would after a bug. The operators
// restart the OSD a little later.
func rejectTransaction(f *fault) {
	o := f.pickOSD()
	o.rejectNext = true
	f.after(time.Second, 4*time.Second, func() {
		o.rejectNext = false
		if o.hasFailedReplica() && o.Up() {
			f.kill(o, 100*time.Millisecond, time.Second)
		}
	})
}

// txnFaults holds the faults that wait for one of a node's transactions.
type txnFaults struct {
	rejectNext   bool   // the store is to reject the next transaction of a PG
	rejectedIn   int    // the last start of the node in which its store did so; 0 if it never has
	afterStaging func() // called when the node next stages a change
}

// hasFailedReplica reports whether a fault has made the node's store reject a transaction since the node started.
func (n *Node) hasFailedReplica() bool { return n.rejectedIn > 0 && n.rejectedIn == n.starts }

// triggerTxnFaults injects the faults that wait for a PG's transaction, if the effect submits one.
func (n *Node) triggerTxnFaults(effect core.Effect) {
	e, ok := effect.(core.Submit)
	if !ok || e.Token.PG.Pool <= 0 {
		return
	}
	stages := func(op store.Op) bool {
		return (op.Kind == store.OpSetRows || op.Kind == store.OpAppendLog) && len(op.Rows) > 0 && strings.HasPrefix(op.Rows[0].Key, "staged/")
	}
	if then := n.afterStaging; then != nil && slices.ContainsFunc(e.Txn.Ops, stages) {
		n.afterStaging = nil
		then()
	}
	if n.rejectNext && len(e.Txn.Ops) > 0 && e.Txn.Ops[0].Kind != store.OpRemovePG {
		n.rejectNext, n.rejectedIn = false, n.starts
		n.w.Note(n.name, "disk", "rejects a transaction")
		e.Txn.SetInfo(osdmap.PGID{Pool: e.Token.PG.Pool, Seed: 1 << 31}, nil) // there is no such PG
	}
}

// limitChecker checks that the OSDs' transactions and messages stay within their limits.
type limitChecker struct {
	checker
	newestWrite map[osdmap.PGID]wire.PGVersion // tells a new write from a resent one; never iterated
}

// checkEffect is called for every effect of a core.
func (ck *limitChecker) checkEffect(n *Node, effect core.Effect) {
	switch e := effect.(type) {
	case core.Log:
		if strings.HasPrefix(e.Message, "pg replica failed") {
			ck.checkFailedReplica(n, &e)
		}
	case core.Submit:
		if e.Token.PG.Pool > 0 {
			ck.checkTransaction(n, e.Token.PG, e.Txn)
		}
	case core.Send:
		ck.checkMessageSize(n, e.Body)
	case core.Call:
		ck.checkMessageSize(n, e.Body)
	}
}

// checkFailedReplica checks that a replica fails only if a fault made its store reject a transaction.
func (ck *limitChecker) checkFailedReplica(n *Node, e *core.Log) {
	if n.hasFailedReplica() {
		ck.c.countRareState("pg replica fails")
		return
	}
	ck.violation("a store rejected a transaction", n.name+": "+fmt.Sprintln(e.Args...))
}

// checkTransaction checks the size of a PG's transaction.
func (ck *limitChecker) checkTransaction(n *Node, id osdmap.PGID, t *store.Txn) {
	rows := 0
	for i := range t.Ops {
		switch op := &t.Ops[i]; op.Kind {
		case store.OpSetRows, store.OpAppendLog:
			rows += len(op.Rows) + len(op.Entries)
		case store.OpRemove:
			rows++
		}
	}
	if ck.c.cfg.hasSmallLimits() && rows > ck.c.cfg.PG.TxnRows {
		ck.exceeds("a transaction", n, id, rows, ck.c.cfg.PG.TxnRows)
	}
}

// checkMessageSize checks the lists in a message whose length depends on a PG's history or on its objects.
func (ck *limitChecker) checkMessageSize(n *Node, body any) {
	if !ck.c.cfg.hasSmallLimits() {
		return
	}
	page := func(h *wire.PGHead, items int) {
		if items > ck.c.cfg.PG.PageItems {
			ck.exceeds("a message", n, osdmap.PGID(h.PG), items, ck.c.cfg.PG.PageItems)
		}
	}
	switch b := body.(type) {
	case *wire.PGLog:
		page(b.Head(), len(b.Entries))
	case *wire.PGActivate:
		page(b.Head(), len(b.Entries)+len(b.Dups))
	case *wire.PGActivated:
		page(b.Head(), len(b.Missing))
	case *wire.PGScrubbed:
		page(b.Head(), len(b.Objects))
	case *wire.PGNotify:
		ck.checkPast(n, b)
	case *wire.SubWrite:
		ck.checkLogLength(n, b)
	case *wire.PGPush:
		if b.Part > 0 {
			ck.c.countRareState("pg pushes an object in parts")
		}
	}
}

// checkPast checks that restarts alone do not lengthen the list of past intervals. The same members may be in it twice,
// for their primary's newest incarnation and for the earlier ones (protocol 4.6).
func (ck *limitChecker) checkPast(n *Node, notify *wire.PGNotify) {
	const keptWhole = 2
	distinct := map[string]bool{}
	newest := map[osdmap.UUID]wire.GID{}
	for _, iv := range slices.Backward(notify.Info.Past) {
		key := fmt.Sprint(iv.Lease)
		if len(iv.Acting) > 0 {
			primary := iv.Acting[0]
			newest[primary.Store] = cmp.Or(newest[primary.Store], primary.GID)
			key += fmt.Sprint(primary.GID == newest[primary.Store])
		}
		for _, m := range iv.Acting {
			key += fmt.Sprint(m.OSD, m.Store)
		}
		distinct[key] = true
	}
	if limit := max(keptWhole, len(distinct)); len(notify.Info.Past) > limit {
		ck.exceeds("a list of past intervals", n, osdmap.PGID(notify.PG), len(notify.Info.Past), limit)
	}
}

// checkLogLength checks the length that a primary's log has once a new write has been trimmed as it requests. Writes
// in flight cannot be trimmed, and a write with very many steps leaves the trim to the next one.
func (ck *limitChecker) checkLogLength(n *Node, w *wire.SubWrite) {
	const manySteps = 1000
	id := osdmap.PGID(w.PG)
	running, _ := n.Core().(*osd.Core)
	if running == nil || running.PG(id) == nil || w.Version.Compare(ck.newestWrite[id]) <= 0 {
		return
	}
	ck.newestWrite[id] = w.Version
	p, limit := running.PG(id), 2*ck.c.cfg.PG.MaxLog
	look := p.Look()
	isTrimming := w.Trim.Compare(look.Tail) > 0
	if isTrimming || look.Head != w.Version || look.Head.Seq-look.Tail.Seq <= uint64(limit) || len(w.Steps) > manySteps {
		return
	}
	if length, limit := int(p.Stat().Log), limit+p.Query().Flight; length > limit {
		ck.exceeds("a log", n, id, length, limit)
	}
}

func (ck *limitChecker) exceeds(what string, n *Node, id osdmap.PGID, size, limit int) {
	ck.violation(what+" is too long", fmt.Sprintf("%s: pg %v: %d items, the limit is %d", n.name, id, size, limit))
}

// smallPages is a store that returns very short pages if the caller leaves their size to it.
type smallPages struct {
	*mem.Store
	c *Cluster
}

func (s smallPages) size(asked int) int {
	if asked > 0 {
		return asked
	}
	return s.c.cfg.PG.PageItems
}

// Omap implements store.Reader.
func (s smallPages) Omap(k store.Key, from, to string, max int) ([]store.Row, bool, error) {
	rows, more, err := s.Store.Omap(k, from, to, s.size(max))
	if more && max <= 0 {
		s.c.countRareState("pg reads an omap in pages")
	}
	return rows, more, err
}

// List implements store.Reader.
func (s smallPages) List(from, to store.Key, max int) ([]store.Item, bool, error) {
	return s.Store.List(from, to, s.size(max))
}

// Rows implements store.Reader.
func (s smallPages) Rows(id osdmap.PGID, from, to string, max int) ([]store.Row, bool, error) {
	return s.Store.Rows(id, from, to, s.size(max))
}

// paddingEntries returns the number of entries that pad an omap to more than one page. It scales with the page size,
// because recovery needs a round trip for each page.
func (s *settings) paddingEntries() int {
	if s.hasSmallLimits() {
		return 4*s.PG.PageItems + 1
	}
	return store.MaxPage + 1
}

// extraOmapSteps returns steps that set more omap entries than fit in one of the smallest pages.
func (s *settings) extraOmapSteps() []wire.Step {
	if !s.hasSmallLimits() {
		return nil
	}
	return []wire.Step{{Op: wire.StepSetOmap, Name: "e1"}, {Op: wire.StepSetOmap, Name: "e2"}}
}
