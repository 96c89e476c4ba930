package objecter

import "time"

// outageGap is how long after an operation failed as unreachable the outage is assumed to continue.
const outageGap = slowAfter + 2*checkEvery

// failUnreachable fails the operations whose OSD is unreachable; see Config.Unreachable. While an outage continues,
// operations fail sooner, so that a caller's cleanup and retries do not each wait for the full time.
func (o *Objecter) failUnreachable() {
	patience := o.cfg.Unreachable
	if patience == 0 {
		return
	}
	if at := o.paths.failedAt; at != 0 && o.now.Mono-at <= outageGap {
		patience = min(patience, slowAfter)
	}
	for op := o.ops.first; op != nil && o.now.Mono-op.begun >= patience; op = op.next {
		if o.unreachable(op) {
			o.paths.failedAt = o.now.Mono
			o.giveUp(op, ErrTimeout)
		}
	}
}

// unreachable reports whether an operation's PG has no OSD that is up, or pings have not reached its primary for a
// while.
func (o *Objecter) unreachable(op *op) bool {
	if op.why != "" {
		return op.noOSD
	}
	p := o.paths.to[op.sentTo.Peer]
	return p != nil && p.lostFor(o.now.Mono) >= reportAfter
}

// lostFor returns for how long pings have been lost, or 0 if none was.
func (p *path) lostFor(now time.Duration) time.Duration {
	if p.lostSince == 0 {
		return 0
	}
	return now - p.lostSince
}
