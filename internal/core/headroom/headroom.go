// Package headroom computes how many more bytes an OSD accepts from client writes and from recovery (protocol 7.4).
// OSDs enforce these limits, and monitors use the same calculation to report them. All sizes are in bytes.
//
//	0 ─────── recovery stops ─────── urgent recovery stops ─────── full ─────── the store's own limit
//	          90% or earlier         92.5%                         95%          97%
package headroom

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// Limits holds the inputs that come from the osdmap.
type Limits struct {
	ratios  osdmap.Ratios
	writers uint64 // number of OSDs that are up; any of them may be a primary and write to any store
}

// Of returns the limits that apply under the osdmap m.
func Of(m *osdmap.Map) Limits {
	l := Limits{ratios: m.Ratios()}
	for _, o := range m.OSDs() {
		if o.Up {
			l.writers++
		}
	}
	l.writers = max(1, l.writers)
	return l
}

// WithOverhead estimates the disk space that the given number of new bytes occupies, including partly filled pages.
func WithOverhead(growth uint64) uint64 { return growth + growth/4 }

// Share returns the disk space that the in-flight writes of one primary OSD may use in a store: half of the free space,
// divided among all OSDs that are up.
func (l Limits) Share(used, size uint64) uint64 {
	limit := size / 1_000_000 * store.FullAt
	return (limit - min(limit, used)) / (2 * l.writers)
}

// IsFull reports whether a store has reached the full ratio.
func (l Limits) IsFull(used, size uint64) bool { return reaches(used, size, l.ratios.Full) }

// LargestWrite returns the largest number of bytes that one write may add to a store with no other writes in flight.
func (l Limits) LargestWrite(used, size uint64) uint64 {
	space := l.Share(used, size)
	if l.ratios.Full > 0 {
		full := sizeAt(size, l.ratios.Full)
		space = min(space, full-min(full, used))
	}
	return space - space/5 // the inverse of WithOverhead
}

// chunkWrite is the number of bytes added by the largest write that a put sends: a 4 MiB chunk with its name and
// attributes.
const chunkWrite = 4<<20 + 4<<10

// StopsRecovery reports whether a store is too full for recovery and backfill. Both stop at the backfillfull ratio, or
// earlier if a primary's Share of the free space would become too small for a client to write one chunk. This reserve
// for client writes is capped at a fifth of the store, so that a very small store can still recover.
func (l Limits) StopsRecovery(used, size uint64) bool {
	return reaches(used, size, l.ratios.BackfillFull) || reaches(used+l.forClients(size), size, store.FullAt)
}

func (l Limits) forClients(size uint64) uint64 {
	return min(2*l.writers*WithOverhead(chunkWrite), size/5)
}

// RecoveryLimit returns the usage from which StopsRecovery is true, to within a kilobyte. It is at least 1.
func (l Limits) RecoveryLimit(size uint64) uint64 {
	limit := sizeAt(size, store.FullAt)
	limit -= min(limit, l.forClients(size))
	if l.ratios.BackfillFull > 0 {
		limit = min(limit, sizeAt(size, l.ratios.BackfillFull))
	}
	return max(limit, 1)
}

// StopsUrgentRecovery is like StopsRecovery, but for an object that a client is waiting for. The limit is higher
// because, until the object has been recovered, a client cannot even delete it to free space.
func (l Limits) StopsUrgentRecovery(used, size uint64) bool {
	return reaches(used, size, (l.ratios.BackfillFull+l.ratios.Full)/2)
}

// reaches reports whether used/size has reached the ratio. It returns false if the size or the ratio is zero.
func reaches(used, size uint64, r osdmap.Ratio) bool {
	return size > 0 && r > 0 && used/1000*1000 >= sizeAt(size, r)
}

func sizeAt(size uint64, r osdmap.Ratio) uint64 { return size / 1000 * uint64(r) / 1000 }
