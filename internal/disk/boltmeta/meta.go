package boltmeta

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"os"

	"zeph/internal/disk/blockio"
)

// ErrDamaged means that a file is corrupt and cannot be repaired.
var ErrDamaged = errors.New("the file is corrupt")

// Constants of bbolt's format. Integers use the machine's byte order.
const (
	magic      = 0xED0CDAED
	version    = 2
	summed     = 56 // length of the meta prefix that the checksum covers, in bytes
	noFreelist = ^uint64(0)
)

// meta is the content of a meta page: magic, version, page size and flags (u32 each), followed by the root's page id
// and sequence, the freelist's page id, the page count, the commit number and the checksum (u64 each).
type meta [64]byte

func (m *meta) pageSize() int    { return int(binary.NativeEndian.Uint32(m[8:])) }
func (m *meta) root() uint64     { return binary.NativeEndian.Uint64(m[16:]) }
func (m *meta) freelist() uint64 { return binary.NativeEndian.Uint64(m[32:]) }
func (m *meta) pages() uint64    { return binary.NativeEndian.Uint64(m[40:]) }
func (m *meta) commit() uint64   { return binary.NativeEndian.Uint64(m[48:]) }

func (m *meta) sum() uint64 {
	h := fnv.New64a()
	_, _ = h.Write(m[:summed])
	return h.Sum64()
}

// Check returns an error if one of the meta pages of a file is corrupt. No process may have the file open.
func Check(name string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = newestMeta(f)
	return err
}

// newestMeta returns the newer of a file's two meta pages.
func newestMeta(f io.ReaderAt) (newest *meta, err error) {
	first, err := readMeta(f, 0)
	if err != nil {
		return nil, err
	}
	second, err := readMeta(f, int64(first.pageSize()))
	if err != nil {
		return nil, err
	}
	if second.commit() > first.commit() {
		return second, nil
	}
	return first, nil
}

func readMeta(f io.ReaderAt, page int64) (*meta, error) {
	m := new(meta)
	if _, err := f.ReadAt(m[:], page+unit); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if binary.NativeEndian.Uint32(m[0:]) != magic || binary.NativeEndian.Uint32(m[4:]) != version || binary.NativeEndian.Uint64(m[summed:]) != m.sum() {
		return nil, fmt.Errorf("%w: the meta page at byte %d has a wrong checksum, so the last commit may be lost", ErrDamaged, page)
	}
	return m, nil
}

// syncedWriter is a file whose writes are durable after Sync.
type syncedWriter interface {
	io.WriterAt
	Sync() error
}

// dataFile is a file whose Sync skips the timestamps, because syncing them would have to wait for unrelated writes to
// other files on the same file system.
type dataFile struct{ *os.File }

// Sync makes the content durable.
func (f dataFile) Sync() error { return blockio.Datasync(f.File) }

// write writes the meta to the meta page selected by its commit number, and syncs the file.
func (m *meta) write(f syncedWriter) error {
	page := int64(m.commit() % 2)
	if _, err := f.WriteAt(m[:], page*int64(m.pageSize())+unit); err != nil {
		return err
	}
	return f.Sync()
}

// withoutFreelist returns the meta of a new commit with the same tree but no freelist.
func (m *meta) withoutFreelist() *meta {
	next := *m
	binary.NativeEndian.PutUint64(next[32:], noFreelist)
	binary.NativeEndian.PutUint64(next[48:], m.commit()+1)
	binary.NativeEndian.PutUint64(next[summed:], next.sum())
	return &next
}
