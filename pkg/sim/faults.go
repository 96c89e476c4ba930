package sim

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/objecter"
	"zeph/pkg/osdmap"
	"zeph/pkg/scenario"
	"zeph/pkg/wire"
)

// strikeRun is the state shared by all strikes (fault injections) of a run.
type strikeRun struct {
	c           *Cluster
	faultsEnded bool
	strikes     []*Strike // the faults injected so far, in order
}

// striker injects one random fault (a strike), using its own random generator.
type striker struct {
	*strikeRun
	rand   *core.Rand
	strike *Strike // nil if the striker is used to run scenario steps or to end the fault phase
}

// startStrikes schedules all random faults. It returns a striker that the caller uses to end the fault phase.
func (c *Cluster) startStrikes() *striker {
	all := &strikeRun{c: c}
	for _, s := range c.planStrikes() {
		st := &striker{all, core.RandFor(c.cfg.Seed, "strike/"+s.id()), s}
		c.w.After(s.At, st.carryOut)
	}
	return &striker{strikeRun: all, rand: core.RandFor(c.cfg.Seed, "end")}
}

// strikeFuncs maps each fault kind in scenario.Kinds to the function that injects it. Each function also schedules the
// end of its fault.
var strikeFuncs = map[string]func(*striker){
	"acklag":   (*striker).delayLeaseAcks,
	"all":      (*striker).all,
	"ask":      (*striker).statusQueries,
	"atlas":    (*striker).corruptEachReplica,
	"away":     (*striker).longOutage,
	"backlog":  (*striker).backlog,
	"balance":  (*striker).balance,
	"bereave":  (*striker).wipeLastReplica,
	"blackout": (*striker).blackout,
	"block":    (*striker).block,
	"choke":    (*striker).fullQueues,
	"churn":    (*striker).churn,
	"client":   (*striker).client,
	"crash":    (*striker).crash,
	"cut":      (*striker).cut,
	"decay":    (*striker).corruptPGMetadata,
	"deceive":  (*striker).rollbackAllDisks,
	"delay":    (*striker).delay,
	"disk":     (*striker).disk,
	"double":   (*striker).double,
	"eio":      (*striker).eio,
	"flap":     (*striker).flap,
	"full":     (*striker).full,
	"garble":   (*striker).garble,
	"gone":     (*striker).gone,
	"grow":     (*striker).grow,
	"hang":     (*striker).hang,
	"hles":     (*striker).crashAfterActivation,
	"isolate":  (*striker).isolate,
	"late":     (*striker).lateTimers,
	"lie":      (*striker).rollbackDisk,
	"link":     (*striker).link,
	"load":     (*striker).load,
	"maim":     (*striker).partialWriteAndDiskFault,
	"moment":   (*striker).crashOnMessage,
	"mon":      (*striker).mon,
	"mute":     (*striker).heartbeatsOnly,
	"omap":     (*striker).corruptOmap,
	"out":      (*striker).out,
	"pair":     (*striker).isolatePair,
	"pause":    (*striker).pause,
	"pool":     (*striker).pool,
	"purge":    (*striker).purge,
	"rate":     (*striker).clockDrift,
	"recreate": (*striker).recreate,
	"refuse":   (*striker).refuse,
	"reject":   (*striker).rejectTransaction,
	"relay":    (*striker).replaceActingSet,
	"replace":  (*striker).replace,
	"replay":   (*striker).replay,
	"reset":    (*striker).reset,
	"resize":   (*striker).resize,
	"rot":      (*striker).rot,
	"rotate":   (*striker).crashSuccessors,
	"scrub":    (*striker).scrub,
	"shrink":   (*striker).mtuMismatch,
	"snap":     (*striker).snap,
	"stop":     (*striker).stop,
	"straggle": (*striker).delayPrimary,
	"swizzle":  (*striker).rollingPartition,
	"torn":     (*striker).partialWrite,
	"transfer": (*striker).transfer,
	"turn":     (*striker).alternatePrimaries,
	"twin":     (*striker).twin,
	"wall":     (*striker).clockJump,

	"zone-outage":    (*striker).zoneOutage,
	"zone-partition": (*striker).zonePartition,
}

// hasFault reports whether the run injects random faults of any of the given kinds, identified by their Name.
func (s *settings) hasFault(kinds ...string) bool {
	return slices.ContainsFunc(s.Faults, func(f scenario.Fault) bool {
		return slices.Contains(kinds, scenario.KindName(f.Kind))
	})
}

// drawOSD picks a random OSD.
func (st *striker) drawOSD() *Node { return st.c.osds[st.rand.IntN(len(st.c.osds))] }

