package store

import (
	"errors"

	"zeph/pkg/osdmap"
)

// Sampler is implemented by Readers that can tell how much space objects occupy.
type Sampler interface {
	// SamplePG measures the first objects of a PG, with a bounded amount of work. Objects are sorted by hash, so these
	// are a random sample.
	SamplePG(pg osdmap.PGID) (Sample, error)
}

// Sample describes the space that some or all objects of a PG would occupy in another store of the same kind. Sizes are
// in bytes.
type Sample struct {
	Objects  []ObjectSpace
	LogEntry uint64 // average space of a log entry
	Cost     int    // number of index entries that were read
}

// ObjectSpace is the space that one object occupies, in bytes.
type ObjectSpace struct {
	Info    Info
	IsClone bool
	Data    uint64 // whole blocks, except for holes and for blocks that an earlier object of the sample shares
	Index   uint64 // the name, attributes and checksums
	// The average omap entry: the length of its key and value, and the space that it occupies.
	EntryLength, EntrySpace uint64
}

// SamplePG calls r.SamplePG if r is a Sampler, and returns errors.ErrUnsupported otherwise.
func SamplePG(r Reader, pg osdmap.PGID) (Sample, error) {
	if s, ok := r.(Sampler); ok {
		return s.SamplePG(pg)
	}
	return Sample{}, errors.ErrUnsupported
}
