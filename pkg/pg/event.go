package pg

import (
	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// ---- Events from the OSD
//
// These events of package core are for a PG, too: Received with a body of this PG; Answered, Durable and ReadDone with a token
// of this PG; Fired and Continue with a key or token of this PG; StoreStats, if the PG has a SpaceTracker of its own.

// Open is the first event of a PG that the store has. A NewMap event for each later epoch follows.
type Open struct {
	Image *Image // result of ReadImage
	Base  View   // map of the epoch Image.Info.Epoch; its Map is nil if the OSD does not have that one any more
}

// Create is the first event of a PG that the store does not have, on an OSD that is in up or acting (11.1).
type Create struct {
	// Views has the PG's mappings, one for each epoch, in order. The first epoch is the one in which the pool was created, or
	// that of the oldest map if that is later. The last one is the present epoch.
	Views []View

	// Damaged is set for a PG that the store has, but that cannot be read. Only its objects are kept (5.11). This event comes
	// before the OSD is up, and causes no messages.
	Damaged bool
}

// NewMap moves the PG to the next epoch. The OSD passes every epoch, in order. It skips those whose maps do not exist any more,
// which the PG notices by the numbers (3.4).
type NewMap struct {
	View
}

// View is a map, and the mapping of this PG in it.
type View struct {
	Map     *osdmap.Map
	Mapping placement.Mapping // zero if the pool does not exist
}

// Tick comes every 50 to 100 ms. A late tick only delays the work.
type Tick struct{}

// LeaseReceived has one lease of a wire.PGLeases. The OSD has checked that the message is from and to the present runs.
type LeaseReceived struct {
	From  core.Peer
	Lease wire.PGLease
}

// ReservationGranted answers a RequestReservation, possibly much later.
type ReservationGranted struct {
	Remote bool // as in the request
	Scrub  bool // as in the request
}

// NewGID changes the gid of the OSD. It comes while the map shows the OSD as down.
type NewGID struct {
	GID wire.GID
}

// ---- Effects for the OSD
//
// These effects of package core are used, too: Send, Call, Reply, Fail, Drop, Submit, Read, SetTimer, Log and Exit. Their
// tokens and keys name this PG, and their epoch is that of the PG, which is that of the OSD.

// WantUpThru asks for a map that proves that this OSD was up in an epoch (4.3). It is repeated until there is one. One request
// to the monitor serves all PGs: that for the highest epoch.
type WantUpThru struct {
	PG    osdmap.PGID
	Epoch osdmap.Epoch
}

// WantTemp asks the monitors for a pg_temp with these OSDs, or, without OSDs, for its removal (10.6). It is repeated until the
// interval ends, or the request is obsolete.
type WantTemp struct {
	PG       osdmap.PGID
	Interval osdmap.Epoch
	OSDs     []osdmap.OSDID
}

// SendLease sends the grant of a lease, or its acknowledgement (6.1). The OSD puts all leases for one peer into one
// wire.PGLeases in each turn.
type SendLease struct {
	To    core.Dest
	Lease wire.PGLease
}

// RequestReservation asks for a reservation of this OSD (10.3). ReservationGranted answers it, unless ReleaseReservation comes
// first. Repeated requests have no effect.
type RequestReservation struct {
	PG     osdmap.PGID
	Remote bool // another OSD is the primary, and sends data to this copy; false: this OSD is the primary
	Scrub  bool // for a scrub; these are counted separately (12.3)
}

// ReleaseReservation releases a reservation, or cancels the request for it. It has no effect if there is neither.
type ReleaseReservation struct {
	PG     osdmap.PGID
	Remote bool
	Scrub  bool
}

// Changed reports that the state of the PG has changed, so a beacon may be useful.
type Changed struct {
	PG osdmap.PGID
}

// Removed reports that the store has nothing left of the PG. The OSD can drop it.
type Removed struct {
	PG osdmap.PGID
}

// TimerKey is the key of a PG's timers.
type TimerKey struct {
	PG  osdmap.PGID
	Gen uint64 // the interval in which the timer was set, see host.intervalSeq
}

// PGOf returns the PG that a body is for. It reports false for messages that the OSD handles itself, such as PGLeases, which is
// about many PGs, and Command.
func PGOf(body any) (osdmap.PGID, bool) {
	switch b := body.(type) {
	case interface{ Head() *wire.PGHead }:
		return osdmap.PGID(b.Head().PG), true
	case *wire.SubWrite:
		return osdmap.PGID(b.PG), true
	case *wire.Write:
		return osdmap.PGID(b.PG), true
	case *wire.Read:
		return osdmap.PGID(b.PG), true
	case *wire.List:
		return osdmap.PGID(b.PG), true
	}
	return osdmap.PGID{}, false
}
