package pg

import (
	"slices"
	"time"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// interval is a range of epochs in which the same OSDs serve the PG (4.1). Its methods describe those OSDs.
type interval wire.PGInterval

func (iv *interval) isUp(id osdmap.OSDID) bool { return slices.Contains(iv.Up, id) }

func (iv *interval) isActing(id osdmap.OSDID) bool {
	for i := range iv.Acting {
		if iv.Acting[i].OSD == id {
			return true
		}
	}
	return false
}

// isStray reports whether an OSD is in neither the up set nor the acting set.
func (iv *interval) isStray(id osdmap.OSDID) bool { return !iv.isUp(id) && !iv.isActing(id) }

// isPrimaryIncarnation reports whether the OSD incarnation with this gid is the primary.
func (iv *interval) isPrimaryIncarnation(gid wire.GID) bool {
	return len(iv.Acting) > 0 && iv.Acting[0].GID == gid
}

// isBelowMinSize reports whether the acting set is too small to serve clients (5.7), in which case the PG becomes
// peered instead of active. Holes in the acting set do not count toward its size (7.7).
func (iv *interval) isBelowMinSize() bool {
	return len(iv.Acting) < int(iv.MinSize)
}

// isUndersized reports whether the acting set is smaller than the pool's size.
func (iv *interval) isUndersized() bool { return len(iv.Acting) < int(iv.Size) }

// isRemapped reports whether the acting set and the up set have different members.
func (iv *interval) isRemapped() bool {
	if len(iv.Up) != len(iv.Acting) {
		return true
	}
	for _, id := range iv.Up {
		if !iv.isActing(id) {
			return true
		}
	}
	return false
}

// leaseDuration returns this interval's lease duration, which may differ from the pool's current setting (4.1).
func (iv *interval) leaseDuration() time.Duration { return time.Duration(iv.Lease) * time.Microsecond }

func osdsOf(members []wire.PGMember) []osdmap.OSDID {
	ids := make([]osdmap.OSDID, len(members))
	for i, m := range members {
		ids[i] = m.OSD
	}
	return ids
}

// isUpOnSameStore reports whether a member of a past interval is up and still has the same store (1.2).
func isUpOnSameStore(m *osdmap.Map, member wire.PGMember) bool {
	o, ok := m.OSD(member.OSD)
	return ok && o.Up && o.Store == member.Store
}

// isLost reports whether a member no longer exists or was marked lost after the given epoch, which should be the first
// epoch of the member's interval.
func isLost(m *osdmap.Map, member wire.PGMember, first osdmap.Epoch) bool {
	o, ok := m.OSD(member.OSD)
	return !ok || o.LostAt > first
}
