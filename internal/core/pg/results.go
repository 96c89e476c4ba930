package pg

import (
	"slices"
	"time"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// resultPrefix is the key prefix of the entries that store request results.
const resultPrefix = "dup/"

// results holds the results of client requests, so that resent requests can be deduplicated. It has the result of every
// entry in the log, plus the results of trimmed entries until they expire (9.1).
type results struct {
	trimmed []wire.PGDup // results whose log entries were trimmed, oldest first
	// index has the fingerprint of every request with a result, and of some whose results were dropped. It spares new
	// requests a search. Only a primary looks up results, so the index is nil until the first lookup.
	index      map[uint32]struct{}
	nextExpiry time.Duration // earliest time for expireResults
}

// result is the recorded outcome of a client request, which is returned again if the client resends the request.
type result struct {
	version wire.PGVersion
	code    wire.Code
}

// fingerprint returns a hash of a request's identity.
func fingerprint(a wire.Asker) uint32 {
	const goldenRatio = 0x9e3779b97f4a7c15 // spreads consecutive numbers evenly
	return uint32((uint64(a.GID)*goldenRatio + a.Request) * goldenRatio >> 32)
}

// note adds a request to the index, if there is one.
func (r *results) note(a wire.Asker) {
	if r.index != nil {
		r.index[fingerprint(a)] = struct{}{}
	}
}

// indexResults builds the index, unless there is one with few obsolete fingerprints.
func (c *localReplica) indexResults() {
	r, n := &c.results, len(c.results.trimmed)+len(c.log.entries)
	if r.index != nil && len(r.index) <= n+n/2+64 {
		return
	}
	r.index = make(map[uint32]struct{}, n)
	for i := range r.trimmed {
		r.note(r.trimmed[i].Asker)
	}
	for i := range c.log.entries {
		r.note(c.log.entries[i].Asker)
	}
}

// resultOf returns the newest result of a request, or false if there is none.
func (c *localReplica) resultOf(a wire.Asker) (result, bool) {
	c.indexResults()
	if _, mayExist := c.results.index[fingerprint(a)]; !mayExist || a.GID == 0 {
		return result{}, false
	}
	for i := len(c.log.entries) - 1; i >= 0; i-- {
		if e := &c.log.entries[i]; e.Asker == a {
			return result{e.Version, e.Code}, true
		}
	}
	for _, d := range slices.Backward(c.results.trimmed) {
		if d.Asker == a {
			return result{d.Version, d.Code}, true
		}
	}
	return result{}, false
}

// keepTrimmedResults stores the results of entries that are being trimmed, and drops old results.
func (c *localReplica) keepTrimmedResults(t *store.Txn, cut []wire.PGEntry) {
	var rows []store.Row
	for _, e := range cut {
		n := len(c.results.trimmed)
		wasTrimmed := n > 0 && e.Version.Compare(c.results.trimmed[n-1].Version) <= 0
		if e.Asker.GID == 0 || wasTrimmed {
			// Skip entries that have no client request, and entries that were trimmed before and then restored by a log
			// merge.
			continue
		}
		d := wire.PGDup{Asker: e.Asker, Version: e.Version, Code: e.Code, Modified: e.Modified, Hash: e.Object.Hash}
		c.results.trimmed = append(c.results.trimmed, d)
		rows = append(rows, resultRow(d))
	}
	if len(rows) > 0 {
		t.SetRows(c.cfg.PG, rows...)
	}
	c.dropOldResults(t)
}

// dropOldResults drops the oldest results, keeping at least MinDups and at most MaxDups. Within those limits it drops
// results older than DupAge, because no client can still be waiting for them. The entries that a degraded PG keeps
// beyond MinLog do not count, so that results outlive their entries however long the log is.
func (c *localReplica) dropOldResults(t *store.Txn) {
	n := 0
	for n < len(c.results.trimmed) {
		left := len(c.results.trimmed) - n + min(len(c.log.entries), c.settings.MinLog)
		isDispensable := left > c.settings.MinDups && c.isExpired(&c.results.trimmed[n])
		if left > c.settings.MaxDups || isDispensable {
			n++
			continue
		}
		break
	}
	if n > 0 {
		c.dropResults(t, n)
	}
}

// expiryDue returns when expireResults has work, or notDue. Writes drop old results as they trim the log, but after a
// burst there may be no further write.
func (c *localReplica) expiryDue() time.Duration {
	kept := len(c.results.trimmed)
	if c.cfg.Logs.share() == 0 || kept == 0 || kept+min(len(c.log.entries), c.settings.MinLog) <= c.settings.MinDups {
		return notDue
	}
	return c.results.nextExpiry
}

// expireResults drops the results that the next trim would drop.
func (c *localReplica) expireResults() {
	if c.now.Mono < c.expiryDue() {
		return
	}
	c.results.nextExpiry = c.now.Mono + c.settings.DupAge/4
	var t store.Txn
	c.dropOldResults(&t)
	if len(t.Ops) > 0 {
		c.results.trimmed, c.results.index = slices.Clone(c.results.trimmed), nil // frees their memory
		c.putInfo(&t)
		c.host.submit(&t, nil)
	}
}

// isExpired reports whether a result is so old that no client can still be waiting for it.
func (c *localReplica) isExpired(d *wire.PGDup) bool {
	return int64(c.now.Wall)-int64(d.Modified) > c.settings.DupAge.Milliseconds()
}

// dropResults drops the n oldest results.
func (c *localReplica) dropResults(t *store.Txn, n int) {
	for _, d := range c.results.trimmed[:n] {
		if d.Asker.GID == revertGID {
			c.info.RevertTail = d.Version
		}
	}
	last := c.results.trimmed[n-1].Version
	c.results.trimmed = trimFront(c.results.trimmed, n)
	c.info.DupTail = last
	t.DeleteRows(c.cfg.PG, resultPrefix, store.AfterRow(resultPrefix+versionKey(last)))
}

// replaceResults adopts another replica's results.
func (c *localReplica) replaceResults(t *store.Txn, kept []wire.PGDup, from *wire.PGInfo) {
	t.DeleteRows(c.cfg.PG, resultPrefix, afterPrefix(resultPrefix))
	c.results = results{trimmed: slices.Clone(kept)}
	c.info.DupTail, c.info.RevertTail = from.DupTail, from.RevertTail
	c.putResults(t)
}

// putResults adds the results of all trimmed entries to a transaction.
func (c *localReplica) putResults(t *store.Txn) {
	rows := make([]store.Row, len(c.results.trimmed))
	for i, d := range c.results.trimmed {
		rows[i] = resultRow(d)
	}
	if len(rows) > 0 {
		t.SetRows(c.cfg.PG, rows...)
	}
}

// resultRow returns the key-value entry that stores a result.
func resultRow(d wire.PGDup) store.Row {
	const size = 64 // typical size of an encoded result
	return store.Row{Key: resultPrefix + versionKey(d.Version), Value: d.AppendCBOR(make([]byte, 0, size))}
}
