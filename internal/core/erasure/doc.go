// Package erasure defines how an erasure-coded pool divides an object into shards. It does no I/O.
//
// Blocks of store.BlockSize are distributed round-robin over the k data shards. The blocks at the same offset in every
// shard form a stripe, whose m parity blocks are computed with a Reed-Solomon code. An object of 6.5 blocks in a 4+2
// pool:
//
//	shard      1     2     3     4     5     6
//	stripe 0   b0    b1    b2    b3    p     q
//	stripe 1   b4    b5    b6(½)       p     q
//
// Shards are numbered from 1. Nothing is padded: a data shard ends where its data ends, a parity shard is as long as
// shard 1, and the bytes past a shard's end count as zeros. Any k shards determine the others.
//
// An offset within a shard is called a column, to distinguish it from an offset within the object.
//
// The layout and the generator matrix are part of the disk format, so a golden test pins both.
//
//	layout.go    which columns of which shard hold a range of the object
//	field.go     the generator matrix, and arithmetic on single bytes
//	vector*.go   arithmetic on blocks
//	encode.go    translates the steps of a write into steps for each shard
//	decode.go    reads an object or a shard from pieces of other shards
//	fold.go      checks parity without moving the shards
package erasure