// drawOtherOSD picks a random OSD other than o. It returns o if that is the only OSD.
func (st *striker) drawOtherOSD(o *Node) *Node {
	for {
		if other := st.drawOSD(); other != o || len(st.c.osds) == 1 {
			return other
		}
	}
}

// chance returns true with the given probability, in percent.
func (st *striker) chance(percent int) bool { return st.rand.IntN(100) < percent }

// after calls do after a random delay between lo and hi, and attributes the resulting actions to this striker's fault.
func (st *striker) after(lo, hi time.Duration, do func()) {
	st.c.w.After(drawDuration(st.rand, lo, hi), func() { st.recording(do) })
}

// injectFor calls do to inject faults, and ends those faults after a random time between lo and hi.
func (st *striker) injectFor(lo, hi time.Duration, do func()) { st.after(lo, hi, st.c.w.inject(do)) }

// kill crashes a node, and restarts it after a random time.
func (st *striker) kill(o *Node, lo, hi time.Duration) {
	o.Crash(st.chance(30))
	st.after(lo, hi, func() { st.c.restart(o) })
}

// drawDowntime picks the range for a process's downtime. It often picks a very short one, to simulate a restart by a
// supervisor.
func (st *striker) drawDowntime() (lo, hi time.Duration) {
	switch st.rand.IntN(3) {
	case 0:
		return 20 * time.Millisecond, 400 * time.Millisecond
	case 1:
		return 300 * time.Millisecond, 3 * time.Second
	}
	return 2 * time.Second, 12 * time.Second
}

func (st *striker) crash() {
	lo, hi := st.drawDowntime()
	st.kill(st.drawOSD(), lo, hi)
}

// stop sends SIGTERM to a random OSD, which is restarted after it exits. If the OSD has not exited after five seconds,
// it is killed.
func (st *striker) stop() {
	o := st.drawOSD()
	st.c.w.notify(o.name, "is asked to exit", "")
	o.Put(core.Stop{})
	starts := o.starts
	st.after(5*time.Second, 5*time.Second, func() {
		if !o.Up() || o.starts != starts {
			return
		}
		if !st.c.cfg.hasFault("pause", "hang", "disk") {
			st.c.violation("a daemon does not stop", o.name+" has not exited five seconds after SIGTERM")
		}
		st.kill(o, time.Second, 2*time.Second)
	})
}

func (st *striker) double() {
	a := st.drawOSD()
	b := st.drawOtherOSD(a)
	lo, hi := st.drawDowntime()
	st.kill(a, lo, hi)
	st.after(0, time.Second, func() { st.kill(b, lo, hi) })
}

func (st *striker) all() {
	power := st.chance(50)
	for _, o := range st.c.osds {
		o.Crash(power)
		st.after(50*time.Millisecond, 3*time.Second, func() { st.c.restart(o) })
	}
}

func (st *striker) flap() {
	o := st.drawOSD()
	st.kill(o, 20*time.Millisecond, 300*time.Millisecond)
	st.after(300*time.Millisecond, time.Second, func() { st.kill(o, 20*time.Millisecond, 300*time.Millisecond) })
}

func (st *striker) pause() { st.injectFor(100*time.Millisecond, 6*time.Second, st.drawOSD().Pause) }

func (st *striker) hang() { st.injectFor(500*time.Millisecond, 5*time.Second, st.drawOSD().Hang) }

func (st *striker) disk() {
	o := st.drawOSD()
	if st.chance(50) {
		st.injectFor(200*time.Millisecond, 5*time.Second, o.Stick)
		return
	}
	st.injectFor(time.Second, 8*time.Second, func() { o.SlowDisk(drawDuration(st.rand, 2*time.Millisecond, 300*time.Millisecond)) })
}

// full shrinks a disk until it is nearly full, full, or over capacity.
func (st *striker) full() {
	o := st.drawOSD()
	st.injectFor(time.Second, 8*time.Second, func() {
		o.limitDisk(o.Store().Stats().Used * 100 / uint64(80+st.rand.IntN(25)))
		st.c.w.Note(o.name, "disk", "is full")
	})
}

func (st *striker) reset() {
	share := 10_000 + st.rand.IntN(500_000)
	st.c.w.notify("connections", "end", strconv.Itoa(share/10_000)+" %")
	st.c.w.ResetSome(share)
}

func (st *striker) delay() {
	a := st.drawOSD()
	b := st.drawOtherOSD(a)
	by := drawDuration(st.rand, 5*time.Millisecond, 1500*time.Millisecond)
	st.injectFor(500*time.Millisecond, 5*time.Second, func() { st.c.w.Delay(a, b, by) })
}

