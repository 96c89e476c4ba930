package sim

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/core"
	"zeph/internal/sim/history"
	"zeph/pkg/store"
	"zeph/pkg/wire"
)

// In an erasure-coded pool, clients modify objects of up to three stripes with unaligned write, zero and truncate
// steps. An object's xattr holds its value, as in a replicated pool, and ledger.dataOf maps each value to the expected
// data. The resulting data is known when an operation starts, because a write determines every byte, and a
// compare-and-swap succeeds only if the object has the expected value.

// edits builds the steps of a request, and applies them to a model of the object's data.
type edits struct {
	rand  *core.Rand
	limit int // maximum offset and length
	data  []byte
	steps []wire.Step
	bulk  []byte
}

// stepsToEdit returns the steps that change the data in a write or swap, and their payload.
func (cs *clientSet) stepsToEdit(op *history.Operation) ([]wire.Step, []byte) {
	r := core.RandFor(cs.c.cfg.Seed, op.Value)
	stripe := cs.c.poolOf(op.Object).K * store.BlockSize
	e := edits{rand: r, limit: pick(r, 100, 2*store.BlockSize, stripe+store.BlockSize, 3*stripe)}
	size := max(1, e.offset())
	switch {
	case op.Kind == history.Swap:
		e.data = slices.Clone(cs.ledger.dataOf[op.Expected])
	case r.IntN(2) == 0:
		e.data = randomBytes(r, size)
		e.send(wire.Step{Op: wire.StepWriteFull}, e.data)
	default: // Overwrite in place, so that the parity of each write depends on the bytes of concurrent writes.
		at := r.IntN(size)
		e.write(at, size-at)
		e.write(0, at)
		e.truncate(size)
	}
	for range pick(r, 0, 1, 1, 1, 2, 3) {
		e.editAtRandom()
	}
	if r.IntN(4) == 0 {
		e.steps = append(e.steps, wire.Step{Op: wire.StepClearOmap})
	}
	cs.ledger.dataOf[op.Value] = e.data
	return e.steps, e.bulk
}

// offset picks an offset, often at or next to a block boundary.
func (e *edits) offset() int {
	at := e.rand.IntN(e.limit + 1)
	if e.rand.IntN(3) == 0 {
		at = max(0, at-at%store.BlockSize+pick(e.rand, -1, 0, 0, 1))
	}
	return at
}

func (e *edits) editAtRandom() {
	a, b := e.offset(), e.offset()
	from, to := min(a, b), max(a, b)
	switch e.rand.IntN(6) {
	case 0:
		e.truncate(a)
	case 1:
		if to = min(to, len(e.data)); from < to {
			clear(e.data[from:to])
			e.steps = append(e.steps, wire.Step{Op: wire.StepZero, Offset: uint64(from), Length: uint64(to - from)})
		}
	case 2:
		tail := randomBytes(e.rand, 1+a%store.BlockSize)
		e.data = append(e.data, tail...)
		e.send(wire.Step{Op: wire.StepAppend}, tail)
	case 3:
		e.write(a, 1+b%100)
	default:
		e.write(from, to-from)
	}
}

func (e *edits) write(at, n int) {
	if n == 0 {
		return
	}
	e.resize(max(len(e.data), at+n))
	copy(e.data[at:], randomBytes(e.rand, n))
	e.send(wire.Step{Op: wire.StepWrite, Offset: uint64(at)}, e.data[at:at+n])
}

func (e *edits) truncate(size int) {
	e.resize(size)
	e.steps = append(e.steps, wire.Step{Op: wire.StepTruncate, Offset: uint64(size)})
}

func (e *edits) resize(size int) {
	kept := min(size, len(e.data))
	e.data = append(e.data[:kept], make([]byte, size-kept)...)
}

func (e *edits) send(step wire.Step, payload []byte) {
	step.Length = uint64(len(payload))
	e.steps, e.bulk = append(e.steps, step), append(e.bulk, payload...)
}

func randomBytes(r *core.Rand, n int) []byte {
	b := make([]byte, 0, n+8)
	for len(b) < n {
		b = binary.LittleEndian.AppendUint64(b, r.Uint64())
	}
	return b[:n]
}

// padsAppends reports whether some of the values appended to an object are padded, so that it grows across the
// boundaries of stripes and recovery parts.
func (cs *clientSet) padsAppends(object string) bool { return cs.useLarge || cs.c.poolOf(object).K > 0 }

// appended returns the bytes that an append writes.
func (cs *clientSet) appended(op *history.Operation) []byte {
	data := []byte(op.Value)
	if cs.padsAppends(op.Object) {
		data = append(data, randomBytes(core.RandFor(cs.c.cfg.Seed, op.Value), 2*repeats(op.Value))...)
		cs.ledger.dataOf[op.Value] = data
	}
	return data
}

// parseLog returns the values that were appended to an object with padding, and checks their padding.
func (cl *client) parseLog(op *history.Operation, data []byte) string {
	var values strings.Builder
	for rest := data; len(rest) > 0; {
		value := rest[:bytes.IndexByte(rest, ';')+1]
		want, known := cl.set.ledger.dataOf[string(value)]
		if !known || !bytes.HasPrefix(rest, want) {
			cl.set.wrongData("torn object", fmt.Sprintf("%s read %s: at offset %d of %d, %.40q is not what a client appended",
				cl.n.name, op.Object, len(data)-len(rest), len(data), rest), cl.c.objectSubject(op.Object))
			break
		}
		values.Write(value)
		rest = rest[len(want):]
	}
	return values.String()
}

// readStep returns the step that reads an object's data. In an erasure pool, a third of the workload's register reads
// request only a range, which is derived from the operation's start time.
func (cl *client) readStep(op *history.Operation) wire.Step {
	step := wire.Step{Op: wire.StepRead}
	stripe := uint64(cl.c.poolOf(op.Object).K) * store.BlockSize
	if n := uint64(op.Begin); stripe > 0 && cl.lanes > 0 && strings.HasPrefix(op.Object, "reg.") && n%3 == 0 {
		step.Offset, step.Length = n/3%(2*stripe), 1+n/7%stripe
	}
	return step
}

// isDataOf reports whether a read of a register returned the data that goes with a value.
func (cl *client) isDataOf(op *history.Operation, data []byte, value string) bool {
	if cl.c.poolOf(op.Object).K == 0 {
		return isRepeated(data, value)
	}
	want, known := cl.set.ledger.dataOf[value]
	if step := cl.readStep(op); step.Length > 0 {
		size := uint64(len(want))
		want = want[min(size, step.Offset):min(size, step.Offset+step.Length)]
	}
	return known && bytes.Equal(data, want)
}
