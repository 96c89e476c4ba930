package boltmeta

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// Report lists what Repair has changed in a file.
type Report struct {
	Bits     []int64 // offsets of the bytes in which one bit was repaired
	Freelist bool    // the freelist was corrupt; bbolt rebuilds it when it opens the file
}

// Repair makes a file safe for bbolt to write to. No process may have the file open.
//
// Bbolt trusts what it reads. A flipped bit in its freelist or in a child pointer makes it overwrite pages that are in
// use, destroying intact data. Repair reads every page that has keys, and corrects a single-bit error if the rest of
// the file shows which bit was flipped. If it cannot correct an error, it returns ErrDamaged, and bbolt must not open
// the file. Repair does not check the contents of values.
//
// If whole is set, Repair reads the whole file. Otherwise it reads only the branch nodes and the freelist, about 1 % of
// the pages, and reads the rest only if it finds an inconsistency in those. After such a partial check, the caller must
// use Paths to validate each leaf before modifying it.
//
// Repair also makes the newest commit durable, because the page cache may hold a meta page that is not on disk. That
// happens after a failed sync, or if a process exited before syncing.
func Repair(name string, whole bool, rows Rows) (r Report, err error) {
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	newest, err := newestMeta(f)
	if err != nil {
		return r, err
	}
	if err := newest.write(dataFile{f}); err != nil {
		return r, fmt.Errorf("sync the newest commit: %w", err)
	}
	r, right, err := examine(f, newest, whole, rows)
	if err != nil {
		return r, err
	}
	for i, at := range r.Bits {
		if _, err := f.WriteAt(right[i:i+1], at); err != nil {
			return r, err
		}
	}
	if len(r.Bits) > 0 {
		if err := (dataFile{f}).Sync(); err != nil {
			return r, err
		}
	}
	if r.Freelist {
		return r, newest.withoutFreelist().write(dataFile{f})
	}
	return r, nil
}

// Examine reads the whole file and reports what Repair would change, without modifying the file.
func Examine(name string, rows Rows) (r Report, err error) {
	f, err := os.Open(name)
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	newest, err := newestMeta(f)
	if err != nil {
		return r, err
	}
	r, _, err = examine(f, newest, true, rows)
	return r, err
}

// examine returns a report of the file's errors, and the correct value of each byte listed in Report.Bits.
func examine(f *os.File, m *meta, whole bool, rows Rows) (r Report, right []byte, err error) {
	err = Guard(func() (err error) {
		r, right, err = examineMapped(f, m, whole, rows)
		return err
	})
	return r, right, err
}

func examineMapped(f *os.File, m *meta, whole bool, rows Rows) (r Report, right []byte, err error) {
	info, err := f.Stat()
	if err != nil {
		return r, nil, err
	}
	length := int64(m.pages()) * int64(m.pageSize())
	if length <= 0 || length > info.Size() {
		return r, nil, fmt.Errorf("%w: %d pages of %d bytes in a file of %d bytes", ErrDamaged, m.pages(), m.pageSize(), info.Size())
	}
	data, err := syscall.Mmap(int(f.Fd()), 0, int(length), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_PRIVATE|syscall.MAP_NORESERVE)
	if err != nil {
		return r, nil, fmt.Errorf("map %d bytes: %w", length, err)
	}
	defer func() { err = errors.Join(err, syscall.Munmap(data)) }()
	t := &tree{data: data, size: m.pageSize(), pages: m.pages(), root: m.root(), rows: rows, used: make([]uint64, (m.pages()+63)/64)}
	if !whole && t.quickCheck(m.freelist()) == nil {
		return r, nil, nil
	}
	clear(t.used)
	if err := t.walk(position{id: t.root}, nil); err != nil {
		return r, nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if r.Freelist, err = t.freelistIsCorrupt(m.freelist()); err != nil {
		return r, nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	for _, bit := range t.flipped {
		at := int64(bit / 8)
		r.Bits, right = append(r.Bits, at), append(right, data[at])
	}
	return r, right, nil
}
