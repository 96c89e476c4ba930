// Package blockio provides file I/O that is efficient on disks: aligned reads and writes, with or without the page
// cache, and syncs that do not wait for unrelated file system metadata.
//
//	ReadAt, WriteAt     through the page cache, for small and scattered blocks
//	ReadLong            through the page cache, with readahead
//	ReadCached          only what the page cache has, without waiting for the disk
//	LoadSection         into the page cache only, for a caller that sends the data from there
//	WriteDirect         bypasses the page cache, which is faster for large blocks
//	WriteGathered       like WriteDirect, for several buffers that are adjacent in the file
//	WriteBack           sends a part of what WriteAt has written to the disk, so that Sync has less to do
//	Sync                makes the content durable, but not the file's timestamps
//
// WriteDirect requires an offset and a length that are multiples of Align. Memory from Buffer is aligned too, whereas
// unaligned memory is first copied to a bounce buffer. Large writes are also copied if that gets them into a huge page.
// On macOS, and on file systems without direct I/O, everything goes through the page cache.
//
// A Recorder observes every change to a file, so that a test can reconstruct the file's state after a power failure.
package blockio
