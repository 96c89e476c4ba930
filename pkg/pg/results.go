package pg

import (
	"slices"

	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// resultPrefix is the key prefix of the entries that store request results.
const resultPrefix = "dup/"

// results holds the results of client requests, so that resent requests can be deduplicated. It has the result of every
// entry in the log, plus the results of trimmed entries until they expire (9.1).
type results struct {
	byAsker map[wire.Asker]result // all results
	trimmed []wire.PGDup          // results whose log entries were trimmed, oldest first
}

// result is the recorded outcome of a client request, which is returned again if the client resends the request.
type result struct {
	version wire.PGVersion
	code    wire.Code
}

func newResults() results { return results{byAsker: map[wire.Asker]result{}} }

// addResults records the request results carried by the given log entries.
func (c *localReplica) addResults(entries []wire.PGEntry) {
	for _, e := range entries {
		if e.Asker.GID != 0 {
			c.results.byAsker[e.Asker] = result{e.Version, e.Code}
		}
	}
}

// removeResults removes the results of divergent entries, which were rolled back.
func (c *localReplica) removeResults(entries []wire.PGEntry) {
	for _, e := range entries {
		if c.results.byAsker[e.Asker].version == e.Version {
			delete(c.results.byAsker, e.Asker)
		}
	}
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

// isExpired reports whether a result is so old that no client can still be waiting for it.
func (c *localReplica) isExpired(d *wire.PGDup) bool {
	return int64(c.now.Wall)-int64(d.Modified) > c.settings.DupAge.Milliseconds()
}

// dropResults drops the n oldest results.
func (c *localReplica) dropResults(t *store.Txn, n int) {
	for _, d := range c.results.trimmed[:n] {
		if c.results.byAsker[d.Asker].version == d.Version {
			delete(c.results.byAsker, d.Asker)
		}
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
	c.results = newResults()
	c.results.trimmed = slices.Clone(kept)
	c.info.DupTail, c.info.RevertTail = from.DupTail, from.RevertTail
	for _, d := range kept {
		c.results.byAsker[d.Asker] = result{d.Version, d.Code}
	}
	c.putResults(t)
	c.addResults(c.log.entries)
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
