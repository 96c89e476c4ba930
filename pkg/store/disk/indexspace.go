package disk

import (
	"os"
	"time"

	"zeph/internal/diskspace"
	"zeph/pkg/blockio"
	"zeph/pkg/store"
)

// Another program can fill the disk at any moment. So the index owns space behind its last page before
// it needs it (reserveIndex). When that runs out, the store counts as full. Then clients' writes are
// refused, and removals still have the rest. If even a small commit does not fit, the checkpoint waits
// for space (commitSome). The changed rows stay in memory and in the journal.

const (
	reserveShare  = 80       // the index reserves 1/80 of the size of the store
	mostReserved  = 16 << 20 // in bytes
	leastReserved = 256 << 10
	fewestRows    = 16 // number of rows from which on a commit is not made smaller
	spacePause    = time.Second
)

// hasNoSpace reports whether a write to the index has failed because the disk is full. Bbolt has undone
// its commit then. A failed sync is another matter: it is unknown what is on the disk.
func hasNoSpace(err error) bool { return diskspace.IsRejectedCommit(err) }

// commitSome writes the first of some rows to the index, as many as the disk has space for. It waits if
// it has no space at all, and returns the error if the store is closed in the meantime.
func (s *Store) commitSome(rows []row) (n int, err error) {
	for n = len(rows); ; {
		switch err := s.commitRows(rows[:n]); {
		case err == nil:
			s.indexFull.Store(false)
			return n, nil
		case !hasNoSpace(err):
			return 0, err
		case n > fewestRows:
			n = max(fewestRows, n/4)
		case !s.awaitSpace():
			return 0, err
		}
	}
}

// writeHeldBlocks writes the blocks that a full disk has rejected, and waits for space as commitSome does.
func (s *Store) writeHeldBlocks() error {
	for {
		if err := s.blocks.writeHeld(); !hasNoSpace(err) || !s.awaitSpace() {
			return err
		}
	}
}

// awaitSpace pauses a checkpoint that a full disk has rejected. It reports false if the store is being closed.
func (s *Store) awaitSpace() bool {
	s.indexFull.Store(true)
	select {
	case s.indexWaits <- struct{}{}:
	default:
	}
	select {
	case <-time.After(min(spacePause, s.cfg.fullPause)):
		return true
	case <-s.committerEnded:
		return false
	}
}

// indexReserve returns how many bytes the index should own behind its last page. The result is 0 while the store
// has objects in the old form, because the mover needs the space. It frees more than it uses.
func (s *Store) indexReserve() uint64 {
	if s.chunked > 0 && !s.allMoved.Load() {
		return 0
	}
	return max(leastReserved, min(mostReserved, s.size.Load()/reserveShare))
}

// findReserve finds out at a start how much space the index owns behind its last page, and reserves more
// if necessary. With holes in the file, it owns more than that.
func (s *Store) findReserve(end int64) {
	if info, err := s.indexFile.Stat(); err == nil {
		s.indexOwned = min(info.Size(), int64(allocated(info)))
	}
	s.reserveIndex(end)
}

// reserveIndex reserves space for further pages of the index, which has end bytes now. It leaves half of
// the free space to others.
func (s *Store) reserveIndex(end int64) {
	s.indexOwned = max(s.indexOwned, end)
	want, have := s.indexReserve(), uint64(s.indexOwned-end)
	if have < want/2 {
		free, err := s.cfg.freeSpace(s.dir)
		if err != nil {
			return
		}
		if more := min(want-have, free/2) &^ (store.BlockSize - 1); more > 0 && s.extendIndex(int64(more)) {
			have += more
		}
		s.indexLow.Store(have < want/2 && free < want)
	}
	s.indexSpare.Store(have)
}

// extendIndex reserves n more bytes. It reports false if the file system cannot do that.
func (s *Store) extendIndex(n int64) bool {
	f, err := os.OpenFile(s.db.Path(), os.O_RDWR, 0)
	if err != nil {
		return false
	}
	defer f.Close()
	if blockio.Preallocate(f, s.indexOwned, n) != nil {
		return false
	}
	s.indexOwned += n
	return true
}
