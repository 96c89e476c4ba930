package pg

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// states is a set of states of a PG.
type states uint32

const (
	sActive states = 1 << iota
	sPeered
	sPeering
	sActivating
	sDown
	sIncomplete
	sReplica
	sStray
	sRemoving
	sStarting
	sClean
	sWait
	sLaggy
	sRecovering
	sRecoveryWait
	sUndersized
	sDegraded
	sRemapped
	sBackfilling
	sBackfillWait
	sBackfillFull
	sUnfound
	sScrubbing
	sDeep
	sRepair
	sInconsistent
)

var stateNames = [...]string{
	"active", "peered", "peering", "activating", "down", "incomplete", "replica", "stray", "removing", "unknown",
	"clean", "wait", "laggy", "recovering", "recovery_wait", "undersized", "degraded", "remapped",
	"backfilling", "backfill_wait", "backfill_toofull", "recovery_unfound", "scrubbing", "deep", "repair", "inconsistent",
}

// String joins the states' names as Ceph does: active+clean.
func (s states) String() string {
	if s == sActive|sClean { // the most common case
		return "active+clean"
	}
	var names []string
	for ; s != 0; s &= s - 1 {
		names = append(names, stateNames[bits.TrailingZeros32(uint32(s))])
	}
	return strings.Join(names, "+")
}

// State returns the state of the PG in Ceph's words, such as active+clean.
func (pg *PG) State() string { return pg.states().String() }

// states returns the state of the PG.
func (pg *PG) states() states {
	switch {
	case pg.removing != nil || pg.removed:
		return sRemoving
	case pg.pri == nil && pg.m == nil || pg.intervalSeq == 0:
		return sStarting
	case pg.pri == nil && pg.iv.isStray(pg.cfg.OSD):
		return sStray
	case pg.pri == nil:
		return sReplica
	}
	s := pg.primaryStates()
	if pg.iv.isUndersized() {
		s |= sUndersized
	}
	if pg.iv.isRemapped() {
		s |= sRemapped
	}
	if pg.own.info.Inconsistent > 0 || pg.pri.group.mayHaveLostObjects() && pg.pri.scrub.states() == 0 {
		s |= sInconsistent
	}
	return s | pg.pri.scrub.states()
}

// primaryStates returns the states that follow from the phase of a primary.
func (pg *PG) primaryStates() states {
	p := pg.pri
	switch p.phase {
	case down:
		return sDown
	case incomplete:
		return sIncomplete
	case activating:
		return sActivating
	case active:
	default:
		return sPeering
	}
	s := sActive
	switch {
	case pg.iv.isBelowMinSize():
		s = sPeered
	case pg.bounds.olderLeases() > 0:
		s |= sWait
	case pg.pri.lease.isLaggy(pg.now.Mono):
		s |= sLaggy
	}
	if pg.clean() {
		return s | sClean
	}
	if pg.iv.isUndersized() || pg.pri.group.someMissing() {
		s |= sDegraded
	}
	return s | pg.pri.recovery.states()
}

// EachPeer calls yield for each OSD that this PG exchanges messages with, because these OSDs have to be pinged. It may yield an
// OSD several times, and may also yield this one.
func (pg *PG) EachPeer(yield func(osdmap.OSDID)) {
	if pg.m == nil || pg.removed {
		return
	}
	for _, id := range pg.iv.Up {
		yield(id)
	}
	for _, m := range pg.iv.Acting {
		yield(m.OSD)
	}
	if pg.pri != nil {
		for _, q := range pg.pri.group.peers {
			yield(q.id)
		}
	}
}

// Stat returns the statistics of the PG, for the beacon of its primary.
func (pg *PG) Stat() wire.PGStat {
	s := wire.PGStat{
		PG: wire.PG(pg.cfg.PG), State: pg.State(), Epoch: pg.Epoch(), Interval: pg.iv.First,
		Up: slices.Clone(pg.iv.Up), Acting: osdsOf(pg.iv.Acting), Version: pg.own.info.LastUpdate,
		Clean: pg.oldestNeededEpoch(), Objects: pg.own.stats.Objects, Bytes: pg.own.stats.Bytes,
		Damaged: pg.own.info.Inconsistent, Log: uint64(len(pg.own.log.entries)),
		ReadOps: pg.counts.readOps, ReadBytes: pg.counts.readBytes, WriteOps: pg.counts.writeOps, WriteBytes: pg.counts.writeBytes,
		Recovered: pg.counts.recovered, Scrubbed: pg.own.info.Scrubbed, DeepScrub: pg.own.info.DeepScrubbed,
	}
	if pg.pri == nil {
		return s
	}
	if pg.pri.group.mayHaveLostObjects() { // the number is not known
		s.Damaged = max(s.Damaged, 1)
	}
	s.Uncounted = !pg.pri.counted && pg.statsTxns != pg.txns || pg.own.missing.len() > 0
	s.Blocked = slices.Clone(pg.pri.blocked)
	s.Unfound = uint64(len(pg.pri.recovery.unfoundKeys()))
	s.Degraded, s.Misplaced = pg.pri.recovery.countLacking()
	if s.Objects > 0 {
		s.ToRecover = (s.Degraded + s.Misplaced) * (s.Bytes / s.Objects)
	}
	if s.Degraded+s.Misplaced > 0 {
		s.Cause = pg.cause
		if s.Cause == "" { // this OSD got its copy in this interval, and did not see the change
			s.Cause = fmt.Sprintf("epoch %d: up %v", s.Interval, s.Up)
		}
	}
	if pg.own.info.Damaged {
		s.Anew = append(s.Anew, pg.cfg.OSD)
	}
	for _, q := range pg.pri.group.peers {
		if pg.pri.group.isDamagedAt(q.id) {
			s.Anew = append(s.Anew, q.id)
		}
	}
	return s
}

// oldestNeededEpoch returns the oldest epoch whose map may still be needed for this PG (3.4).
func (pg *PG) oldestNeededEpoch() osdmap.Epoch {
	switch {
	case pg.clean():
		return pg.Epoch()
	case pg.own.info.LEC > 0:
		return pg.own.info.LEC
	}
	return pg.own.info.Created
}

// statsInterval is the shortest time between two readings of the statistics.
const statsInterval = time.Second

// statsDue returns when stats should be read again: notDue if nothing was written since.
func (pg *PG) statsDue() time.Duration {
	if pg.statsTxns == pg.txns {
		return notDue
	}
	return pg.statsRead + statsInterval
}

// readStats reads the statistics of the PG from the store, if they are due.
func (pg *PG) readStats() {
	if pg.now.Mono < pg.statsDue() {
		return
	}
	pg.statsRead = pg.now.Mono
	id, of := pg.cfg.PG, pg.txns-uint64(len(pg.submitted))
	whole := pg.pri.phase == active && pg.own.missing.len() == 0
	pg.read(func(r store.Reader) any {
		st, err := r.PG(id)
		if err != nil {
			return nil
		}
		return st.Stats
	}, func(res any) {
		if st, ok := res.(store.PGStats); ok {
			pg.own.stats, pg.statsTxns = st, of
			if pg.pri != nil && whole {
				pg.pri.counted = true
			}
		}
	})
}
