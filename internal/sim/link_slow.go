package sim

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// slowLink is one direction of a slow link in front of a node. The workload's objects are tiny, so every payload takes
// as long as a large one would. Sessions take turns, and other messages wait only within their own session.
type slowLink struct {
	perPayload time.Duration
	free       time.Duration // when the payloads that have started will have crossed
}

// progressEvery is how often the messenger notices that a slow link is making progress.
const progressEvery = 250 * time.Millisecond

// throttle puts a slow link between a node and all others.
func (w *World) throttle(n *Node, perPayload time.Duration) {
	out, in := &slowLink{perPayload: perPayload}, &slowLink{perPayload: perPayload}
	eachPair([]*Node{n}, w.nodes, func(_, other *Node) {
		w.alterLink(n, other, func(f *linkFaults) { f.slow = out })
		w.alterLink(other, n, func(f *linkFaults) { f.slow = in })
	})
	w.Note(n.name, "throttle", perPayload.String())
}

// hasPayload reports whether a message carries the data of an object.
func (m *message) hasPayload() bool {
	switch m.typ {
	case wire.TypeWrite, wire.TypeRead, wire.TypeSubWrite, wire.TypeSubRead, wire.TypePGPush, wire.TypePGBundle,
		wire.TypeEcho:
		return len(m.bulk) > 0
	}
	return false
}

// startCrossing delays the pipe's first message if it has yet to cross a slow link, and reports whether it did.
func (p *pipe) startCrossing() bool {
	s, w, m := p.s, p.s.w, p.queue[0]
	l := w.linkFaults[s.process[p.from].n.index][s.process[1-p.from].n.index].slow
	if l == nil || m.crossed || !m.hasPayload() || !s.up[p.from] || !s.up[1-p.from] {
		return false
	}
	l.free = max(l.free, w.now) + l.perPayload
	m.crossed, m.arrives, p.crossingUntil = true, l.free, l.free
	w.crossingUntil = max(w.crossingUntil, l.free)
	if w.onCrossing != nil {
		w.onCrossing(p)
	}
	if !p.isObserved {
		p.isObserved = true
		w.After(progressEvery, p.noteProgress)
	}
	return true
}

// noteProgress does what the real messenger does while a connection is backed up but moving (protocol 2.6).
func (p *pipe) noteProgress() {
	s, w := p.s, p.s.w
	from, to := s.process[p.from].n, s.process[1-p.from].n
	if w.now > p.crossingUntil || !s.up[dialler] || !s.up[listener] || !w.passesLargePackets(from, to, s.class) {
		p.isObserved = false
		return
	}
	w.After(progressEvery, p.noteProgress)
	for _, c := range s.calls {
		isInTransit := slices.ContainsFunc(p.queue, func(m *message) bool { return m.call == c })
		if isInTransit && c.typ != wire.TypePing {
			c.heldUntil = w.now + c.silence
		}
	}
	for side, proc := range s.process {
		if peer := s.peer(side); peer.Entity.Kind() == wire.OSD && proc.alive() && !proc.n.paused {
			proc.put(core.Backlog{Peer: peer, Class: s.class})
		}
	}
}

// throttleLink puts an OSD or a client behind a slow link for a while.
func throttleLink(f *fault) {
	n := f.pickOSD()
	if clients := f.clients.nodes(); f.chance(25) && len(clients) > 0 {
		n = pick(f.rand, clients...)
	}
	perPayload := randomDuration(f.rand, 20*time.Millisecond, 2*time.Second)
	f.injectFor(2*time.Second, 15*time.Second, func() { f.c.w.throttle(n, perPayload) })
}
