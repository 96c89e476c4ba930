package sim

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/sim/scenario"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

// stepRun executes one step of a scenario.
type stepRun struct {
	*fault
	story      *story
	conditions *conditions
	gauge      *gauge
	effect     *effect
}

// takeStep applies a step to its selected nodes. It returns a function that undoes the step, or nil.
func (st *stepRun) takeStep(s *scenario.Step, nodes []*Node) (undo func()) {
	// The step is applied despite an obstacle, because some of its selectors may match.
	st.effect.obstacle = st.obstacleTo(s, nodes)
	if scenario.VerbNamed(s.Do).ByCommand {
		return st.operate(s, nodes)
	}
	return stepFuncs[s.Do](st, s, nodes)
}

// stepFunc implements one type of scenario step (a verb); see takeStep.
type stepFunc func(st *stepRun, s *scenario.Step, nodes []*Node) (undo func())

// stepFuncs implements each verb in scenario.Verbs that is not an operator command.
var stepFuncs = map[string]stepFunc{
	"add":     once((*stepRun).addOSDs),
	"change":  once((*stepRun).change),
	"check":   once((*stepRun).check),
	"command": once((*stepRun).command),
	"cut":     onLinks(func(w *World, _ *scenario.Step, a, b *Node) { w.Cut(a, b, wire.AllClasses) }),
	"delay":   onLinks(func(w *World, s *scenario.Step, a, b *Node) { w.delayAtLeast(a, b, s.By) }),
	"drop":    onLinks(func(w *World, s *scenario.Step, a, b *Node) { w.dropPackets(a, b, s.LostShare()) }),
	"fill":    (*stepRun).fill,
	"get":     once((*stepRun).get),
	"hang":    faultOnNodes(func(_ *scenario.Step, o *Node) { o.Hang() }),
	"heal":    (*stepRun).heal,
	"hold":    (*stepRun).holdLinks,
	"kill":    onNodes(func(st *stepRun, s *scenario.Step, o *Node) { st.c.hold(o); st.crash(o, s.Power) }, releaseNode),
	"load":    (*stepRun).switchLoad,
	"lose":    onNodes(func(st *stepRun, _ *scenario.Step, o *Node) { st.operator.loseDisk(o) }, nil),
	"pause":   faultOnNodes(func(_ *scenario.Step, o *Node) { o.Pause() }),
	"purge":   (*stepRun).purgeAll,
	"put":     once((*stepRun).put),
	"refuse":  onLinks(func(w *World, _ *scenario.Step, a, b *Node) { w.Refuse(a, b) }),
	"release": (*stepRun).releaseLinks,
	"resume":  onNodes(func(_ *stepRun, _ *scenario.Step, o *Node) { o.Resume() }, nil),
	"rot":     (*stepRun).rot,
	"slow":    faultOnNodes(func(s *scenario.Step, o *Node) { o.SlowDisk(s.By) }),
	"start":   onNodes(releaseNode, nil),
	"stick":   faultOnNodes(func(_ *scenario.Step, o *Node) { o.stickDisk() }),
	"stop":    onNodes(func(st *stepRun, _ *scenario.Step, o *Node) { st.stop(o) }, releaseNode),
	"strike":  once((*stepRun).injectOnce),
	"wait":    once(func(*stepRun, *scenario.Step) {}),

	"safe-stop": (*stepRun).stopIfSafe,
}

func releaseNode(st *stepRun, _ *scenario.Step, o *Node) { st.release(o) }

// once returns the stepFunc for a verb that selects no nodes and cannot be undone.
func once(do func(*stepRun, *scenario.Step)) stepFunc {
	return func(st *stepRun, s *scenario.Step, _ []*Node) func() {
		do(st, s)
		return nil
	}
}

// onNodes returns the stepFunc for a verb that applies the same action to each node. undo is nil if the action cannot
// be undone.
func onNodes(do, undo func(*stepRun, *scenario.Step, *Node)) stepFunc {
	return func(st *stepRun, s *scenario.Step, nodes []*Node) func() {
		for _, o := range nodes {
			do(st, s, o)
		}
		if undo == nil {
			return nil
		}
		return func() {
			for _, o := range nodes {
				undo(st, s, o)
			}
		}
	}
}

