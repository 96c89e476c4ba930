package erasure

import (
	"iter"

	"zeph/pkg/store"
)

const block = store.BlockSize

// Code is an erasure code with K data shards and M parity shards.
type Code struct{ K, M int }

// Shards returns the number of shards.
func (c Code) Shards() int { return c.K + c.M }

// Range is a half-open range of bytes in an object, or of columns in a shard.
type Range struct{ From, To uint64 }

// Len returns the number of bytes in the range.
func (r Range) Len() uint64 { return r.To - min(r.From, r.To) }

// Intersect returns the bytes that are in both ranges.
func (r Range) Intersect(other Range) Range {
	from := max(r.From, other.From)
	return Range{from, max(from, min(r.To, other.To))}
}

// Covers reports whether r contains every byte of other.
func (r Range) Covers(other Range) bool { return r.Intersect(other).Len() == other.Len() }

// stripe returns the number of data bytes in one stripe, excluding parity.
func (c Code) stripe() uint64 { return uint64(c.K) * block }

// Length returns the length of a shard of an object with the given size.
func (c Code) Length(shard int, size uint64) uint64 {
	before := uint64(0) // bytes of a stripe that precede the shard's block
	if shard <= c.K {
		before = uint64(shard-1) * block
	}
	rest := size % c.stripe()
	return size/c.stripe()*block + min(block, rest-min(rest, before))
}

// Clip trims a range of columns to the length of a shard, for an object of the given size.
func (c Code) Clip(columns Range, shard int, size uint64) Range {
	return columns.Intersect(Range{0, c.Length(shard, size)})
}

// Columns returns the columns of a data shard that hold bytes from a range of the object.
func (c Code) Columns(shard int, r Range) Range {
	return Range{c.Length(shard, r.From), c.Length(shard, r.To)}
}

// Hull returns the smallest range of columns that contains a range of the object, across all data shards.
func (c Code) Hull(r Range) (hull Range) {
	for shard := 1; shard <= c.K; shard++ {
		switch columns := c.Columns(shard, r); {
		case columns.Len() == 0:
		case hull.Len() == 0:
			hull = columns
		default:
			hull = Range{min(hull.From, columns.From), max(hull.To, columns.To)}
		}
	}
	return hull
}

// locate returns the data shard and the column that hold an object's byte.
func (c Code) locate(offset uint64) (shard int, column uint64) {
	return int(offset%c.stripe()/block) + 1, offset/c.stripe()*block + offset%block
}

// offsetOf is the inverse of locate.
func (c Code) offsetOf(shard int, column uint64) uint64 {
	return column/block*c.stripe() + uint64(shard-1)*block + column%block
}

// blocks divides the range at block boundaries.
func (r Range) blocks() iter.Seq[Range] {
	return func(yield func(Range) bool) {
		for from := r.From; from < r.To; {
			to := min(r.To, from/block*block+block)
			if !yield(Range{from, to}) {
				return
			}
			from = to
		}
	}
}

// within returns the subslice of data that corresponds to part. data must hold the bytes of r.
func (r Range) within(data []byte, part Range) []byte { return data[part.From-r.From : part.To-r.From] }
