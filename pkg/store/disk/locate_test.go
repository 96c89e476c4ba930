package disk

import (
	"bytes"
	"io"
	"testing"

	"zeph/internal/disk/blockio"
	"zeph/pkg/store"
)

// A located section yields only the bytes that the object had then, at any alignment and across runs.
func TestReadVerified(t *testing.T) {
	t.Parallel()
	const size, start = 5*groupBytes + 100, 77
	s, want := openWithObjects(t, t.TempDir(), Config{}, 0), noise(size, 1)
	do(t, s, func(t *store.Txn) { t.WriteFull(benchKey(1), want[:2*groupBytes]) })
	putObjects(t, s, 2, 3) // separates the two runs
	do(t, s, func(t *store.Txn) { t.Write(benchKey(1), 2*groupBytes, want[2*groupBytes:]) })
	_, _, err := s.Read(nil, benchKey(1), 0, size) // fills the page cache
	must(t, err)
	if store.Locate(s.Cached(), benchKey(1), 0, size) == nil {
		t.Skip("needs cachestat(2)")
	}
	read := func(section *io.SectionReader, off, n int64) ([]byte, error) {
		file, at, size := section.Outer()
		p := make([]byte, min(n, size-off))
		return p, file.(*locatedRun).ReadVerified(p, at+off)
	}
	sections := s.Cached().(store.VerifyingLocator).Locate(benchKey(1), start, size-start)
	for _, step := range []int64{1000, store.BlockSize, groupBytes + 5000, size} {
		var got []byte
		for _, section := range sections {
			for off := int64(0); off < section.Size(); off += step {
				p, err := read(section, off, step)
				must(t, err)
				got = append(got, p...)
			}
		}
		if len(sections) < 2 || !bytes.Equal(got, want[start:]) {
			t.Errorf("%d sections in steps of %d: other bytes", len(sections), step)
		}
	}

	_, at, _ := sections[0].Outer()
	_, err = s.blocks.WriteAt([]byte("another object"), at+3*store.BlockSize)
	must(t, err)
	for _, tt := range []struct {
		off, n int64
		ok     bool
	}{
		{0, 3*store.BlockSize - start, true},
		{0, size, false},
		{3 * store.BlockSize, 1, false},
		{4*store.BlockSize - start, size, true},
		{-store.BlockSize, 1, false},
	} {
		if _, err := read(sections[0], tt.off, tt.n); (err == nil) != tt.ok {
			t.Errorf("%d bytes at %d, after block 3 was reused: %v", tt.n, tt.off, err)
		}
	}
}

// The store locates data that is not in the page cache, by loading it.
func TestLocateLoadsColdData(t *testing.T) {
	t.Parallel()
	const size, start = 9*groupBytes + 100, 77
	s, want := openWithObjects(t, t.TempDir(), Config{}, 0), noise(size, 1)
	do(t, s, func(t *store.Txn) { t.WriteFull(benchKey(1), want) })
	_, _, err := s.Read(nil, benchKey(1), 0, size)
	must(t, err)
	if store.Locate(s.Cached(), benchKey(1), 0, size) == nil {
		t.Skip("needs cachestat(2)")
	}
	must(t, blockio.DropCache(s.blocks.Name()))
	var sections []*io.SectionReader
	for try := 0; try < 5 && sections == nil; try++ { // the kernel may evict the pages at any time
		sections = s.Locate(benchKey(1), start, size-start)
	}
	var got []byte
	for _, section := range sections {
		file, at, n := section.Outer()
		p := make([]byte, n)
		must(t, file.(*locatedRun).ReadVerified(p, at))
		got = append(got, p...)
	}
	if !bytes.Equal(got, want[start:]) {
		t.Errorf("%d sections with other bytes", len(sections))
	}
	if s.Locate(benchKey(1), start, size) != nil || s.Locate(benchKey(2), 0, size) != nil {
		t.Error("located data that does not exist")
	}
}
