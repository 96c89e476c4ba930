package pg

import (
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// The primary decides how far the log is trimmed, and tells the members in a sub-write. Each member trims one slice in
// the write's transaction, and the rest in transactions of its own (9.4, 9.5).

// trimSlice returns the maximum number of log entries that one transaction trims. It is a small part of the limit,
// because it shares the transaction with a client's write.
func (h *host) trimSlice() int { return max(2, h.settings.TxnRows/64) }

// trimTo returns the version up to which the log can be trimmed.
func (ws *writer) trimTo() wire.PGVersion {
	log, keep := &ws.own.log, ws.settings.MinLog
	if !ws.queue.peering.clean() {
		keep = max(keep, ws.group.logLimits().degraded)
	}
	if len(log.entries)-keep < max(1, keep/16) {
		return wire.PGVersion{}
	}
	to := earlier(log.tailKeeping(keep), ws.completeOnAll())
	if limit := ws.group.logLimits().most; len(log.entries) >= limit {
		// The missing sets are stored separately, so a member only needs to have the entries, not their objects.
		forced := earlier(log.tailKeeping(limit-max(1, limit/16)), ws.storedOnActing())
		if forced.Compare(later(to, log.tail)) > 0 {
			ws.host.sometimes("pg trims the log past a missing object")
			return forced
		}
	}
	return to
}

// hasExcess reports whether the log is longer than its budget allows, and all members can trim it without a write.
func (ws *writer) hasExcess() bool {
	limits := ws.group.logLimits()
	return limits.isLowered && len(ws.own.log.entries) > limits.most
}

// trimExcess trims a log that is over its budget, because the next write may never come. The members follow with the
// history (9.10).
func (ws *writer) trimExcess() {
	if !ws.hasExcess() || !ws.queue.peering.serving() {
		return
	}
	to := ws.own.sparingUnsettled(ws.trimTo())
	ws.group.trimmed = later(ws.group.trimmed, to)
	ws.own.trimRest(to)
}

// sparingUnsettled lowers a log tail, so that an erasure-coded PG keeps the entries that peering may still undo.
func (c *localReplica) sparingUnsettled(tail wire.PGVersion) wire.PGVersion {
	if c.backend.storesCopies() {
		return tail
	}
	return earlier(tail, c.info.Settled)
}

// tailKeeping returns the tail that the log would have if it kept only its newest n entries.
func (l *pglog) tailKeeping(n int) wire.PGVersion {
	if n >= len(l.entries) {
		return l.tail
	}
	return l.entries[len(l.entries)-max(n, 0)-1].Version
}

// reaches reports whether the log has entries up to the given version.
func (l *pglog) reaches(v wire.PGVersion) bool {
	return len(l.entries) > 0 && l.entries[0].Version.Compare(v) <= 0
}

// trim removes one slice of the log entries up to the given version. Their request results are kept for duplicate
// detection, up to the retention limits (9.1).
func (c *localReplica) trim(t *store.Txn, to wire.PGVersion) {
	if !c.log.reaches(to) {
		return
	}
	n := c.log.after(to)
	if n > c.host.trimSlice() {
		c.host.sometimes("pg trims the log in slices")
		n = c.host.trimSlice()
		to = c.log.entries[n-1].Version
	}
	cut := c.log.entries[:n]
	c.keepTrimmedResults(t, cut)
	c.log.tail = cut[n-1].Version
	c.log.entries = trimFront(c.log.entries, n)
	c.info.LogTail = c.log.tail
	t.TrimLog(c.cfg.PG, store.Version(to))
	c.putInfo(t) // Other writes need not store the info, because load derives last_update from the log.
}

// trimRest trims the remaining entries up to the given version in the background, one slice at a time. It stops when
// the interval ends, because peering relies on the log tails that the replicas report.
func (c *localReplica) trimRest(to wire.PGVersion) {
	if c.trimmingIn == c.intervalSeq || !c.log.reaches(to) {
		return
	}
	c.trimmingIn = c.intervalSeq
	c.host.afterDurable(func() {
		c.trimmingIn = 0
		if c.log.reaches(to) {
			var t store.Txn
			c.trim(&t, to)
			c.host.submit(&t, nil)
			c.trimRest(to)
		}
	})
}
