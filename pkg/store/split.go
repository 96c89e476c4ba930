package store

import (
	"fmt"

	"zeph/pkg/osdmap"
)

// SplitPG divides a PG into the two Halves of its span. pgNum gives the current span, as for MakePG; if the PG has
// another one, the result is ErrConflict.
//
// No object moves, but the store reads the record of each one to count the halves. If the records are corrupt or do not
// add up to what the PG had, both halves report LostWrites, because either may be missing an object.
//
// The PG keeps its log and rows, and the child starts without any. Both have an empty info, so the caller should set
// these in the same transaction.
func (t *Txn) SplitPG(pg osdmap.PGID, pgNum uint32) { t.add(Op{Kind: OpSplitPG, PG: pg, Count: pgNum}) }

// Halves returns the spans that result from a split. The parent keeps the id and the first half of the keys. Bits must
// be below 32.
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

// span returns the span that a PG has after the operations so far.
func (j *checker) span(pg osdmap.PGID) (span Span, there bool) {
	span, there = j.state.Span(pg)
	for _, s := range j.made {
		if s.PG == pg {
			span, there = s, true
		}
	}
	return span, there
}
