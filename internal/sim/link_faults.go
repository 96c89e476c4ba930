package sim

import (
	"time"

	"zeph/pkg/wire"
)

// linkFaults describes what happens to messages from one node to another. The zero value is a healthy link.
type linkFaults struct {
	cut       wire.Classes  // messages of these classes are silently held until Heal
	shrink    bool          // full-size packets are blocked, along with everything queued behind them
	loseHints bool          // hints (best-effort notices of new maps) are dropped
	refuse    bool          // connections are closed and new ones refused
	queueFull bool          // send queues are almost always full
	delay     time.Duration // added to the latency
	isLeast   bool          // delay comes from a step, and gives way to a longer one from another step
	noCredit  bool          // delayed requests wait at their sender, which withdraws them if they time out
	slow      *slowLink     // payloads queue for this link; may be nil
	loss      int           // lost packets per million
	repeat    int           // duplicated messages per million
	truncate  int           // truncated messages per million
}

// alterLink calls do to modify a link's faults. The change is attributed to the fault that is currently being injected,
// so that it can be undone independently of other faults on the same link; see overlap.go.
func (w *World) alterLink(from, to *Node, do func(*linkFaults)) {
	all := w.linkLayers[[2]*Node{from, to}]
	if all == nil {
		all = new(layers[linkFaults])
		w.linkLayers[[2]*Node{from, to}] = all
	}
	do(all.of(w.injecting, func(linkFaults) { w.healTo(from, to, sumOfLinkFaults(*all)) }))
	w.linkFaults[from.index][to.index] = sumOfLinkFaults(*all)
}

// Cut blocks messages of the given classes from one node to another. If all classes are blocked, hints are dropped too.
func (w *World) Cut(from, to *Node, classes wire.Classes) {
	w.alterLink(from, to, func(f *linkFaults) {
		f.cut |= classes
		f.loseHints = f.loseHints || classes == wire.AllClasses
	})
	w.Note(from.name, "cut", to.name)
}

// Shrink makes the link from one node to another drop large packets, like an MTU mismatch.
func (w *World) Shrink(from, to *Node) {
	w.alterLink(from, to, func(f *linkFaults) { f.shrink = true })
	w.Note(from.name, "shrink", to.name)
}

// Refuse puts a rejecting firewall between two nodes: existing connections are closed and new ones are refused.
func (w *World) Refuse(from, to *Node) {
	w.alterLink(from, to, func(f *linkFaults) { f.refuse, f.loseHints = true, true })
	w.Note(from.name, "refuse", to.name)
	w.resetBetween(from, to)
}

// Delay adds latency to all messages from one node to another.
func (w *World) Delay(from, to *Node, d time.Duration) {
	w.alterLink(from, to, func(f *linkFaults) { f.delay = d })
	w.Note(from.name, "delay", to.name+" "+d.String())
}

// delayAtLeast is Delay for a step. Where the delays of steps overlap, the longest applies, as on real processes.
func (w *World) delayAtLeast(from, to *Node, d time.Duration) {
	w.alterLink(from, to, func(f *linkFaults) { f.isLeast = true })
	w.Delay(from, to, d)
}

// Heal ends all faults on the link from one node to another.
func (w *World) Heal(from, to *Node) {
	if all := w.linkLayers[[2]*Node{from, to}]; all != nil {
		*all = nil
		w.healTo(from, to, linkFaults{})
	}
}

// healTo replaces a link's faults with rest, the faults that are still in effect.
func (w *World) healTo(from, to *Node, rest linkFaults) {
	if w.linkFaults[from.index][to.index] == rest {
		return
	}
	w.linkFaults[from.index][to.index] = rest
	what := "heal"
	if rest.cut != 0 || rest.refuse {
		what = "partly heal"
	}
	w.Note(from.name, what, to.name)
	w.resumePipes()
}

// HealAll ends the faults on all links.
func (w *World) HealAll() {
	for _, from := range w.nodes {
		for _, to := range w.nodes {
			w.Heal(from, to)
		}
	}
}

// Reaches reports whether messages of a class get from one node to another.
func (w *World) Reaches(from, to *Node, c wire.Class) bool {
	r := &w.linkFaults[from.index][to.index]
	return !r.cut.Has(c) && !r.refuse && !w.linkFaults[to.index][from.index].refuse
}

// passesLargePackets reports whether full-size packets of a class can get from one node to another. The monitors cannot
// replicate their log over a link that drops them.
func (w *World) passesLargePackets(from, to *Node, c wire.Class) bool {
	return w.Reaches(from, to, c) && !w.linkFaults[from.index][to.index].shrink
}

// isBlocked reports whether a link fault blocks the message at the head of a queue.
func (w *World) isBlocked(from, to *Node, c wire.Class, queue []*message) bool {
	r := &w.linkFaults[from.index][to.index]
	return r.cut.Has(c) || (r.shrink && len(queue) > 0 && queue[0].isLarge())
}

// resumePipes restarts delivery on every pipe (one direction of a session) that a fault had blocked. Pipes that are
// still blocked stop again.
func (w *World) resumePipes() {
	still := w.stoppedPipes
	w.stoppedPipes = nil
	for _, p := range still {
		p.stopped = false
		p.schedule()
	}
}
