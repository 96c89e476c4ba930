package pg

import (
	"zeph/pkg/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// AskSlot is the 0.1 name of RequestReservation.
//
// Deprecated: use RequestReservation.
type AskSlot = RequestReservation

// FreeSlot is the 0.1 name of ReleaseReservation.
//
// Deprecated: use ReleaseReservation.
type FreeSlot = ReleaseReservation

// Slot is the 0.1 name of ReservationGranted.
//
// Deprecated: use ReservationGranted.
type Slot = ReservationGranted

// Looked is the 0.1 name of CopyState.
//
// Deprecated: use CopyState.
type Looked = CopyState

// Room is the 0.1 name of SpaceTracker.
//
// Deprecated: use SpaceTracker.
type Room = SpaceTracker

// Space is the 0.1 name of StoreSpace.
//
// Deprecated: use StoreSpace.
type Space = StoreSpace

// Absent is the 0.1 name of AnswerWithoutCopy.
//
// Deprecated: use AnswerWithoutCopy.
func Absent(cfg Config, view View, r core.Received) []core.Effect {
	return AnswerWithoutCopy(cfg, view, r)
}

// NewRoom is the 0.1 name of NewSpaceTracker.
//
// Deprecated: use NewSpaceTracker.
func NewRoom() *Room { return NewSpaceTracker() }

// Told is the 0.1 name of SetOwn.
//
// Deprecated: use SetOwn.
func (r *SpaceTracker) Told(st store.Stats) { r.SetOwn(st) }

// Submitted is the 0.1 name of AddSubmitted.
//
// Deprecated: use AddSubmitted.
func (r *SpaceTracker) Submitted(t *store.Txn) { r.AddSubmitted(t) }

// Space is the 0.1 name of Own.
//
// Deprecated: use Own.
func (r *SpaceTracker) Space(microseconds uint64) Space { return r.Own(microseconds) }

// Heard is the 0.1 name of SetPeer.
//
// Deprecated: use SetPeer.
func (r *SpaceTracker) Heard(id osdmap.OSDID, gid wire.GID, reported Space) {
	r.SetPeer(id, gid, reported)
}
