package sim

import (
	"slices"
	"time"

	"zeph/internal/core"
)

// longestLag exceeds the timeout of every call, and the deadline of the clients' operations.
const longestLag = 12 * time.Second

// pickSilence returns how long the workload's clients wait before they resend. A generated run with lags usually
// shortens that, because under its other faults, few sessions and primaries outlast the default.
func (c *Cluster) pickSilence() time.Duration {
	const usual = 5 * time.Second
	isGenerated := c.opt.Scenario == nil || c.cfg.Swarm
	if !isGenerated || !slices.ContainsFunc(c.plan(), func(s *Strike) bool { return s.Kind == "lag" }) {
		return usual
	}
	return pick(core.RandFor(c.cfg.Seed, "draw/silence"), usual/10, usual/10, usual/5, usual)
}

// lagLinks delays the messages between some nodes and one or all of their peers, in one direction or both. Sessions
// stay open, so a reply can arrive after its request has timed out and been resent.
func lagLinks(f *fault) {
	nodes, peers := f.pickLaggards()
	by := randomDuration(f.rand, 5*time.Millisecond, pick(f.rand, longestLag/12, longestLag/4, longestLag))
	if f.chance(50) { // a call to an OSD times out, but its operation does not
		by = randomDuration(f.rand, f.clients.silence, f.clients.silence*8/5)
	}
	lasts := randomDuration(f.rand, 200*time.Millisecond, pick(f.rand, time.Second, 8*time.Second))
	f.c.w.reportsProgress = f.chance(30)
	switch f.rand.IntN(4) {
	case 0:
		f.lag(nodes, peers, by, lasts)
	case 1:
		f.lag(nodes, peers, by/2, lasts)
		f.lag(peers, nodes, by/2, lasts)
	default:
		f.lag(peers, nodes, by, lasts)
	}
}

// pickLaggards picks the two ends of a lag. The first is any one node, or about half of the workload's clients.
func (f *fault) pickLaggards() (nodes, peers []*Node) {
	peers = slices.Concat(f.c.osds, f.c.mons)
	if f.chance(50) {
		nodes = slices.DeleteFunc(f.clients.nodes(), func(*Node) bool { return f.chance(50) })
	}
	if len(nodes) == 0 {
		nodes = []*Node{pick(f.rand, f.c.w.nodes...)}
	}
	if f.chance(25) {
		peers = []*Node{pick(f.rand, peers...)}
	}
	return nodes, peers
}

// lag delays the messages from one group of nodes to another for a while.
func (f *fault) lag(from, to []*Node, by, lasts time.Duration) {
	w := f.c.w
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
