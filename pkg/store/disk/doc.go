// Package disk implements the contract of package store in a folder.
//
//	osd.3/
//	  super     text: format, cluster, OSD, store uuid; Mkfs writes it last
//	  lock      locked by the process that has the store open; contains its pid
//	  place     text: location of the folder; a copy of the folder has another one
//	  journal/  the newest changes
//	  block     the data of objects
//	  kv.db     the index: bbolt, with one bucket for each kind of row (see docs/reference/store-format.md)
//
// A write takes these steps:
//
//	Submit      checks the transaction, and queues it                    any goroutine
//	stage       writes long data to free blocks, and syncs them          up to four goroutines
//	commit      takes the queued transactions, up to a batch's limits    one goroutine
//	              checks each against the state, and applies it
//	              appends the batch to the journal, with one sync        ← durable
//	              writes small blocks to their places
//	              delivers the outcomes in order
//	checkpoint  writes the rows that have changed to the index           now and then, in the background
//
// While a batch is being written, the next one accumulates. So under more load, more transactions
// share a sync, and no transaction waits for a timer.
//
// A reader sees the rows that have changed since the last checkpoint, above the index. Every block and
// every row has a hash, which depends on its position. So one that was lost, changed, or written to
// another position is noticed. The pages of bbolt have no checksums. Package boltmeta checks them at
// the start, when they are read, and before they are replaced.
//
// After any error in a write, the store is dead. After a failed sync it is unknown what is on the
// disk, so the process should end. Only a full disk is no such error: see indexspace.go.
//
// # Files
//
//   - disk.go, config.go, mkfs.go, super.go, lock.go: a store, and how it is made and closed
//   - open.go, replay.go, guard.go, indexmap.go: a start, and what it checks and repairs
//   - state.go, unclean.go, loss.go: unclean stops, and batches that the journal has lost
//   - location.go, volume.go, leftover.go: a moved folder, and one without the file super
//   - submit.go, stage.go, commit.go, checkpoint.go, writeindex.go, meter.go: the path of a transaction
//   - batch.go, object.go, data.go, pg.go, pgtable.go: the changes of a batch to objects and PGs
//   - blockfile.go, space.go, blocks.go, measure.go: data in blocks, and which of them are free
//   - indexspace.go, heldblocks.go, quota.go: a full disk
//   - view.go, table.go: the rows in memory and in the index as one
//   - tombstone.go, purge.go: large ranges of rows, deleted at once and purged in slices
//   - read.go, readpg.go, cached.go, verify.go, fsck.go: reads and checks
//   - folder.go, inspect.go, usage.go, compact.go: the folder of a stopped store, for operators
//   - keys.go, record.go, seal.go: the format of keys and values
//   - chunk.go, mover.go: objects that format 1 has left
package disk
