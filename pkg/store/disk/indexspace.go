package disk

import (
	"os"
	"time"

	"zeph/internal/diskspace"
	"zeph/pkg/blockio"
	"zeph/pkg/store"
)

// Another process can fill the disk at any moment, so the index preallocates space past its last page (reserveIndex).
// When that reserve runs low, the store reports itself full, which stops client writes and leaves the rest of the
// reserve for deleting objects. If even a small commit does not fit, the checkpoint waits for space (commitSome) while
// the changed rows stay in memory and in the journal.

const (
	reserveShare  = 80       // the index reserves 1/80 of the store's size
	mostReserved  = 16 << 20 // upper bound on the reserve, in bytes
	leastReserved = 256 << 10
	fewestRows    = 16 // commits are not split below this many rows
	spacePause    = time.Second
)

// hasNoSpace reports whether an index write failed because the disk is full, in which case bbolt has rolled back the
// commit. It is false for a failed sync, which leaves the state on disk unknown.
func hasNoSpace(err error) bool { return diskspace.IsRejectedCommit(err) }

// commitSome commits the longest prefix of rows that fits on the disk. If nothing fits, it waits for space, and returns
// the write error if the store is closed in the meantime.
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

// writeHeldBlocks writes the blocks that were kept in memory because the disk was full. Like commitSome, it waits for
// space if necessary.
func (s *Store) writeHeldBlocks() error {
	for {
		if err := s.blocks.writeHeld(); !hasNoSpace(err) || !s.awaitSpace() {
			return err
		}
	}
}

// awaitSpace pauses a checkpoint whose write failed because the disk is full. It reports false if the store is being
// closed.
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

// indexReserve returns how many bytes should be preallocated past the index's last page. It returns 0 while format 1
// objects remain, because their migration needs the disk space and eventually frees more than it uses.
func (s *Store) indexReserve() uint64 {
	if s.chunked > 0 && !s.allMoved.Load() {
		return 0
	}
	return max(leastReserved, min(mostReserved, s.size.Load()/reserveShare))
}

// findReserve measures the space preallocated past the index's last page when the store opens, and reserves more if
// necessary. It underestimates if the file has holes.
func (s *Store) findReserve(end int64) {
	if info, err := s.indexFile.Stat(); err == nil {
		s.indexOwned = min(info.Size(), int64(allocated(info)))
	}
	s.reserveIndex(end)
}

// reserveIndex preallocates space for more pages in an index that is currently end bytes long. It takes at most half of
// the free space.
func (s *Store) reserveIndex(end int64) {
	s.indexOwned = max(s.indexOwned, end)
	want, have := s.indexReserve(), uint64(s.indexOwned-end)
	if have < want/2 {
		free, err := s.cfg.freeSpace(s.dir)
		if err != nil {
			return
		}
		more := min(want-have, free/2) &^ (store.BlockSize - 1)
		if more > 0 && preallocate(s.db.Path(), s.indexOwned, int64(more)) == nil {
			s.indexOwned += int64(more)
			have += more
		}
		s.indexLow.Store(have < want/2 && free < want)
	}
	s.indexSpare.Store(have)
}

// preallocate preallocates a range of a file that holds no data.
func preallocate(name string, off, n int64) error {
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	return blockio.Preallocate(f, off, n)
}
