package pg

import (
	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// AskSlot is the name that release 0.1 used for RequestReservation.
//
// Deprecated: use RequestReservation.
type AskSlot = RequestReservation

// FreeSlot is the name that release 0.1 used for ReleaseReservation.
//
// Deprecated: use ReleaseReservation.
type FreeSlot = ReleaseReservation

// Slot is the name that release 0.1 used for ReservationGranted.
//
// Deprecated: use ReservationGranted.
type Slot = ReservationGranted

// Looked is the name that release 0.1 used for CopyState.
//
// Deprecated: use CopyState.
type Looked = CopyState

// Room is the name that release 0.1 used for SpaceTracker.
//
// Deprecated: use SpaceTracker.
type Room = SpaceTracker

// Space is the name that release 0.1 used for StoreSpace.
//
// Deprecated: use StoreSpace.
type Space = StoreSpace

// Absent is the name that release 0.1 used for AnswerWithoutCopy.
//
// Deprecated: use AnswerWithoutCopy.
func Absent(cfg Config, view View, r core.Received) []core.Effect {
	return AnswerWithoutCopy(cfg, view, r)
}

// NewRoom is the name that release 0.1 used for NewSpaceTracker.
//
// Deprecated: use NewSpaceTracker.
func NewRoom() *Room { return NewSpaceTracker() }

// Told is the name that release 0.1 used for SetOwn.
//
// Deprecated: use SetOwn.
func (r *SpaceTracker) Told(st store.Stats) { r.SetOwn(st) }

// Submitted is the name that release 0.1 used for AddSubmitted.
//
// Deprecated: use AddSubmitted.
func (r *SpaceTracker) Submitted(t *store.Txn) { r.AddSubmitted(t) }

// Space is the name that release 0.1 used for Own.
//
// Deprecated: use Own.
func (r *SpaceTracker) Space(microseconds uint64) Space { return r.Own(microseconds) }

// Heard is the name that release 0.1 used for SetPeer.
//
// Deprecated: use SetPeer.
func (r *SpaceTracker) Heard(id osdmap.OSDID, gid wire.GID, reported Space) {
	r.SetPeer(id, gid, reported)
}
