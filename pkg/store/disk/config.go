package disk

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"time"

	"zeph/internal/disk/blockio"
	"zeph/internal/disk/durable"
	"zeph/pkg/osdmap"
	"zeph/pkg/store/disk/internal/journal"
)

// Identity identifies the cluster, OSD and disk that a store belongs to. It never changes.
type Identity struct {
	FSID  osdmap.UUID // cluster id
	OSD   osdmap.OSDID
	Store osdmap.UUID // store id, which changes when the OSD's disk is replaced
}

// Config describes how to open a store. Zero limits select the defaults.
type Config struct {
	// Want is the expected identity, or nil to accept any store. A zero Want.Store matches any store id.
	Want *Identity
	// Size is the number of bytes that the store may use, not counting up to 256 MiB of journal. The default is its
	// current usage plus the free space of its file system.
	Size       uint64
	QueueBytes uint64 // size of queued transactions at which Submit returns ErrBusy; default 128 MiB
	QueueTxns  int    // number of queued transactions at which Submit returns ErrBusy; default 4,096

	// Strict should be set if transactions depend on earlier ones. In strict mode, once one transaction fails with
	// ErrFull, every transaction that is not yet durable fails too, until the store is reopened. This ensures that no
	// transaction is stored without its predecessors.
	Strict bool

	// ReplaceIndex, if set, is called to perform the rename when a running store replaces kv.db with a compacted copy.
	// A caller that watches kv.db can use it to distinguish this rename from a change by another process. An error is
	// fatal to the store.
	ReplaceIndex func(rename func() error) error

	// OnPanic, if set, is deferred by the goroutine that commits transactions. A daemon can use it to flush its log
	// before a panic ends the process. If it calls recover, it must panic again or exit.
	OnPanic func()

	acceptLoss bool // open the store even if the journal has lost transactions; see AcceptLoss

	freeSpace func(path string) (uint64, error)                // for tests: free bytes; default durable.FreeSpace
	openFile  func(string, int, os.FileMode) (*os.File, error) // for tests: how bbolt opens its file
	// For tests: largest index that Open checks in full, in bytes; default 256 MiB.
	checkWhole int64
	// For tests: how long the migration of format 1 objects pauses when the store is full; default 10 s.
	fullPause time.Duration
	// For tests: bytes of changed rows that trigger a checkpoint; default 16 MiB.
	dirtyLimit int
	sliceRows  int // for tests: rows per index commit; default 4,096
	// For tests: bytes of the index that one commit may make resident; default 32 MiB.
	commitResident int
	// For tests: maximum time that Close spends purging deleted rows; default 1 s.
	closePurge time.Duration
	// for tests: bytes of rows that a transaction deletes individually before it uses a range tombstone; default 32 KiB
	eagerBytes int
	longRun    uint64 // for tests: minimum run of adjacent new blocks that bypasses the journal; default 80
	mostPurged int    // for tests: maximum bytes of rows purged per batch; default 4 MiB
	// For tests: how often the store looks for unused space to return to the file system; default 1 s.
	reviewEvery time.Duration
	// For tests: size of the index's memory map; default from mapSize.
	mapBytes int
	recorder recorder // for tests: observes all file changes; may be nil
}

// recorder extends blockio.Recorder to observe atomic changes: index commits and replacements of the super file.
type recorder interface {
	blockio.Recorder
	Committing(name string)
	Committed(name string)
}

func (c Config) committing(name string) {
	if c.recorder != nil {
		c.recorder.Committing(name)
	}
}

func (c Config) committed(name string) {
	if c.recorder != nil {
		c.recorder.Committed(name)
	}
}

// Validate returns an error that lists everything that is wrong with the Config.
func (c Config) Validate() error {
	var wrong []error
	if c.QueueTxns < 0 {
		wrong = append(wrong, fmt.Errorf("field QueueTxns is %d: must not be negative", c.QueueTxns))
	}
	if c.Size > 0 && c.Size < MinSize {
		wrong = append(wrong, fmt.Errorf("field Size is %d bytes: expected at least %d", c.Size, MinSize))
	}
	return errors.Join(wrong...)
}

// MinSize is the minimum size of a store, in bytes.
const MinSize = 1 << 20

func (c Config) withDefaults() Config {
	if c.ReplaceIndex == nil {
		c.ReplaceIndex = func(rename func() error) error { return rename() }
	}
	if c.QueueBytes == 0 {
		c.QueueBytes = 128 << 20
	}
	if c.QueueTxns == 0 {
		c.QueueTxns = 4096
	}
	if c.checkWhole == 0 {
		c.checkWhole = 256 << 20
	}
	if c.dirtyLimit == 0 {
		c.dirtyLimit = 16 << 20
	}
	if c.sliceRows == 0 {
		c.sliceRows = 4096
	}
	c.commitResident = cmp.Or(c.commitResident, 32<<20)
	c.eagerBytes = cmp.Or(c.eagerBytes, defaultEagerBytes)
	c.longRun = cmp.Or(c.longRun, defaultLongRun)
	c.closePurge = cmp.Or(c.closePurge, time.Second)
	c.reviewEvery = cmp.Or(c.reviewEvery, time.Second)
	c.mostPurged = cmp.Or(c.mostPurged, batchBytes)
	if c.fullPause == 0 {
		c.fullPause = 10 * time.Second
	}
	if c.freeSpace == nil {
		c.freeSpace = durable.FreeSpace
	}
	if c.openFile == nil {
		c.openFile = os.OpenFile
	}
	return c
}

// journal returns the journal's configuration. A small store gets small segments.
func (c Config) journal(id uint64) journal.Config {
	j := journal.Config{ID: id, Recorder: c.recorder}
	if c.Size > 0 {
		j.Largest = max(64<<10, min(16<<20, int64(c.Size/64)&^(64<<10-1)))
		j.Segment = min(1<<20, j.Largest)
	}
	return j
}
