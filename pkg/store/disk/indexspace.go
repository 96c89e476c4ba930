package disk

import (
	"os"
	"time"

	"zeph/internal/disk/blockio"
	"zeph/internal/disk/diskspace"
	"zeph/pkg/store"
)

// Another process can fill the disk at any moment, so the index preallocates space past its last page (see reserve).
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

// commitSome commits a prefix of rows that fits on the disk. If nothing fits, it waits for space, and returns
// the write error if the store is closed in the meantime.
func (x *indexDB) commitSome(rows []row) (n int, err error) {
	for n = len(rows); ; {
		switch written, err := x.commitRows(rows[:n]); {
		case err == nil:
			x.full.Store(false)
			return written, nil
		case !hasNoSpace(err):
			return 0, err
		case n > fewestRows:
			n = max(fewestRows, n/4)
		case !x.awaitSpace():
			return 0, err
		}
	}
}

// writeHeldBlocks writes the blocks that were kept in memory because the disk was full. Like commitSome, it waits for
// space if necessary.
func (x *indexDB) writeHeldBlocks() error {
	for {
		if err := x.blocks.writeHeld(); !hasNoSpace(err) || !x.awaitSpace() {
			return err
		}
	}
}

// awaitSpace pauses a checkpoint whose write failed because the disk is full. It reports false if the store is being
// closed.
func (x *indexDB) awaitSpace() bool {
	x.full.Store(true)
	select {
	case x.waits <- struct{}{}:
	default:
	}
	select {
	case <-time.After(min(spacePause, x.cfg.fullPause)):
		return true
	case <-x.committerEnded:
		return false
	}
}

// findReserve measures the space preallocated past the index's last page when the store opens, and reserves more if
// necessary. It underestimates if the file has holes.
func (x *indexDB) findReserve(end int64) {
	if info, err := x.file.Stat(); err == nil {
		x.owned = min(info.Size(), int64(allocated(info)))
	}
	x.reserve(end)
}

// reserve preallocates space for more pages in an index that is currently end bytes long. It takes at most half of
// the free space.
func (x *indexDB) reserve(end int64) {
	x.owned = max(x.owned, end)
	want, have := x.wantedReserve(), uint64(x.owned-end)
	if have < want/2 {
		free, err := x.cfg.freeSpace(x.dir)
		if err != nil {
			return
		}
		more := min(want-have, free/2) &^ (store.BlockSize - 1)
		if more > 0 && preallocate(x.db.Path(), x.owned, int64(more)) == nil {
			x.owned += int64(more)
			have += more
		}
		x.low.Store(have < want/2 && free < want)
	}
	x.spare.Store(have)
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

// noteSize refreshes the cached index sizes that measure uses. It must not be called during a checkpoint.
func (x *indexDB) noteSize() {
	x.bytes.Store(x.usedBytes())
	if info, err := x.file.Stat(); err == nil {
		x.disk = allocated(info)
	}
}

// usedBytes returns the space used by the index, excluding its reserve, free pages and holes. It must not be called
// during a checkpoint.
func (x *indexDB) usedBytes() uint64 {
	info, err := x.file.Stat()
	if err != nil {
		return x.bytes.Load()
	}
	size := allocated(info)
	size -= min(size, x.spare.Load())
	inTree := uint64(x.views.current().index.Bytes())
	return min(size, inTree-min(inTree, x.freeBytes()))
}

// freeBytes returns the size of the index's free pages. It must not be called during a checkpoint.
func (x *indexDB) freeBytes() uint64 {
	st := x.db.Stats()
	return uint64(st.FreePageN+st.PendingPageN) * uint64(x.db.Info().PageSize)
}
