package sim

import (
	"fmt"
	"strings"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/objecter"
	"zeph/pkg/osd"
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
			s.addFault("reject", every)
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
	s.MinLog = s.PG.MinLog
}

// hasSmallLimits reports whether the run's limits are scaled down.
func (s *settings) hasSmallLimits() bool { return s.PG.PageItems != 0 }

// backlog makes an OSD miss writes, and pauses recovery when it returns, so that the logs grow past its missing
// objects. The OSD may crash again while it merges the log.
func (st *striker) backlog() {
	o := st.drawOSD()
	st.c.operator.command(func(objecter.Done) {
		st.after(2*time.Second, 6*time.Second, func() { st.c.endBacklog() })
	}, "flag set", "flag", "norecover")
	o.Crash(st.chance(30))
	st.after(500*time.Millisecond, 3*time.Second, func() {
		st.c.restart(o)
		if st.chance(50) && !st.faultsEnded {
			st.c.afterStaging[o] = func() { st.after(0, 2*st.c.w.cfg.Commit, func() { st.killUnlessEnded(o) }) }
		}
	})
}

func (st *striker) killUnlessEnded(o *Node) {
	if !st.faultsEnded {
		st.kill(o, 100*time.Millisecond, time.Second)
	}
}

// endBacklog lets recovery continue.
func (c *Cluster) endBacklog() { c.commandUntilDone("flag unset", "flag", "norecover") }

// rejectTransaction makes an OSD's store reject the next transaction of a PG, as it would after a bug. The operators
// restart the OSD a little later.
func (st *striker) rejectTransaction() {
	o := st.drawOSD()
	st.c.rejects[o] = true
	st.after(time.Second, 4*time.Second, func() {
		if delete(st.c.rejects, o); st.c.hasFailedReplica(o) && o.Up() {
			st.kill(o, 100*time.Millisecond, time.Second)
		}
	})
}

// limits is the state of the faults and checks in this file. Its maps are never iterated.
type limits struct {
	rejects      map[*Node]bool   // the node's store is to reject the next transaction of a PG
	rejectedAt   map[*Node]int    // the last start of the node in which its store did so
	afterStaging map[*Node]func() // called when the node next stages a change

	newestWrite map[osdmap.PGID]wire.PGVersion // tells a new write from a resent one
}

// watchLimits makes the cluster inspect every effect of its OSDs.
func (c *Cluster) watchLimits() {
	c.limits = limits{map[*Node]bool{}, map[*Node]int{}, map[*Node]func(){}, map[osdmap.PGID]wire.PGVersion{}}
	c.w.onEffect = func(n *Node, effect core.Effect) {
		switch e := effect.(type) {
		case core.Log:
			if strings.HasPrefix(e.Message, "pg replica failed") {
				c.judgeFailedReplica(n, &e)
			}
		case core.Submit:
			if e.Token.PG.Pool > 0 {
				c.judgeTransaction(n, e.Token.PG, e.Txn)
			}
		case core.Send:
			c.judgeMessageSize(n, e.Body)
		case core.Call:
			c.judgeMessageSize(n, e.Body)
		}
	}
	if c.cfg.hasSmallLimits() {
		c.w.readerOf = func(s *mem.Store) store.Reader { return smallPages{s, c} }
	}
}

// hasFailedReplica reports whether a fault has made the node's store reject a transaction since the node started.
func (c *Cluster) hasFailedReplica(n *Node) bool {
	start, ever := c.rejectedAt[n]
	return ever && start == n.starts
}

// judgeFailedReplica checks that a replica fails only if a fault made its store reject a transaction.
func (c *Cluster) judgeFailedReplica(n *Node, e *core.Log) {
	if c.hasFailedReplica(n) {
		c.countRareState("pg replica fails")
		return
	}
	c.violation("a store rejected a transaction", n.name+": "+fmt.Sprintln(e.Args...))
}

