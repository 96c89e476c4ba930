package pg

import (
	"slices"
	"time"

	"zeph/internal/core"
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// GivesUpForWrite is what a primary logs when a client's write replaces an object that is corrupt everywhere (8.10).
const GivesUpForWrite = "pg gives up a corrupt object for a client's write"

// Serves reports whether the PG would serve reads at the given time.
func (pg *PG) Serves(now core.Time) bool {
	return pg.isSoleLeader(now) && pg.pri.lease.left(now.Mono) > 0
}

// Ready reports whether the PG would serve clients at the given time. Unlike Serves, it returns true if the lease has
// expired only because clients were idle.
func (pg *PG) Ready(now core.Time) bool {
	return pg.isSoleLeader(now) && !pg.pri.lease.isLaggy(now.Mono)
}

// LeaseLeft returns how much of a primary's lease remains at the given time, and how much longer the primary must wait
// for the leases of earlier primaries (6.5). Both are 0 on other OSDs.
func (pg *PG) LeaseLeft(now core.Time) (own, older time.Duration) {
	if pg.pri == nil {
		return 0, 0
	}
	return pg.pri.lease.left(now.Mono), max(0, pg.bounds.olderLeases()-now.Mono)
}

// isSoleLeader reports whether this OSD is the primary of an active PG and no other OSD can still hold a lease.
func (pg *PG) isSoleLeader(now core.Time) bool {
	if pg.removed || pg.pri == nil || !pg.pri.peering.isActive() || pg.pri.peering.isOnlyPeered() {
		return false
	}
	return !pg.bounds.othersMayServe(now)
}

// IsActive reports whether the PG's state includes "active".
func (pg *PG) IsActive() bool {
	return pg.pri != nil && pg.pri.peering.isActive() && pg.removing == nil && !pg.removed &&
		!pg.pri.peering.isOnlyPeered()
}

// IsClean reports whether the PG is active, clean and not laggy.
func (pg *PG) IsClean() bool {
	s := pg.states()
	return s&sActive != 0 && s&sClean != 0 && s&sLaggy == 0
}

// CopyState describes a replica, including changes that have been submitted to the store but are not yet durable.
type CopyState struct {
	Interval   osdmap.Epoch // first epoch of the interval
	Active     bool         // this OSD is the primary, and the PG is active or peered
	Incomplete bool         // backfill has not finished
	Removing   bool
	Tail, Head wire.PGVersion // the log's oldest and newest versions
}

// Look returns the state of the local replica.
func (pg *PG) Look() CopyState {
	return CopyState{
		Interval:   pg.iv.First,
		Active:     !pg.removed && pg.pri != nil && pg.pri.peering.isActive(),
		Incomplete: pg.own.info.Incomplete,
		Removing:   pg.removed || pg.removing != nil || pg.own.info.BeingRemoved,
		Tail:       pg.own.log.tail,
		Head:       pg.own.log.head(),
	}
}

// Steps returns a counter that increases with each call to Step. The result of Look does not change until this counter
// does.
func (pg *PG) Steps() uint64 { return pg.steps }

// History returns this replica's record of the PG's history. The caller must not modify it.
func (pg *PG) History() *wire.PGInfo { return &pg.own.info }

// MayHaveServedAlone reports whether one of some incarnations was the PG's only member since this replica was last
// clean, in a pool that allows that. It also returns true if the maps that would show it have been trimmed.
func (pg *PG) MayHaveServedAlone(gids []wire.GID) bool {
	wasAlone := func(iv wire.PGInterval) bool {
		return iv.MinSize == 1 && (iv.CutOff || (len(iv.Acting) == 1 && slices.Contains(gids, iv.Acting[0].GID)))
	}
	return wasAlone(pg.own.info.Interval) || slices.ContainsFunc(pg.own.info.Past, wasAlone)
}

// Knows reports whether the log contains v, or may have contained it before the log was trimmed.
func (pg *PG) Knows(v wire.PGVersion) bool {
	return v.Compare(pg.own.log.tail) <= 0 || pg.own.log.has(v)
}

// Lacking returns the members that may be missing objects, or nil unless this is the primary of an active PG.
func (pg *PG) Lacking() []osdmap.OSDID {
	if pg.pri == nil || !pg.pri.peering.isActive() {
		return nil
	}
	return pg.pri.missingOn()
}

// Lacks reports whether an object is missing on this replica.
func (pg *PG) Lacks(k store.Key) bool { return pg.own.missing.has(k) }

// Primary returns the PG's primary, or osdmap.NoOSD if it has none.
func (pg *PG) Primary() osdmap.OSDID {
	if pg.m == nil || pg.removed {
		return osdmap.NoOSD
	}
	return pg.iv.Primary
}

// EachPeer calls yield for each OSD that this PG exchanges messages with, so that the local OSD can send them
// heartbeats. It may yield an OSD more than once, and may yield the local OSD itself.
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
