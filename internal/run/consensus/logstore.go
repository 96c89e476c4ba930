package consensus

import (
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"

	"zeph/internal/disk/boltmeta"
)

// logStore persists a member's durable state: its log entries, term and vote. It is one bbolt file with two buckets,
// and every key-value pair has a checksum:
//
//	log   index → entry, without gaps
//	self  "format" → kind and version of the file; "member" → the member's id; "bounds" → first, last, commit index;
//	      "stable" → values that raft stores by key: term, vote
//
// The bounds (the first and last index) are written with every change to the log, and the "self" bucket has a fixed set
// of keys. The store therefore knows which keys must exist, and can detect any key that is lost to corruption.
//
// After a write error, the writing goroutine blocks forever, because raft would either panic on the error or wrongly
// assume that the entry was not stored. The store treats the failure like a hung write, and the process exits
// (ErrDisk). A write that fails because the disk is full is retried instead; see space.go.
type logStore struct {
	db         *bbolt.DB
	writeTimer *writeTimer
	failed     func(error) // called once, when the disk fails
	once       sync.Once

	// writing is a channel rather than a mutex, because the tests' virtual clock does not advance while a goroutine is
	// blocked on a mutex.
	writing     chan struct{} // write lock; holds a token while a write is in progress
	beforeWrite func()        // for tests: called before each write
	staged      atomic.Uint64 // commit index to persist with the next write; see StageCommitIndex
	reserve     int64         // bytes to preallocate past the last page; may be 0
	reservedTo  int64         // end of the preallocated part of the file

	isLeader func() bool // reports whether this member is the leader; nil until raft starts
	added    func()      // called after entries are added; nil until the member has started

	mu          sync.Mutex
	bounds      bounds
	stable      stable
	snapshotEnd snapshotEnd
	// removedUpTo is the last index that the log held when it was most recently emptied. Raft may still ask for that
	// entry; see GetLog.
	removedUpTo uint64
}

// snapshotEnd identifies the last entry covered by the newest snapshot.
type snapshotEnd struct{ index, term uint64 }

// placeholder is the type of a synthetic entry that has only an index and a term. The value is not one of raft's own
// entry types, so raft can use such an entry for log matching but cannot apply or replicate it.
const placeholder raft.LogType = 0xff

var (
	_ raft.CommitTrackingLogStore = (*logStore)(nil)
	_ raft.MonotonicLogStore      = (*logStore)(nil)
	_ raft.StableStore            = (*logStore)(nil)
)

var (
	bucketLog  = []byte("log")
	bucketSelf = []byte("self")

	keyFormat = []byte("format")
	keyMember = []byte("member")
	keyBounds = []byte("bounds")
	keyStable = []byte("stable")
)

// IsMonotonic makes raft remove all entries when a snapshot replaces them, instead of leaving a
// gap.
func (s *logStore) IsMonotonic() bool { return true }

// FirstIndex returns the index of the oldest entry, or 0 if the log is empty.
func (s *logStore) FirstIndex() (uint64, error) { return s.currentBounds().first, nil }

// LastIndex returns the index of the newest entry, or 0 if the log is empty.
func (s *logStore) LastIndex() (uint64, error) { return s.currentBounds().last, nil }

// GetCommitIndex returns the commit index that was known when the last entries were written.
func (s *logStore) GetCommitIndex() (uint64, error) {
	b := s.currentBounds()
	return min(b.commit, b.last), nil
}

// StageCommitIndex stores a commit index, to be written with the next entries.
func (s *logStore) StageCommitIndex(index uint64) error {
	s.staged.Store(index)
	return nil
}

// GetLog reads an entry. Raft (v1.8.0) looks up certain entries in the log even when the log does not hold them, so
// GetLog returns a placeholder for these entries:
//
//   - The last entry of the newest snapshot. Without this placeholder, a member whose log starts with uncommitted
//     entries would reject all other entries forever. A leader gets no placeholder, because raft would try to send the
//     placeholder to a new member; raft only sends the snapshot if the entry is missing.
//   - Entries that were removed when a snapshot replaced the log. Raft still refers to them and would reject the
//     entries that follow the snapshot. The placeholder has term 0, which no real entry has, so raft removes it and
//     continues.
func (s *logStore) GetLog(index uint64, e *raft.Log) error {
	s.mu.Lock()
	b, a, gone := s.bounds, s.snapshotEnd, s.removedUpTo
	s.mu.Unlock()
	if index < b.first || index > b.last || index == 0 {
		switch {
		case index == 0 || (s.isLeader != nil && s.isLeader()):
			return raft.ErrLogNotFound
		case index == a.index:
			*e = raft.Log{Index: a.index, Term: a.term, Type: placeholder}
		case b.first == 0 && a.index > 0 && index > a.index && index <= gone:
			*e = raft.Log{Index: index, Type: placeholder}
		default:
			return raft.ErrLogNotFound
		}
		return nil
	}
	found := true
	err := boltmeta.View(s.db, func(tx *bbolt.Tx) error {
		key := entryKey(index)
		row := tx.Bucket(bucketLog).Get(key)
		if found = row != nil; !found {
			return nil // the entry was deleted after the bounds check
		}
		value, err := openRow(bucketLog, key, row)
		if err != nil {
			return err
		}
		return parseEntry(e, index, value)
	})
	if err != nil {
		s.fail(fmt.Errorf("read entry %d: %w", index, err))
	}
	if !found {
		return raft.ErrLogNotFound
	}
	return nil
}

