package blockio

import "io"

// CachedSection returns a section of the file if all of it is in the page cache. It returns nil if it is not, or if the
// system cannot tell.
func (f *File) CachedSection(off, n int64) *io.SectionReader {
	if !isCached(f.random, off, n) {
		return nil
	}
	return io.NewSectionReader(f.random, off, n)
}
