package store

import (
	"context"
	"time"

	"zeph/pkg/osdmap"
)

// Store is the local store of one OSD. The package comment defines its contract. It is safe for concurrent use unless
// an implementation says otherwise.
type Store interface {
	Reader

	// Submit queues a transaction without blocking. If it returns an error, the transaction has no effect and done is
	// never called. Otherwise done is called exactly once, in submission order. done must not block, but it may call
	// Submit.
	Submit(t *Txn, done func(error)) error

	// Cached returns a Reader that never waits for the disk. If a call would need the disk, it returns ErrUncached, and
	// the caller should repeat the call on the Store. To keep its callers from stalling, it may also return ErrUncached
	// for listings and for reads larger than CachedBytes.
	Cached() Reader

	// Stats returns current statistics. It must be cheap, because the OSD calls it for every write that it
	// acknowledges.
	Stats() Stats

	// Failure returns the error that every call now returns, which wraps ErrDead, or nil while the store works. It must
	// be cheap, because the OSD calls it after every read.
	Failure() error

	// Fsck reads the whole store and reports each inconsistency, in order. It returns an error only if it could not
	// read the store. Transactions may run concurrently with Fsck, but they use extra disk space until Fsck finishes.
	Fsck(ctx context.Context, depth Depth, report func(Finding)) error

	// Close waits until all submitted transactions are durable and their outcomes delivered. Every later call returns
	// ErrDead.
	Close() error
}

// Reader is the read-only part of a Store. Its methods return ErrNotFound for anything that does not exist and a
// *CorruptError for anything that is corrupt.
type Reader interface {
	// Read appends at most n bytes of an object to dst, from offset off up to the object's end.
	// Info describes the object at the time of the read.
	Read(dst []byte, k Key, off, n uint64) ([]byte, Info, error)

	// Stat returns the Info of an object.
	Stat(k Key) (Info, error)

	// Attrs returns all attributes of an object, sorted by name.
	Attrs(k Key) ([]Attr, Info, error)

	// Omap lists an object's omap entries with from <= key < to. If to is empty, there is no upper limit.
	Omap(k Key, from, to string, max int) (rows []Row, more bool, err error)

	// OmapBytes returns the total length of the keys and values in an object's omap.
	OmapBytes(k Key) (uint64, error)

	// List lists the objects with from <= key < to; Span.Bounds gives the range for a PG. A corrupt object or a missing
	// PG does not make List fail.
	List(from, to Key, max int) (items []Item, more bool, err error)

	// PGs returns the ids of all PGs, sorted.
	PGs() ([]osdmap.PGID, error)

	// PG returns the state of a PG. If its record is corrupt, the span is still returned.
	PG(pg osdmap.PGID) (PGState, error)

	// LogAfter lists the log entries newer than v, oldest first.
	LogAfter(pg osdmap.PGID, v Version, max int) (entries []LogEntry, more bool, err error)

	// LogBefore lists the log entries older than v, newest first.
	LogBefore(pg osdmap.PGID, v Version, max int) (entries []LogEntry, more bool, err error)

	// Rows lists a PG's own key-value pairs, as Omap does for an object.
	Rows(pg osdmap.PGID, from, to string, max int) (rows []Row, more bool, err error)

	// Kept lists all kept writes of a PG, including corrupt ones, oldest first.
	Kept(pg osdmap.PGID) ([]KeptWrite, error)

	// Verify reads a whole object and reports all corruption in it.
	Verify(k Key) (Verified, error)
}

// Verified is the result of Verify. Identical replicas of an object have the same digests, in every kind of store.
type Verified struct {
	Info   Info
	Data   uint32          // CRC-32C of the data, with holes as zeros
	Attrs  uint32          // CRC-32C of the attributes, see DigestRow
	Omap   uint32          // CRC-32C of the omap, see DigestRow
	Damage []*CorruptError // corrupt parts, in order; if there are any, the digests are invalid
}

// Stats describes the state of a store. Sizes are in bytes.
type Stats struct {
	Size     uint64        // space that the store may use; 0 if unlimited
	Used     uint64        // space in use; reflects at least the transactions counted in Txns
	Queued   int           // number of submitted transactions that have not completed
	InFlight uint64        // total size of the queued transactions; see Txn.Bytes
	Txns     uint64        // transactions that became durable since the store was opened
	Damaged  uint64        // reads that found corruption since the store was opened
	Stalled  time.Duration // time since the current write last made progress; 0 if none is running

	// UncleanStops counts how many times the store was reopened without a clean Close. After an unclean shutdown, the
	// newest durable transactions may be lost undetectably, because corruption at the end of a journal looks like a
	// torn write. The counter is durable, and never decreases (protocol 5.12).
	UncleanStops uint64

	// The remaining fields are reported only by the disk store, and reset when it is opened. Other stores leave them 0.

	Batches       uint64        // group commits; Txns / Batches is the mean batch size
	SyncTime      time.Duration // total time spent writing and syncing batches
	LongestSync   time.Duration // longest time spent on one batch
	Checkpoints   uint64        // completed checkpoints
	Checkpointing bool          // a checkpoint is running
	Journal       uint64        // journal bytes that a restart would replay

	// Spare is the free disk space, in bytes, that the index can still use; it may exceed Size. It is 0 if free space
	// is plentiful. Only the disk store reports it.
	Spare uint64

	// DiskFree is the file system's free space, for which other stores may compete. Reserved is the space that this store
	// has allocated, but does not use. Both are in bytes, and only the disk store reports them.
	DiskFree, Reserved uint64
}

// FullAt is the fraction of its capacity, in parts per million, at which a store starts returning ErrFull. This is only
// a last line of defense, since an OSD stops client writes and recovery much earlier.
const FullAt = 970_000

// Full reports whether the store has no space for n more bytes.
func (s Stats) Full(n uint64) bool {
	limit := s.Size/1_000_000*FullAt + s.Size%1_000_000*FullAt/1_000_000
	return s.Size > 0 && (s.Used > limit || n > limit-s.Used)
}

// Depth selects how much Fsck checks.
type Depth uint8

// Depths of Fsck.
const (
	Quick Depth = iota // check all records and their consistency
	Deep               // also check every data block
)

// Finding is an inconsistency that Fsck has found.
type Finding struct {
	Part Part
	Key  Key         // the affected object; unset if the finding concerns PG metadata
	PG   osdmap.PGID // the affected PG; unset if the finding concerns an object
	Text string      // description for logging
}
