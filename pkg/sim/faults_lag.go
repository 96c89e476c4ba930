package sim

import (
	"slices"
	"time"

	"zeph/pkg/wire"
)

// longestLag exceeds the timeout of every call, and the deadline of the clients' operations.
const longestLag = 12 * time.Second

// lagLinks delays the messages between any node and one or all of its peers, in one direction or both. Sessions stay
// open, so a reply can arrive after its request has timed out and been resent.
func lagLinks(f *fault) {
	w := f.c.w
	clients := slices.DeleteFunc(slices.Clone(w.nodes), func(n *Node) bool { return n.entity.Kind() != wire.Client })
	node := pick(f.rand, pick(f.rand, clients, clients, f.c.osds, f.c.mons)...)
	peers := slices.Concat(f.c.osds, f.c.mons)
	if !slices.Contains(clients, node) {
		peers = pick(f.rand, peers, clients)
	}
	if f.chance(30) {
		peers = []*Node{pick(f.rand, peers...)}
	}
	w.reportsProgress = f.chance(30)
	switch f.rand.IntN(4) {
	case 0:
		f.lag([]*Node{node}, peers)
	case 1:
		f.lag(peers, []*Node{node})
	default:
		f.lag([]*Node{node}, peers)
		f.lag(peers, []*Node{node})
	}
}

// lag delays the messages from one group of nodes to another for a while.
func (f *fault) lag(from, to []*Node) {
	w := f.c.w
	by := randomDuration(f.rand, 5*time.Millisecond, pick(f.rand, longestLag/4, longestLag/2, longestLag))
	lasts := randomDuration(f.rand, 200*time.Millisecond, 8*time.Second)
	noCredit := f.chance(20)
	f.lagsUntil = max(f.lagsUntil, w.now+lasts+by)
	f.injectFor(lasts, lasts, func() {
		eachPair(from, to, func(a, b *Node) {
			w.Delay(a, b, by)
			w.alterLink(a, b, func(l *linkFaults) { l.noCredit = noCredit })
		})
	})
}

// awaitLaggards waits for the messages that are still delayed although their links have been healed.
func (inj *injector) awaitLaggards() {
	if w := inj.c.w; inj.lagsUntil > w.now {
		w.Run(min(inj.lagsUntil, w.now+longestLag))
	}
}
