package sim

import (
	"cmp"
	"io"
	"time"

	"zeph/pkg/core"
	"zeph/pkg/wire"
)

// Config describes a world. Most runs draw these values by seed.
type Config struct {
	Seed           uint64
	Trace          io.Writer // receives each event as a line of JSON; nil: lines are only hashed
	NoTrace        bool      // write no trace and compute no hash, which is a little faster
	Detail         bool      // add the content of messages to the lines of Trace; the hash does not cover it
	EncodeMessages bool      // encode and decode each message, as real messengers do

	Latency        time.Duration // shortest time that a message takes; default 50 µs
	Jitter         time.Duration // most that is usually added to Latency; default 200 µs
	SlowMessages   int           // messages in a million that take up to a hundred times as long
	QueueFull      int           // sends in a million that find their queue full
	HintLoss       int           // hints in a million that get lost
	Commit         time.Duration // shortest time that a disk takes for a commit; default 300 µs
	DriftPPM       int           // most by which a clock runs faster or slower, in parts per million
	SameWallClocks bool          // all wall clocks show the same time at first

	// Deprecated: use NoTrace.
	Blind bool
	// Deprecated: use EncodeMessages.
	Codec bool
	// Deprecated: use SlowMessages.
	Slow int
	// Deprecated: use SameWallClocks.
	Together bool
}

func (c *Config) defaults() {
	c.Latency = cmp.Or(c.Latency, 50*time.Microsecond)
	c.Jitter = cmp.Or(c.Jitter, 200*time.Microsecond)
	c.Commit = cmp.Or(c.Commit, 300*time.Microsecond)
}

// World is virtual time with nodes in it. Only one goroutine may use it.
type World struct {
	cfg          Config
	now          time.Duration
	queue        queue
	trace        *trace
	nodes        []*Node
	byEntity     map[wire.Entity]*Node            // the same nodes; only looked up, never iterated
	linkFaults   [][]linkFaults                   // by index of the sender, then of the receiver
	linkLayers   map[[2]*Node]*layers[linkFaults] // what linkFaults is the sum of; only looked up, never iterated
	injecting    *injection                       // the call of inject that is running; nil: none
	stoppedPipes []*pipe                          // pipes that deliver nothing until resumePipes, in the order in which they stopped
	lastID       uint64                           // newest id of a session or request; ids are never reused
	rand         *core.Rand
	stopped      bool
	steps        uint64
	onExit       func(n *Node, err error)                        // called when a core exits; may be nil
	onNote       func(who, what, text string)                    // called for each Note; nil: not at all
	onMessage    func(from, to *Node, m *message, about subject) // called for each message in the trace; nil: not at all
}

// New returns a world without nodes.
func New(cfg Config) *World {
	cfg.upgrade()
	cfg.defaults()
	w := &World{cfg: cfg, byEntity: make(map[wire.Entity]*Node), rand: core.RandFor(cfg.Seed, "network")}
	w.linkLayers = make(map[[2]*Node]*layers[linkFaults])
	if !cfg.NoTrace {
		w.trace = newTrace(cfg.Trace)
	}
	return w
}

// Now returns the virtual time.
func (w *World) Now() time.Duration { return w.now }

// Steps returns the number of events that have happened.
func (w *World) Steps() uint64 { return w.steps }

// Hash returns the hash of the trace so far.
func (w *World) Hash() string { return w.trace.sum() }

// Last returns the newest n lines of the trace.
func (w *World) Last(n int) []string { return w.trace.newest(uint64(n)) }

// Nodes returns all nodes, in the order in which they were added.
func (w *World) Nodes() []*Node { return w.nodes }

// After calls do once d has passed.
func (w *World) After(d time.Duration, do func()) { w.queue.add(w.now+max(0, d), do) }

// Run lets virtual time pass until an instant, or until Stop is called.
func (w *World) Run(until time.Duration) {
	w.stopped = false
	for !w.stopped && len(w.queue.heap) > 0 && w.queue.heap[0].at <= until {
		ev := w.queue.pop()
		w.now = ev.at
		switch {
		case ev.call == nil:
			w.steps++
			ev.do()
		case ev.call.ended:
			w.queue.obsolete--
		default:
			w.steps++
			ev.call.hasTimeout = false
			ev.call.end(core.Answered{Err: ev.call.timeout()})
		}
	}
	if !w.stopped {
		w.now = max(w.now, until)
	}
}

// Stop ends Run after the present event.
func (w *World) Stop() { w.stopped = true }

// Note adds a line to the trace that reports a fault, an operation or a violation, and calls onNote.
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

// drawDuration draws a duration from lo up to, but not including, hi.
func drawDuration(r *core.Rand, lo, hi time.Duration) time.Duration {
	if hi <= lo {
		return lo
	}
	return lo + time.Duration(r.Uint64()%uint64(hi-lo))
}

// latency draws how long a message takes.
func (w *World) latency(from, to *Node, c wire.Class, bytes int) time.Duration {
	d := w.cfg.Latency + drawDuration(w.rand, 0, w.cfg.Jitter) + time.Duration(bytes) // one nanosecond a byte
	if w.cfg.SlowMessages > 0 && w.rand.Chance(w.cfg.SlowMessages) {
		d += drawDuration(w.rand, 0, 100*(w.cfg.Latency+w.cfg.Jitter))
	}
	return d + w.linkFaults[from.index][to.index].delay
}

// nextID returns an id that was never used before.
func (w *World) nextID() uint64 {
	w.lastID++
	return w.lastID
}
