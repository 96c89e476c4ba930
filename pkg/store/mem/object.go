package mem

import (
	"slices"
	"strings"

	"zeph/pkg/store"
)

// object is an object in memory. Reads copy from it, and writes copy into it.
type object struct {
	key           store.Key
	info          store.Info // Size, OmapRows and OmapBytes are not stored here; stat fills them in
	data          []byte
	runs          []run    // replaces data and blocks, if not nil; see filler.go
	tail          uint64   // length of the hole that follows data
	blocks        []uint64 // for each block of data, the id of the operation that last wrote it; 0 for a hole
	attrs         []store.Attr
	omap          []store.Row
	omapBytes     uint64      // total size of the keys and values in omap
	damagedBlocks []uint64    // indexes of corrupt blocks, sorted
	damagedRows   damagedRows // corrupt omap entries
	broken        bool        // the record is corrupt
	lost          bool        // the record's key is corrupt, so listings omit the object
	original      *store.Key  // if this is a record under a corrupt key: the key of the lost object
	sums          sums
}

// sums caches an object's digests, which are recomputed on first use after a change.
type sums struct {
	known             bool
	data, attrs, omap uint32
}

// sum returns the current digests of the object.
func (o *object) sum(f *Filler) *sums {
	s := &o.sums
	if s.known {
		return s
	}
	*s = sums{known: true}
	if o.runs != nil {
		s.data = f.digest(o)
	} else {
		s.data = store.Digest(store.Digest(0, o.data), make([]byte, o.tail))
	}
	for _, a := range o.attrs {
		s.attrs = store.DigestRow(s.attrs, a.Name, a.Value)
	}
	for _, r := range o.omap {
		s.omap = store.DigestRow(s.omap, r.Key, r.Value)
	}
	return s
}

func (o *object) size() uint64 { return uint64(len(o.data)) + lengthOf(o.runs) + o.tail }

func (o *object) stat() store.Info {
	info := o.info
	info.Size, info.OmapRows = o.size(), uint64(len(o.omap))
	if info.Shard != 0 {
		info.OmapBytes = o.omapBytes
	}
	return info
}

// setOmap adds or replaces omap entries.
func (o *object) setOmap(rows []store.Row) {
	if len(rows) == 0 {
		return
	}
	byKey := func(a, b store.Row) int { return strings.Compare(a.Key, b.Key) }
	from, to := slices.MinFunc(rows, byKey).Key, store.AfterRow(slices.MaxFunc(rows, byKey).Key)
	affected := func() uint64 {
		lo, hi := rowsBetween(o.omap, from, to)
		return bytesOf(o.omap[lo:hi])
	}
	o.omapBytes -= affected()
	o.omap = setRows(o.omap, rows)
	o.omapBytes += affected()
}

func bytesOf(rows []store.Row) (sum uint64) {
	for _, r := range rows {
		sum += uint64(len(r.Key) + len(r.Value))
	}
	return sum
}

// metadataBytes returns how many bytes the object contributes to the store's usage, apart from its data.
func (o *object) metadataBytes() uint64 {
	sum := 128 + len(o.key.Name) + len(o.key.Namespace)
	for _, a := range o.attrs {
		sum += len(a.Name) + len(a.Value)
	}
	return uint64(sum) + o.omapBytes
}

// copy returns an independent copy of the object, or nil if o is nil.
func (o *object) copy() *object {
	if o == nil {
		return nil
	}
	n := *o
	n.data, n.blocks = slices.Clone(o.data), slices.Clone(o.blocks)
	n.attrs, n.omap = slices.Clone(o.attrs), slices.Clone(o.omap)
	n.damagedBlocks, n.damagedRows = slices.Clone(o.damagedBlocks), slices.Clone(o.damagedRows)
	return &n
}