// StoreLog writes an entry.
func (s *logStore) StoreLog(e *raft.Log) error { return s.StoreLogs([]*raft.Log{e}) }

var errGap = errors.New("entries are not contiguous")

// StoreLogs writes entries atomically. They must follow the last entry without gaps.
func (s *logStore) StoreLogs(entries []*raft.Log) error {
	if len(entries) == 0 {
		return nil
	}
	if s.added != nil {
		defer s.added()
	}
	return s.write(func(tx *bbolt.Tx, b *bounds) error {
		bucket := tx.Bucket(bucketLog)
		bucket.FillPercent = fill
		var value []byte
		for _, e := range entries {
			if !b.extend(e.Index) {
				return fmt.Errorf("entry %d after %d: %w", e.Index, b.last, errGap)
			}
			key := entryKey(e.Index)
			value = appendEntry(value[:0], e)
			if err := bucket.Put(key, sealRow(bucketLog, key, value)); err != nil {
				return err
			}
		}
		b.commit = max(b.commit, min(s.staged.Load(), b.last))
		return nil
	})
}

// DeleteRange removes entries from either end of the log.
func (s *logStore) DeleteRange(lowest, highest uint64) error {
	return s.write(func(tx *bbolt.Tx, b *bounds) error {
		lowest, highest := max(lowest, b.first), min(highest, b.last)
		if b.first == 0 || lowest > highest {
			return nil
		}
		if lowest > b.first && highest < b.last {
			return fmt.Errorf("remove entries %d to %d out of %d to %d: %w", lowest, highest, b.first, b.last, errGap)
		}
		bucket := tx.Bucket(bucketLog)
		for index := lowest; index <= highest; index++ {
			if err := bucket.Delete(entryKey(index)); err != nil {
				return err
			}
		}
		b.remove(lowest, highest)
		return nil
	})
}

// Set stores a value under one of raft's keys.
func (s *logStore) Set(key, value []byte) error {
	s.mu.Lock()
	next := s.stable.with(string(key), value)
	s.mu.Unlock()
	err := s.write(func(tx *bbolt.Tx, _ *bounds) error { return next.put(tx) })
	s.mu.Lock()
	s.stable = next
	s.mu.Unlock()
	return err
}

// stage sets a value that becomes durable with the next Set, which saves a commit.
func (s *logStore) stage(key, value []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stable = s.stable.with(string(key), value)
}

// Get returns the value stored under key, or nil.
func (s *logStore) Get(key []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return clone(s.stable.get(string(key))), nil
}

// SetUint64 stores a number under a key.
func (s *logStore) SetUint64(key []byte, n uint64) error {
	return s.Set(key, binary.BigEndian.AppendUint64(nil, n))
}

// GetUint64 returns the number stored under key, or 0.
func (s *logStore) GetUint64(key []byte) (uint64, error) {
	value, err := s.Get(key)
	if err != nil || len(value) == 0 {
		return 0, err
	}
	if len(value) != 8 {
		return 0, fmt.Errorf("%s: %d bytes for a number", key, len(value))
	}
	return binary.BigEndian.Uint64(value), nil
}

// setSnapshotEnd records the last entry of a new snapshot.
func (s *logStore) setSnapshotEnd(index, term uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if index > s.snapshotEnd.index {
		s.snapshotEnd = snapshotEnd{index, term}
	}
}

func (s *logStore) currentBounds() bounds {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.bounds
}

// write runs a write transaction. Writes are serialized.
func (s *logStore) write(do func(*bbolt.Tx, *bounds) error) error {
	s.writing <- struct{}{}
	defer func() { <-s.writing }()
	s.writeTimer.begin()
	defer s.writeTimer.end()
	if s.beforeWrite != nil {
		s.beforeWrite()
	}
	was := s.currentBounds()
	var b bounds
	err := s.commit(func(tx *bbolt.Tx) error {
		b = was
		if err := do(tx, &b); err != nil || b == was {
			return err
		}
		return b.put(tx)
	})
	if err != nil {
		s.fail(fmt.Errorf("write: %w", err))
	}
	s.reserveSpace()
	s.mu.Lock()
	s.bounds = b
	if b.first == 0 && was.last > 0 {
		s.removedUpTo = was.last
	}
	s.mu.Unlock()
	return nil
}

// fail reports a disk failure and permanently stops this member from sending messages. It blocks forever, because raft
// cannot handle a failed write; see logStore.
func (s *logStore) fail(err error) {
	s.writeTimer.failed.Store(true)
	s.once.Do(func() { s.failed(err) })
	select {}
}

// close closes the file. No read or write may be in progress.
func (s *logStore) close() error { return boltmeta.Guard(s.db.Close) }
