package mem

import (
	"bytes"
	"slices"

	"zeph/pkg/store"
)

// Filler lets simulated stores hold terabytes. It supplies payloads that repeat one byte, as slices of shared buffers,
// and a store with Config.Filler keeps such data run-length encoded. Reads and digests are the same as without it. Only
// Stats.Used is approximate, because runs have no blocks: a clone or kept write counts as sharing all of them.
//
// The zero value is ready to use. Stores on the same goroutine may share one.
type Filler struct {
	buffers [256][]byte
	digests map[shape]uint32 // never iterated
}

// run is a range of equal bytes, which starts at the end of the previous run. A list of runs is immutable.
type run struct {
	end   uint64
	value byte
}

// shape describes an object that has a single run.
type shape struct {
	run
	tail uint64
}

const (
	maxRuns    = 16       // data with more runs is stored as it is
	minShared  = 32 << 10 // shorter reads are copied, because callers append to them
	minBuffer  = 4 << 20
	maxDigests = 1024
	runBlock   = ^uint64(0) // the id of every block in a run
)

// Bytes returns n bytes with the given value. The caller must not modify them.
func (f *Filler) Bytes(value byte, n int) []byte {
	if n == 0 {
		return nil
	}
	if len(f.buffers[value]) < n {
		f.buffers[value] = slices.Clip(bytes.Repeat([]byte{value}, max(n, minBuffer)))
	}
	return f.buffers[value][len(f.buffers[value])-n:] // from the end, so that append has no room to write into
}

// owns reports whether data is a part of a shared buffer.
func (f *Filler) owns(data []byte) bool {
	if f == nil || cap(data) == 0 {
		return false
	}
	last := &data[:cap(data)][cap(data)-1]
	own := f.buffers[*last]
	return own != nil && &own[len(own)-1] == last
}

// leadingRun returns how many bytes at the start of data, which is not empty, are equal.
func (f *Filler) leadingRun(data []byte) int {
	if f.owns(data) {
		return len(data)
	}
	n := 1
	for n+store.BlockSize <= len(data) && bytes.Equal(data[n-1:][:store.BlockSize], data[n:][:store.BlockSize]) {
		n += store.BlockSize
	}
	for n < len(data) && data[n] == data[0] {
		n++
	}
	return n
}

// apply applies an operation to an object's runs. If it returns false, the caller must apply the operation, and the
// object no longer has runs that it would affect.
func (f *Filler) apply(o *object, op *store.Op, id uint64) bool {
	switch op.Kind {
	case store.OpWriteFull:
		o.apply(&store.Op{Kind: store.OpWriteFull}, id)
		return f.write(o, op)
	case store.OpWrite, store.OpXor:
		if len(o.data) == 0 && len(o.damagedBlocks) == 0 && f.write(o, op) {
			return true
		}
	case store.OpTruncate:
		if stored := lengthOf(o.runs); o.runs != nil && op.Len >= stored {
			o.tail, o.sums.known = op.Len-stored, false
			return true
		}
	case store.OpZero:
	default:
		return false
	}
	if runs, tail := o.runs, o.tail; runs != nil {
		o.runs = nil
		appendRuns(o.writable(0, int(lengthOf(runs)), id)[:0], runs, 0, lengthOf(runs))
		o.tail = tail
	}
	return false
}

// write applies a write or XOR to an object that has only runs. It returns false if the result would have too many.
func (f *Filler) write(o *object, op *store.Op) bool {
	var runs []run
	add := func(end uint64, value byte) {
		if n := len(runs); n > 0 && runs[n-1].value == value {
			runs[n-1].end = end
		} else {
			runs = append(runs, run{end, value})
		}
	}
	addOld := func(upTo uint64, xor byte) {
		for r := range runsIn(o.runs, lengthOf(runs), upTo) {
			add(r.end, r.value^xor)
		}
	}
	if len(op.Data) == 0 {
		return true
	}
	addOld(op.Off, 0)
	for data := op.Data; len(data) > 0; {
		n := f.leadingRun(data)
		end := lengthOf(runs) + uint64(n)
		if op.Kind == store.OpXor {
			addOld(end, data[0])
		} else {
			add(end, data[0])
		}
		data = data[n:]
		if len(runs) > maxRuns {
			return false
		}
	}
	addOld(lengthOf(o.runs), 0)
	o.runs, o.tail, o.sums.known = runs, o.size()-min(o.size(), lengthOf(runs)), false
	return true
}

// digest returns the digest of the data of an object with runs.
func (f *Filler) digest(o *object) uint32 {
	key := shape{o.runs[0], o.tail}
	sum, known := f.digests[key]
	if known && len(o.runs) == 1 {
		return sum
	}
	sum = store.Digest(0, o.read(nil, 0, o.size()))
	if f.digests == nil || len(f.digests) >= maxDigests {
		f.digests = make(map[shape]uint32)
	}
	if len(o.runs) == 1 {
		f.digests[key] = sum
	}
	return sum
}

func lengthOf(runs []run) uint64 {
	if len(runs) == 0 {
		return 0
	}
	return runs[len(runs)-1].end
}

// runsIn iterates over the runs in the range [off, end), which reads as zeros behind the last run.
func runsIn(runs []run, off, end uint64) func(yield func(run) bool) {
	return func(yield func(run) bool) {
		for _, r := range runs {
			if r.end = min(r.end, end); r.end > off {
				off = r.end
				if !yield(r) {
					return
				}
			}
		}
		if off < end {
			yield(run{end, 0})
		}
	}
}

// valueOf returns the value of the bytes in [off, end), if a single run covers them.
func valueOf(runs []run, off, end uint64) (byte, bool) {
	for _, r := range runs {
		if r.end > off {
			return r.value, r.end >= end
		}
	}
	return 0, false
}

// appendRuns appends the bytes in [off, end) to dst.
func appendRuns(dst []byte, runs []run, off, end uint64) []byte {
	dst = slices.Grow(dst, int(end-off))
	for r := range runsIn(runs, off, end) {
		part := dst[len(dst):][:r.end-off]
		part[0] = r.value
		for n := 1; n < len(part); n *= 2 {
			copy(part[n:], part[:n])
		}
		dst, off = dst[:len(dst)+len(part)], r.end
	}
	return dst
}
