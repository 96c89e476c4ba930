package sim

import (
	"cmp"
	"slices"
	"time"
)

// Faults can overlap: a link may be delayed by one fault and partitioned by another, and a hung process may also be
// paused. Each link and node therefore keeps a separate record (a layer) for every injection that affects it, and
// ending an injection removes only its own layers. In contrast, methods such as Heal, Resume and Unstick clear their
// kind of fault from every layer.

// injection is a group of faults that end together.
type injection struct {
	undo []func()
}

// inject calls do to inject faults, and returns a function that ends exactly those faults.
func (w *World) inject(do func()) (end func()) {
	in, outer := new(injection), w.injecting
	w.injecting = in
	do()
	w.injecting = outer
	return func() {
		for _, undo := range in.undo {
			undo()
		}
		in.undo = nil
	}
}

// layers holds the faults of one link or node, with one layer per injection, oldest first.
type layers[F any] []layer[F]

type layer[F any] struct {
	by     *injection // nil for faults injected outside World.inject
	faults F
}

// of returns the layer of an injection, adding it if necessary. When the injection ends, the layer is removed and
// passed to the ended callback.
func (l *layers[F]) of(in *injection, ended func(F)) *F {
	isOwn := func(x layer[F]) bool { return x.by == in }
	if i := slices.IndexFunc(*l, isOwn); i >= 0 {
		return &(*l)[i].faults
	}
	*l = append(*l, layer[F]{by: in})
	if in != nil {
		in.undo = append(in.undo, func() {
			if i := slices.IndexFunc(*l, isOwn); i >= 0 {
				gone := (*l)[i].faults
				*l = slices.Delete(*l, i, i+1)
				ended(gone)
			}
		})
	}
	return &(*l)[len(*l)-1].faults
}

// edit calls do to modify the faults in every layer.
func (l layers[F]) edit(do func(*F)) {
	for i := range l {
		do(&l[i].faults)
	}
}

// sumOfLinkFaults returns the combined effect of all layers. If several layers set the same parameter, the newest layer
// wins, except among the delays of steps.
func sumOfLinkFaults(all layers[linkFaults]) (sum linkFaults) {
	for _, l := range all {
		f := l.faults
		if f.isLeast && sum.isLeast {
			f.delay = max(f.delay, sum.delay)
		}
		sum = linkFaults{
			isLeast: f.isLeast || (sum.isLeast && f.delay == 0),
			cut:     sum.cut | f.cut, shrink: sum.shrink || f.shrink, loseHints: sum.loseHints || f.loseHints,
			refuse: sum.refuse || f.refuse, queueFull: sum.queueFull || f.queueFull,
			noCredit: f.noCredit || sum.noCredit,
			delay:    cmp.Or(f.delay, sum.delay), repeat: cmp.Or(f.repeat, sum.repeat), truncate: cmp.Or(f.truncate, sum.truncate),
			slow: cmp.Or(f.slow, sum.slow), loss: cmp.Or(f.loss, sum.loss),
		}
	}
	return sum
}

// nodeFaults holds a node's ongoing faults. The zero value is a healthy node.
type nodeFaults struct {
	paused, hung    bool
	stuck, logStuck bool          // whether the OSD disk (stuck) or the monitor disk (logStuck) is hung
	slow, late      time.Duration // extra commit latency; maximum timer delay
	size            uint64        // disk size limit in bytes
}

// sumOfNodeFaults returns the combined effect of all layers. If several layers set the same parameter, the newest layer
// wins.
func sumOfNodeFaults(all layers[nodeFaults]) (sum nodeFaults) {
	for _, l := range all {
		f := l.faults
		sum = nodeFaults{
			paused: sum.paused || f.paused, hung: sum.hung || f.hung, stuck: sum.stuck || f.stuck, logStuck: sum.logStuck || f.logStuck,
			slow: cmp.Or(f.slow, sum.slow), late: cmp.Or(f.late, sum.late), size: cmp.Or(f.size, sum.size),
		}
	}
	return sum
}

// fault returns the node's fault record (layer) for the injection that is in progress, creating it if necessary.
func (n *Node) fault() *nodeFaults { return n.faults.of(n.w.injecting, n.faultsEnded) }

// faultsEnded undoes a removed layer's faults, except those that another layer still applies.
func (n *Node) faultsEnded(gone nodeFaults) {
	rest := sumOfNodeFaults(n.faults)
	if (gone.paused && !rest.paused) || (gone.hung && !rest.hung) {
		n.paused, n.hung = rest.paused, rest.hung
		n.wake()
	}
	if gone.stuck && !rest.stuck {
		n.Unstick()
	}
	if gone.logStuck && !rest.logStuck {
		n.StickLog(false)
	}
	if gone.slow != 0 {
		n.setSlow(rest.slow)
	}
	if gone.late != 0 {
		n.setLate(rest.late)
	}
	if gone.size != 0 {
		n.Store().SetSize(rest.size)
		if rest.size == 0 {
			n.w.Note(n.name, "disk", "has space")
		}
	}
}
