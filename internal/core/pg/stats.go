package pg

import (
	"fmt"
	"slices"
	"time"

	"zeph/internal/core/erasure"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Stat returns the PG statistics that the primary reports in its beacon.
func (pg *PG) Stat() wire.PGStat {
	s := wire.PGStat{
		PG: wire.PG(pg.cfg.PG), State: pg.State(), Epoch: pg.Epoch(), Interval: pg.iv.First,
		Up: slices.Clone(pg.iv.Up), Acting: osdsOf(pg.iv.Acting), Version: pg.own.info.LastUpdate,
		Clean: pg.oldestNeededEpoch(), Objects: pg.own.stats.Objects, Bytes: pg.own.stats.Bytes,
		Damaged: pg.own.info.Inconsistent, Log: uint64(len(pg.own.log.entries)),
		ReadOps: pg.counts.readOps, ReadBytes: pg.counts.readBytes, WriteOps: pg.counts.writeOps, WriteBytes: pg.counts.writeBytes,
		Recovered: pg.counts.recovered, GivenUp: pg.counts.givenUp, Born: pg.own.info.Born,
	}
	s.Scrubbed, s.DeepScrub = scrubDates(&pg.own.info)
	s.Clones, s.CloneBytes = pg.own.stats.Clones, pg.own.stats.CloneBytes
	if pg.pri == nil {
		return s
	}
	if pg.pri.group.mayHaveLostObjects() { // the number of lost objects is unknown, so report at least one
		s.Damaged = max(s.Damaged, 1)
	}
	awaitsFirstCount := !pg.pri.counted && pg.own.statsTxns != pg.host.txns
	s.Uncounted = awaitsFirstCount || pg.own.missing.len() > 0
	if s.Uncounted {
		s.Missing = pg.pri.missingAtCount
	}
	s.Omap = wire.OmapCounting
	if u := pg.host.omaps; u != nil && u.scanned && (!s.Uncounted || s.Missing > 0) && pg.pri.peering.isActive() {
		s.Omap, s.OmapBytes, s.CloneOmapBytes = wire.OmapCounted, u.bytes, u.ofClones
		if model := pg.host.sample.model; model != nil && !s.Uncounted && s.Objects > 0 {
			s.Footprint = model.Of(pg.own.stats, u.bytes)
		}
	}
	s.Blocked, s.Unconfirmed = pg.pri.peering.blockedBy(), pg.pri.peering.unconfirmedOSDs()
	s.Incomplete = pg.pri.queue.trimmer.incompleteSnaps()
	s.Mismatch = pg.pri.recovery.backfill.mismatch()
	s.TooFull = pg.pri.recovery.tooFullOSDs()
	s.Rejected = pg.pri.recovery.reportRejected()
	s.Limit = pg.pri.recovery.limit()
	s.Unfound = uint64(pg.pri.recovery.countUnfound())
	s.Unreadable = pg.pri.reportUnreadable()
	if awaited := pg.pri.recovery.awaitedOSDs(); len(awaited) > 0 && pg.pri.peering.isActive() {
		s.Blocked = append(s.Blocked, awaited...)
		slices.Sort(s.Blocked)
		s.Blocked = slices.Compact(s.Blocked)
	}
	s.Lacking = pg.Lacking()
	if pg.pri.peering.isActive() {
		s.Unjoined = pg.pri.group.membersWhere(func(q *peer) bool { return !q.activated })
	}
	s.Degraded, s.Misplaced = pg.pri.recovery.countMissing()
	if s.Objects > 0 {
		s.ToRecover = (s.Degraded + s.Misplaced) * (s.Bytes / s.Objects) / max(1, uint64(pg.pool.K))
		s.ToRecover += (s.Degraded + s.Misplaced) * (s.OmapBytes / s.Objects) // every shard has the whole omap
	}
	if pg.host.isErasure() {
		s.InDoubt = uint64(len(pg.pri.group.doubts))
		for _, id := range s.Acting {
			s.Shards = append(s.Shards, uint32(pg.pri.group.shardOf(id)))
		}
	}
	if s.Degraded+s.Misplaced > 0 {
		s.Cause = pg.cause
		// This replica was created in the current interval, so it never saw the map change that started the interval.
		if s.Cause == "" {
			s.Cause = fmt.Sprintf("epoch %d: up %v", s.Interval, s.Up)
		}
	}
	if pg.own.info.Damaged {
		s.Anew = append(s.Anew, pg.cfg.OSD)
	}
	for _, q := range pg.pri.group.peers {
		if pg.pri.group.isCorruptAt(q.id) {
			s.Anew = append(s.Anew, q.id)
		}
	}
	if id := pg.pri.peering.forgetfulOSD(); id != osdmap.NoOSD {
		s.Anew = append(s.Anew, id)
	}
	return s
}

// missingOn returns the members that may be missing objects. The monitors rely on the other acting OSDs when they let
// an operator stop an OSD or give up its disk (15.13).
func (p *primary) missingOn() []osdmap.OSDID {
	ids := p.group.membersWhere(func(q *peer) bool {
		if !q.activated || q.failed {
			return true
		}
		mayHaveLost := !q.target && q.info.Unsure && !p.group.compared
		return q.missing.len() > 0 || mayHaveLost
	})
	if p.own.missing.len() > 0 || p.recovery.isRepairingAny() || p.group.mayHaveLostObjects() {
		ids = append(ids, p.cfg.OSD)
	}
	return ids
}

// oldestNeededEpoch returns the oldest epoch whose map may still be needed for this PG (3.4).
func (pg *PG) oldestNeededEpoch() osdmap.Epoch {
	switch {
	case pg.pri != nil && pg.pri.peering.clean():
		return pg.Epoch()
	case pg.own.info.LEC > 0:
		return pg.own.info.LEC
	}
	return pg.own.info.Created
}

// statsInterval is the usual minimum time between reads of the PG's statistics.
const statsInterval = time.Second

// statsDue returns when stats should be reread, or notDue if they reflect every write.
func (p *primary) statsDue() time.Duration {
	switch {
	case p.host.omaps != nil && p.host.omaps.reading == p.intervalSeq:
		return notDue
	case p.own.statsTxns == p.host.txns && p.host.omaps.isSettled():
		return max(p.host.sample.due(p.host.txns), p.own.statsRead+statsInterval)
	case p.outrunsQuota():
		return 0
	}
	return p.own.statsRead + statsInterval
}

// outrunsQuota reports whether clients have written more than an eighth of this PG's share of the pool's quota since
// the stats were last read. The monitors enforce the quota from these stats, so when clients write that fast, the stats
// must be refreshed immediately.
func (p *primary) outrunsQuota() bool {
	quota := p.pool.Quota.MaxBytes
	return quota > 0 && p.counts.writeBytes-p.own.statsWritten > quota/8/uint64(p.pool.PGNum)
}

// readStats rereads the PG's statistics from the store if a refresh is due.
func (p *primary) readStats() {
	if p.now.Mono < p.statsDue() {
		return
	}
	urgent := p.outrunsQuota()
	p.own.statsRead, p.own.statsWritten = p.now.Mono, p.counts.writeBytes
	id, of := p.cfg.PG, p.host.txns-uint64(len(p.host.submitted))
	active, missing := p.peering.isActive(), uint64(p.own.missing.len())
	omaps := p.host.trackedOmaps()
	slice := omaps.nextSlice(of)
	omaps.reading = p.intervalSeq
	sample, now := p.host.sample, p.now.Mono
	code := erasure.Code{K: int(p.pool.K), M: int(p.pool.Size - p.pool.K)}
	type result struct {
		stats  store.PGStats
		omaps  omapSlice
		sample spaceSample
	}
	p.host.read(func(r store.Reader) any {
		st, err := r.PG(id)
		if err != nil {
			return nil
		}
		return &result{st.Stats, slice.measure(r, &st), sample.renewed(r, &st, code, of, now)}
	}, func(res any) {
		omaps.reading = 0
		got, ok := res.(*result)
		if !ok {
			return
		}
		p.own.stats, p.own.statsTxns = got.stats, of
		p.host.sample = got.sample
		if active {
			p.counted, p.missingAtCount = p.counted || missing == 0, missing
		}
		if omaps.record(&got.omaps) {
			p.own.statsRead = never
		}
		if urgent {
			p.host.emit(Changed{PG: id})
		}
	})
}
