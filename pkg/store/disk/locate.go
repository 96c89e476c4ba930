package disk

import (
	"io"

	"zeph/pkg/store"
)

// minSection is the smallest average size, in bytes, at which sending sections is faster than copying their data.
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

// sections returns the parts of the block file that hold an object's bytes in [off, end), or nil.
func (r *reader) sections(o *object, off, end uint64) []*io.SectionReader {
	type run struct{ at, n uint64 } // in bytes
	runs, limit := make([]run, 0, 4), int((end-off)/minSection)
	for off < end && len(runs) <= limit {
		block, skip := off/store.BlockSize, off%store.BlockSize
		g, err := o.group(r.view, uint32(block/groupBlocks))
		i := int(block % groupBlocks)
		if err != nil || g.at[i] == 0 || g.at[i] >= lostBlock {
			return nil
		}
		next := run{g.at[i]*store.BlockSize + skip, min(uint64(g.adjacent(i))*store.BlockSize-skip, end-off)}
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
	sections := make([]*io.SectionReader, len(runs))
	for i, run := range runs {
		if sections[i] = r.blocks.CachedSection(int64(run.at), int64(run.n)); sections[i] == nil {
			return nil
		}
	}
	return sections
}
