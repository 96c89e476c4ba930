package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"zeph/internal/disk/blockio"
	"zeph/internal/disk/diskspace"
	"zeph/pkg/store"
)

const blockName = "block"

// blockFile is the file that holds object data, in blocks of store.BlockSize. Block 0 is never used.
type blockFile struct {
	*blockio.File
	space
	held       heldBlocks
	writeback  writeback
	writes     pace // of large payloads
	reads      pace // of recovery
	commits    commitClock
	progress   func()     // called when a slice of a large payload starts
	requesting sync.Mutex // held by requestRuns
	readOnly   bool       // the store was opened offline with OpenFolder
	ownsSpace  bool       // free blocks are preallocated, so writing them works even on a full disk
}

func (b *blockFile) open(dir string, cfg Config) error {
	f, err := blockio.Open(filepath.Join(dir, blockName), cfg.recorder)
	if err != nil {
		return err
	}
	info, err := os.Stat(f.Name())
	if err != nil {
		return errors.Join(err, f.Close())
	}
	size := uint64(info.Size())
	b.File, b.file, b.ownsSpace = f, f, diskspace.CopyOnWrite(f.Name()) == ""
	if diskspace.IsBtrfs(f.Name()) {
		b.adaptToBtrfs(dir, size == 0)
	}
	if b.progress == nil {
		b.progress = func() {}
	}
	b.writeback.write = func(e extent) { f.WriteBack(e.bytes()) }
	b.disk = func() uint64 {
		free, err := cfg.freeSpace(dir)
		if err != nil {
			return growthStep // assume that there is room, so that the attempt to extend the file reports the error
		}
		return free / store.BlockSize
	}
	b.step = growthStep
	if cfg.Size > 0 {
		b.step = min(growthStep, max(16, cfg.Size/store.BlockSize/32))
	}
	b.resize(size / store.BlockSize)
	return nil
}

// Close closes the file, once a writeback in progress has finished.
func (b *blockFile) Close() error {
	b.writeback.background.Wait()
	return b.File.Close()
}

// growthStep is the number of blocks (16 MiB) by which the file grows when the disk has enough space.
const growthStep = 4096

// dataRun is an extent: a run of an object's data in adjacent blocks of the file.
type dataRun struct {
	extent
	data []byte
	sums []uint64 // the hash of each block
}

// assign allocates free blocks for object data, and hashes it. block is the index of the first block within the object,
// and allocate is either space.allocate or space.allocateReserved.
func (b *blockFile) assign(seed, block uint64, data []byte, allocate func(n uint64) (extent, error)) (runs []dataRun, err error) {
	for len(data) > 0 {
		free, err := allocate(uint64(len(data) / store.BlockSize))
		if err != nil {
			b.giveBack(runs)
			return nil, err
		}
		p := dataRun{extent: free, data: data[:free.n*store.BlockSize], sums: make([]uint64, free.n)}
		for i := range p.sums {
			p.sums[i] = blockHash(seed, block, p.data[i*store.BlockSize:][:store.BlockSize])
			block++
		}
		runs, data = append(runs, p), data[len(p.data):]
	}
	return runs, nil
}

// writeRuns writes assigned data, bypassing the page cache, and combines the requests for adjacent pieces. The
// blocks only become part of an object when a batch refers to them. After an error, they are all free again.
func (b *blockFile) writeRuns(runs []dataRun) error {
	var run [][]byte
	start := 0
	for i, p := range runs {
		run = append(run, p.data)
		if i+1 < len(runs) && runs[i+1].start == p.end() {
			continue
		}
		if err := b.writeRun(run, between(runs[start].start, p.end())); err != nil {
			b.giveBack(runs)
			return fmt.Errorf("write data: %w", err)
		}
		run, start = run[:0], i+1
	}
	return nil
}

// writeRun writes data to adjacent blocks, in slices.
func (b *blockFile) writeRun(parts [][]byte, to extent) error {
	at, n := to.bytes()
	return b.writes.transfer(int(n), longestWrite, b.progress, func(from, to int) error {
		return b.WriteGathered(cut(parts, from, to), at+int64(from))
	})
}

// readRun reads adjacent blocks for recovery, in slices that bypass the page cache. at is in bytes.
func (b *blockFile) readRun(into []byte, at int64) error {
	return b.reads.transfer(len(into), store.MaxWrite, b.commits.yield, func(from, to int) error {
		_, err := b.ReadDirect(into[from:to], at+int64(from))
		return err
	})
}

// longRead is the read size, in bytes, at which kernel readahead is enabled.
const longRead = 128 << 10

// read reads a run of adjacent blocks. total is the size in bytes of the caller's entire read, of which this run may be
// only a part.
func (b *blockFile) read(into []byte, at uint64, total int, way readWay) error {
	if at >= lostBlock {
		return errors.New("its address is no longer known")
	}
	if b.readOnly || b.held.any.Load() {
		if way == fromMemory {
			return store.ErrUncached
		}
		return b.readBelow(into, at)
	}
	off := int64(at * store.BlockSize)
	read := b.ReadAt
	switch {
	case way == fromMemory:
		if !b.ReadCached(into, off) {
			return store.ErrUncached
		}
		return nil
	case way == fromDisk:
		read = b.ReadDirect
	case total >= longRead:
		read = b.ReadLong
	}
	_, err := read(into, off)
	return err
}

// neighborhood is the number of blocks (128 KiB) that prefetchAround reads.
const neighborhood = 32

// prefetchAround starts reading the blocks near an address into the page cache. Small objects that were written at
// about the same time are adjacent, so an OSD that missed one of them probably missed its neighbors too.
func (b *blockFile) prefetchAround(at uint64) {
	if b.File != nil && at < lostBlock {
		b.Prefetch(extent{at - at%neighborhood, neighborhood}.bytes())
	}
}

// requestRuns starts reading ranges into the page cache, all at once. The kernel's readahead would ask for them in small
// windows, and a hard disk would seek between the windows of concurrent readers. Other disks do better without this,
// because it fills the cache with single pages.
func (b *blockFile) requestRuns(runs []byteRun) {
	const step = 128 << 10 // Linux ignores the part of a hint that exceeds the readahead window, which defaults to this
	b.requesting.Lock()
	defer b.requesting.Unlock()
	for _, run := range runs {
		for done := uint64(0); done < run.n; done += step {
			b.Prefetch(int64(run.at+done), int64(min(step, run.n-done)))
		}
	}
}

// readBelow reads adjacent blocks, using the in-memory copy of any block that could not be written to the file; see
// heldBlocks.
func (b *blockFile) readBelow(into []byte, at uint64) error {
	for ; len(into) > 0; into, at = into[store.BlockSize:], at+1 {
		if b.copyHeld(into, at) {
			continue
		}
		if b.File == nil {
			return fs.ErrNotExist
		}
		if _, err := b.ReadAt(into[:store.BlockSize], int64(at*store.BlockSize)); err != nil {
			return err
		}
	}
	return nil
}

// giveBack frees blocks that were written but never referenced by a batch.
func (b *blockFile) giveBack(runs []dataRun) {
	for _, p := range runs {
		b.release(p.extent)
	}
}
