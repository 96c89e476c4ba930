package objecter

import "zeph/internal/core"

// outageGap is how long an outage is assumed to continue after failUnreachable last failed an operation.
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

// unreachable reports whether all OSDs of an operation's PG are down, or the PG's primary has stopped responding. A
// primary that is still transferring data counts as responding. Silence says nothing while other connections fill a
// slow link, because they can starve this one for seconds.
func (o *Objecter) unreachable(op *op) bool {
	if op.why != "" {
		return op.noOSD
	}
	p := o.paths.to[op.sentTo.Peer]
	return p != nil && p.silentSince != 0 && o.now.Mono-max(p.silentSince, o.paths.backlogAt) >= reportAfter
}

// heardFrom records that an OSD has replied to an operation, which shows that it is reachable, even if slow.
func (o *Objecter) heardFrom(osd core.Peer) {
	p := o.paths.to[osd]
	if p == nil {
		return
	}
	p.silentSince = 0
	if !p.pinging && p.lostSince == 0 {
		delete(o.paths.to, osd)
	}
}
