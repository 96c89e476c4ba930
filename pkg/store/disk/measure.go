package disk

import (
	"time"

	"zeph/pkg/store"
)

const (
	measureEvery = 100 * time.Millisecond // how often the file system is asked for its free space, at most
	staleAfter   = 500 * time.Millisecond // age at which Stats has an idle store ask again
)

// headroom is the free space in bytes that the store leaves alone where overwrites need free space: on a copy-on-write
// file system, or if the file block has holes. With less than half of it, the store counts as full.
const headroom = 32 << 20

// measure updates how much of the store is in use, and how large it may become.
func (s *Store) measure() {
	used, waiting := s.blocks.counts()
	total := used*store.BlockSize + s.indexBytes.Load()
	s.used.Store(total)
	if at := s.measuredAt.Load(); at > 0 && s.sinceStart()-at < int64(measureEvery) {
		return
	}
	s.measuredAt.Store(s.sinceStart())
	free, err := s.cfg.freeSpace(s.dir)
	if err != nil {
		s.size.CompareAndSwap(0, s.cfg.Size)
		return // the last value stays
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
	reserved := s.blocks.blocks() - min(s.blocks.blocks(), used+waiting) // a part of the file block that is free
	most := total + free + (reserved+waiting)*store.BlockSize
	keep := min(most/keptShare, mostKept)
	s.blocks.setKeep((margin + keep - min(keep, s.indexSpare.Load())) / store.BlockSize)
	if s.cfg.Size > 0 {
		most = min(most, s.cfg.Size) // other programs may have filled the disk
	}
	s.size.Store(max(1, most)) // 0 would mean no limit
}

// The file block leaves a part of the disk to the index and the journal: without space for these, a full
// store could not even remove objects. It is less than the part that store.FullAt keeps from clients.
const (
	keptShare = 40        // one part in so many
	mostKept  = 256 << 20 // in bytes
)

// measureIndex returns the space that the index takes, without its reserve, its free pages and the holes in the file.
// No checkpoint may be running.
func (s *Store) measureIndex() uint64 {
	info, err := s.indexFile.Stat()
	if err != nil {
		return s.indexBytes.Load()
	}
	size := allocated(info)
	size -= min(size, s.indexSpare.Load())
	s.mu.Lock()
	inTree := s.shown.index.Bytes()
	s.mu.Unlock()
	st := s.db.Stats()
	free := int64(st.FreePageN+st.PendingPageN) * int64(s.db.Info().PageSize)
	return min(size, uint64(max(0, inTree-free)))
}
