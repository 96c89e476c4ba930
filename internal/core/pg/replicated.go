package pg

import (
	"math"
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// replicated is the type of pool in which every member stores each object whole. backend.go documents the methods.
type replicated struct{}

func (replicated) forLocal(c *localReplica) undoBackend { return replicatedUndo{c} }
func (replicated) forReplica(*PG) replicaBackend        { return noExtraParts{} }

func (replicated) forPrimary(_ *PG, p *primary) backends {
	return backends{
		replicatedIO{p.host}, replicatedPeering{&p.peering}, replicatedRecovery{&p.recovery}, replicatedScrub{&p.scrub},
		noExtraParts{},
	}
}

func (replicated) readPart(r store.Reader, k store.Key, need wire.PGVersion, at part, max int) *partRead {
	return readPart(r, k, need, at, max)
}

// replicatedIO reads from the primary's own store, and sends every member the same steps and payload.
type replicatedIO struct{ h *host }

func (b replicatedIO) readObject(_ store.Key, r core.Read, then func(any)) { b.h.readWith(r, then) }

func (replicatedIO) omapLimit(store.Key) (omapSize, string) {
	return omapSize{store.MaxOmapRows, math.MaxUint64}, "; spread the entries over several objects"
}

func (replicatedIO) holders(store.Key) []osdmap.OSDID { return nil }
func (replicatedIO) waitsFor(store.Key) (Waits, bool) { return Waits{}, false }
func (replicatedIO) encode(*write) outcome            { return undecided }
func (replicatedIO) hasMemory() bool                  { return true }
func (replicatedIO) finalize(*write)                  {}
func (replicatedIO) release(*write)                   {}
func (replicatedIO) isPushable(*write) bool           { return true }
func (replicatedIO) toleratesLack() bool              { return true }

// replicatedPeering keeps the whole of the newest log, because one replica is enough to recover a write. Members are
// interchangeable, so any OSD can join at any time.
type replicatedPeering struct{ *peering }

func (p replicatedPeering) authoritative() (candidate, bool) { return p.newestLog() }
func (p replicatedPeering) lastResort() osdmap.OSDID         { return p.formerSurvivor() }
func (p replicatedPeering) logToKeep(a *authority) pglog     { return a.log }
func (p replicatedPeering) adoptLog(t *store.Txn)            { p.mergeAuthoritative(t) }

func (replicatedPeering) distinct(ids []osdmap.OSDID) []osdmap.OSDID { return ids }
func (replicatedPeering) admitTarget(*peer) bool                     { return true }
func (replicatedPeering) admitDeferred()                             {}

func (p replicatedPeering) actingSoFar(waiting []osdmap.OSDID, need []wire.PGInterval) []osdmap.OSDID {
	if !p.canSkipStrays(waiting, need) {
		return nil
	}
	return p.actingWithoutStrays(need)
}

func (p replicatedPeering) standIn(acting []osdmap.OSDID, auth candidate) osdmap.OSDID {
	if self := p.cfg.OSD; slices.Contains(acting, self) && p.iv.isUp(self) && p.cost(self, auth) == 0 {
		return self // saves a handover (5.14)
	}
	return auth.osd
}

// replicatedUndo keeps no undo data. The object of a divergent write becomes missing, and recovery fetches it again.
type replicatedUndo struct{ c *localReplica }

func (replicatedUndo) keep(_ *store.Txn, _, _ wire.PGVersion)             {}
func (replicatedUndo) settle(*store.Txn, *wire.PGHistory)                 {}
func (replicatedUndo) held() wire.PGVersion                               { return wire.PGVersion{} }
func (replicatedUndo) storesCopies() bool                                 { return true }
func (replicatedUndo) uncover(_ store.Key, _ wire.PGVersion, then func()) { then() }

func (u replicatedUndo) activate(t *store.Txn, a *wire.PGActivate) bool { return u.c.adoptLog(t, a) }

func (u replicatedUndo) rollBack(t *store.Txn, m *logMerge) bool {
	u.c.keepTombstones(m.divergent)
	u.c.markSnapshotSources(m.divergent, m.fresh, m.changed)
	for _, k := range sortedKeys(m.removed) {
		if m.changed[k] == nil { // a missing object stays, because it may be the only intact one (5.6)
			t.Remove(k)
		}
	}
	return len(m.divergent) == 0
}

func (u replicatedUndo) check(keys []store.Key, entries []wire.PGMissing) (func(store.Reader), func()) {
	sources := make([]localSource, len(keys))
	return func(r store.Reader) {
		for i, k := range keys {
			sources[i] = readLocalSource(r, k, entries[i])
		}
	}, func() { u.c.resolveFromSources(keys, sources) }
}

// replicatedRecovery copies an object's data from any replica that has it.
type replicatedRecovery struct{ *recovery }

func (rec replicatedRecovery) bundle(tr *transfer, q *peer) bool { return rec.tryBundle(tr, q) }
func (rec replicatedRecovery) mayRejoin(q *peer) bool            { return rec.group.canCatchUp(q) }
func (rec replicatedRecovery) readsNeedTwoReplicas() bool        { return true }
func (rec replicatedRecovery) mayRevert(k store.Key) bool        { return !k.IsClone() } // older ones may be partial

func (replicatedRecovery) preparePart(_ *transfer, _ *wire.PGPush, bulk []byte, then func([]byte)) {
	then(bulk)
}

func (rec replicatedRecovery) batchLimits(q *peer) batchLimits {
	return rec.pace().batchLimitsFor(q.id)
}

// Only a serving PG can give up unfound objects, so one below min_size has to be backfilled first.
func (rec replicatedRecovery) passesUnfound() bool {
	return rec.iv.isBelowMinSize()
}

func (replicatedRecovery) asMissing(k store.Key, need wire.PGVersion) wire.PGMissing {
	return wire.PGMissing{Object: objectOf(k), Need: need}
}

// An object may have gone missing on the primary since the batch was chosen, and the target's may be the last one.
func (rec replicatedRecovery) wouldOverwriteSource(*batch) bool {
	return !rec.isRecovered(&rec.own.missing)
}

// replicatedScrub has no parity to check, because the digests of correct replicas are equal.
type replicatedScrub struct{ s *scrubber }

func (replicatedScrub) checkParity(*Inconsistency) osdmap.OSDID { return osdmap.NoOSD }

func (r replicatedScrub) assess(k store.Key, want wire.PGVersion, deleted bool, intact int) prognosis {
	return r.s.assessReplicas(k, want, deleted, intact)
}

// noExtraParts is the backend of both roles, which need only the parts that every pool has.
type noExtraParts struct{}

func (noExtraParts) reviewLog()             {}
func (noExtraParts) resolveDoubts()         {}
func (noExtraParts) afterEvent()            {}
func (noExtraParts) tick()                  {}
func (noExtraParts) due() time.Duration     { return notDue }
func (noExtraParts) stop(*wire.Error)       {}
func (noExtraParts) enterRound(uint64) bool { return true }
