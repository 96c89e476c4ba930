package disk

import (
	"errors"
	"os"

	"zeph/internal/disk/blockio"
	"zeph/internal/disk/diskspace"
	"zeph/pkg/store"
)

// btrfs frees an extent only when no part of it is in use, so punching or copying part of one gains nothing. There, the
// block file is therefore overwritten in place, preallocated in small extents (units), and shed in whole units. The
// free blocks of other units stay with the store, which reuses them.

const (
	unitBlocks = 32 // 128 KiB, so that an unaligned object of 1 MiB covers seven whole units
	unitBytes  = unitBlocks * store.BlockSize

	maxScannedUnits = 4096 // per call of shed, which blocks allocations
)

// unitFile preallocates a file one unit at a time, which makes each of them an extent.
type unitFile struct{ *blockio.File }

func (f unitFile) Fill(off, n int64) error {
	return eachUnit(off, off+n, func(from, to int64) error { return f.File.Fill(from, to-from) })
}

func (f unitFile) Extend(size int64) error {
	before, err := f.Size()
	if err != nil {
		return err
	}
	if err := eachUnit(before, size, func(_, to int64) error { return f.File.Extend(to) }); err != nil {
		return errors.Join(err, f.Shorten(before))
	}
	return nil
}

// eachUnit divides a range of bytes at the boundaries of units.
func eachUnit(from, end int64, do func(from, to int64) error) error {
	for from < end {
		to := min(end, from-from%unitBytes+unitBytes)
		if err := do(from, to); err != nil {
			return err
		}
		from = to
	}
	return nil
}

// adaptToBtrfs must be called before the file first grows, because btrfs changes the mode only of an empty file.
func (b *blockFile) adaptToBtrfs(dir string, isEmpty bool) {
	if isEmpty {
		diskspace.OverwriteInPlace(b.Name())
	}
	b.file, b.units = unitFile{b.File}, &unitSearch{}
	// A snapshot makes btrfs copy blocks after all, so keep the headroom unless the operator has marked the directory.
	b.ownsSpace = b.ownsSpace && diskspace.CopyOnWrite(dir) == ""
}

// createIndex is os.OpenFile for a new index, whose preallocated pages must stay its own when they are overwritten.
func createIndex(name string, flag int, mode os.FileMode) (*os.File, error) {
	f, err := os.OpenFile(name, flag, mode)
	diskspace.OverwriteInPlace(name)
	return f, err
}

// unitSearch keeps a store whose free blocks are scattered from searching all of them every second.
type unitSearch struct {
	freed     bool // blocks have become free since the search started at the end of the file
	exhausted bool // no unit is free
}

// noteFreed records that blocks have become free. u is nil on other file systems.
func (u *unitSearch) noteFreed() {
	if u != nil {
		u.freed, u.exhausted = true, false
	}
}

// lastFreeUnits returns the highest run of free units below end, of up to n blocks. The file's last unit may be short.
// If the run is empty, the search continues at its start. mu must be held.
func (s *space) lastFreeUnits(end, n uint64) extent {
	if n < unitBlocks || s.units.exhausted {
		return extent{}
	}
	if end > s.size {
		end, s.units.freed = s.size, false
	}
	start := end
	for scanned := 0; start > 0 && scanned < maxScannedUnits; scanned++ {
		below := (start - 1) / unitBlocks * unitBlocks
		isWhole := start-below == unitBlocks || start == s.size
		if !isWhole || end-below > n || s.used.skip(below, start, false) < start {
			if start < end {
				break
			}
			end = below
		}
		start = below
	}
	s.units.exhausted = end == 0 && !s.units.freed
	return between(start, end)
}

// publishShed makes btrfs count the blocks that were shed as free, or the store's capacity would drop meanwhile.
// The request waits for a commit that is in progress, so it runs in the background.
func (r *releaser) publishShed() {
	b, shed := r.blocks, r.blocks.shedSoFar()
	if b.units == nil || shed == r.published || !r.publishing.CompareAndSwap(false, true) {
		return
	}
	r.published = shed
	b.writeback.background.Go(func() {
		defer r.publishing.Store(false)
		diskspace.StartCommit(r.dir)
	})
}
