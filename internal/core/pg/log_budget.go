package pg

// The logs of all PGs on an OSD share a budget, which lowers DegradedLog and MaxLog (9.10). It never lowers MinLog or
// the number of request results, so its only price is that a replica is backfilled rather than recovered.

// LogBudget is the memory that an OSD has for logs, request results and missing sets. Its PGs get equal shares.
type LogBudget struct {
	Bytes uint64 // 0: no limit
	PGs   int    // number of PGs on the OSD
}

// share returns one PG's part of the budget in bytes, or 0 if there is no limit.
func (b *LogBudget) share() uint64 {
	if b == nil || b.Bytes == 0 {
		return 0
	}
	return max(1, b.Bytes/uint64(max(1, b.PGs)))
}

// The memory that an item takes, with its part of the indexes and of the spare capacity, but without an object's name.
const (
	logEntryBytes = 220
	resultBytes   = 90
	missingBytes  = 330
)

// smallerShare returns the stricter of two shares, where 0 means no limit.
func smallerShare(a, b uint64) uint64 {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}

// logLimits holds the values of DegradedLog and MaxLog that are in effect.
type logLimits struct {
	degraded, most int
	isLowered      bool // by the budget
}

// limitsWithin returns the limits that keep this replica within a share. An entry beyond MinLog is also charged for the
// missing object that it may become when an OSD returns.
func (c *localReplica) limitsWithin(share uint64) logLimits {
	s := &c.settings
	configured := logLimits{degraded: s.DegradedLog, most: s.MaxLog}
	if share == 0 {
		return configured
	}
	entry := logEntryBytes + c.names.meanIn(&c.log)
	results := max(len(c.results.trimmed), s.MinDups-s.MinLog)
	fixed := uint64(s.MinLog)*entry + uint64(results)*resultBytes
	entries := uint64(s.MinLog) + (share-min(share, fixed))/(entry+missingBytes)
	if entries >= uint64(s.DegradedLog) {
		return configured
	}
	n := int(entries)
	return logLimits{degraded: n, most: min(s.MaxLog, n+max(2, n/5)), isLowered: true}
}

// logShare returns the smallest share among the members, because they all keep the same log.
func (g *group) logShare() uint64 {
	share := g.cfg.Logs.share()
	for _, q := range g.members() {
		share = smallerShare(share, q.logShare)
	}
	return share
}

// logLimits returns the limits by which the primary trims. The budget does not apply before an audit, which needs the
// log to tell a lost object from a removed one (10.21).
func (g *group) logLimits() logLimits {
	if g.needsAudit() {
		return g.own.limitsWithin(0)
	}
	return g.own.limitsWithin(g.logShare())
}

// budgetPeriod is the number of writes after which a replica measures its names and reports its share again.
const budgetPeriod = 256

// nameLength caches the mean length of the object names in a log.
type nameLength struct {
	mean uint64
	at   uint64 // sequence number of the log's head when mean was computed
}

// meanIn returns the mean length in bytes of an entry's namespace and name.
func (n *nameLength) meanIn(log *pglog) uint64 {
	head := log.head().Seq
	if n.mean > 0 && distance(head, n.at) < budgetPeriod {
		return n.mean
	}
	sum := 0
	for i := range log.entries {
		sum += len(log.entries[i].Object.Namespace) + len(log.entries[i].Object.Name)
	}
	n.mean, n.at = uint64(sum/max(1, len(log.entries))), head
	return n.mean
}
