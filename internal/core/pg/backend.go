package pg

import (
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// Replicated and erasure-coded pools share one write path, one peering and one recovery. Where they differ, a part
// calls its backend, which has one implementation in replicated.go and one in the erasure*.go files.

// poolType creates the backends for one type of pool.
type poolType interface {
	forLocal(*localReplica) undoBackend
	forPrimary(*PG, *primary) backends
	forReplica(*PG) replicaBackend
	// readPart reads one part of an object for recovery. It does I/O, so it runs outside the state machine.
	readPart(r store.Reader, k store.Key, need wire.PGVersion, at part, max int) *partRead
}

// backends holds the backends of a primary and its parts.
type backends struct {
	io       ioBackend
	peering  peeringBackend
	recovery recoveryBackend
	scrub    scrubBackend
	primary  primaryBackend
}

// setPool records the PG's pool, and chooses the backends for its type.
func (pg *PG) setPool(pool osdmap.Pool) {
	pg.pool, pg.poolType = pool, (replicated{})
	if pg.host.isErasure() {
		pg.poolType = erasureCoded{}
	}
	pg.own.backend = pg.poolType.forLocal(&pg.own)
}

// ioBackend lays out the data of client operations on the members.
type ioBackend interface {
	// readObject is like host.readWith, for a read that may need the data of an object whose lock the caller holds. The
	// callback gets nil if the data is unavailable, in which case the operation goes back into the queue.
	readObject(store.Key, core.Read, func(any))
	waitsFor(store.Key) (Waits, bool) // what such a read needs from other OSDs, if anything
	holders(store.Key) []osdmap.OSDID // the OSDs from which a client can fetch the data shards instead, or nil

	// omapLimit returns the largest omap that an object may have, and text to append to the error for a larger one.
	omapLimit(store.Key) (omapSize, string)

	encode(*write) outcome  // the step of startWrite that decides what each member stores
	hasMemory() bool        // a write that had to wait for memory in encode may be retried
	finalize(*write)        // completes the sub-write, just before it gets its version
	release(*write)         // frees what finalize has charged, once the write or its interval has ended
	isPushable(*write) bool // recovery can read what the write has stored, once it is durable on the primary
	toleratesLack() bool    // a write can be recovered although one acting member could not apply it
}

// peeringBackend chooses the authoritative log and the members.
type peeringBackend interface {
	authoritative() (candidate, bool) // the replica with the authoritative log, if there is one (5.5)
	lastResort() osdmap.OSDID         // if there is none: an incomplete replica that may take over, or NoOSD
	logToKeep(*authority) pglog       // the part of the authoritative log that the members adopt
	adoptLog(*store.Txn)              // merges that log into the primary's own

	// actingSoFar returns the desired acting set if it is clear without the replies of the waiting OSDs, or else nil.
	actingSoFar(waiting []osdmap.OSDID, need []wire.PGInterval) []osdmap.OSDID
	distinct([]osdmap.OSDID) []osdmap.OSDID // drops the OSDs that add no redundancy to those before them
	// standIn returns the primary for an acting set that does not include the first OSD of the up set.
	standIn(acting []osdmap.OSDID, auth candidate) osdmap.OSDID
	admitTarget(*peer) bool // reports whether an OSD of the up set may become a backfill target now
	admitDeferred()         // activates the targets that admitTarget turned away, as soon as that is safe
}

// undoBackend takes back the local replica's writes if they turn out to be divergent.
type undoBackend interface {
	// keep is called before t stores version v of an object. The writes up to settled will never be undone.
	keep(t *store.Txn, v, settled wire.PGVersion)
	settle(*store.Txn, *wire.PGHistory) // drops what was kept for the writes that the primary has declared final
	held() wire.PGVersion               // see wire.PGInfo.Held
	storesCopies() bool                 // a replica has whole objects, so one other replica can restore what it has lost

	// activate adopts the log of an activation. It returns false if the logs do not overlap.
	activate(*store.Txn, *wire.PGActivate) bool
	// rollBack adds a log merge's changes to the objects to t. It reports whether the objects of divergent entries, if
	// there are any, are restored without recovery.
	rollBack(t *store.Txn, m *logMerge) (restored bool)
	// check returns a function that reads objects that rollBack marked Unchecked, and one that acts on what was read.
	check(keys []store.Key, entries []wire.PGMissing) (read func(store.Reader), resolve func())
	// uncover makes a version of an object readable, if it can, on a replica that was not activated.
	uncover(k store.Key, v wire.PGVersion, then func())
}

// recoveryBackend moves objects between replicas, and decides what may be done while some are unfound.
type recoveryBackend interface {
	bundle(*transfer, *peer) bool // queues a transfer to be sent along with others, and reports whether it did
	// preparePart passes the data of a part that was read or pulled to the callback, or takes over the transfer.
	preparePart(tr *transfer, p *wire.PGPush, bulk []byte, then func(data []byte))

	batchLimits(target *peer) batchLimits               // of the next backfill batch
	passesUnfound() bool                                // backfill may skip unfound objects (10.2)
	asMissing(store.Key, wire.PGVersion) wire.PGMissing // how a backfill target records such an object
	wouldOverwriteSource(*batch) bool                   // the batch would replace data that recovery may still need
	mayRejoin(*peer) bool                               // a former member may reveal lost objects; see awaitsComparison
	mayRevert(store.Key) bool                           // an older version can take the place of an unfound object
	readsNeedTwoReplicas() bool                         // rule 8.7 applies; see awaitsSecondReplica
}

// scrubBackend checks the members' data for one object against each other.
type scrubBackend interface {
	// checkParity finds wrong data that equalObjects cannot, and returns the OSD that has it, or NoOSD.
	checkParity(*Inconsistency) osdmap.OSDID
	// assess decides whether an object can be repaired. intact is the number of members that have it right.
	assess(k store.Key, want wire.PGVersion, deleted bool, intact int) prognosis
}

// primaryBackend and replicaBackend pass events to the parts that a pool type adds to each role.
type (
	primaryBackend interface {
		reviewLog()     // starts another round of peering, with a new primary, if this round kept too many entries
		resolveDoubts() // works toward clearing group.inDoubt, once peering has finished
		afterEvent()
		tick()
		due() time.Duration
		stop(*wire.Error)
	}
	replicaBackend interface {
		enterRound(uint64) bool // follows the primary into a round of peering; false if that round is over
		stop(*wire.Error)
	}
)
