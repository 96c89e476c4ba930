package placement

import (
	"slices"

	"zeph/pkg/osdmap"
)

// Interval holds the values that are constant during an interval of a PG (protocol 4.1). A new interval starts in any
// epoch that changes one of them. OSDs, monitors and clients must agree on when that happens, because at that point the
// PG's members peer, the monitor leader starts rejecting pg_temp requests from the old interval, and clients resend
// their operations.
//
// Two other values that define an interval are omitted, because neither can change between consecutive epochs unless
// one of this struct's fields changes too:
//
//   - the primary of Up, which is Up[0];
//   - a member's incarnation and store, which change only after an epoch in which it is down (protocol 3.2).
//
// A PG can return to the same Interval values that it had in an earlier interval, so two equal Intervals denote the
// same interval only if they come from consecutive epochs.
type Interval struct {
	Up, Acting    []osdmap.OSDID // without holes; may be shared with the Mapping, so do not modify them
	Primary       osdmap.OSDID   // the primary of Acting, or NoOSD
	Size, MinSize uint32
	LeaseMS       uint32 // the pool's read_lease_interval, in milliseconds
	Bits          uint8  // number of bits in the PG's span (see osdmap.SpanBits); a split adds one
}

// IntervalOfPG returns the values that define a PG's interval, given its pool and mapping in one epoch.
func IntervalOfPG(pool *osdmap.Pool, pg osdmap.PGID, m *Mapping) Interval {
	iv := IntervalOf(pool, m)
	iv.Bits = osdmap.SpanBits(pg.Seed, pool.PGNum)
	return iv
}

// IntervalOf is like IntervalOfPG, but leaves Bits zero, so comparing its results does not detect PG splits.
func IntervalOf(pool *osdmap.Pool, m *Mapping) Interval {
	iv := Interval{
		Up: m.Up, Acting: m.Acting, Primary: m.ActingPrimary,
		Size: pool.Size, MinSize: pool.MinSize, LeaseMS: pool.LeaseMS(),
	}
	if !pool.CanShift() {
		iv.Up, iv.Acting = m.UpMembers(), m.ActingMembers()
	}
	return iv
}

// UpMembers returns the up set as a PG sees it: without holes, and with its primary first. The positions that CRUSH
// chose do not matter, because an OSD keeps its shard number regardless of its position. Do not modify the result.
func (m *Mapping) UpMembers() []osdmap.OSDID { return members(m.Up, m.UpPrimary) }

// ActingMembers is like UpMembers for the acting set.
func (m *Mapping) ActingMembers() []osdmap.OSDID { return members(m.Acting, m.ActingPrimary) }

func members(mapping []osdmap.OSDID, primary osdmap.OSDID) []osdmap.OSDID {
	at := slices.Index(mapping, primary)
	if at <= 0 && !slices.Contains(mapping, osdmap.NoOSD) {
		return mapping
	}
	list := make([]osdmap.OSDID, 0, len(mapping))
	if at >= 0 && primary != osdmap.NoOSD {
		list = append(list, primary)
	}
	for _, id := range mapping {
		if id != primary && id != osdmap.NoOSD {
			list = append(list, id)
		}
	}
	return list
}

// Equal reports whether all values are the same. The order of the OSDs matters.
func (iv Interval) Equal(other Interval) bool {
	return iv.Primary == other.Primary && iv.Size == other.Size && iv.MinSize == other.MinSize && iv.LeaseMS == other.LeaseMS &&
		iv.Bits == other.Bits && slices.Equal(iv.Up, other.Up) && slices.Equal(iv.Acting, other.Acting)
}
