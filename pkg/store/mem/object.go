package mem

import (
	"slices"

	"zeph/pkg/store"
)

// object is an object in memory. Reads copy from it, and writes copy into it.
type object struct {
	key           store.Key
	info          store.Info // Size and OmapRows are not stored here; stat fills them in
	data          []byte
	attrs         []store.Attr
	omap          []store.Row
	damagedBlocks []uint64    // indexes of corrupt blocks, sorted
	damagedRows   damagedRows // corrupt omap entries
	broken        bool        // the record is corrupt
	lost          bool        // the record's key is corrupt, so listings omit the object
	sums          sums
}

// sums caches an object's digests, which are recomputed on first use after a change.
type sums struct {
	known             bool
	data, attrs, omap uint32
}

// sum returns the current digests of the object.
func (o *object) sum() *sums {
	s := &o.sums
	if s.known {
		return s
	}
	*s = sums{known: true, data: store.Digest(0, o.data)}
	for _, a := range o.attrs {
		s.attrs = store.DigestRow(s.attrs, a.Name, a.Value)
	}
	for _, r := range o.omap {
		s.omap = store.DigestRow(s.omap, r.Key, r.Value)
	}
	return s
}

func (o *object) size() uint64 { return uint64(len(o.data)) }

func (o *object) stat() store.Info {
	info := o.info
	info.Size, info.OmapRows = o.size(), uint64(len(o.omap))
	return info
}

// cost returns how many bytes the object contributes to the store's usage.
func (o *object) cost() uint64 {
	sum := 128 + len(o.key.Name) + len(o.key.Namespace) + len(o.data)
	for _, a := range o.attrs {
		sum += len(a.Name) + len(a.Value)
	}
	for _, r := range o.omap {
		sum += len(r.Key) + len(r.Value)
	}
	return uint64(sum)
}

func (o *object) write(off uint64, data []byte) {
	if len(data) == 0 {
		return
	}
	end := off + uint64(len(data))
	o.heal(off, end)
	if end > o.size() {
		o.truncate(end)
	}
	copy(o.data[off:], data)
}

func (o *object) truncate(size uint64) {
	if size <= o.size() {
		clear(o.data[size:]) // so that a later extension reads as zeros
		o.data = o.data[:size]
		blocks := (size + store.BlockSize - 1) / store.BlockSize
		at, _ := slices.BinarySearch(o.damagedBlocks, blocks)
		o.damagedBlocks = o.damagedBlocks[:at]
		return
	}
	o.data = slices.Grow(o.data, int(size)-len(o.data))[:size]
}

func (o *object) zero(off, n uint64) {
	if off >= o.size() {
		return
	}
	end := off + min(n, o.size()-off)
	o.heal(off, end)
	clear(o.data[off:end])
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