// splitOSDs divides the OSDs into two random groups.
func (st *striker) splitOSDs() (in, rest []*Node) {
	for _, o := range st.c.osds {
		if st.rand.IntN(2) == 0 {
			in = append(in, o)
		} else {
			rest = append(rest, o)
		}
	}
	return in, rest
}

// cutBetween partitions one group of nodes from another for a random time, in one direction or both.
func (st *striker) cutBetween(from, to []*Node, both bool, lo, hi time.Duration) {
	st.injectFor(lo, hi, func() { eachLink(from, to, both, st.c.w.partition) })
}

// partition stops all messages from one node to another.
func (w *World) partition(from, to *Node) { w.Cut(from, to, wire.AllClasses) }

// eachLink calls do for every link from one group of nodes to the other, skipping self-links. If both is set, it also
// visits the reverse links.
func eachLink(from, to []*Node, both bool, do func(from, to *Node)) {
	eachPair(from, to, func(a, b *Node) {
		do(a, b)
		if both {
			do(b, a)
		}
	})
}

func (st *striker) cut() {
	lo, hi := 200*time.Millisecond, 8*time.Second
	both := st.chance(60)
	o := st.drawOSD()
	switch st.rand.IntN(6) {
	case 0: // partition one OSD from all OSDs and monitors
		st.cutBetween([]*Node{o}, append(append([]*Node(nil), st.c.osds...), st.c.mons...), both, lo, hi)
	case 1: // partition one OSD from the other OSDs
		st.cutBetween([]*Node{o}, st.c.osds, both, lo, hi)
	case 2: // partition one OSD from the monitors
		st.cutBetween([]*Node{o}, st.c.mons, both, lo, hi)
	case 3: // partition the other OSDs from one OSD
		st.cutBetween(st.c.osds, []*Node{o}, both, lo, hi)
	case 4: // partition one OSD from another
		st.cutBetween([]*Node{o}, []*Node{st.drawOtherOSD(o)}, both, lo, hi)
	default: // partition the OSDs into two groups
		a, b := st.splitOSDs()
		st.cutBetween(a, b, both, lo, hi)
	}
}

// heartbeatsOnly blocks all messages from a primary to another member, except heartbeats. Because pings in the
// heartbeat message class still arrive, the OSDs can detect the fault only by pinging in the other message classes
// (R17).
func (st *striker) heartbeatsOnly() {
	_, acting := st.drawActing()
	if len(acting) < 2 {
		return
	}
	from, to := acting[0], acting[1+st.rand.IntN(len(acting)-1)]
	classes := wire.AllClasses &^ wire.Classes(0).With(wire.Heartbeat)
	st.injectFor(500*time.Millisecond, 15*time.Second, func() { st.c.w.Cut(from, to, classes) })
}

func (st *striker) refuse() {
	w := st.c.w
	o := st.drawOSD()
	var others []*Node
	if st.chance(50) {
		others = []*Node{st.drawOtherOSD(o)}
	} else {
		others = st.c.osds
		if st.chance(50) {
			others = append(append([]*Node(nil), others...), st.c.mons...)
		}
	}
	st.injectFor(200*time.Millisecond, 6*time.Second, func() { eachLink([]*Node{o}, others, true, w.Refuse) })
}

func (st *striker) mon() {
	m := st.c.mons[st.rand.IntN(len(st.c.mons))]
	if l := st.c.log.Leader(); l != nil && st.chance(50) {
		m = l
	}
	lo, hi := 200*time.Millisecond, 6*time.Second
	switch st.rand.IntN(5) {
	case 0:
		st.kill(m, lo, hi)
	case 1:
		st.injectFor(lo, hi, m.Pause)
	case 2:
		st.cutBetween([]*Node{m}, st.c.mons, st.chance(70), lo, hi)
	case 3:
		st.injectFor(lo, hi, func() { m.StickLog(true) })
	default:
		st.c.log.elect(nil)
	}
}

func (st *striker) out() {
	id := strconv.Itoa(st.rand.IntN(len(st.c.osds)))
	switch st.rand.IntN(6) {
	case 0, 1:
		st.c.operator.command(nil, "osd out", "id", id)
	case 2:
		st.c.operator.command(nil, "osd reweight", "id", id, "weight", "0."+strconv.Itoa(1+st.rand.IntN(9)))
	case 3:
		st.c.operator.command(nil, "osd primary-affinity", "id", id, "weight", "0."+strconv.Itoa(st.rand.IntN(10)))
	case 4:
		st.c.operator.command(nil, "osd down", "id", id)
	default:
		st.c.operator.command(nil, "osd in", "id", id)
	}
}

func (st *striker) replace() { st.replaceDiskOf(st.drawOSD()) }