// judgeTransaction checks the size of a PG's transaction, and injects the faults that wait for one.
func (c *Cluster) judgeTransaction(n *Node, id osdmap.PGID, t *store.Txn) {
	rows := 0
	for i := range t.Ops {
		switch op := &t.Ops[i]; op.Kind {
		case store.OpSetRows, store.OpAppendLog:
			rows += len(op.Rows) + len(op.Entries)
			if then := c.afterStaging[n]; then != nil && len(op.Rows) > 0 && strings.HasPrefix(op.Rows[0].Key, "staged/") {
				delete(c.afterStaging, n)
				then()
			}
		case store.OpRemove:
			rows++
		}
	}
	if c.cfg.hasSmallLimits() && rows > c.cfg.PG.TxnRows {
		c.exceeds("a transaction", n, id, rows, c.cfg.PG.TxnRows)
	}
	if c.rejects[n] && len(t.Ops) > 0 && t.Ops[0].Kind != store.OpRemovePG {
		delete(c.rejects, n)
		c.rejectedAt[n] = n.starts
		c.w.Note(n.name, "disk", "rejects a transaction")
		t.SetInfo(osdmap.PGID{Pool: id.Pool, Seed: 1 << 31}, nil) // there is no such PG
	}
}

// judgeMessageSize checks the lists in a message whose length depends on a PG's history or on its objects.
func (c *Cluster) judgeMessageSize(n *Node, body any) {
	if !c.cfg.hasSmallLimits() {
		return
	}
	page := func(h *wire.PGHead, items int) {
		if items > c.cfg.PG.PageItems {
			c.exceeds("a message", n, osdmap.PGID(h.PG), items, c.cfg.PG.PageItems)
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
		c.judgePast(n, b)
	case *wire.SubWrite:
		c.judgeLogLength(n, b)
	case *wire.PGPush:
		if b.Part > 0 {
			c.countRareState("pg pushes an object in parts")
		}
	}
}

// judgePast checks that restarts alone do not lengthen the list of past intervals.
func (c *Cluster) judgePast(n *Node, notify *wire.PGNotify) {
	const keptWhole = 2
	distinct := map[string]bool{}
	for _, iv := range notify.Info.Past {
		key := fmt.Sprint(iv.Lease)
		for _, m := range iv.Acting {
			key += fmt.Sprint(m.OSD, m.Store)
		}
		distinct[key] = true
	}
	if limit := max(keptWhole, len(distinct)); len(notify.Info.Past) > limit {
		c.exceeds("a list of past intervals", n, osdmap.PGID(notify.PG), len(notify.Info.Past), limit)
	}
}

// judgeLogLength checks the length that a primary's log has once a new write has been trimmed as it requests. Writes
// in flight cannot be trimmed, and a write with very many steps leaves the trim to the next one.
func (c *Cluster) judgeLogLength(n *Node, w *wire.SubWrite) {
	const manySteps = 1000
	id := osdmap.PGID(w.PG)
	running, _ := n.Core().(*osd.Core)
	if running == nil || running.PG(id) == nil || w.Version.Compare(c.newestWrite[id]) <= 0 {
		return
	}
	c.newestWrite[id] = w.Version
	p, limit := running.PG(id), 2*c.cfg.PG.MaxLog
	look := p.Look()
	isTrimming := w.Trim.Compare(look.Tail) > 0
	if isTrimming || look.Head != w.Version || look.Head.Seq-look.Tail.Seq <= uint64(limit) || len(w.Steps) > manySteps {
		return
	}
	if length, limit := int(p.Stat().Log), limit+p.Query().Flight; length > limit {
		c.exceeds("a log", n, id, length, limit)
	}
}

func (c *Cluster) exceeds(what string, n *Node, id osdmap.PGID, size, limit int) {
	c.violation(what+" is too long", fmt.Sprintf("%s: pg %v: %d items, the limit is %d", n.name, id, size, limit))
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

// paddingRows returns the number of entries that pad an omap to more than one page. It scales with the page size, because
// recovery needs a round trip for each page.
func (c *Cluster) paddingRows() int {
	if c.cfg.hasSmallLimits() {
		return 4*c.cfg.PG.PageItems + 1
	}
	return store.MaxPage + 1
}

// extraOmapSteps returns steps that set more omap entries than fit in one of the smallest pages.
func (c *Cluster) extraOmapSteps() []wire.Step {
	if !c.cfg.hasSmallLimits() {
		return nil
	}
	return []wire.Step{{Op: wire.StepSetOmap, Name: "e1"}, {Op: wire.StepSetOmap, Name: "e2"}}
}
