// Package journal implements a write-ahead log: a sequence of byte batches that become durable in order. A store writes
// each change to the journal first and to its final location later. After a crash, it replays the batches that may not
// have reached that location.
//
//	journal/
//	  1, 2, …   segments: fixed-size files, filled with zeros when they are created and
//	            then reused
//
// Overwriting preallocated space is three times as fast as appending, because the file system has no metadata to
// update.
//
// # Format
//
// A batch starts at a multiple of 4 KiB. Numbers are little-endian:
//
//	magic u32 · body length u32 · number u64 · journal id u64
//	previous batch's hash u64 · hash u64 · body
//
// The hash is the xxhash64 of the preceding header fields and the body. Batch numbers are consecutive. In a reused
// segment the new batches are followed by old ones, which have lower numbers.
//
// # After a crash
//
// Open reads the batches in order, up to the first one that is incomplete. Normally that batch was being written at the
// time of the crash, so its Append never returned. Open returns a *LossError instead of dropping durable batches if
//
//   - an intact batch follows the incomplete one;
//   - the journal ends before a batch that is known to have been durable;
//   - the segment that was being written is missing, truncated or replaced.
//
// The last two checks need information stored outside the journal; see Known. If a segment file is missing but none of
// its batches are needed, Open recreates it.
package journal
