package erasure

import (
	"crypto/subtle"

	"zeph/pkg/wire"
)

// The functions in this file take the steps of a write that the primary has already planned. Such steps contain no
// comparisons or appends, and cannot fail.

// Write is what one shard applies for a client's write.
type Write struct {
	Steps []wire.Step
	Bulk  []byte
}

// Replaced returns the ranges of the stored object that the caller must read for Encode, in the order in which Encode
// consumes them. These are the old bytes that the steps overwrite in partially modified stripes. size is the object's
// size before the write.
func (c Code) Replaced(size uint64, steps []wire.Step, bulk []byte) []Range {
	return c.measure(size, steps, bulk).replaced
}

// Encode translates a write into one write for each shard, starting with shard 1. replaced holds the bytes of the
// ranges that Replaced returns. buffer allocates the payloads, and need not clear them.
//
// Unless the write removes the object, the last step for each shard truncates it to the size of the whole object. The
// range between the end of the shard's data and that size is therefore a hole.
func (c Code) Encode(size uint64, steps []wire.Step, bulk []byte, replaced [][]byte, buffer func(int) []byte) []Write {
	e := &encoder{Code: c, size: size, intact: size, stored: replaced, writes: make([]Write, c.Shards())}
	for i, n := range c.measure(size, steps, bulk).lengths {
		e.writes[i] = Write{Steps: make([]wire.Step, 0, len(steps)+1), Bulk: buffer(n)[:0]}
	}
	e.run(steps, bulk)
	return e.writes
}

// measure does a dry run of Encode.
func (c Code) measure(size uint64, steps []wire.Step, bulk []byte) *encoder {
	e := &encoder{Code: c, size: size, intact: size, lengths: make([]int, c.Shards())}
	e.run(steps, bulk)
	return e
}

// encoder translates steps one by one, and tracks their effect on the object.
type encoder struct {
	Code
	size    uint64   // the object's size after the steps so far
	intact  uint64   // stored bytes before this offset have survived all truncations so far
	earlier []change // the steps so far that changed data

	writes []Write  // the result; nil in a dry run
	stored [][]byte // old bytes that the caller has read and that are not yet consumed

	lengths  []int   // result of a dry run: the payload size for each shard
	replaced []Range // result of a dry run: the ranges to read
}

// change sets a range of the object to data, or to zeros if data is nil.
type change struct {
	Range
	data []byte
}

func (e *encoder) run(steps []wire.Step, bulk []byte) {
	for _, s := range steps {
		var data []byte
		if s.Op.Uses()&wire.SendsBulk != 0 {
			data, bulk = bulk[:s.Length], bulk[s.Length:]
		}
		e.step(s, data)
	}
	if steps[len(steps)-1].Op != wire.StepRemove {
		e.addToAll(wire.Step{Op: wire.StepTruncate, Offset: e.size}, nil)
	}
}

func (e *encoder) step(s wire.Step, data []byte) {
	switch {
	case s.Op == wire.StepWriteFull:
		e.size, e.intact, e.earlier = 0, 0, nil
		e.write(s.Op, change{Range{0, s.Length}, data})
	case s.Op == wire.StepWrite && s.Length > 0:
		e.write(s.Op, change{Range{s.Offset, s.Offset + s.Length}, data})
	case s.Op == wire.StepZero:
		from := min(s.Offset, e.size)
		e.zero(change{Range: Range{from, from + min(s.Length, e.size-from)}})
	case s.Op == wire.StepTruncate:
		e.truncate(s.Offset)
	case s.Op == wire.StepRemove:
		e.size, e.intact, e.earlier = 0, 0, nil
		e.addToAll(s, nil)
	default:
		e.addToAll(s, data)
	}
}

// add appends a step to a shard's write. It returns the space for the step's payload, or nil in a dry run.
func (e *encoder) add(shard int, s wire.Step) []byte {
	n := 0
	if s.Op.Uses()&wire.SendsBulk != 0 {
		n = int(s.Length)
	}
	if e.writes == nil {
		e.lengths[shard-1] += n
		return nil
	}
	w := &e.writes[shard-1]
	w.Steps, w.Bulk = append(w.Steps, s), w.Bulk[:len(w.Bulk)+n]
	return w.Bulk[len(w.Bulk)-n:]
}

func (e *encoder) addToAll(s wire.Step, data []byte) {
	for shard := 1; shard <= e.Shards(); shard++ {
		copy(e.add(shard, s), data)
	}
}

// addColumns is like add, for a step that changes columns. It omits a step that would have no effect.
func (e *encoder) addColumns(shard int, op wire.StepOp, columns Range) []byte {
	switch {
	case op == wire.StepWriteFull:
		return e.add(shard, wire.Step{Op: op, Length: columns.Len()})
	case columns.Len() == 0:
		return nil
	}
	return e.add(shard, wire.Step{Op: op, Offset: columns.From, Length: columns.Len()})
}

