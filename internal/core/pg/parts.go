package pg

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// The parts of a primary call each other only through the interfaces in this file. newPrimary wires them together.

// progress exposes how far peering has advanced.
type progress interface {
	isActive() bool          // peering has finished; the PG may still be below min_size
	serving() bool           // clients may be served
	clean() bool             // all replicas are complete and on the right OSDs
	waitsFor() (Waits, bool) // the reason why the PG is not serving clients, if any
}

// firstLease is the interface through which peering starts the first lease round, whose request is piggybacked on the
// activation messages.
type firstLease interface {
	newRound() wire.PGLease
	handleAck(osdmap.OSDID, wire.PGLease)
	notePeering()
}

// streams is the interface through which peering accesses the writer.
type streams interface {
	addMember(*peer)    // the peer has stored its activation and can receive writes
	clearUnacked(*peer) // the peer is gone, so stop reserving space for its unacknowledged writes
}

// search is the interface through which peering accesses recovery.
type search interface {
	clearUnfound()            // retries unfound objects; called when a new replica appears that may have them
	hasRecoveredActing() bool // nothing more can be recovered to the acting OSDs
	successor() osdmap.OSDID  // who should take over from a primary that is too full to recover, or NoOSD
}

// leaseUsers is the interface through which the lease accesses the queue of client operations.
type leaseUsers interface {
	isWaiting() bool // an operation or listing is awaiting a reply
}

// readLease is the interface through which the queue accesses the lease.
type readLease interface {
	isHeld() bool                  // reads may be served now
	noteUse()                      // records that a client has sent an operation
	silentMembers() []osdmap.OSDID // members whose lease acknowledgement is outstanding
}

// versions is the interface through which the watchers access the queue.
type versions interface {
	checkTarget(*wire.Target) (store.Key, *wire.Error)
	readVersion(store.Key, func(wire.PGVersion, *wire.Error))
}

// writeObserver is the interface through which the queue accesses the watchers.
type writeObserver interface {
	noteWrite(store.Key) // a write to the object has completed
}

// locker is implemented by components of the primary that block writes to the objects they are working on.
type locker interface {
	locks(store.Key) bool
}

// findingKeeper is the interface through which the writer accesses the scrubber.
type findingKeeper interface {
	locker
	noteOrdered(store.Key, *wire.SubWrite) // a write may resolve a finding
	noteUnreadable(store.Key, lostFinding)
	hasTooFewShards(store.Key) bool
}

// salvaging is the interface through which the queue accesses recovery for an object that is corrupt everywhere.
type salvaging interface {
	proveLost(store.Key) (isLost bool, unasked []osdmap.OSDID)
	mayFallBackLater(store.Key) bool
	needsOperator(store.Key) bool
	search(store.Key)
	collect(k store.Key, wantsOmap bool, then func(*remains))
	giveUp(store.Key, *remains) (bool, *wire.Error)
}

// healing is the interface through which the queue accesses recovery.
type healing interface {
	locker
	demand(store.Key)                   // prioritizes the recovery of an object that a client is waiting for
	earlyCopy(store.Key) *pulledCopy    // a missing object that reads may use before it is durable, or nil
	repairOwn(store.Key) bool           // starts repairing a locally corrupt object; reports whether it could
	repairLater(store.Key) bool         // the same, if only an OSD that is down may have it
	discardLost(store.Key)              // deletes an unfound object
	abandon(store.Key) bool             // stops recovering an object that is to be deleted; false during a transfer
	whyRejected(store.Key) string       // why an object has been set aside; empty if it has not
	isRepairing(store.Key) bool         // a repair has started, but the object is not yet marked missing
	isRepairingAny() bool               // at least one object is under repair
	awaitsSecondReplica(store.Key) bool // a read must wait until another member has the object
	mayBeUndone(store.Key) bool         // a listing of a snapshot must wait for the same reason
	tooFullOSDs() []osdmap.OSDID        // the OSDs on which recovery is waiting for space
	isUnfound(store.Key) bool           // no reachable replica has the object
	isCorruptEverywhere(store.Key) bool // the object has replicas, but none is intact
	waitsFor(store.Key) (Waits, bool)   // what is delaying the object's recovery to this OSD
	salvager() salvaging
}

// restarter is the interface through which the writer restarts the PG.
type restarter interface {
	restartCorrupt() // handles data loss in the primary's store; discards the primary and all of its components
}

// traffic is the interface through which scrub and recovery access client operations.
type traffic interface {
	isWritingTo(keyRange) bool // a write to the range is in flight
	isQueued(store.Key) bool   // an operation on the object has yet to start
	isQueuedIn(keyRange) bool  // a write to the range has yet to start
	invalidate(store.Key)      // forces the next write to reload the object, whose cached state may be wrong
	runAll()                   // starts every operation that is ready
	runKey(store.Key)          // starts the ready operations on one object
}

// ordering is the interface through which recovery accesses in-flight writes, which already have a version.
type ordering interface {
	mayPush(store.Key, *peer) bool         // reports whether in-flight writes allow a push to the member
	isLagging(*peer) bool                  // reports whether a target has yet to store an acknowledged write
	completeWrites()                       // completes the writes that all acting OSDs now have
	orderRevert(store.Key, *wire.SubWrite) // assigns a version to a write that gives up an unfound object
	orderDetach(store.Key, *wire.SubWrite) // the same, but the object stays missing everywhere
	isHeldBack(store.Key) bool             // reports whether backfill or a scrub blocks writes to the object
	mayBeSettled() wire.PGVersion          // the newest entry that is durable on all acting OSDs, and will not be undone
}

// repairs is the interface through which the scrubber accesses recovery.
type repairs interface {
	beingRepaired() []store.Key // locally corrupt objects whose version only a scrub can determine
	scrubEnded()
	mayAwaitBackfill() bool // recovery may be unable to finish before a backfill has
	awaitsOnlyCorrupt() bool
	unfoundKeys() []store.Key
}

// scrubs is the interface through which recovery accesses the scrubber.
type scrubs interface {
	requestUrgentRepair()          // schedules a repair scrub on which blocked clients are waiting
	noteCorruptReplica()           // reports corruption on a second replica, so that all objects are scrubbed
	isUnrepairable(store.Key) bool // the last scrub could not reconstruct the object
	isRunning() bool
	versionOfUnrepairable(store.Key) wire.PGVersion
	forgetLost(store.Key) bool // drops the finding that the object is unrepairable; false if there is none
}
