package softstate

import (
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/status"
	"zeph/pkg/wire"
)

// PG is the status of a PG, as its primary reported it to this leader.
type PG struct {
	wire.PGStat
	Primary osdmap.OSDID
	GID     wire.GID      // the primary's incarnation
	Since   time.Duration // when it entered its current state
	// IO sums the client I/O of all its primaries. The counters in PGStat belong to one incarnation of one of them.
	IO status.IOTotal

	// splitAt is nonzero while the PG's counts are estimates derived from a PG split, and then holds the epoch of that
	// split. Reports from before that epoch describe the whole parent PG.
	splitAt osdmap.Epoch

	unseen   tally // the part of the counts that the primary's store is missing; see addUnseen
	ownOmaps bool  // the primary measured OmapBytes itself

	switchover switchover
	progressAt time.Duration // when its recovery or backfill last advanced, or else when it was first reported
	lastPeered lastPeered
	scrub      openScrub
}

// storePG stores a PG's statistics, ignoring late reports from an earlier interval.
func (s *State) storePG(m *osdmap.Map, h History, now time.Duration, b *wire.Beacon, n *wire.PGStat) {
	pg := osdmap.PGID(n.PG)
	old := s.PGs[pg]
	if old != nil && n.Interval < max(old.Interval, old.splitAt) {
		return
	}
	next := &PG{PGStat: *n, Primary: b.OSD, GID: b.GID, Since: now, ownOmaps: n.Omap == wire.OmapCounted}
	if old != nil && old.State == n.State {
		next.Since = old.Since
	}
	if old != nil {
		pool, _ := m.Pool(pg.Pool)
		next.keepCounts(old, int(pool.Size))
		next.switchover, next.IO, next.lastPeered = old.switchover, old.IO, old.lastPeered
		next.scrub = old.scrub
	}
	next.scrub = next.scrub.after(n)
	next.progressAt = now
	if old != nil && !hasProgressed(&old.PGStat, &next.PGStat) {
		next.progressAt = old.progressAt
	}
	next.Objects = max(next.Objects, next.Missing) // a new leader has no earlier counts
	next.switchover = next.switchover.after(next, now)
	next.lastPeered = next.lastPeered.after(next)
	s.cleanEpochs.replace(old, next)
	s.PGs[pg] = next
	s.traffic.noteCause(h, n.Cause)
	if old != nil && old.GID == b.GID {
		s.traffic.measure(h, now, &old.PGStat, n)
		addIO(&next.IO, &old.PGStat, n)
	}
}

// forgetPGs removes the status of PGs whose pool was removed.
func (s *State) forgetPGs(m *osdmap.Map) {
	for pg, p := range s.PGs {
		if !m.HasPG(pg) {
			s.cleanEpochs.replace(p, nil)
			delete(s.PGs, pg)
		}
	}
	s.traffic.forgetPools(m)
	s.cleanEpochs.raise(m.Epoch())
}

// OldestNeeded returns the oldest epoch whose map may still be needed (protocol 3.4), which is the lowest
// last_epoch_clean of any PG. It returns 0 until every PG has been reported to this leader.
func (s *State) OldestNeeded(m *osdmap.Map) osdmap.Epoch {
	all := 0
	for pool := range m.Pools() {
		all += int(pool.PGNum)
	}
	if s.cleanEpochs.total < all {
		return 0
	}
	return min(m.Epoch(), s.cleanEpochs.lowerBound)
}

// PGState returns a PG's state as reported by its primary. If the report is outdated because the primary is down or the
// mapping has changed, it returns "peering" or a stale state instead.
func (v *View) PGState(pg osdmap.PGID) string {
	p := v.PGs[pg]
	mapping, _ := v.Mappings.Table.PG(pg)
	switch {
	case p == nil && mapping.ActingPrimary == osdmap.NoOSD:
		return "stale+unknown"
	case p == nil:
		return "unknown"
	case !v.IsUp(p.Primary, p.GID):
		if mapping.ActingPrimary != osdmap.NoOSD {
			return "peering" // the new primary has not reported yet
		}
		return "stale+" + p.State
	case p.Primary != mapping.ActingPrimary:
		return "peering"
	case p.Interval < v.Mappings.IntervalStart(pg) && v.Mappings.IntervalStart(pg) > v.Mappings.firstEpoch:
		return "peering"
	}
	return p.State
}

// IsLastCopy reports whether a PG has only one replica left.
func IsLastCopy(pool *osdmap.Pool, mapping *placement.Mapping) bool {
	return pool.K == 0 && pool.Size > 1 && len(mapping.Acting) == 1
}

// shardBytes returns the disk space of one replica or shard of a PG.
func (p *PG) shardBytes(pool *osdmap.Pool) uint64 {
	sizes := status.PG{K: int(pool.K), Bytes: p.Bytes, OmapBytes: p.OmapBytes, Footprint: p.Footprint}
	return sizes.DiskBytes()
}

// spaceToRecover returns the disk space of the objects that recovery and backfill have yet to copy.
func (p *PG) spaceToRecover() uint64 {
	if p.Footprint == 0 || p.Objects == 0 {
		return p.ToRecover
	}
	return (p.Degraded + p.Misplaced) * (p.Footprint / p.Objects)
}
