package disk

import (
	"iter"
	"math/bits"
)

// blockSet is a bitmap with one bit for each block of a file.
type blockSet []uint64

func (b blockSet) has(block uint64) bool { return b[block/64]>>(block%64)&1 == 1 }

// set sets the bits of an extent to value.
func (b blockSet) set(e extent, value bool) {
	for block, end := e.start, e.end(); block < end; {
		n := min(end-block, 64-block%64)
		mask := ^uint64(0) >> (64 - n) << (block % 64)
		b[block/64] &^= mask
		if value {
			b[block/64] |= mask
		}
		block += n
	}
}

// resized returns the set with room for exactly size bits, rounded up to whole words. Added words are zero.
func (b blockSet) resized(size uint64) blockSet {
	words := int((size + 63) / 64)
	if words <= len(b) {
		return b[:words]
	}
	return append(b, make(blockSet, words-len(b))...)
}

// differing returns the bitmap word that contains block's bit, transformed so that exactly the bits that differ from
// value are set.
func (b blockSet) differing(block uint64, value bool) uint64 {
	if value {
		return ^b[block/64]
	}
	return b[block/64]
}

// skip returns the first block in [from, end) whose bit differs from value, or end if there is none.
func (b blockSet) skip(from, end uint64, value bool) uint64 {
	for ; from < end; from += 64 - from%64 {
		if rest := b.differing(from, value) >> (from % 64); rest != 0 {
			return min(end, from+uint64(bits.TrailingZeros64(rest)))
		}
	}
	return end
}

// skipBack finds the last block in [from, end) whose bit differs from value, and returns its address plus one. If there
// is no such block, it returns from.
func (b blockSet) skipBack(from, end uint64, value bool) uint64 {
	for ; end > from; end -= (end-1)%64 + 1 {
		if rest := b.differing(end-1, value) << (63 - (end-1)%64); rest != 0 {
			return max(from, end-uint64(bits.LeadingZeros64(rest)))
		}
	}
	return from
}

// gaps yields the runs of blocks within an extent that are not in the set.
func (b blockSet) gaps(within extent) iter.Seq[extent] {
	return func(yield func(extent) bool) {
		for at, end := within.start, within.end(); ; {
			start := b.skip(at, end, true)
			if at = b.skip(start, end, false); start == end || !yield(between(start, at)) {
				return
			}
		}
	}
}
