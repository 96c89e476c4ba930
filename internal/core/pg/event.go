package pg

import (
	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/placement"
	"zeph/pkg/wire"
)

// ---- Events from the OSD
//
// A PG also accepts these events from package core: Received, if the body is addressed to this PG; Answered, Durable
// and ReadDone, if the PG issued the token; Fired and Continue, if the PG issued the key or token; and StoreStats, if
// the PG has its own SpaceTracker. It also accepts its own waiters, once Config.Disk has room for them.

// Open is the first event for a PG that exists in the store. It is followed by a NewMap event for each later epoch.
type Open struct {
	Image *Image // result of ReadImage
	Base  View   // the map at Image.Info.Epoch; Map is nil if the OSD no longer has that epoch
}

// Create is the first event for a PG that is not in the store, on an OSD in the up or acting set (11.1).
type Create struct {
	// Views holds the PG's mapping for each epoch, in order. It runs from the pool's creation (or the oldest available
	// map, if that is later) to the current epoch. For epochs before the split that created the PG, it holds the
	// mapping of the PG's ancestor.
	Views []View

	// Damaged is set if the PG is in the store but is corrupt and cannot be read. Only its objects are kept (5.11). In
	// that case the event arrives before the OSD is up and produces no messages.
	Damaged bool
}

// NewMap advances the PG to the next epoch. The OSD delivers every epoch in order, except those whose maps have been
// trimmed; the PG detects such a gap from the epoch numbers (3.4).
type NewMap struct {
	View
}

// View is an OSD map together with this PG's mapping in it.
type View struct {
	Map     *osdmap.Map
	Mapping placement.Mapping // zero if the pool does not exist
}

// Tick is a periodic event, delivered every 50 to 100 ms. A late tick only delays work.
type Tick struct{}

// LeaseReceived carries one lease from a wire.PGLeases message. The OSD has already checked that the sender and the
// recipient are the current incarnations.
type LeaseReceived struct {
	From  core.Peer
	Lease wire.PGLease
}

// ReservationGranted is the response to a RequestReservation. It may arrive much later.
type ReservationGranted struct {
	Remote bool // echoes RequestReservation.Remote
	Scrub  bool // echoes RequestReservation.Scrub
}

// ReservationRevoked reports that a PG with a higher priority has taken over this PG's recovery reservation.
type ReservationRevoked struct {
	Remote bool // echoes RequestReservation.Remote
}

// NewGID changes the OSD's gid. It only arrives while the map shows the OSD as down.
type NewGID struct {
	GID wire.GID
}

// ---- Effects for the OSD
//
// A PG also emits these effects from package core: Send, Call, Reply, Fail, Drop, Submit, Read, SetTimer, Log and Exit.
// Their tokens and keys identify this PG, and they carry the PG's epoch, which is also the OSD's. It emits Continue to
// wake the PG that its token names, which may be another one; see ShardMemory.

// WantUpThru asks the monitors to raise this OSD's up_thru to Epoch (4.3). The PG repeats the effect until a map with
// that up_thru arrives. The OSD combines the requests of all PGs into one, using the highest epoch.
type WantUpThru struct {
	PG    osdmap.PGID
	Epoch osdmap.Epoch
}

// WantTemp asks the monitors to set a pg_temp with these OSDs, or to remove it if OSDs is empty (10.6). It is repeated
// until the interval ends or the request becomes obsolete.
type WantTemp struct {
	PG       osdmap.PGID
	Interval osdmap.Epoch
	OSDs     []osdmap.OSDID
}

// SendLease sends a lease request or its acknowledgement (6.1). The OSD batches all leases that one step produces for
// the same peer into one wire.PGLeases.
type SendLease struct {
	To    core.Dest
	Lease wire.PGLease
}

// RequestReservation requests a reservation on this OSD (10.3). The OSD responds with ReservationGranted unless the PG
// cancels the request with ReleaseReservation. Repeating a request only updates its priority.
type RequestReservation struct {
	PG     osdmap.PGID
	Remote bool // set if the primary is another OSD, which sends data to this one
	Scrub  bool // requests a scrub reservation, which has its own limit (12.3)
	Urgent bool // Priority is above the lowest, for PGs that are only misplaced; the OSD uses only Priority

	Priority uint8 // the PG with the highest value goes first, and may preempt a lower one
}

// ReleaseReservation releases a reservation or cancels a pending request. It is a no-op if there is neither.
type ReleaseReservation struct {
	PG     osdmap.PGID
	Remote bool
	Scrub  bool
}

// Changed reports that the PG's state or quota usage has changed, so the OSD may want to send the monitors a beacon.
type Changed struct {
	PG osdmap.PGID
}

// Removed reports that the PG is completely gone from the store, so the OSD can drop it.
type Removed struct {
	PG osdmap.PGID
}

// TimerKey is the key of a PG's timers.
type TimerKey struct {
	PG  osdmap.PGID
	Gen uint64 // the interval in which the timer was set; see env.intervalSeq
}

// PGOf returns the PG that a message body is addressed to. It returns false for messages that the OSD handles itself,
// such as Command and PGLeases (which covers many PGs).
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
