package sim

import (
	"time"

	"zeph/pkg/wire"
)

// linkFaults describes what happens to messages from one node to another. Zero is a healthy link.
type linkFaults struct {
	cut       wire.Classes  // messages of these classes do not arrive before Heal, and the sender is not told
	shrink    bool          // messages that fill a packet do not arrive, nor do those behind them on their connection
	loseHints bool          // hints get lost
	refuse    bool          // connections end, and new ones are refused
	queueFull bool          // send queues are full, nearly always
	delay     time.Duration // added to the latency
	repeat    int           // messages in a million that are sent a second time
	garble    int           // messages in a million that arrive truncated
}

// alterLink changes the link's layer for the current injection.
func (w *World) alterLink(from, to *Node, do func(*linkFaults)) {
	all := w.linkLayers[[2]*Node{from, to}]
	if all == nil {
		all = new(layers[linkFaults])
		w.linkLayers[[2]*Node{from, to}] = all
	}
	do(all.of(w.injecting, func(linkFaults) { w.healTo(from, to, sumOfLinkFaults(*all)) }))
	w.linkFaults[from.index][to.index] = sumOfLinkFaults(*all)
}

// Cut stops messages of some classes from one node to another. Hints are lost if all classes are cut.
func (w *World) Cut(from, to *Node, classes wire.Classes) {
	w.alterLink(from, to, func(f *linkFaults) {
		f.cut |= classes
		f.loseHints = f.loseHints || classes == wire.AllClasses
	})
	w.Note(from.name, "cut", to.name)
}

// Shrink makes the link from one node to another lose large packets, as a wrong MTU does.
func (w *World) Shrink(from, to *Node) {
	w.alterLink(from, to, func(f *linkFaults) { f.shrink = true })
	w.Note(from.name, "shrink", to.name)
}

// Refuse puts a firewall between two nodes that rejects: connections end, and new ones are refused.
func (w *World) Refuse(from, to *Node) {
	w.alterLink(from, to, func(f *linkFaults) { f.refuse, f.loseHints = true, true })
	w.Note(from.name, "refuse", to.name)
	w.resetBetween(from, to)
}

// Delay makes all messages from one node to another take longer.
func (w *World) Delay(from, to *Node, d time.Duration) {
	w.alterLink(from, to, func(f *linkFaults) { f.delay = d })
	w.Note(from.name, "delay", to.name+" "+d.String())
}

// Heal ends all faults of the link from one node to another.
func (w *World) Heal(from, to *Node) {
	if all := w.linkLayers[[2]*Node{from, to}]; all != nil {
		*all = nil
		w.healTo(from, to, linkFaults{})
	}
}

// healTo leaves a link with the given faults, after others have ended.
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

// HealAll ends the faults of all links.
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

// passesLargePackets reports whether messages of a class that fill a packet get from one node to another. The
// messages of the replicated log do fill packets.
func (w *World) passesLargePackets(from, to *Node, c wire.Class) bool {
	return w.Reaches(from, to, c) && !w.linkFaults[from.index][to.index].shrink
}

// isBlocked reports whether the first message of a queue cannot get from one node to another.
func (w *World) isBlocked(from, to *Node, c wire.Class, queue []*message) bool {
	r := &w.linkFaults[from.index][to.index]
	return r.cut.Has(c) || r.shrink && len(queue) > 0 && queue[0].isLarge()
}

// resumePipes lets all stopped pipes try again. Those that are still blocked stop again.
func (w *World) resumePipes() {
	still := w.stoppedPipes
	w.stoppedPipes = nil
	for _, p := range still {
		p.stopped = false
		p.schedule()
	}
}