// faultOnNodes returns the stepFunc for a verb that injects the same lasting fault into each node.
func faultOnNodes(do func(*scenario.Step, *Node)) stepFunc {
	return func(st *stepRun, s *scenario.Step, nodes []*Node) func() {
		return st.c.w.inject(func() {
			for _, o := range nodes {
				do(s, o)
			}
		})
	}
}

// onLinks returns the stepFunc for a verb that injects a fault into the links between two groups of nodes. The do
// callback is called for each direction of each link.
func onLinks(do func(w *World, s *scenario.Step, from, to *Node)) stepFunc {
	return func(st *stepRun, s *scenario.Step, nodes []*Node) func() {
		w := st.c.w
		from := st.c.nodesNamed(st.layout().OtherSide(s, namesOf(nodes)))
		return st.startPartition(s, nodes, nodes, from, func(a, b *Node) {
			if s.Way != "in" {
				do(w, s, a, b)
			}
			if s.Way != "out" {
				do(w, s, b, a)
			}
		})
	}
}

// requireLinks records that a step has no effect unless there is a link between its two sides.
func (st *stepRun) requireLinks(near, far []*Node) {
	st.effect.await(1, "nothing is on the other side")
	eachPair(near, far, func(_, _ *Node) { st.effect.achieved = 1 })
}

// eachPair calls do for every pair of distinct nodes, one from each side.
func eachPair(side, other []*Node, do func(a, b *Node)) {
	for _, a := range side {
		for _, b := range other {
			if a != b {
				do(a, b)
			}
		}
	}
}

// operate executes a step that consists of operator commands, sending them in OSD id order.
func (st *stepRun) operate(s *scenario.Step, nodes []*Node) (undo func()) {
	c := st.c
	switch {
	case s.Outcome == scenario.Rejected: // the checkers must not expect the change
	case s.Do == "create":
		c.laterPools = append(c.laterPools, s.Pool)
	case s.Do == "pool" && !slices.Contains(c.laterPools, s.Pool):
		st.recordPoolChange(s)
	}
	osds := slices.DeleteFunc(slices.Clone(c.osds), func(o *Node) bool { return !slices.Contains(nodes, o) })
	do, back := s.Commands(st.layout(), namesOf(osds))
	st.effect.awaitReplies(len(do))
	if len(do) > 0 && do[0].PG != "" { // some PGs may be busy with a scrub of their own
		st.effect.awaitReplies(1)
	}
	st.operator.sendCommands(do, func(err error) (retry bool) {
		st.effect.noteReply(err)
		return s.Outcome != scenario.Rejected || !errors.Is(err, wire.Denied)
	})
	return func() { st.operator.sendCommands(back, alwaysRetry) }
}

// check reports a violation unless the step's condition holds.
func (st *stepRun) check(s *scenario.Step) {
	if !st.conditions.holds(s.That) {
		st.violationOf(Unexpected, "not as expected", fmt.Sprintf("check that %s: it does not hold: %s", s.That, st.conditions.describeState(s.That)))
	}
}

// injectOnce injects the random fault that a step names.
func (st *stepRun) injectOnce(s *scenario.Step) {
	st.strike = &Strike{Kind: s.Random, Number: 1, At: st.c.w.now - st.c.began, fromScenario: true}
	st.effect.strike, st.effect.why = st.strike, "the fault found nothing to strike"
	st.execute()
}

// release restarts a node that hold has kept down, or the client that runs on it.
func (st *stepRun) release(o *Node) {
	for _, cl := range st.clients.all {
		if cl.n == o {
			cl.restart()
		}
	}
	st.c.release(o)
}

// crash kills a process. If it is a client, the outcome of its in-flight operations becomes unknown.
func (st *stepRun) crash(o *Node, power bool) {
	for _, cl := range st.clients.all {
		if cl.n == o {
			cl.crash()
			return
		}
	}
	o.Crash(power)
}

// stickDisk makes the disk of an OSD or monitor hang.
func (n *Node) stickDisk() {
	if n.member != nil {
		n.StickLog(true)
	} else {
		n.Stick()
	}
}

