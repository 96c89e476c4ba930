// Package footprint estimates the disk space that one replica or shard of a PG occupies.
//
// The sum of the objects' sizes can be wrong by a factor of ten either way: clones share blocks and holes take none,
// while small objects are padded to whole blocks, and names, omaps and the log fill index pages. So a primary measures
// a sample of its PG, and applies the ratios that it finds to the PG's exact totals. A small PG is measured as a whole.
// All sizes are in bytes.
package footprint

import (
	"math/bits"

	"zeph/internal/core/erasure"
	"zeph/pkg/store"
)

// Model relates a PG's totals to its footprint.
type Model struct {
	heads, clones objects
	omaps         omaps
	logEntry      uint64
	dataShards    uint64 // 1 in a replicated pool
}

// objects sums up the sampled heads or clones. Their space is divided into a part that grows with their size and one
// that grows with their number, so that a sample of small objects does not inflate a few large ones that it has missed.
type objects struct {
	count, size     uint64
	byCount, bySize uint64
}

// omaps sums up the sampled omaps.
type omaps struct{ entries, length, space uint64 }

// An omap entry takes roughly omapFactor times the sum of its length and entryOverhead. The sample corrects that.
const (
	omapFactor    = 2
	entryOverhead = 64
)

// New returns the model for a sample. code.K is zero in a replicated pool.
func New(s store.Sample, code erasure.Code) *Model {
	m := &Model{logEntry: s.LogEntry, dataShards: uint64(max(1, code.K))}
	for i := range s.Objects {
		o, sum := &s.Objects[i], &m.heads
		if o.IsClone {
			sum = &m.clones
		}
		data := averageShard(o, code)
		payload := min(data, o.Info.Size/m.dataShards)
		sum.count++
		sum.size += o.Info.Size
		sum.bySize += payload
		sum.byCount += data - payload + o.Index
		m.omaps.entries += o.Info.OmapRows
		m.omaps.length += o.Info.OmapRows * o.EntryLength
		m.omaps.space += o.Info.OmapRows * o.EntrySpace
	}
	return m
}

// averageShard converts the data blocks of the sampled shard to those of an average one. The shards of a small object
// differ, and some may be empty.
func averageShard(o *store.ObjectSpace, code erasure.Code) uint64 {
	if code.K == 0 || o.Info.Shard == 0 {
		return o.Data
	}
	dense := func(shard int) uint64 {
		return (code.Length(shard, o.Info.Size) + store.BlockSize - 1) / store.BlockSize * store.BlockSize
	}
	var all uint64
	for shard := 1; shard <= code.Shards(); shard++ {
		all += dense(shard)
	}
	return scale(all/uint64(code.Shards()), o.Data, dense(int(o.Info.Shard)))
}

// Of returns the footprint of a PG with the given totals. omapBytes is the length of all its omap keys and values.
func (m *Model) Of(st store.PGStats, omapBytes uint64) uint64 {
	heads := m.heads.spaceOf(st.Objects-min(st.Objects, st.Clones), st.Bytes-min(st.Bytes, st.CloneBytes), m.dataShards)
	clones := m.clones.spaceOf(st.Clones, st.CloneBytes, m.dataShards)
	rough := func(entries, length uint64) uint64 { return omapFactor * (length + entries*entryOverhead) }
	omaps := scale(rough(st.OmapRows, omapBytes), m.omaps.space, rough(m.omaps.entries, m.omaps.length))
	return heads + clones + omaps + st.LogEntries*m.logEntry
}

// spaceOf extrapolates from the sample. If that is empty, it assumes no holes, no sharing, and a block of overhead.
func (o *objects) spaceOf(count, size, dataShards uint64) uint64 {
	return scale(count*store.BlockSize, o.byCount, o.count*store.BlockSize) +
		scale(size/dataShards, o.bySize, o.size/dataShards)
}

// scale returns n * actual / expected, or n if that is undefined or overflows.
func scale(n, actual, expected uint64) uint64 {
	hi, lo := bits.Mul64(n, actual)
	if hi >= expected {
		return n
	}
	scaled, _ := bits.Div64(hi, lo, expected)
	return scaled
}