// block returns the id of a block, or 0 for a hole.
func (o *object) block(b uint64) uint64 {
	if b < blocksOf(lengthOf(o.runs)) {
		return runBlock
	}
	if b >= uint64(len(o.blocks)) {
		return 0
	}
	return o.blocks[b]
}

func blocksOf(size uint64) uint64 { return (size + store.BlockSize - 1) / store.BlockSize }

// read appends the bytes in [off, end) to dst.
func (o *object) read(dst []byte, off, end uint64) []byte {
	if o.runs != nil {
		return appendRuns(dst, o.runs, off, end)
	}
	stored := o.data[min(off, uint64(len(o.data))):min(end, uint64(len(o.data)))]
	return append(append(dst, stored...), make([]byte, int(end-off)-len(stored))...)
}

// writable returns n bytes at off for the caller to change, extending the object if necessary. Their blocks get the
// given id.
func (o *object) writable(off uint64, n int, id uint64) []byte {
	if n == 0 {
		return nil
	}
	end := off + uint64(n)
	if stored := uint64(len(o.data)); end > stored {
		o.tail -= min(o.tail, end-stored)
		o.data = append(o.data, make([]byte, end-stored)...)
		o.blocks = append(o.blocks, make([]uint64, int(blocksOf(end))-len(o.blocks))...)
	}
	for b := off / store.BlockSize; b < blocksOf(end); b++ {
		o.blocks[b] = id
	}
	return o.data[off:end]
}

func (o *object) truncate(size, id uint64) {
	at, _ := slices.BinarySearch(o.damagedBlocks, blocksOf(size))
	o.damagedBlocks = o.damagedBlocks[:at]
	if stored := uint64(len(o.data)); size < stored {
		o.punch(size, stored, id)
		o.data, o.blocks = o.data[:size], o.blocks[:blocksOf(size)]
	}
	o.tail = size - uint64(len(o.data))
}

func (o *object) zero(off, n, id uint64) {
	if off >= o.size() {
		return
	}
	end := off + min(n, o.size()-off)
	o.heal(off, end)
	o.punch(off, min(end, uint64(len(o.data))), id)
}

// punch zeroes the stored bytes in [off, end). Blocks that are entirely in the range become holes, and the other stored
// blocks that it touches get the given id.
func (o *object) punch(off, end, id uint64) {
	if off >= end {
		return
	}
	clear(o.data[off:end])
	for b := off / store.BlockSize; b < blocksOf(end); b++ {
		if from := b * store.BlockSize; off <= from && end >= min(from+store.BlockSize, uint64(len(o.data))) {
			o.blocks[b] = 0
		} else if o.blocks[b] != 0 {
			o.blocks[b] = id
		}
	}
}

// heal clears the corruption of blocks that are completely overwritten.
func (o *object) heal(off, end uint64) {
	o.damagedBlocks = slices.DeleteFunc(o.damagedBlocks, func(b uint64) bool {
		from := b * store.BlockSize
		return off <= from && end >= min(from+store.BlockSize, o.size())
	})
}

// corrupt returns an error for the first run of corrupt blocks in a range, or nil.
func (o *object) corrupt(off, end uint64) *store.CorruptError {
	at, _ := slices.BinarySearch(o.damagedBlocks, off/store.BlockSize)
	if off >= end || at == len(o.damagedBlocks) || o.damagedBlocks[at]*store.BlockSize >= end {
		return nil
	}
	from, to := o.damagedBlocks[at], o.damagedBlocks[at]
	for _, b := range o.damagedBlocks[at:] {
		if b > to+1 || b*store.BlockSize >= end {
			break
		}
		to = b
	}
	e := &store.CorruptError{Part: store.PartData, Key: o.key, Off: from * store.BlockSize, Why: "simulated"}
	e.Len = min((to+1)*store.BlockSize, o.size()) - e.Off
	return e
}

func (o *object) brokenError() *store.CorruptError {
	return &store.CorruptError{Part: store.PartObject, Key: o.key, Why: "simulated"}
}
