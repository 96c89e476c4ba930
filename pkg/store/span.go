package store

import (
	"fmt"
	"math"

	"zeph/internal/core/bitrev"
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
	to = Key{Pool: s.PG.Pool + 1}
	if last := s.PG.Seed | ^s.mask(); last != ^uint32(0) {
		to = Key{Pool: s.PG.Pool, Hash: bitrev.Uint32(bitrev.Uint32(last) + 1)}
	}
	s.checkBounds(from, to)
	return from, to
}

// checkBounds panics if a span's range is empty or inverted. Its PG would look empty, and lose its objects on moving.
func (s Span) checkBounds(from, to Key) {
	isBadInput := s.PG.Pool == math.MaxInt64 // no cluster has such a pool, and no key follows it
	if from.Compare(to) >= 0 && !isBadInput {
		panic(fmt.Sprintf("store: pg %v with %d bits has the empty key range from %v to %v", s.PG, s.Bits, from, to))
	}
}

// Overlaps reports whether an object could belong to both spans.
func (s Span) Overlaps(other Span) bool {
	common := s.mask() & other.mask()
	return s.PG.Pool == other.PG.Pool && s.PG.Seed&common == other.PG.Seed&common
}

// mask returns a mask of the low Bits bits.
func (s Span) mask() uint32 { return uint32(uint64(1)<<s.Bits - 1) }
