// Package disk implements store.Store in a directory on a local file system.
//
//	osd.3/
//	  super     text: format, cluster, OSD, store uuid; Mkfs writes it last
//	  lock      locked by the process that has the store open; contains its pid
//	  place     text: where the directory is, to detect that it was copied or moved
//	  journal/  write-ahead log of the newest changes
//	  block     object data
//	  kv.db     the index: a bbolt database of key-value pairs ("rows"); see docs/reference/store-format.md
//
// A write takes these steps:
//
//	Submit      validates and queues the transaction                     any goroutine
//	stage       writes large payloads to free blocks, in groups          up to four goroutines
//	commit      takes the queued transactions, up to a batch's limits    one goroutine
//	              checks each against the state, and applies it
//	              appends the batch to the journal, with one sync        ← durable
//	              writes small blocks in place
//	              delivers the outcomes in order
//	checkpoint  writes the changed rows to the index                     periodically, in the background
//
// While one batch is being written, the next accumulates. As a result, more transactions share each sync as the load
// grows, and no transaction ever waits for a timer.
//
// A reader sees the rows changed since the last checkpoint, layered over the index. Every block and row has a hash that
// also covers its position, so lost, altered and misdirected writes are all detected. bbolt's pages have no checksums;
// package boltmeta validates them at startup, when they are read, and before they are replaced.
//
// After any write error the store is dead and the process should exit, because the state on disk is unknown after a
// failed sync. The only exception is a full disk; see indexspace.go.
//
// # Speed
//
//   - Changed rows are kept in a multi-version skip list (table.go). Each PG remembers the ranges that it last deleted,
//     or every trim of its log would scan the rows that earlier trims had deleted.
//   - Payloads that are queued together are written with one request, and share a sync.
//   - Large overwrites start a checkpoint early, so that a small store reuses its blocks: a first write to preallocated
//     space is slower than an overwrite.
//   - Small blocks leave the page cache in slices, or one flush of all of them would stall the journal (writeback.go).
//     A working set of up to 128 MiB stays there until the checkpoint, because the cache absorbs its overwrites.
//   - Large writes, recovery's reads and writeback are cut into slices that the disk finishes in 200 ms (pace.go).
//   - Each commit of the index maps at most 32 MiB and then releases it, or resident memory would grow with the index.
//     Reads bypass bbolt's memory map, because a page fault on a hung disk would stall the whole process.
//   - Recovery reads large objects with direct I/O, which spares the page cache, and reads ahead around small ones.
//   - On a hard disk, a long read is requested as a whole, so that concurrent ones do not cause seeks.
//
// Journaling 64 KiB writes, syncing the next batch's data during the journal's write, and waiting for larger batches
// are no faster.
//
// # Corruption
//
// A lookup reports a key as absent only after checking both neighboring rows, because a corrupt one could be that key;
// see stray.go.
//
// Writes to an object with a corrupt record have no effect until it is removed. Undoing a corrupt kept write leaves the
// object's record corrupt. If startup finds a corrupt record or block group, its blocks appear to be free, so the block
// file does not shrink until the object is repaired and the store reopened. A split that finds a wrong sum of the
// records' hashes stores a wrong sum for both halves, so that every later startup still reports the loss.
//
// The state file, not the index, records the journal's extent, because a commit of the index needs free pages. The list
// of free blocks is not stored, so it cannot be corrupted.
//
// # Parts
//
// A Store is made up of the parts below, each of which owns its state and uses only the parts listed above it.
//
//	env          configuration, data blocks, counters, and whether the store is alive    env.go
//	views        the state that readers see, and the rows changed since a checkpoint     views.go
//	indexDB      the bbolt file and its reserve of disk space                            index.go
//	capacity     used and available space                                                measure.go
//	queue        submitted transactions, and the staging of their payloads               queue.go
//	wal          the journal and the state file                                          wal.go
//	checkpoints  when changed rows are written to the index                              checkpoint.go
//	releaser     returning unused space to the file system                               release.go
//	committer    batches                                                                 commit.go
//	migration    converting format 1 objects                                             mover.go
//
// # Files
//
//   - disk.go, config.go, mkfs.go, super.go, format.go, lock.go: creating and closing a store
//   - open.go, marks.go, replay.go, guard.go, indexmap.go: startup checks and repairs
//   - state.go, unclean.go, loss.go: unclean stops, and batches that the journal has lost
//   - location.go, volume.go, leftover.go: a moved directory, and one without a super file
//   - queue.go, stage.go, commit.go, checkpoint.go, writeindex.go, meter.go: the path of a transaction
//   - writeback.go, pace.go: keeping bulk I/O out of the way of commits
//   - batch.go, object.go, data.go, pg.go, pgtable.go, split.go: how a batch changes objects and PGs
//   - keep.go, kept.go, clone.go, share.go, dedup.go: kept writes, clones, and the blocks that they share
//   - blockfile.go, newblocks.go, space.go, blockset.go, blocks.go, measure.go: data blocks and their allocation
//   - longruns.go, runindex.go: keeping large writes contiguous
//   - release.go, holes.go, btrfs.go, rebuild.go, allocated.go: returning unused space to the file system
//   - indexspace.go, heldblocks.go, quota.go: a full disk
//   - view.go, table.go, indexsource.go: a merged view of the rows in memory and in the index
//   - stray.go, straygroup.go, strayfix.go: rows with corrupt keys
//   - tombstone.go, purge.go, emptyrange.go: range deletes, and the incremental purging of deleted rows
//   - read.go, readrows.go, readpg.go, cached.go, verify.go, fsck.go: reads and checks
//   - locate.go, omapsize.go: sending data straight from the block file; the sizes of omaps
//   - sample.go: the space that a PG occupies
//   - folder.go, inspect.go, usage.go, compact.go, pack.go: offline tools for operators
//   - orphan.go, orphanedit.go: objects outside any PG
//   - keys.go, record.go, seal.go: the format of keys and values
//   - chunk.go, mover.go: migration of format 1 objects
package disk
