package pg

import (
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// The parts of a primary reach each other only through the interfaces in this file. newPrimary connects them.

// progress is how far peering has come.
type progress interface {
	isActive() bool // peering has ended; the PG may still be too small to serve
	serving() bool  // clients may be served
	clean() bool    // all copies are complete and where they should be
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
