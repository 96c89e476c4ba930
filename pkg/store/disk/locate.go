package disk

import (
	"io"
	"os"
	"slices"

	"github.com/cespare/xxhash/v2"

	"zeph/internal/disk/blockio"
	"zeph/pkg/store"
)

// minSection is the minimum average section size, in bytes, at which sending data straight from the block file is
// faster than copying it.
const minSection = 32 << 10

// Locate implements store.Locator for data that is entirely in the page cache, has no holes and is not fragmented.
func (c cachedReader) Locate(k store.Key, off, n uint64) (sections []*io.SectionReader) {
	_ = c.look(k, func(r *reader, o *object) error { // on error, the caller falls back to Read
		sections = r.sections(o, off, n)
		return nil
	})
	return sections
}

// Locate implements store.Locator. Unlike the Locate of Cached, it first loads a long range into the page cache.
func (s *Store) Locate(k store.Key, off, n uint64) (sections []*io.SectionReader) {
	if n < longRead {
		return nil
	}
	_ = s.views.look(func(r *reader) error { // on error, the caller falls back to Read
		if o, err := r.find(k); err == nil {
			sections = r.sections(o, off, n)
		}
		return nil
	})
	return sections
}

// VerifiesSections implements store.VerifyingLocator.
func (cachedReader) VerifiesSections() {}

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
		if r.blocks.readRun(into[:run.n], int64(run.at)) != nil {
			return false
		}
		into = into[run.n:]
	}
	return len(into) == 0
}

// requestsWhole reports whether a read of n bytes through the page cache should start with blockFile.requestRuns.
func (r *reader) requestsWhole(n uint64) bool {
	return n >= longRead && r.way == fromCache && r.blocks.commits.seeks()
}

// sections returns the parts of the block file that hold n bytes of an object from offset off, or nil.
func (r *reader) sections(o *object, off, n uint64) []*io.SectionReader {
	size := o.record.info.Size
	if off > size || n > size-off || o.record.chunks != nil || r.blocks.readOnly || r.blocks.held.any.Load() {
		return nil
	}
	runs := r.runs(make([]byteRun, 0, 4), o, off, off+n)
	if runs == nil {
		return nil
	}
	if r.requestsWhole(n) {
		r.blocks.requestRuns(runs)
	}
	section := r.blocks.LoadSection
	if r.way == fromMemory {
		section = r.blocks.CachedSection
	}
	sections := make([]*io.SectionReader, len(runs))
	for i, run := range runs {
		cached := section(int64(run.at), int64(run.n))
		if cached == nil {
			return nil
		}
		file, at, n := cached.Outer()
		located := &locatedRun{File: file.(*os.File), first: at / store.BlockSize, sums: r.sums(o, off, off+run.n)}
		sections[i], off = io.NewSectionReader(located, at, n), off+run.n
	}
	return sections
}

// sums returns the xxhash of each block that holds an object's bytes in [off, end).
func (r *reader) sums(o *object, off, end uint64) []uint64 {
	first, last := off/store.BlockSize, blocksOf(end)
	sums := make([]uint64, 0, last-first)
	for block := first; block < last; {
		g, err := o.group(r.view, uint32(block/groupBlocks))
		if err != nil {
			break // blocks without a sum fail verification
		}
		for i := block % groupBlocks; i < groupBlocks && block < last; i, block = i+1, block+1 {
			sums = append(sums, g.sum[i]^positionHash(o.seed, block))
		}
	}
	return sums
}

// locatedRun is the block file, together with the hashes that a run of its blocks had when it was located. It needs no
// view of the store, so a slow client holds up neither checkpoints nor the reuse of blocks.
type locatedRun struct {
	*os.File
	first int64    // address of the first block
	sums  []uint64 // xxhash of each block
	edge  []byte   // buffer for a block of which only a part is wanted
}

// ReadVerified fills p with the bytes at an offset in the file; see store.VerifyingLocator.
func (l *locatedRun) ReadVerified(p []byte, off int64) error {
	for len(p) > 0 {
		var err error
		n, skip := min(len(p)-len(p)%store.BlockSize, groupBytes), off%store.BlockSize
		if n > 0 && skip == 0 {
			err = l.readBlocks(p[:n], off)
		} else { // only a whole block can be verified
			l.edge = slices.Grow(l.edge[:0], store.BlockSize)[:store.BlockSize]
			err = l.readBlocks(l.edge, off-skip)
			n = copy(p, l.edge[skip:])
		}
		if err != nil {
			return err
		}
		p, off = p[n:], off+int64(n)
	}
	return nil
}

// readBlocks reads and verifies whole blocks.
func (l *locatedRun) readBlocks(p []byte, off int64) error {
	if !blockio.ReadCached(l.File, p, off) { // evicted since it was located
		if _, err := l.ReadAt(p, off); err != nil {
			return err
		}
	}
	i := off/store.BlockSize - l.first
	for block := range slices.Chunk(p, store.BlockSize) {
		if i < 0 || i >= int64(len(l.sums)) || xxhash.Sum64(block) != l.sums[i] {
			return errChecksum
		}
		i++
	}
	return nil
}
