// Package client is the library with which Go programs use a Zeph cluster.
//
//	c, err := client.Open(ctx) // the cluster that the command line uses
//	pool, err := c.Pool(ctx, "demo")
//	_, err = pool.Put(ctx, "cat.jpg", file, client.PutOptions{})
//
// A Client is one connection of the program to the cluster. It keeps the osdmap, finds the OSD of each object, and repeats
// requests when OSDs fail or return. Any number of goroutines may share it. Each call blocks until it has a result, or until
// its context ends.
//
// # Errors
//
// Errors wrap sentinels, so that callers can branch on them. ErrUnknown needs attention: the write may have happened, or may
// still happen. After any other error of a write, nothing of it has happened. Reads never return ErrUnknown.
//
// # Objects
//
// Put, Get, Stat, Remove, List and Copy work on objects of any size. Append, WriteAt and Truncate work only on objects in one
// piece, of at most 128 MiB. For others they return ErrStriped. Attributes and the omap work on both.
//
// The OSDs store an object NAME as one or more objects of their own. One of them is called NAME, too: the record. The record of
// a plain object contains its bytes. An object that is larger than PieceSize is striped: its bytes are in pieces, and an
// attribute of the record, the manifest, says which pieces belong to it. While a large Put is under way, the record has another
// attribute, the note of the put. If there is no object yet, the note is in a void record. docs/reference/striping.md describes the
// format, and why a Put is atomic at any size.
//
// Apply carries out several steps on one object: all of them, or none. Put and Apply can have conditions. Attributes whose names
// begin with "zeph." are reserved for the library.
//
// # Files
//
//	client.go      Client: connects, and passes operations to the core (pkg/objecter)
//	open.go        Open: finds the cluster and the key as the command line does
//	command.go     commands for monitors and OSDs
//	errors.go      the errors that callers branch on
//	pool.go        Pool, and requests to an object as lists of steps
//	quota.go       adds a pool's use to errors about its quota
//	quote.go       names of objects in a printable form
//
//	head.go        an object's record: its kind, manifest, checksum and notes
//	put.go         Put, and puts in one piece
//	striping.go    puts in several pieces
//	get.go         Stat, Get and ReadAt
//	write.go       Apply, and the writes that use it
//	attrs.go       attributes and the omap
//	state.go       State: attributes and parts of the omap as of one version
//	copy.go        Copy
//	remove.go      Remove
//	trace.go       Trace: where the time of one operation goes
//	list.go        List
//	gc.go          removes what interrupted puts left behind
//
//	retry.go       repeats calls that conflict with those of other programs
//	cleanup.go     removes notes and pieces
//	parallel.go    several requests at a time
package client
