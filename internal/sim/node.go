package sim

import (
	"errors"
	"fmt"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

// Spec describes a node.
type Spec struct {
	Entity string // such as osd.3, mon.a or client.w1
	Disk   bool   // whether it has a disk
	Log    *Log   // the replicated log that it is a member of, or nil
	Member string // the node's member id in Log
	Hints  bool   // whether the node subscribes to hints about new maps

	Identity *Identity // the node's credentials; nil if it does not authenticate

	// Make creates the core each time the node starts, and also returns the core's initial events.
	Make func(Start) (core.Core, []core.Event)

	// CarryOut executes the effects that are specific to this kind of core. It may be nil.
	CarryOut func(n *Node, effect core.Effect)
}

// Start is passed to Spec.Make.
type Start struct {
	Seed  uint64
	GID   wire.GID
	Store *mem.Store // nil if the node has no disk
	Moved bool       // whether the disk was last used on a different node
	Time  core.Time
}

// Node is a machine with one process, which may be down.
type Node struct {
	w           *World
	index       int
	name        string
	entity      wire.Entity
	zone        int // noZone if the node is not in a zone
	spec        Spec
	disk        *disk
	hardware    *machine // see Node.machine
	clock       clock
	member      *member
	process     *process // nil while the node is down
	silent      bool     // while it is down, connection attempts time out instead of being refused
	isWithheld  bool     // the operator keeps it down during a disaster, so Start does nothing
	isLockedOut bool     // the monitors have lost the key of this OSD; see disaster.revertKeys
	starts      int
	rand        *core.Rand // for its clocks and the seeds of its processes
	dice        core.Dice
	faults      layers[nodeFaults]
	paused      bool
	hung        bool // the event loop is stalled, but the messenger still answers pings
	hungSince   time.Duration
	timerDelay  time.Duration    // maximum delay added to timers
	onEvent     func(core.Event) // called after each event that the core has handled; may be nil
	exited      error
	renamedTo   []wire.GID // gids that the node's processes adopted through core.Rename
	twin        *Node      // a second node that runs the same entity, if any
	isTwin      bool       // whether it is another node's twin
	wasLimited  bool       // a fault has limited the size of its disk at some time
	txnFaults
}

// process is one incarnation of a node's process, from start to exit.
type process struct {
	n             *Node
	gid           wire.GID
	core          core.Core
	inbox         core.Inbox
	turn          []core.Event
	turnScheduled bool          // whether a call to takeTurn is scheduled
	busyUntil     time.Duration // when the core finishes its most recent batch of events
	links         []*link
	sessions      []*session
	index         index
	tickets       tickets
	search        monSearch
	requests      map[core.Request]*call // never iterated
	lastReq       core.Request
	event         func() // takeTurn as a func value, cached so that scheduling it does not allocate
}

// Add adds a node, which is initially down.
func (w *World) Add(spec Spec) *Node {
	entity, err := wire.ParseEntity(spec.Entity)
	if err != nil {
		panic("sim: Add: " + err.Error())
	}
	n := &Node{w: w, index: len(w.nodes), name: spec.Entity, entity: entity, zone: noZone, spec: spec,
		rand: core.RandFor(w.cfg.Seed, spec.Entity), dice: core.DiceFor(w.cfg.Seed, spec.Entity)}
	n.clock = n.randomClock()
	if spec.Disk {
		n.disk = newDisk(n)
	}
	w.nodes = append(w.nodes, n)
	w.byEntity[entity] = n
	for i := range w.linkFaults {
		w.linkFaults[i] = append(w.linkFaults[i], linkFaults{})
	}
	w.linkFaults = append(w.linkFaults, make([]linkFaults, len(w.nodes)))
	if spec.Log != nil {
		n.member = spec.Log.join(n)
	}
	return n
}

// randomClock generates a random clock for the node.
func (n *Node) randomClock() clock {
	c := clock{start: n.w.now, base: randomDuration(n.rand, time.Second, time.Hour),
		wall: firstWall + randomDuration(n.rand, 0, 2*time.Hour)} // no code may rely on wall clocks
	if n.w.cfg.SameWallClocks {
		c.wall = firstWall
	}
	if d := n.w.cfg.DriftPPM; d > 0 {
		c.ppm = int64(n.rand.IntN(2*d+1) - d)
	}
	return c
}

// Name returns the name of the entity.
func (n *Node) Name() string { return n.name }

// Core returns the core of the running process, or nil if the node is down.
func (n *Node) Core() core.Core {
	if n.process == nil {
		return nil
	}
	return n.process.core
}

// GID returns the gid of the running process, or 0 if the node is down.
func (n *Node) GID() wire.GID {
	if n.process == nil {
		return 0
	}
	return n.process.gid
}

// Up reports whether the node's process is running.
func (n *Node) Up() bool { return n.process != nil }

// Paused reports whether the process is paused.
func (n *Node) Paused() bool { return n.paused }

// Store gives checkers direct access to the node's store, bypassing the simulated disk latency.
func (n *Node) Store() *mem.Store { return n.disk.store }

// Time returns the readings of the node's clocks.
func (n *Node) Time() core.Time {
	return core.Time{
		Mono: n.clock.monoAt(n.w.now),
		Wall: osdmap.UnixMilli((n.clock.wall + n.clock.leap + n.w.now) / time.Millisecond),
	}
}

// Start starts the process, unless it is already running.
func (n *Node) Start() {
	if n.process != nil || n.isWithheld {
		return
	}
	n.starts++
	n.silent, n.exited = false, nil
	n.endStalls()
	seed := n.rand.Uint64()
	proc := &process{n: n, gid: wire.GID(core.RandFor(seed, "gid").Uint64() | 1), requests: make(map[core.Request]*call), index: newIndex(), tickets: newTickets(n)}
	proc.event = proc.takeTurn
	n.process = proc
	n.w.trace.begin(n.w.now, n.name, "start").hex("gid", uint64(proc.gid)).end(nil)
	n.w.notify(n.name, "start", "")
	s := Start{Seed: seed, GID: proc.gid, Time: n.Time()}
	if n.disk != nil {
		s.Store, s.Moved = n.disk.store, n.disk.home != n
	}
	var first []core.Event
	proc.core, first = n.spec.Make(s)
	for _, ev := range first {
		proc.put(ev)
	}
	if n.disk != nil {
		n.disk.sendStats(proc)
	}
	if n.member != nil {
		n.member.start()
	}
	proc.scheduleTurn()
}

// Crash kills the process. If power is set, the machine loses power too: new connections time out instead of being
// refused, and peers are not told that existing connections have closed.
func (n *Node) Crash(power bool) {
	if n.process != nil && n.disk != nil {
		n.disk.uncleanStops++
		if n.w.onCrash != nil {
			n.w.onCrash(n)
		}
	}
	n.endProcess(power)
}

// endProcess cleans up after a process that was killed or has exited.
func (n *Node) endProcess(power bool) {
	proc := n.process
	if proc == nil {
		return
	}
	what := "crash"
	if power {
		what = "power cut"
	}
	n.w.Note(n.name, what, "")
	n.process, n.silent = nil, power
	n.endStalls()
	for _, s := range proc.sessions {
		s.abandon(proc, !power)
	}
	if n.disk != nil {
		n.disk.crash()
	}
	if n.member != nil {
		n.member.crash()
	}
}

// Wipe gives the node an empty disk. The node must be down.
func (n *Node) Wipe() {
	n.w.Note(n.name, "wipe", "")
	n.disk = newDisk(n)
}

// Pause stops the process as SIGSTOP does.
func (n *Node) Pause() {
	n.paused, n.fault().paused = true, true
	n.w.Note(n.name, "pause", "")
}

// Hang stalls the event loop. The messenger keeps answering pings.
func (n *Node) Hang() {
	if !n.hung {
		n.hungSince = n.w.now
	}
	n.hung, n.fault().hung = true, true
	n.w.Note(n.name, "hang", "")
}

// Resume continues a paused or hung process.
func (n *Node) Resume() {
	n.endStalls()
	n.wake()
}

// endStalls ends every pause and hang of the process.
func (n *Node) endStalls() {
	n.paused, n.hung = false, false
	n.faults.edit(func(f *nodeFaults) { f.paused, f.hung = false, false })
}

// wake resumes the work that a pause or hang held up, unless another pause or hang is still in effect.
func (n *Node) wake() {
	if !n.paused && !n.hung {
		n.w.Note(n.name, "resume", "")
	}
	if n.disk != nil {
		n.disk.resume()
	}
	if n.process != nil {
		n.process.scheduleTurn()
	}
	n.w.resumePipes()
}

// Put delivers an event that is specific to the core, such as a client request.
func (n *Node) Put(ev core.Event) {
	if n.process != nil {
		n.process.put(ev)
	}
}

// alive reports whether the process is still running.
func (proc *process) alive() bool { return proc.n.process == proc }

// put queues an event in the core's inbox.
func (proc *process) put(ev core.Event) {
	proc.inbox.Put(ev)
	proc.scheduleTurn()
}

// scheduleTurn schedules a call to takeTurn if events are waiting, unless one is already scheduled.
func (proc *process) scheduleTurn() {
	n := proc.n
	if proc.turnScheduled || n.paused || n.hung || proc.inbox.Len() == 0 {
		return
	}
	proc.turnScheduled = true
	longest := 20 * time.Microsecond
	if n.w.isModeled() {
		longest = modeledTurnDelay
	}
	n.w.queue.add(max(n.w.now, proc.busyUntil)+randomDuration(n.random(), time.Microsecond, longest), proc.event)
}

// takeTurn dequeues the pending events, reads the clock once, and feeds the events to the core.
func (proc *process) takeTurn() {
	n := proc.n
	proc.turnScheduled = false
	if !proc.alive() || n.paused || n.hung {
		return
	}
	proc.turn = proc.inbox.Take(proc.turn[:0])
	now := n.Time()
	proc.busyUntil = n.w.now + time.Duration(len(proc.turn))*2*time.Microsecond
	for _, ev := range proc.turn {
		n.traceEvent(ev)
		for _, e := range proc.core.Step(now, ev) {
			proc.execute(e)
			if !proc.alive() {
				return
			}
		}
		if n.onEvent != nil {
			n.onEvent(ev)
			if !proc.alive() {
				return
			}
		}
	}
	proc.scheduleTurn()
}

// execute executes one of the core's effects.
func (proc *process) execute(e core.Effect) {
	n, w := proc.n, proc.n.w
	if w.onEffect != nil {
		w.onEffect(n, e)
	}
	switch e := e.(type) {
	case core.Send:
		proc.send(&e)
	case core.Call:
		proc.call(&e)
	case core.Reply:
		proc.answer(e.To, &message{kind: replied, epoch: e.Epoch, body: e.Body, bulk: e.Bulk})
	case core.Fail:
		proc.answer(e.To, &message{kind: failed, epoch: e.Epoch, body: e.Err})
	case core.Drop:
		if c := proc.requests[e.To]; c != nil {
			c.patience = 0
		}
		delete(proc.requests, e.To)
	case core.Publish:
		proc.publish(&e)
	case core.Report:
		proc.report(&e)
	case core.SetTimer:
		proc.setTimer(e)
	case core.Continue:
		proc.put(e)
	case core.Measure: // ignored: the cores' own timestamps are exact in virtual time
	case core.Hurry: // ignored: simulated reads do not wait for room for their replies
	case core.Submit:
		n.disk.submit(e)
	case core.Read:
		n.disk.read(proc, e)
	case core.Propose:
		n.member.propose(e.Token, e.Command)
	case core.Barrier:
		n.member.propose(e.Token, nil)
	case core.ChangeMembers:
		n.member.change(e)
	case core.InspectLog:
		proc.put(core.Answered{Token: e.Token, Err: errors.New("the simulator models the log, and runs no Raft")})
	case core.Log:
		if w.trace != nil {
			w.trace.begin(w.now, n.name, "log").text("message", e.Message).text("args", logArgs(e.Args)).end(nil)
		}
	case core.Demand: // ignored: simulated sessions never require authentication; see Identity
	case core.Recycle: // ignored: sender and receiver share a message's buffer, so it cannot be reused
	case core.NewMonmap: // the addresses of simulated monitors never change
		proc.search = monSearch{known: core.MonDests(&e.Monmap)}
	case core.Ready:
		if n.disk != nil {
			n.disk.home = n
		}
	case core.Rename:
		proc.rename(e.GID)
	case core.Exit:
		proc.exit(e.Err)
	default:
		if n.spec.CarryOut == nil {
			panic(fmt.Sprintf("sim: %s: unknown effect %T", n.name, e))
		}
		n.spec.CarryOut(n, e)
	}
}

// exit handles a voluntary exit. Peers see the process's connections close.
func (proc *process) exit(err error) {
	n := proc.n
	text := "well"
	if err != nil {
		text = err.Error()
	}
	n.w.trace.begin(n.w.now, n.name, "exit").text("text", text).end(nil)
	if err != nil {
		n.Crash(false)
	} else {
		n.endProcess(false)
	}
	n.exited = err
	if n.w.onExit != nil {
		n.w.onExit(n, err)
	}
}
