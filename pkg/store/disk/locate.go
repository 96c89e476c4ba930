package disk

import (
	"io"

	"zeph/pkg/store"
)

// minSection is the minimum average section size, in bytes, at which sending data straight from the block file is
// faster than copying it.
const minSection = 32 << 10

// Locate implements store.Locator for data that is entirely in the page cache, has no holes and is not fragmented.
func (c cachedReader) Locate(k store.Key, off, n uint64) (sections []*io.SectionReader) {
	_ = c.look(k, func(r *reader, o *object) error { // on error, the caller falls back to Read
		size := o.record.info.Size
		if off <= size && n <= size-off && o.record.chunks == nil && !r.blocks.readOnly && !r.blocks.held.any.Load() {
			sections = r.sections(o, off, off+n)
		}
		return nil
	})
	return sections
}

// byteRun is a range of the block file, in bytes.
type byteRun struct{ at, n uint64 }

// runs finds the ranges of the block file that hold an object's bytes in [off, end), and appends them to runs, which
// must be empty. It returns nil if the data has holes or is fragmented.
func (r *reader) runs(runs []byteRun, o *object, off, end uint64) []byteRun {
	limit := int((end - off) / minSection)
	for off < end && len(runs) <= limit {
		block, skip := off/store.BlockSize, off%store.BlockSize
		g, err := o.group(r.view, uint32(block/groupBlocks))
		i := int(block % groupBlocks)
		if err != nil || g.at[i] == 0 || g.at[i] >= lostBlock {
			return nil
		}
		next := byteRun{g.at[i]*store.BlockSize + skip, min(uint64(g.adjacent(i))*store.BlockSize-skip, end-off)}
		if last := len(runs) - 1; last >= 0 && runs[last].at+runs[last].n == next.at {
			runs[last].n += next.n
		} else {
			runs = append(runs, next)
		}
		off += next.n
	}
	if len(runs) > limit {
		return nil
	}
	return runs
}

// readDirectly reads whole blocks of an object, starting at off, in a few large requests that bypass the page cache. It
// does not verify the blocks. It returns false if the caller must fall back to a normal read.
func (r *reader) readDirectly(into []byte, o *object, off uint64) bool {
	if len(into) < longRead || r.blocks.readOnly || r.blocks.held.any.Load() {
		return false
	}
	for _, run := range r.runs(nil, o, off, off+uint64(len(into))) {
		if _, err := r.blocks.ReadDirect(into[:run.n], int64(run.at)); err != nil {
			return false
		}
		into = into[run.n:]
	}
	return len(into) == 0
}

// sections returns the parts of the block file that hold an object's bytes in [off, end), or nil.
func (r *reader) sections(o *object, off, end uint64) []*io.SectionReader {
	runs := r.runs(make([]byteRun, 0, 4), o, off, end)
	if runs == nil {
		return nil
	}
	sections := make([]*io.SectionReader, len(runs))
	for i, run := range runs {
		if sections[i] = r.blocks.CachedSection(int64(run.at), int64(run.n)); sections[i] == nil {
			return nil
		}
	}
	return sections
}
