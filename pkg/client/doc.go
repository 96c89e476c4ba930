// Package client is the Go client library for a Zeph cluster.
//
//	c, err := client.Open(ctx) // the cluster that the command line uses
//	pool, err := c.Pool(ctx, "demo")
//	_, err = pool.Put(ctx, "cat.jpg", file, client.PutOptions{})
//
// A Client is one connection to the cluster. It tracks the osdmap, finds the OSD for each object, and retries requests
// when OSDs fail or come back. It is safe for concurrent use. Each call blocks until it has a result or its context is
// done.
//
// # Errors
//
// Errors wrap sentinel values, so callers can test them with errors.Is. ErrUnknown needs special care: the write may
// have been applied, or may still be applied later. A write that fails with any other error has had no effect. Reads
// never return ErrUnknown.
//
// # Objects
//
// Put, Get, Stat, Remove, List and Copy work on objects of any size. Append, WriteAt and Truncate only work on
// unstriped objects of at most 128 MiB, and return ErrStriped for striped ones. Attributes and the omap work on both
// kinds.
//
// An object NAME is stored as one or more objects on the OSDs. One of them, the record, is also called NAME. The record
// of a plain (unstriped) object contains its data. An object larger than PieceSize is striped: its data is split into
// chunks (called "pieces" in identifiers), which are listed in the manifest, an attribute of the record. While a large
// Put is in progress, the record also carries a marker attribute, called the put's note. If the object does not exist
// yet, the note is kept in a placeholder, or "void", record. docs/reference/striping.md describes the format and
// explains why a Put of any size is atomic.
//
// Pool.Open and Pool.Create give access to an object through the interfaces of package io, and Pool.FS presents a whole
// pool as an fs.FS.
//
// Apply executes several steps on one object atomically. Put and Apply can be conditional. Attribute names that start
// with "zeph." are reserved for the library.
//
// # Where to start
//
// To see how the library works, read these files in this order. Package objecter continues where they end.
//
//	put.go       Put, which stores a small object in one write
//	pool.go      turns a call into a request, which is a list of steps
//	client.go    passes the request to the core, and waits for its result
//	get.go       reads the object back
//	striping.go  stores a large object in chunks
//
// # Files
//
//	client.go      Client: connects and passes operations to the core (internal/core/objecter)
//	seeds.go       Connect: finds the monitors, even if the cluster file is outdated
//	aliases.go     the types that the library shares with the daemons
//	proxy.go       recognizes a relay or tunnel that is not running
//	open.go        Open: finds the cluster and the key as the command line does
//	key.go, login.go finds the client's key; LogIn
//	command.go     commands for monitors and OSDs
//	quorum.go      says which monitors a slow call is waiting for
//	history.go     MapAt: the osdmaps of earlier epochs
//	errors.go      the errors that callers branch on
//	pool.go        Pool, and object requests as lists of steps
//	pools.go       CreatePool and RemovePool
//	quota.go       adds a pool's usage to quota errors
//	quote.go       printable object names
//
//	head.go        an object's record: its kind, manifest, checksum and notes
//	put.go         Put, and unstriped puts
//	content.go     the buffer of an unstriped put
//	input.go       reads the input of a Put without blocking past its deadline
//	striping.go    striped puts
//	get.go         Stat, Get and ReadAt
//	chunk.go       ReadChunk
//	verify.go      reads that the client verifies in place of the OSD
//	shards.go      fetches the shards of large erasure-coded reads
//	write.go       Apply, and the writes that use it
//	attrs.go       attributes and the omap
//	state.go       State: attributes and parts of the omap as of one version
//	copy.go        Copy
//	remove.go      Remove
//	snap.go, rollback.go snapshots, and restoring an object from one
//	watch.go             Watch and Notify
//	trace.go       Trace: the latency breakdown of one operation
//	list.go        List
//	corrupt.go     how listings report corrupt objects
//	probe.go       asking whether an object is known to be corrupt
//	gc.go          removes what interrupted puts left behind
//
//	archive.go     what Export and Import share: options, results and a memory budget
//	export.go      Export
//	import.go      Import; import_write.go writes one object
//	diff.go        Diff
//	capture.go     reads all of an object as of one version
//	scan.go        lists ranges of a pool side by side
//
//	file.go        Pool.Open and File
//	readahead.go   the block cache of a File
//	writer.go      Pool.Create and Writer
//	fs.go          Pool.FS
//
//	retry.go       retries calls that conflict with other clients
//	cleanup.go     removes notes and chunks
//	parallel.go    concurrent requests
package client
