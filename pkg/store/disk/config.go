package disk

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"time"

	"zeph/pkg/blockio"
	"zeph/pkg/durable"
	"zeph/pkg/osdmap"
	"zeph/pkg/store/journal"
)

// Identity names the cluster, the OSD and the disk that a store belongs to. It never changes.
type Identity struct {
	FSID  osdmap.UUID // id of the cluster
	OSD   osdmap.OSDID
	Store osdmap.UUID // id of the store itself; it differs if the OSD gets another disk
}

// Config describes how to open a store. Zero limits stand for the defaults.
type Config struct {
	Want       *Identity // expected identity, a zero Store standing for any; nil: any store
	Size       uint64    // bytes that the store may use, without its journal of up to 256 MiB; default: what it uses now, plus the free space of its file system
	QueueBytes uint64    // size of queued transactions at which Submit returns ErrBusy; default 128 MiB
	QueueTxns  int       // number of queued transactions at which Submit returns ErrBusy; default 4,096

	// Strict is for callers whose transactions build on each other. After one of them has ended with ErrFull, so do all
	// that are not durable yet, until the store is opened again. Otherwise the store would contain a history with a gap.
	Strict bool

	acceptLoss bool // see AcceptLoss

	freeSpace  func(path string) (uint64, error)                // for tests: in bytes; default durable.FreeSpace
	openFile   func(string, int, os.FileMode) (*os.File, error) // for tests: how bbolt opens its file
	checkWhole int64                                            // for tests: in bytes; a larger index is not checked completely; default 256 MiB
	fullPause  time.Duration                                    // for tests: how long the mover of old objects waits for space; default 10 s
	dirtyLimit int                                              // for tests: size of changed rows at which a checkpoint begins, in bytes; default 16 MiB
	sliceRows  int                                              // for tests: number of rows in one commit of the index; default 4,096
	closePurge time.Duration                                    // for tests: how long Close purges at most; default 1 s
	eagerBytes int                                              // for tests: bytes of rows that a transaction deletes without a tombstone; default 32 KiB
	mostPurged int                                              // for tests: bytes of rows that a batch purges at most; default 4 MiB
	mapBytes   int                                              // for tests: size of the memory map of the index; default: see mapSize
	recorder   recorder                                         // for tests: receives all changes of files; may be nil
}

// recorder also receives changes that are complete or do not happen at all: commits of the index, and a
// new file super.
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
		wrong = append(wrong, fmt.Errorf("field QueueTxns is %d: expected no negative number", c.QueueTxns))
	}
	if c.Size > 0 && c.Size < MinSize {
		wrong = append(wrong, fmt.Errorf("field Size is %d bytes: expected at least %d", c.Size, MinSize))
	}
	return errors.Join(wrong...)
}

// MinSize is the smallest size of a store in bytes.
const MinSize = 1 << 20

func (c Config) withDefaults() Config {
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
	c.eagerBytes = cmp.Or(c.eagerBytes, defaultEagerBytes)
	c.closePurge = cmp.Or(c.closePurge, time.Second)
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

// journal returns the configuration of the journal. In a small store, its segments are small.
func (c Config) journal(id uint64) journal.Config {
	j := journal.Config{ID: id, Recorder: c.recorder}
	if c.Size > 0 {
		j.Largest = max(64<<10, min(16<<20, int64(c.Size/64)&^(64<<10-1)))
		j.Segment = min(1<<20, j.Largest)
	}
	return j
}
