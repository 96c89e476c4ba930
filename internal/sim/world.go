package sim

import (
	"cmp"
	"io"
	"time"

	"zeph/internal/core"
	"zeph/pkg/store"
	"zeph/pkg/store/mem"
	"zeph/pkg/wire"
)

// Config configures a simulated World. Most runs generate these values from the seed.
type Config struct {
	Seed           uint64
	Trace          io.Writer // receives each event as a JSON line; if nil, lines are only hashed
	NoTrace        bool      // skip the trace and its hash, which is slightly faster
	Detail         bool      // include message contents in Trace; they are not hashed
	Summaries      bool      // add what a Diagram needs to Trace: summaries of messages, and the messages that are blocked
	EncodeMessages bool      // encode and decode each message, as real messengers do

	Latency        time.Duration // minimum message latency; default 50 µs
	Jitter         time.Duration // maximum random addition to Latency; default 200 µs
	SlowMessages   int           // rate, per million, of messages that are delayed up to 100 times longer
	QueueFull      int           // rate, per million, of sends that hit a full queue
	HintLoss       int           // rate, per million, at which hint messages are lost
	Commit         time.Duration // minimum disk commit latency; default 300 µs
	DriftPPM       int           // maximum clock drift, in parts per million
	SameWallClocks bool          // start every node's wall clock at the same value
}

func (c *Config) defaults() {
	c.Latency = cmp.Or(c.Latency, 50*time.Microsecond)
	c.Jitter = cmp.Or(c.Jitter, 200*time.Microsecond)
	c.Commit = cmp.Or(c.Commit, 300*time.Microsecond)
}

// World is a set of nodes running in virtual time. It is not safe for concurrent use.
type World struct {
	cfg        Config
	now        time.Duration
	queue      queue
	trace      *trace
	nodes      []*Node
	byEntity   map[wire.Entity]*Node // index of nodes; never iterated, to keep runs deterministic
	zones      geography
	linkFaults [][]linkFaults // by sender index, then by receiver index
	// link faults, with one layer for each injection; the layers are combined into linkFaults. The map is never
	// iterated, to keep runs deterministic.
	lateUntil    map[[2]*Node]time.Duration // when the last message that a fault has delayed on a link arrives
	linkLayers   map[[2]*Node]*layers[linkFaults]
	injecting    *injection // collects the faults of the World.inject call in progress; nil outside such a call
	stoppedPipes []*pipe    // pipes blocked until resumePipes, in the order they stopped
	lastID       uint64     // last session or request id; ids are never reused
	dice         core.Dice
	linkRand     core.Rand // see randomFor
	stopped      bool
	halted       bool // the run was abandoned, so Run only advances the time
	steps        uint64
	onExit       func(n *Node, err error)                        // called when a core exits; may be nil
	onCrash      func(n *Node)                                   // called before a node with a disk crashes; may be nil
	onNote       func(who, what, text string)                    // called for each Note; may be nil
	onMessage    func(from, to *Node, m *message, about subject) // called for each traced message; may be nil
	// called for each message that arrives, even if there is no trace; may be nil
	onArrival func(from, to *Node, class wire.Class, m *message)
	// onReply, if set, is called for each reply that a process sends, even if the reply is then lost.
	onReply func(from *Node, about subject, body any)
	// onCall, if set, is called for each request. It returns a function that receives the body of the reply, or nil.
	onCall func(*core.Call) func(reply any)

	onEffect func(n *Node, e core.Effect)  // called before each effect is executed; may be nil
	readerOf func(*mem.Store) store.Reader // wraps a store for the cores' reads; may be nil

	// reportsProgress makes an OSD keep the calls that it is working on from timing out. A real OSD tries to, but its
	// reports can be late.
	reportsProgress bool

	onCrossing    func(*pipe)   // called when a pipe's first message starts to cross a slow link; may be nil
	crossingUntil time.Duration // when all such messages will have crossed

	follower traffic // nil unless the web UI follows a PG

	machines *machines   // nil without hardware
	filler   *mem.Filler // lets the stores hold large objects; nil unless the run is an experiment
}

