package sim

import (
	"time"

	"zeph/internal/core"
	"zeph/pkg/wire"
)

// replayMessages duplicates some of a node's messages, as a faulty proxy or a replay attack would.
func replayMessages(f *fault) {
	w := f.c.w
	from := w.randomNode(f.rand)
	if f.chance(50) {
		from = f.clients.all[f.rand.IntN(len(f.clients.all))].n
	}
	share := 1 + f.rand.IntN(pick(f.rand, 20_000, 500_000)) // per million, so up to half of the messages
	f.alterMessages(from, "replay", func(r *linkFaults) { r.repeat = share })
}

// alterMessages temporarily applies a fault to the links from one node to all others.
func (f *fault) alterMessages(from *Node, what string, with func(*linkFaults)) {
	w := f.c.w
	f.injectFor(200*time.Millisecond, 6*time.Second, func() {
		eachPair([]*Node{from}, w.nodes, func(from, to *Node) { w.alterLink(from, to, with) })
		w.Note(from.name, what, "")
	})
}

// replay delivers a duplicate of a message, with the probability configured for the link. A duplicate within the same
// session has a stale sequence counter, so the receiver closes the session. A request that was executed may also be
// replayed much later on another session, and must not be executed again. Rejected requests are never replayed on
// another session, because the receiver keeps no record of them and could not detect the duplicate.
func (s *session) replay(side int, m *message) {
	from, w := s.process[side], s.w
	share := w.linkFaults[from.n.index][s.process[1-side].n.index].repeat
	if share == 0 || !w.random().Chance(share) {
		return
	}
	if m.kind != requested || s.class == wire.Heartbeat || side != dialler || w.random().IntN(8) == 0 {
		s.close(1-side, false)
		return
	}
	again := &message{kind: requested, typ: m.typ, epoch: m.epoch, body: resent(m.body), bulk: m.bulk, id: m.id, trace: m.trace}
	l, first := s.link, m.call
	w.After(randomDuration(w.random(), 0, pick(w.random(), 10*time.Millisecond, time.Second, 20*time.Second)), func() {
		if !first.executed || !from.alive() || from.gid != s.gid[side] || l.closed || l.hasCall(again.id) {
			return
		}
		if m.typ == wire.TypeCommand && w.linkFaults[from.n.index][s.process[1-side].n.index].repeat == 0 {
			// Do not replay commands once the fault has ended. The monitors keep no record of a command that changed
			// nothing, so they would execute it again, which could undo the cleanup that follows the fault phase.
			return
		}
		again.call = &call{id: again.id, typ: again.typ, link: l, ignored: true}
		l.send(again)
	})
}

// refused reports whether a reply rejects the request because of the object's state.
func refused(reply any) bool {
	w, ok := reply.(*wire.WriteReply)
	return ok && len(w.Results) > 0
}

// resent returns a request body as a client would resend it.
func resent(body any) any {
	if b, ok := body.(*wire.Write); ok {
		again := *b
		again.Resend = true
		return &again
	}
	return body
}

// replayHint sometimes delivers a hint (a one-way message) a second time, so that the duplicate arrives after newer
// hints.
func (proc *process) replayHint(to *Node, ev core.Received) {
	w := proc.n.w
	if share := w.linkFaults[proc.n.index][to.index].repeat; share > 0 && w.random().Chance(share) {
		receiver := to.process
		w.After(randomDuration(w.random(), 0, 5*time.Second), func() {
			if receiver.alive() && !to.paused {
				receiver.put(ev)
			}
		})
	}
}
