package disk

import (
	"time"

	"zeph/pkg/store"
)

const (
	measureEvery = 100 * time.Millisecond // minimum interval between free space queries
	staleAfter   = 500 * time.Millisecond // age of the last measurement at which Stats triggers a new one
)

// headroom is the free space, in bytes, that the store keeps in reserve when even overwrites consume disk space, as
// they do on a copy-on-write file system or in a block file with holes. The store counts as full once less than half of
// the headroom is left.
const headroom = 32 << 20

// measure updates the store's used space and capacity.
func (s *Store) measure() {
	used, waiting := s.blocks.counts()
	total := used*store.BlockSize + s.indexBytes.Load()
	s.used.Store(total)
	if size := s.cfg.Size; size > 0 {
		size -= min(size, s.indexDisk+min(size/keptShare, mostKept))
		s.blocks.setLimit(max(1, size/store.BlockSize))
	}
	if at := s.measuredAt.Load(); at > 0 && s.sinceStart()-at < int64(measureEvery) {
		return
	}
	s.measuredAt.Store(s.sinceStart())
	free, err := s.cfg.freeSpace(s.dir)
	if err != nil {
		s.size.CompareAndSwap(0, s.cfg.Size)
		return // keep the previously measured capacity
	}
	if s.isOverQuota(free) {
		free = 0
	}
	s.free = free
	var margin uint64
	if !s.blocks.ownsSpace {
		margin = headroom
	}
	s.diskLow.Store(free < margin/2)
	free -= min(free, margin)
	backed := s.blocks.backedBlocks()
	reserved := backed - min(backed, used+waiting) // free blocks within the block file
	most := total + free + (reserved+waiting)*store.BlockSize
	keep := min(most/keptShare, mostKept)
	s.blocks.setKeep((margin + keep - min(keep, s.indexSpare.Load())) / store.BlockSize)
	if s.cfg.Size > 0 {
		// the capacity is the configured size, or less if the disk has too little free space
		most = min(most, s.cfg.Size)
	}
	s.size.Store(max(1, most)) // at least 1, because 0 would mean no limit
}

// The block file must leave part of the disk free for the index and the journal, because otherwise a full store could
// not even remove objects. The amount left free fits within the margin that store.FullAt already provides.
const (
	keptShare = 40        // leave 1/40 of the capacity free
	mostKept  = 256 << 20 // upper bound, in bytes
)

// noteIndexSize refreshes the cached index sizes that measure uses. It must not be called during a checkpoint.
func (s *Store) noteIndexSize() {
	s.indexBytes.Store(s.measureIndex())
	if info, err := s.indexFile.Stat(); err == nil {
		s.indexDisk = allocated(info)
	}
}

// measureIndex returns the space used by the index, excluding its reserve, free pages and holes. It must not be called
// during a checkpoint.
func (s *Store) measureIndex() uint64 {
	info, err := s.indexFile.Stat()
	if err != nil {
		return s.indexBytes.Load()
	}
	size := allocated(info)
	size -= min(size, s.indexSpare.Load())
	s.mu.Lock()
	inTree := uint64(s.shown.index.Bytes())
	s.mu.Unlock()
	return min(size, inTree-min(inTree, s.freeIndexBytes()))
}

// freeIndexBytes returns the size of the index's free pages. It must not be called during a checkpoint.
func (s *Store) freeIndexBytes() uint64 {
	st := s.db.Stats()
	return uint64(st.FreePageN+st.PendingPageN) * uint64(s.db.Info().PageSize)
}