// New returns a world without nodes.
func New(cfg Config) *World {
	cfg.defaults()
	w := &World{cfg: cfg, byEntity: make(map[wire.Entity]*Node), dice: core.DiceFor(cfg.Seed, "network")}
	w.lateUntil = make(map[[2]*Node]time.Duration)
	w.linkLayers = make(map[[2]*Node]*layers[linkFaults])
	if !cfg.NoTrace {
		w.trace = newTrace(cfg.Trace)
		if _, draws := cfg.Trace.(drawer); draws || (cfg.Summaries && cfg.Trace != nil) {
			w.trace.asides = newTrace(cfg.Trace)
		}
	}
	return w
}

// Now returns the virtual time.
func (w *World) Now() time.Duration { return w.now }

// Steps returns the number of events processed so far.
func (w *World) Steps() uint64 { return w.steps }

// Hash returns the hash of the trace so far.
func (w *World) Hash() string { return w.trace.sum() }

// Last returns the last n lines of the trace.
func (w *World) Last(n int) []string { return w.trace.newest(uint64(n)) }

// Nodes returns all nodes, in the order in which they were added.
func (w *World) Nodes() []*Node { return w.nodes }

// After schedules the callback do to run after d of virtual time.
func (w *World) After(d time.Duration, do func()) { w.queue.add(w.now+max(0, d), do) }

// Run processes events until virtual time reaches the given time or Stop is called.
func (w *World) Run(until time.Duration) {
	w.stopped = false
	for !w.stopped && !w.halted && len(w.queue.heap) > 0 && w.queue.heap[0].at <= until {
		ev := w.queue.pop()
		w.now = ev.at
		switch {
		case ev.call == nil:
			w.steps++
			ev.do()
		case ev.call.ended:
			w.queue.obsolete--
		case ev.call.extend():
		default:
			w.steps++
			ev.call.hasTimeout = false
			ev.call.end(core.Answered{Err: ev.call.timeout()})
		}
		if w.follower != nil {
			w.follower.afterEvent()
		}
	}
	if !w.stopped {
		w.now = max(w.now, until)
	}
}

// Stop makes Run return after the current event.
func (w *World) Stop() { w.stopped = true }

// Note records a fault, an operation or a violation in the trace, and calls onNote.
func (w *World) Note(node, what, text string) {
	t := w.trace.begin(w.now, node, what)
	if text != "" {
		t.text("text", text)
	}
	t.end(nil)
	w.notify(node, what, text)
}

// notify calls onNote, if there is one.
func (w *World) notify(node, what, text string) {
	if w.onNote != nil {
		w.onNote(node, what, text)
	}
}

// randomDuration returns a random duration in [lo, hi).
func randomDuration(r *core.Rand, lo, hi time.Duration) time.Duration {
	if hi <= lo {
		return lo
	}
	return lo + time.Duration(r.Uint64()%uint64(hi-lo))
}

// latency returns a random latency for a message.
func (w *World) latency(from, to *Node, c wire.Class, bytes int) time.Duration {
	r := w.randomFor(from, to, c)
	d := w.cfg.Latency + randomDuration(r, 0, w.cfg.Jitter) + time.Duration(bytes) // 1 ns per byte
	if w.cfg.SlowMessages > 0 && r.Chance(w.cfg.SlowMessages) {
		d += randomDuration(r, 0, 100*(w.cfg.Latency+w.cfg.Jitter))
	}
	d += w.randomDistance(r, from, to)
	if delay := w.linkFaults[from.index][to.index].delay; delay > 0 {
		d += delay
		link := [2]*Node{from, to}
		w.lateUntil[link] = max(w.lateUntil[link], w.now+d)
	}
	return d
}

// nextID returns a fresh id.
func (w *World) nextID() uint64 {
	w.lastID++
	return w.lastID
}
