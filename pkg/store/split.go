package store

import (
	"fmt"

	"zeph/pkg/osdmap"
)

// SplitPG divides a PG in two; see Span.Halves. pgNum determines the span that the PG is expected to have before the
// split, as in MakePG. If the PG has a different span, the result is ErrConflict.
//
// No object is moved, but the store reads every object's record to compute the statistics of the two halves. If a
// record is corrupt, or the records do not add up to the PG's previous totals, both halves report LostWrites, because
// either may be missing an object.
//
// The parent keeps its log and key-value pairs, and the child starts with neither. The info of both PGs is left empty,
// so the caller should call SetInfo for each in the same transaction.
func (t *Txn) SplitPG(pg osdmap.PGID, pgNum uint32) { t.add(Op{Kind: OpSplitPG, PG: pg, Count: pgNum}) }

// Halves returns the spans that result from a split. The parent keeps the PG id and the first half of the key range.
// s.Bits must be below 32.
func (s Span) Halves() (parent, child Span) {
	parent = Span{PG: s.PG, Bits: s.Bits + 1}
	child = parent
	child.PG.Seed |= 1 << s.Bits
	return parent, child
}

func (op *Op) checkSplit() error {
	if op.PG.Seed >= op.Count || SpanOf(op.PG, op.Count).Bits == 32 {
		return fmt.Errorf("pg %v cannot split in a pool with %d pgs: %w", op.PG, op.Count, ErrInvalid)
	}
	return nil
}

func (j *checker) splitPG(op *Op) error {
	span := SpanOf(op.PG, op.Count)
	if had, _ := j.span(op.PG); had != span {
		return fmt.Errorf("pg %v of %d: it has a different span: %w", op.PG, op.Count, ErrConflict)
	}
	parent, child := span.Halves()
	j.made = append(j.made, parent, child)
	return nil
}

// span returns the span that a PG will have once the operations checked so far are applied.
func (j *checker) span(pg osdmap.PGID) (span Span, there bool) {
	span, there = j.state.Span(pg)
	for _, s := range j.made {
		if s.PG == pg {
			span, there = s, true
		}
	}
	return span, there
}
