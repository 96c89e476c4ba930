package sim

import (
	"slices"
	"strconv"
	"time"

	"zeph/internal/core"
	"zeph/internal/core/objecter"
	"zeph/internal/sim/scenario"
	"zeph/pkg/wire"
)

// faultFuncs maps the label of each kind in scenario.Kinds to the function that injects it. Each function also
// schedules the end of its fault.
var faultFuncs = map[string]func(*fault){
	"all":                    crashAllOSDs,
	"alternate-primaries":    alternatePrimaries,
	"backlog":                buildBacklog,
	"balance":                disturbBalancer,
	"blackout":               blackout,
	"block":                  blockPort,
	"churn":                  churnCrush,
	"client":                 crashClient,
	"clock-drift":            clockDrift,
	"clock-jump":             clockJump,
	"clock-leap":             leapClocks,
	"contend":                contend,
	"corrupt-each-replica":   corruptEachReplica,
	"corrupt-omap":           corruptOmap,
	"corrupt-pg-metadata":    corruptPGMetadata,
	"crash":                  crashOSD,
	"crash-after-activation": crashAfterActivation,
	"crash-on-message":       crashOnMessage,
	"crash-successors":       crashSuccessors,
	"cut":                    partitionOSDs,
	"delay":                  delayLink,
	"delay-lease-acks":       delayLeaseAcks,
	"delay-primary":          delayPrimary,
	"disk":                   slowDisk,
	"double":                 crashTwoOSDs,
	"eio":                    failDiskWrite,
	"flap":                   flapOSD,
	"full":                   fillDisk,
	"full-queues":            fillQueues,
	"garble":                 truncateMessages,
	"gone":                   removeAnyOSD,
	"grow":                   growCluster,
	"hang":                   hangOSD,
	"heartbeats-only":        heartbeatsOnly,
	"isolate":                isolatePrimary,
	"isolate-pair":           isolatePair,
	"lag":                    lagLinks,
	"late-timers":            delayTimers,
	"link":                   flapLink,
	"load":                   raiseLoad,
	"long-outage":            longOutage,
	"mon":                    disturbMonitor,
	"mtu-mismatch":           mtuMismatch,
	"old-osd-copy":           startOldCopy,
	"out":                    changeOSDState,
	"partial-write":          partialWrite,
	"partial-write-bad-disk": partialWriteAndDiskFault,
	"pause":                  pauseOSD,
	"pool":                   changePool,
	"purge":                  destroyOSD,
	"recover-from-osds":      rebuildMonitors,
	"recover-stale-monitor":  recoverSurvivor,
	"recreate":               recreatePool,
	"refuse":                 refuseConnections,
	"reject-transaction":     rejectTransaction,
	"remove-while-away":      removeWhileAway,
	"replace":                replaceAnyDisk,
	"replace-acting-set":     replaceActingSet,
	"replay":                 replayMessages,
	"reset":                  resetConnections,
	"resize":                 splitPGs,
	"restore-monitors":       restoreMonitors,
	"rollback-all-disks":     rollbackAllDisks,
	"rollback-disk":          rollbackDisk,
	"rolling-partition":      rollingPartition,
	"rot":                    corruptAnyObject,
	"scrub":                  scrubPG,
	"slow-link":              throttleLink,
	"snap":                   changeSnapshots,
	"status-queries":         queryStatus,
	"stop":                   stopOSD,
	"transfer":               transferLeadership,
	"twin":                   startTwin,
	"wipe-last-replica":      wipeLastReplica,
	"zone-outage":            zoneOutage,
	"zone-partition":         zonePartition,
}

// hasFault reports whether the run injects random faults of any of the given kinds, identified by their labels.
func (s *settings) hasFault(kinds ...string) bool {
	return slices.ContainsFunc(s.Faults, func(f scenario.Fault) bool {
		return slices.Contains(kinds, scenario.KindLabel(f.Kind))
	})
}

func crashOSD(f *fault) {
	lo, hi := f.pickDowntime()
	f.kill(f.pickOSD(), lo, hi)
}

// stopOSD sends SIGTERM to a random OSD, which is restarted after it exits. If the OSD has not exited after five
// seconds, it is killed.
func stopOSD(f *fault) {
	o := f.pickOSD()
	f.c.w.notify(o.name, "is asked to exit", "")
	o.Put(core.Stop{})
	starts := o.starts
	f.after(5*time.Second, 5*time.Second, func() {
		if !o.Up() || o.starts != starts {
			return
		}
		if !f.c.cfg.hasFault("pause", "hang", "disk") {
			f.violation("a daemon does not stop", o.name+" has not exited five seconds after SIGTERM")
		}
		f.kill(o, time.Second, 2*time.Second)
	})
}

