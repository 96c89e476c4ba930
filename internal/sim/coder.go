package sim

import (
	"bytes"

	"zeph/pkg/store"
)

// The checkers compute the expected shards directly from the definitions of the stripe layout and the erasure code.
// They share no source code with the OSDs' encoder, so an encoder bug cannot also affect the expected results.

// shardOf returns shard number n, counted from 1, of an object with k data shards. Like a stored shard, the result is
// padded with zeros to the object's size.
func shardOf(object []byte, k, n int) []byte {
	shard := make([]byte, len(object))
	for block := 0; block*store.BlockSize < len(object); block++ {
		times := multiples(coefficient(k, n-1, block%k))
		to := shard[block/k*store.BlockSize:]
		for i, b := range object[block*store.BlockSize : min(len(object), (block+1)*store.BlockSize)] {
			to[i] ^= times[b]
		}
	}
	return shard
}

// joinShards reassembles an object from its data shards.
func joinShards(shards [][]byte) []byte {
	object := make([]byte, len(shards[0]))
	for block := 0; block*store.BlockSize < len(object); block++ {
		from := shards[block%len(shards)][block/len(shards)*store.BlockSize:]
		copy(object[block*store.BlockSize:], from[:min(len(from), store.BlockSize)])
	}
	return object
}

// coefficient returns an element of the generator matrix: the identity matrix on top of a Cauchy matrix.
func coefficient(k, row, column int) byte {
	switch {
	case row == column:
		return 1
	case row < k:
		return 0
	}
	return byte(bytes.IndexByte(multiples(byte(row^column)), 1)) // the inverse of row^column
}

// multiples returns the products of a with every element of GF(2⁸), whose polynomial is x⁸+x⁴+x³+x²+1.
func multiples(a byte) []byte {
	row := make([]byte, 256)
	for b := 1; b < len(row); b++ {
		doubled := row[b/2]<<1 ^ row[b/2]>>7*0x1d
		row[b] = doubled ^ a*byte(b%2)
	}
	return row
}
