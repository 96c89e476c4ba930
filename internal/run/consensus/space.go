package consensus

import (
	"os"
	"time"

	"go.etcd.io/bbolt"

	"zeph/internal/disk/blockio"
	"zeph/internal/disk/boltmeta"
	"zeph/internal/disk/diskspace"
)

// The monitors must keep their quorum when a disk fills up, because clients need a quorum even to delete data, and
// monitors often share a disk with each other or with OSDs. The log therefore preallocates space for a few thousand
// entries. When this reserve is used up, writes wait for free space (protocol 14.5).
const (
	logReserve = 4 << 20 // bytes past the log's last page
	spacePause = 200 * time.Millisecond
)

// reserveSpace tops up the preallocated space when half of it is used. Failures are ignored, because the next write
// tries again. No write may be in progress.
func (s *logStore) reserveSpace() {
	var end int64
	if s.reserve == 0 || boltmeta.View(s.db, func(tx *bbolt.Tx) error { end = tx.Size(); return nil }) != nil {
		return
	}
	if s.reservedTo-end >= s.reserve/2 {
		return
	}
	f, err := os.OpenFile(s.db.Path(), os.O_RDWR, 0)
	if err != nil {
		return
	}
	defer f.Close()
	from := max(end, s.reservedTo)
	if blockio.Preallocate(f, from, end+s.reserve-from) == nil {
		s.reservedTo = end + s.reserve
	}
}

// commit runs a transaction, retrying for as long as the disk is full. While it waits, the member sends no messages, as
// if its disk were hung, but the wait does not count toward ExitAfter.
func (s *logStore) commit(do func(*bbolt.Tx) error) error {
	defer s.writeTimer.full.Store(false)
	for {
		err := boltmeta.Update(s.db, do)
		if !diskspace.IsRejectedCommit(err) {
			return err
		}
		s.writeTimer.full.Store(true)
		time.Sleep(spacePause)
		if s.writeTimer.failed.Load() { // see Node.abandon
			select {}
		}
		s.writeTimer.begin()
	}
}

// abandon is used instead of a clean shutdown when a write is waiting for disk space. Raft cannot be shut down in the
// middle of a write, so its goroutines stay blocked and the directory stays locked until the process exits.
func (n *Node) abandon() {
	n.store.writeTimer.failed.Store(true)
	n.closed.Do(func() {})
}
