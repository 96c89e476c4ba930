package boltmeta

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	"zeph/internal/disk/blockio"
)

// shortestHole is the minimum number of adjacent free pages for which PunchFree punches a hole.
const shortestHole = 8

// PunchFree returns the space of free pages to the file system, and reports how many pages it released. While it runs,
// there must be no write transaction, and no read transaction on an older commit.
func PunchFree(name string) (pages uint64, err error) {
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	m, err := newestMeta(f)
	if err != nil || m.freelist() == noFreelist {
		return 0, err
	}
	free, err := readFreelist(f, m)
	if err != nil {
		return 0, err
	}
	size := int64(m.pageSize())
	for len(free) > 0 {
		n := 1
		for n < len(free) && free[n] == free[0]+uint64(n) {
			n++
		}
		if n >= shortestHole {
			if err := blockio.Punch(f, int64(free[0])*size, int64(n)*size); err != nil {
				return pages, nil // the file system does not support holes
			}
			pages += uint64(n)
		}
		free = free[n:]
	}
	return pages, nil
}

// Usage describes the pages of a file. Free includes the pages that the next commit will free.
type Usage struct {
	PageSize int // in bytes
	Pages    uint64
	Free     uint64
}

// Used returns the size of the pages in use, in bytes.
func (u Usage) Used() uint64 { return (u.Pages - u.Free) * uint64(u.PageSize) }

// ReadUsage returns how many pages a file uses. No transaction may write to it in the meantime.
func ReadUsage(name string) (u Usage, err error) {
	f, err := os.Open(name)
	if err != nil {
		return u, err
	}
	defer f.Close()
	m, err := newestMeta(f)
	if err != nil {
		return u, err
	}
	u = Usage{PageSize: m.pageSize(), Pages: m.pages()}
	if m.freelist() != noFreelist {
		free, err := readFreelist(f, m)
		u.Free = uint64(len(free))
		return u, err
	}
	return u, nil
}

// readFreelist returns the free pages of a commit, in ascending order.
func readFreelist(f *os.File, m *meta) ([]uint64, error) {
	first := make([]byte, m.pageSize())
	at := int64(m.freelist()) * int64(m.pageSize())
	if _, err := f.ReadAt(first, at); err != nil {
		return nil, err
	}
	if !isFreelistHead(m.freelist(), first) || furtherOf(first) >= m.pages() {
		return nil, fmt.Errorf("%w: page %d has no freelist", ErrDamaged, m.freelist())
	}
	list := make([]byte, int64(1+furtherOf(first))*int64(m.pageSize()))
	if _, err := f.ReadAt(list, at); err != nil {
		return nil, err
	}
	ids, count := freePages(list)
	if count > uint64(len(ids)/8) {
		return nil, fmt.Errorf("%w: the freelist has the wrong length", ErrDamaged)
	}
	free := make([]uint64, count)
	for i := range free {
		free[i] = binary.NativeEndian.Uint64(ids[8*i:])
	}
	return free, nil
}
