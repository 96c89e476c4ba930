package store

import (
	"math/bits"

	"zeph/pkg/osdmap"
)

// Span is the part of a pool that a PG owns: the objects whose hash has the same low Bits bits as the PG's seed. They
// are contiguous in key order.
type Span struct {
	PG   osdmap.PGID
	Bits uint8 // 0 to 32
}

// SpanOf returns the span of a PG in a pool with pgNum PGs. If pgNum is not a power of two, the pool has PGs of two
// sizes, because only some of them have been split: the unsplit PGs are twice as large as the others. The PG's seed
// must be lower than pgNum.
func SpanOf(pg osdmap.PGID, pgNum uint32) Span {
	return Span{PG: pg, Bits: osdmap.SpanBits(pg.Seed, pgNum)}
}

// Has reports whether an object belongs to the span.
func (s Span) Has(k Key) bool {
	return k.Pool == s.PG.Pool && k.Hash&s.mask() == s.PG.Seed
}

// Bounds returns the first key of the span, and the first key after it.
func (s Span) Bounds() (from, to Key) {
	from = Key{Pool: s.PG.Pool, Hash: s.PG.Seed}
	// Compare before reversing: on arm64, Go 1.26 miscompiles a comparison of bits.Reverse32's result with a constant.
	last := s.PG.Seed | ^s.mask()
	if last == ^uint32(0) {
		return from, Key{Pool: s.PG.Pool + 1}
	}
	return from, Key{Pool: s.PG.Pool, Hash: bits.Reverse32(bits.Reverse32(last) + 1)}
}

// Overlaps reports whether an object could belong to both spans.
func (s Span) Overlaps(other Span) bool {
	common := s.mask() & other.mask()
	return s.PG.Pool == other.PG.Pool && s.PG.Seed&common == other.PG.Seed&common
}

// mask returns a mask of the low Bits bits.
func (s Span) mask() uint32 { return uint32(uint64(1)<<s.Bits - 1) }