func crashTwoOSDs(f *fault) {
	a := f.pickOSD()
	b := f.pickOtherOSD(a)
	lo, hi := f.pickDowntime()
	f.kill(a, lo, hi)
	f.after(0, time.Second, func() { f.kill(b, lo, hi) })
}

func crashAllOSDs(f *fault) {
	power := f.chance(50)
	for _, o := range f.c.osds {
		o.Crash(power)
		f.after(50*time.Millisecond, 3*time.Second, func() { f.c.restart(o) })
	}
}

func flapOSD(f *fault) {
	o := f.pickOSD()
	f.kill(o, 20*time.Millisecond, 300*time.Millisecond)
	f.after(300*time.Millisecond, time.Second, func() { f.kill(o, 20*time.Millisecond, 300*time.Millisecond) })
}

func pauseOSD(f *fault) { f.injectFor(100*time.Millisecond, 6*time.Second, f.pickOSD().Pause) }

func hangOSD(f *fault) { f.injectFor(500*time.Millisecond, 5*time.Second, f.pickOSD().Hang) }

func slowDisk(f *fault) {
	o := f.pickOSD()
	if f.chance(50) {
		f.injectFor(200*time.Millisecond, 5*time.Second, o.Stick)
		return
	}
	f.injectFor(time.Second, 8*time.Second, func() { o.SlowDisk(randomDuration(f.rand, 2*time.Millisecond, 300*time.Millisecond)) })
}

// fillDisk shrinks a disk until it is nearly full, full, or over capacity.
func fillDisk(f *fault) {
	o := f.pickOSD()
	f.injectFor(time.Second, 8*time.Second, func() {
		o.limitDisk(o.Store().Stats().Used * 100 / uint64(80+f.rand.IntN(25)))
		f.c.w.Note(o.name, "disk", "is full")
	})
}

func resetConnections(f *fault) {
	share := 10_000 + f.rand.IntN(500_000)
	f.c.w.notify("connections", "end", strconv.Itoa(share/10_000)+" %")
	f.c.w.ResetSome(share)
}

func delayLink(f *fault) {
	a := f.pickOSD()
	b := f.pickOtherOSD(a)
	by := randomDuration(f.rand, 5*time.Millisecond, 1500*time.Millisecond)
	f.injectFor(500*time.Millisecond, 5*time.Second, func() { f.c.w.Delay(a, b, by) })
}

// splitOSDs divides the OSDs into two random groups.
func (f *fault) splitOSDs() (in, rest []*Node) {
	for _, o := range f.c.osds {
		if f.rand.IntN(2) == 0 {
			in = append(in, o)
		} else {
			rest = append(rest, o)
		}
	}
	return in, rest
}

