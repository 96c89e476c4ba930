package pg

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// The parts of a primary reach each other only through the interfaces in this file. newPrimary connects them.

// progress is how far peering has come.
type progress interface {
	isActive() bool          // peering has ended; the PG may still be too small to serve
	serving() bool           // clients may be served
	clean() bool             // all copies are complete and where they should be
	waitsFor() (Waits, bool) // what keeps the PG from serving
}

// firstLease is the lease, as peering sees it: the first round travels with the activations.
type firstLease interface {
	newRound() wire.PGLease
	handleAck(osdmap.OSDID, wire.PGLease)
	noteUse()
}

// streams is the writer, as peering sees it.
type streams interface {
	addMember(*peer)    // the peer has stored its activation, and can receive writes
	clearUnacked(*peer) // the peer is gone, and will acknowledge nothing
}

// search is recovery, as peering sees it.
type search interface {
	clearUnfound() // another copy has appeared, which may have the unfound objects
}

// leaseUsers is the queue, as the lease sees it.
type leaseUsers interface {
	isWaiting() bool // an operation or listing has no answer yet
}

// readLease is the lease, as the queue sees it.
type readLease interface {
	isHeld() bool                  // reads may be served now
	noteUse()                      // a client has sent an operation
	silentMembers() []osdmap.OSDID // members that the next lease waits for
}

// locker is a part that keeps writes away from the objects that it works on.
type locker interface {
	locks(store.Key) bool
}

// healing is recovery, as the queue sees it.
type healing interface {
	locker
	demand(store.Key)                   // a client waits for the object, which a copy lacks
	repairOwn(store.Key) bool           // the object is damaged here; reports whether a repair has begun
	isRepairing(store.Key) bool         // a repair of the object has begun, but it is not noted as missing yet
	isRepairingAny() bool               // that is so for at least one object
	isUnfound(store.Key) bool           // no reachable copy has the object
	isDamagedEverywhere(store.Key) bool // there are copies of the object, but no intact one
	waitsFor(store.Key) (Waits, bool)   // what the recovery of the object to this OSD waits for
}

// restarter is the PG, as the writer sees it.
type restarter interface {
	restartDamaged() // the primary's store has lost data; the call ends the primary and all of its parts
}

// traffic is the operations of clients, as scrub and recovery see them.
type traffic interface {
	isWritingTo(keyRange) bool // a write to the range is under way
	invalidate(store.Key)      // the store may be wrong about the object, so the next write has to read it again
	runAll()                   // starts the operations that can start now
	runKey(store.Key)          // starts those of one object
}

// ordering is the writes that have a version, as recovery sees them.
type ordering interface {
	mayPush(store.Key, *peer) bool                // no write stands in the way of copying the object to the member
	completeWrites()                              // answers the writes that all acting OSDs have now
	orderWithoutClient(store.Key, *wire.SubWrite) // orders a write on behalf of an operator
}

// repairs is recovery, as a scrub sees it.
type repairs interface {
	beingRepaired() []store.Key // objects that are damaged here, and whose version only a scrub can find
	scrubEnded()
}

// scrubs is the scrubber, as recovery sees it.
type scrubs interface {
	requestUrgentRepair()          // clients wait until the copies have been compared
	noteDamagedCopy()              // a second copy is damaged, so all objects should be checked
	isUnrepairable(store.Key) bool // the last scrub found no way to an intact object
}
