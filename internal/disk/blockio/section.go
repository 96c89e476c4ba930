package blockio

import "io"

// CachedSection returns a section of the file if the whole section is in the page cache. It returns nil otherwise, or
// if the system cannot tell.
func (f *File) CachedSection(off, n int64) *io.SectionReader {
	if !isCached(f.random, off, n) {
		return nil
	}
	return io.NewSectionReader(f.random, off, n)
}

// LoadSection is like CachedSection, but first reads the section into the page cache, without copying it anywhere else.
func (f *File) LoadSection(off, n int64) *io.SectionReader {
	load(f.long, off, n)
	return f.CachedSection(off, n)
}