// partitionBetween partitions one group of nodes from another for a random time, in one direction or both.
func (f *fault) partitionBetween(from, to []*Node, both bool, lo, hi time.Duration) {
	f.injectFor(lo, hi, func() { eachLink(from, to, both, f.c.w.partition) })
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

func partitionOSDs(f *fault) {
	lo, hi := 200*time.Millisecond, 8*time.Second
	both := f.chance(60)
	o := f.pickOSD()
	switch f.rand.IntN(6) {
	case 0: // partition one OSD from all OSDs and monitors
		f.partitionBetween([]*Node{o}, slices.Concat(f.c.osds, f.c.mons), both, lo, hi)
	case 1: // partition one OSD from the other OSDs
		f.partitionBetween([]*Node{o}, f.c.osds, both, lo, hi)
	case 2: // partition one OSD from the monitors
		f.partitionBetween([]*Node{o}, f.c.mons, both, lo, hi)
	case 3: // partition the other OSDs from one OSD
		f.partitionBetween(f.c.osds, []*Node{o}, both, lo, hi)
	case 4: // partition one OSD from another
		f.partitionBetween([]*Node{o}, []*Node{f.pickOtherOSD(o)}, both, lo, hi)
	default: // partition the OSDs into two groups
		a, b := f.splitOSDs()
		f.partitionBetween(a, b, both, lo, hi)
	}
}

// heartbeatsOnly blocks all messages from a primary to another member, except heartbeats. Because pings in the
// heartbeat message class still arrive, the OSDs can detect the fault only by pinging in the other message classes.
func heartbeatsOnly(f *fault) {
	_, acting := f.pickActing()
	if len(acting) < 2 {
		return
	}
	from, to := acting[0], acting[1+f.rand.IntN(len(acting)-1)]
	classes := wire.AllClasses &^ wire.Classes(0).With(wire.Heartbeat)
	f.injectFor(500*time.Millisecond, 15*time.Second, func() { f.c.w.Cut(from, to, classes) })
}

func refuseConnections(f *fault) {
	w := f.c.w
	o := f.pickOSD()
	var others []*Node
	if f.chance(50) {
		others = []*Node{f.pickOtherOSD(o)}
	} else {
		others = f.c.osds
		if f.chance(50) {
			others = slices.Concat(others, f.c.mons)
		}
	}
	f.injectFor(200*time.Millisecond, 6*time.Second, func() { eachLink([]*Node{o}, others, true, w.Refuse) })
}

func disturbMonitor(f *fault) {
	m := f.c.mons[f.rand.IntN(len(f.c.mons))]
	if l := f.c.log.Leader(); l != nil && f.chance(50) {
		m = l
	}
	lo, hi := 200*time.Millisecond, 6*time.Second
	switch f.rand.IntN(5) {
	case 0:
		f.kill(m, lo, hi)
	case 1:
		f.injectFor(lo, hi, m.Pause)
	case 2:
		f.partitionBetween([]*Node{m}, f.c.mons, f.chance(70), lo, hi)
	case 3:
		f.injectFor(lo, hi, func() { m.StickLog(true) })
	default:
		f.c.log.elect(nil)
	}
}

func changeOSDState(f *fault) {
	id := strconv.Itoa(f.rand.IntN(len(f.c.osds)))
	switch f.rand.IntN(6) {
	case 0, 1:
		f.operator.command(nil, "osd out", "id", id)
	case 2:
		f.operator.command(nil, "osd reweight", "id", id, "weight", "0."+strconv.Itoa(1+f.rand.IntN(9)))
	case 3:
		f.operator.command(nil, "osd primary-affinity", "id", id, "weight", "0."+strconv.Itoa(f.rand.IntN(10)))
	case 4:
		f.operator.command(nil, "osd down", "id", id)
	default:
		f.operator.command(nil, "osd in", "id", id)
	}
}

func replaceAnyDisk(f *fault) { f.replaceDiskOf(f.pickOSD()) }

// replaceDiskOf swaps an OSD's disk for an empty one under the same id, and has an operator declare the old disk lost.
func (f *fault) replaceDiskOf(o *Node) {
	if f.budget.mayFail(o) {
		c := f.c
		o.Crash(f.chance(50))
		f.operator.replaceDisk(slices.Index(c.osds, o), func(start func()) { f.after(0, 2*time.Second, start) })
		f.operator.alert()
	}
}

// crashClient crashes a client, leaving the outcome of its in-flight operations unknown.
func crashClient(f *fault) {
	cl := f.clients.all[f.rand.IntN(len(f.clients.all))]
	cl.crash()
	f.after(10*time.Millisecond, time.Second, cl.restart)
}

// changePool changes the pool's size and min_size, keeping both at or above the scenario's min_size. It may also change
// the lease duration, so that an interval with long leases is followed by one with short leases, or vice versa.
func changePool(f *fault) {
	least, most := f.c.cfg.MinSize, f.c.cfg.Size
	if f.budget.hasFaultyDisk() { // going down to one replica would exceed the fault budget
		least = max(least, min(2, most))
	}
	size := least + f.rand.IntN(most-least+1)
	if f.c.cfg.K > 0 {
		size = most // an erasure pool's size is fixed
	}
	lease := f.c.cfg.Lease
	if f.chance(50) {
		lease = max(100*time.Millisecond, pick(f.rand, lease/4, lease/2, 2*lease))
	}
	f.setPool(size, least+f.rand.IntN(size-least+1), lease, f.operator.command)
}

// setPool sets the size, min_size and lease interval of the first pool.
func (inj *injector) setPool(size, least int, lease time.Duration, command func(func(objecter.Done), string, ...string)) {
	inj.c.longestSetLease = max(inj.c.longestSetLease, lease)
	command(nil, "pool set", "name", inj.c.pools[0].Name, "size", strconv.Itoa(size), "min_size", strconv.Itoa(least),
		"read_lease_interval", scenario.Millis(lease), "yes", "true")
}

// scrubPG has an operator scrub or repair a placement group.
func scrubPG(f *fault) {
	id, what := f.pickPG(), pick(f.rand, "pg scrub", "pg deep-scrub", "pg deep-scrub", "pg repair")
	f.c.w.notify("operators", what, f.c.pgName(id))
	f.operator.commandPG(id, what)
}