// replaceDiskOf swaps an OSD's disk for an empty one under the same id, and has an operator declare the old disk lost.
func (st *striker) replaceDiskOf(o *Node) {
	if c := st.c; c.mayFail(o) {
		o.Crash(st.chance(50))
		c.replaceDisk(slices.Index(c.osds, o), func(start func()) { st.after(0, 2*time.Second, start) })
		c.callOperator()
	}
}

// client crashes a client, leaving the outcome of its in-flight operations unknown.
func (st *striker) client() {
	cl := st.c.clients[st.rand.IntN(len(st.c.clients))]
	cl.crash()
	st.after(10*time.Millisecond, time.Second, func() {
		if !cl.n.Up() {
			cl.n.Start()
			cl.start()
		}
	})
}

// pool changes the pool's size and min_size, keeping both at or above the scenario's min_size. It may also change the
// lease duration, so that an interval with long leases is followed by one with short leases, or vice versa.
func (st *striker) pool() {
	least, most := st.c.cfg.MinSize, st.c.cfg.Size
	if st.c.hasFaultyDisk() { // going down to one replica would exceed the fault budget
		least = max(least, min(2, most))
	}
	size := least + st.rand.IntN(most-least+1)
	if st.c.cfg.K > 0 {
		size = most // an erasure pool's size is fixed
	}
	lease := st.c.cfg.Lease
	if st.chance(50) {
		lease = max(100*time.Millisecond, pick(st.rand, lease/4, lease/2, 2*lease))
	}
	st.setPool(size, least+st.rand.IntN(size-least+1), lease, st.c.operator.command)
}

// setPool sets the size, min_size and lease interval of the first pool.
func (st *striker) setPool(size, least int, lease time.Duration, command func(func(objecter.Done), string, ...string)) {
	st.c.longestSetLease = max(st.c.longestSetLease, lease)
	command(nil, "pool set", "name", st.c.pools[0].Name, "size", strconv.Itoa(size), "min_size", strconv.Itoa(least),
		"read_lease_interval", scenario.Millis(lease), "yes", "true")
}

// scrub has an operator scrub or repair a placement group.
func (st *striker) scrub() {
	id, what := st.drawPG(), pick(st.rand, "pg scrub", "pg deep-scrub", "pg deep-scrub", "pg repair")
	st.c.w.notify("operators", what, st.c.pgName(id))
	st.c.operator.commandPG(id, what)
}

// drawPG picks a random placement group from any pool.
func (st *striker) drawPG() osdmap.PGID { return st.c.pgAt(st.rand.IntN(st.c.pgCount())) }

// endFaults ends all faults and restarts every node that has not been removed permanently.
func (st *striker) endFaults() {
	st.faultsEnded = true
	c := st.c
	leftOut := c.osdsLeftOut()
	c.w.Note("nemesis", "ends", fmt.Sprint(c.faults))
	c.w.HealAll()
	c.callOperator()
	c.endAllTwins()
	c.log.Tune(func(l *LogConfig) { l.Depose, l.Slow = 0, 2*time.Millisecond })
	for _, cl := range c.clients {
		if !cl.n.Up() {
			cl.n.Start()
			cl.start()
		}
	}
	c.awaitCommands()
	// Restore the pool settings in case a random fault changed them. If only scenario steps can have changed them,
	// leave them as they are.
	if c.cfg.Steps == nil || st.c.cfg.hasFault("pool") {
		st.setPool(c.cfg.Size, c.cfg.MinSize, c.cfg.Lease, func(_ func(objecter.Done), name string, args ...string) { c.commandUntilDone(name, args...) })
	}
	for _, m := range c.mons {
		m.LateTimers(0)
		m.StickLog(false)
		m.Resume()
		m.Start()
	}
	for id, o := range c.osds {
		c.gone[id] = c.gone[id] || slices.Contains(leftOut, id) && !o.Up()
		o.onEvent = nil
		o.Unstick()
		o.SlowDisk(0)
		o.limitDisk(0)
		o.Resume()
		c.restart(o)
		if name := strconv.Itoa(id); id == c.lost {
			c.commandUntilDone("osd out", "id", name)
		} else if !slices.Contains(leftOut, id) {
			c.commandUntilDone("osd reweight", "id", name, "weight", "1")
		}
		o.LateTimers(0)
		if st.c.cfg.hasFault("rate") {
			o.SetRate(0)
		}
		if st.c.cfg.hasFault("churn") {
			c.unchurn(id)
		}
	}
	if c.cfg.hasFault("backlog") {
		c.endBacklog()
	}
	if c.cfg.hasFault("balance") {
		c.endBalance()
	}
}