// split divides a changed range into three parts. The stripes in the middle part, whole, keep none of their old bytes,
// so their parity depends only on the change. head and tail each lie within one stripe that keeps some old bytes.
func (e *encoder) split(r Range) (head, whole, tail Range) {
	whole = Range{min(r.To, (r.From+e.stripe()-1)/e.stripe()*e.stripe()), r.To}
	if r.To < e.size {
		whole.To = max(whole.From, r.To/e.stripe()*e.stripe())
	}
	return Range{r.From, whole.From}, whole, Range{whole.To, r.To}
}

// columnsFor returns the columns of a shard that a change overwrites directly. For a parity shard, these cover only the
// fully overwritten stripes; adjustParity handles the partial ones.
func (e *encoder) columnsFor(shard int, changed, whole Range) Range {
	if shard > e.K {
		return e.Columns(1, whole)
	}
	return e.Columns(shard, changed)
}

func (e *encoder) write(op wire.StepOp, ch change) {
	head, whole, tail := e.split(ch.Range)
	out, columns := make([][]byte, e.Shards()), make([]Range, e.Shards())
	for i := range out {
		columns[i] = e.columnsFor(i+1, ch.Range, whole)
		out[i] = e.addColumns(i+1, op, columns[i])
	}
	if e.writes != nil {
		e.deal(ch, whole, out, columns)
	}
	e.adjustParity(ch, head, tail)
	e.size = max(e.size, ch.To)
}

// deal copies a change's blocks to the data shards, and computes the parity of its whole stripes. It does both in one
// pass, so that each block is loaded into the processor's cache only once.
func (e *encoder) deal(ch change, whole Range, out [][]byte, columns []Range) {
	for b := range ch.blocks() {
		shard, column := e.locate(b.From)
		at, data := Range{column, column + b.Len()}, ch.within(ch.data, b)
		copy(columns[shard-1].within(out[shard-1], at), data)
		if !whole.Covers(b) {
			continue
		}
		combine := multiplyAdd
		if shard == 1 { // the first block of a stripe is also its longest, so it initializes the parity
			combine = multiply
		}
		for i := e.K; i < e.Shards(); i++ {
			combine(e.coefficient(i+1, shard), data, columns[i].within(out[i], at))
		}
	}
}

func (e *encoder) zero(ch change) {
	head, whole, tail := e.split(ch.Range)
	for shard := 1; shard <= e.Shards(); shard++ {
		e.addColumns(shard, wire.StepZero, e.columnsFor(shard, ch.Range, whole))
	}
	e.adjustParity(ch, head, tail)
}

func (e *encoder) truncate(size uint64) {
	if size < e.size {
		// Remove the truncated bytes from the last stripe's parity, or they would reappear in a degraded read.
		cut := change{Range: Range{size, e.size}}
		head, _, _ := e.split(cut.Range)
		e.adjustParity(cut, head)
		for shard := 1; shard <= e.Shards(); shard++ {
			e.add(shard, wire.Step{Op: wire.StepTruncate, Offset: e.Length(shard, size)})
		}
	}
	e.size, e.intact = size, min(e.intact, size)
}

// adjustParity updates the parity of the stripes that a change covers only in part, and then records the change. The
// code is linear, so it is enough to add the encoded difference between the old and the new bytes.
func (e *encoder) adjustParity(ch change, parts ...Range) {
	for _, part := range parts {
		if part.Len() == 0 {
			continue
		}
		difference, hull := e.current(part), e.Hull(part)
		if difference != nil && ch.data != nil {
			subtle.XORBytes(difference, difference, ch.within(ch.data, part))
		}
		for parity := e.K + 1; parity <= e.Shards(); parity++ {
			out := e.addColumns(parity, wire.StepXor, hull)
			if out == nil {
				continue
			}
			clear(out)
			for b := range part.blocks() {
				shard, column := e.locate(b.From)
				multiplyAdd(e.coefficient(parity, shard), part.within(difference, b), out[column-hull.From:])
			}
		}
	}
	e.earlier = append(e.earlier, ch)
}

// current returns a copy of the bytes that a range holds after the steps so far, or nil in a dry run.
func (e *encoder) current(r Range) []byte {
	stored := r.Intersect(Range{0, e.intact})
	if e.writes == nil {
		if stored.Len() > 0 {
			e.replaced = append(e.replaced, stored)
		}
		return nil
	}
	data := make([]byte, r.Len())
	if stored.Len() > 0 {
		copy(data, e.stored[0])
		e.stored = e.stored[1:]
	}
	for _, ch := range e.earlier {
		switch both := r.Intersect(ch.Range); {
		case both.Len() == 0:
		case ch.data == nil:
			clear(r.within(data, both))
		default:
			copy(r.within(data, both), ch.within(ch.data, both))
		}
	}
	return data
}
