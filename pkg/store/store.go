package store

import (
	"context"
	"time"

	"zeph/pkg/osdmap"
)

// Store is the local store of one OSD. The package comment defines its contract. Any number of
// goroutines may use it at once, unless an implementation says otherwise.
type Store interface {
	Reader

	// Submit queues a transaction, and returns at once. If it returns an error, nothing happened,
	// and done is never called. Otherwise done is called once, in the order of Submit. done must
	// not block. It may call Submit.
	Submit(t *Txn, done func(error)) error

	// Cached returns a Reader that never waits for the disk. Where it would have to, it returns
	// ErrUncached, and the same method of the Store has the answer. It may also do so for listings and
	// for more data than CachedBytes, because its callers must not be held up.
	Cached() Reader

	// Stats returns the current numbers. It must be cheap, because each acknowledgement needs it.
	Stats() Stats

	// Fsck reads everything, and reports each inconsistency, in order. It returns an error only if
	// it could not read the store. Transactions may continue in the meantime, but they need more
	// space then.
	Fsck(ctx context.Context, depth Depth, report func(Finding)) error

	// Close waits until all submitted transactions are durable and their outcomes delivered. After
	// it, every call returns ErrDead.
	Close() error
}

// Reader contains the methods of a Store that change nothing. For what does not exist they return
// ErrNotFound, and for what is damaged a *CorruptError.
type Reader interface {
	// Read appends at most n bytes of an object to dst, from offset off up to the object's end.
	// Info describes the object at the time of the read.
	Read(dst []byte, k Key, off, n uint64) ([]byte, Info, error)

	// Stat returns the Info of an object.
	Stat(k Key) (Info, error)

	// Attrs returns all attributes of an object, sorted by name.
	Attrs(k Key) ([]Attr, Info, error)

	// Omap lists the rows of an object with from <= key < to. If to is empty, there is no upper
	// limit.
	Omap(k Key, from, to string, max int) (rows []Row, more bool, err error)

	// List lists the objects with from <= key < to. See Span.Bounds. It does not fail because of a
	// damaged object or a missing PG.
	List(from, to Key, max int) (items []Item, more bool, err error)

	// PGs returns the ids of all PGs, sorted.
	PGs() ([]osdmap.PGID, error)

	// PG returns the state of a PG. If its record is damaged, the span is still returned.
	PG(pg osdmap.PGID) (PGState, error)

	// LogAfter lists the log entries newer than v, oldest first.
	LogAfter(pg osdmap.PGID, v Version, max int) (entries []LogEntry, more bool, err error)

	// LogBefore lists the log entries older than v, newest first.
	LogBefore(pg osdmap.PGID, v Version, max int) (entries []LogEntry, more bool, err error)

	// Rows lists a PG's own rows, as Omap does for an object.
	Rows(pg osdmap.PGID, from, to string, max int) (rows []Row, more bool, err error)

	// Verify reads an object completely, and finds all its damage.
	Verify(k Key) (Verified, error)
}

// Verified is the result of Verify. Equal copies of an object have the same digests, in every kind
// of store.
type Verified struct {
	Info   Info
	Data   uint32          // CRC-32C of the data, with holes as zeros
	Attrs  uint32          // CRC-32C of the attributes, see DigestRow
	Omap   uint32          // CRC-32C of the omap, see DigestRow
	Damage []*CorruptError // in order; if there is any, the digests are invalid
}

// Stats describes the state of a store. Sizes are in bytes.
type Stats struct {
	Size     uint64        // space that the store may use; 0: no limit
	Used     uint64        // used part of Size; it includes all transactions of Txns, and possibly later ones
	Queued   int           // transactions without an outcome yet
	InFlight uint64        // size of these transactions, see Txn.Bytes
	Txns     uint64        // transactions that became durable since the store was opened
	Damaged  uint64        // reads that found damage since the store was opened
	Stalled  time.Duration // how long the current write has made no progress; 0: it makes progress, or there is none

	// UncleanStops counts how often the store was opened without having been closed. After such a stop, the newest durable
	// transactions may be missing without a trace, because a corrupt end of a journal looks like a torn write. The counter
	// is durable, and never falls (protocol 5.12).
	UncleanStops uint64

	// Numbers of a store on a disk, since it was opened. Others leave them 0.

	Batches       uint64        // groups of transactions that became durable together: Txns / Batches is their mean size
	SyncTime      time.Duration // time for writing and syncing all batches: SyncTime / Batches is the mean
	LongestSync   time.Duration // the longest of these times
	Checkpoints   uint64        // checkpoints that are complete
	Checkpointing bool          // a checkpoint is running
	Journal       uint64        // bytes in the journal that a start would read again
}

// FullAt is the share of its space, in millionths, at which a store begins to return ErrFull. An
// OSD stops clients and recovery long before. This limit protects the store itself.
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
	Quick Depth = iota // all records, and whether they match
	Deep               // also all blocks of data
)

// Finding is an inconsistency that Fsck has found.
type Finding struct {
	Part Part
	Key  Key         // the object that has the part; unused for parts of a PG
	PG   osdmap.PGID // the PG that has the part; unused for parts of an object
	Text string      // description for log lines
}