// fill shrinks disks until their utilization reaches the percentage that the step specifies. It keeps resizing the
// disks to hold that percentage, because they are then so small that a few more writes would fill them completely. It
// returns a function that restores the original sizes.
func (st *stepRun) fill(s *scenario.Step, nodes []*Node) (undo func()) {
	share := uint64(s.Share())
	full := true
	var keep func()
	keep = func() {
		if !full || st.c.faultsEnded {
			return
		}
		for _, o := range nodes {
			o.wasLimited = true
			o.Store().SetSize(max(1, o.Store().Stats().Used) * 100_00 / max(1, share))
		}
		st.c.w.After(pollInterval, keep)
	}
	keep()
	return func() {
		full = false
		for _, o := range nodes {
			o.Store().SetSize(sumOfNodeFaults(o.faults).size)
		}
	}
}

// rot corrupts as many of the OSDs' disks as the fault budget allows.
func (st *stepRun) rot(_ *scenario.Step, nodes []*Node) (undo func()) {
	corrupted := 0
	for _, o := range nodes {
		if st.corruptOn(o) {
			corrupted++
		}
	}
	st.effect.achieved = corrupted
	return nil
}

// corruptOn corrupts a block of one object on an OSD's disk, provided that the object's other replicas are intact.
func (st *stepRun) corruptOn(o *Node) (isCorrupt bool) {
	c := st.c
	if st.budget.hasFaultyDisk() || !c.allIntact() {
		st.noEffect("nothing rots on " + o.name + ": other replicas may be corrupt or missing")
		return false
	}
	pool, _ := c.state().Map().Pool(c.pools[0].id)
	first := uint32(st.rand.IntN(int(pool.PGNum)))
	for i := range pool.PGNum {
		id := osdmap.PGID{Pool: c.pools[0].id, Seed: (first + i) % pool.PGNum}
		if acting := c.actingNodes(id); len(acting) > 2 && slices.Contains(acting, o) && st.corruptIn(o, store.SpanOf(id, pool.PGNum), acting) {
			return true
		}
	}
	st.noEffect("nothing rots on " + o.name + ": it has no object with enough intact replicas")
	return false
}

// corruptIn corrupts an object in one placement group, and reports whether it found a suitable one.
func (st *stepRun) corruptIn(o *Node, span store.Span, acting []*Node) bool {
	from, to := span.Bounds()
	items, _, err := o.Store().List(from, to, 0)
	if err != nil {
		return false
	}
	for _, item := range items {
		differs := func(member *Node) bool {
			info, err := member.Store().Stat(item.Key)
			return err != nil || info.Version != item.Info.Version
		}
		if strings.HasPrefix(item.Key.Name, "log.") || slices.ContainsFunc(acting, differs) {
			continue
		}
		if st.corrupt(o, item.Key, func(s *mem.Store, key store.Key) bool { return s.Damage(key, 0, 1) }) {
			return true
		}
	}
	return false
}

// recordPoolChange tells the checkers that a step changes a pool's size, min_size or lease duration.
func (st *stepRun) recordPoolChange(s *scenario.Step) {
	p := &st.c.pools[0]
	for i := range st.c.pools {
		if st.c.pools[i].Name == s.Pool {
			p = &st.c.pools[i]
		}
	}
	if s.Size > 0 {
		p.Size = s.Size
	}
	if s.PGs > 0 {
		p.requestedPGs = max(p.requestedPGs, s.PGs)
		st.clients.ensureLister()
	}
	if s.Min > 0 {
		p.MinSize = min(p.MinSize, s.Min) // the checkers assume the lowest min_size that the pool has had
	}
	st.c.longestSetLease = max(st.c.longestSetLease, s.Lease)
	if p == &st.c.pools[0] {
		st.c.cfg.Size, st.c.cfg.MinSize = p.Size, p.MinSize
	}
}

// switchLoad stops or restarts the clients' operations.
func (st *stepRun) switchLoad(s *scenario.Step, _ []*Node) (undo func()) {
	st.clients.setIdle(s.To == "off")
	return func() { st.clients.setIdle(s.To == "on") }
}
