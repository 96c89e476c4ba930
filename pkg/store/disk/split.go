package disk

import "zeph/pkg/store"

// splitPG replaces a PG's record with one record for each half; see store.Txn.SplitPG. Object keys do not include the
// PG, so no other row changes.
func (b *batch) splitPG(p *pgState) error {
	p.recount, p.broken = p.recount || p.broken, false
	b.flushObjects() // brings the counts in p up to date
	if err := b.flushPG(p); err != nil {
		return err
	}
	whole := p.state.Span
	first, second := whole.Halves()
	parent, parentIntact, err := b.countObjects(first)
	if err != nil {
		return err
	}
	child, childIntact, err := b.countObjects(second)
	if err != nil {
		return err
	}
	lost := !parentIntact || !childIntact || parent.seals+child.seals != p.seals

	b.delete(bucketPGs, spanKey(whole))
	parent.state.Head, parent.state.Stats.LogEntries = p.state.Head, p.state.Stats.LogEntries
	for _, half := range []pgRecord{parent, child} {
		id := half.state.Span.PG
		b.c.lostWrites.Delete(id)
		if lost {
			half.seals++ // make the hash sum wrong on purpose, so that every later Open still detects the lost write
			b.c.lostWrites.Store(id, true)
		}
		b.pgs[id] = &pgState{pgRecord: half, dirty: true}
	}
	b.lastOwner = nil
	b.c.pgs.note(second)
	b.keeper.index.split(whole.PG, second)
	return b.dropRows(second.PG) // clear any orphaned rows, as when a PG is created
}

// countObjects builds the record of a PG with the given span and an empty log by counting the objects in the span. It
// also reports whether all their records are intact.
func (b *batch) countObjects(span store.Span) (p pgRecord, intact bool, err error) {
	p.state.Span, p.counts, intact = span, true, true
	from, to := countedRange(span)
	c := b.view.cursor(bucketObjects).until(to)
	for k, value := c.seek(from); k != nil; k, value = c.next() {
		intact = p.add(k, value) && intact
		if p.state.Stats.Objects%1024 == 0 {
			b.c.progress() // so that counting a large PG is not mistaken for a hung disk
		}
	}
	return p, intact, c.err()
}
