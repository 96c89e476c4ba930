package placement

import (
	"slices"

	"zeph/pkg/osdmap"
)

// Interval holds what stays the same during an interval of a PG (protocol 4.1). A new interval begins with each epoch
// in which one of these values changes. OSDs, monitors and clients must agree on this: the members of the PG peer, the
// leader refuses a pg_temp for the old interval, and clients send their operations again.
//
// Three values need no field, because they cannot change alone from one epoch to the next:
//
//   - the pool's pg_num, which osdmap.Map.Apply refuses to change;
//   - the primary of Up, which is Up[0] in a replicated pool. Monitors create no other pools;
//   - the run and the store of a member, which change only after an epoch in which it is down (protocol 3.2).
//
// The values may return to those of an earlier interval. So equal values mean the same interval only in consecutive
// epochs.
type Interval struct {
	Up, Acting    []osdmap.OSDID // shared with the Mapping: do not modify them
	Primary       osdmap.OSDID   // the primary of Acting; NoOSD: there is none
	Size, MinSize uint32
	LeaseMS       uint32 // the pool's read_lease_interval, in milliseconds
}

// IntervalOf returns the values of a PG's interval, from its pool and its mapping in one epoch.
func IntervalOf(pool *osdmap.Pool, m *Mapping) Interval {
	return Interval{
		Up: m.Up, Acting: m.Acting, Primary: m.ActingPrimary,
		Size: pool.Size, MinSize: pool.MinSize, LeaseMS: pool.LeaseMS(),
	}
}

// Equal reports whether all values are the same. The order of the OSDs matters.
func (iv Interval) Equal(other Interval) bool {
	return iv.Primary == other.Primary && iv.Size == other.Size && iv.MinSize == other.MinSize && iv.LeaseMS == other.LeaseMS &&
		slices.Equal(iv.Up, other.Up) && slices.Equal(iv.Acting, other.Acting)
}
