// Package journal implements a write-ahead log: batches of bytes that become durable one after the
// other. A store writes each change to the journal first, and to its proper place later. After a
// crash it applies the batches again that may be missing there.
//
//	journal/
//	  1, 2, …   segments: files of a fixed size, filled with zeros when they are made, and then
//	            written again and again
//
// Overwriting a file that has its space already is three times as fast as appending to one, because
// the file system has nothing to record.
//
// # Format
//
// A batch begins at a multiple of 4 KiB. Numbers are little-endian:
//
//	magic u32 · length of the body u32 · number u64 · id of the journal u64
//	hash of the batch before u64 · hash u64 · body
//
// The hash is xxhash64 of everything in front of it, and of the body. Numbers have no gaps. A
// segment that is written again has old batches behind the new ones. Their numbers are lower.
//
// # After a crash
//
// Open reads the batches in the order of their numbers, up to the first one that is incomplete. Normally that one was
// being written, so its Append has never returned. Open returns a *LossError instead of dropping durable batches if
//
//   - an intact batch follows the incomplete one;
//   - the journal ends before a batch that is known to have been durable;
//   - the segment that was being written is missing, truncated or replaced.
//
// The last two checks need a record outside the journal: see Known. Missing segments that held no needed batch are
// created again.
package journal
