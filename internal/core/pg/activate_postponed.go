package pg

import (
	"slices"
	"time"

	"zeph/pkg/store"
)

// A backfill target's activation is postponed only for the sake of clients, so no client may wait for it. But every
// write stays in flight until the target has logged it, and many things wait for such writes, including scrubs,
// recovery and the backfill of other targets, which in turn hold up clients. The postponement therefore ends whenever
// a client is held up, whatever the reason.

// heldUpAfter is how long an operation may take under a light load before it counts as held up.
const heldUpAfter = 100 * time.Millisecond

// staggerActivation postpones a target's long activation.
func (p *peering) staggerActivation(q *peer) {
	const longLog = 100 // entries and request results
	a := q.activation
	isLong := a.Restart && len(a.Entries)+len(a.Dups) > longLog
	if isLong && p.host.loadOf(p.cfg.Sched.Turn()).isLight {
		q.postponedUntil = p.cfg.Sched.Stagger(p.now.Mono)
	}
}

// reviewPostponed sends the postponed activations that may be holding up a client.
func (p *primary) reviewPostponed() {
	for _, q := range p.group.peers {
		isPostponed := p.now.Mono < q.postponedUntil
		if isPostponed && (p.queue.isHeldUp() || p.crowdsOtherPGs(q)) {
			q.postponedUntil = 0
			p.peering.sendActivations()
		}
	}
}

// crowdsOtherPGs reports whether the writes that a target has yet to log may make other PGs wait for space.
func (p *primary) crowdsOtherPGs(q *peer) bool {
	return q.unackedGrowth > 0 && p.space.check(q.id, p.cfg.OSD, store.MaxWrite, p.m) != enoughSpace
}

// isHeldUp reports whether a write is throttled, or an operation is taking long although the PG is serving.
func (qu *queue) isHeldUp() bool {
	isLate := func(op *operation) bool {
		return !op.done && qu.now.Mono-max(op.since, qu.servingSince) >= heldUpAfter
	}
	return qu.writer.throttled || (qu.wasServing && slices.ContainsFunc(qu.ops, isLate))
}
