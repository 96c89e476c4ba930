package sim

import (
	"bytes"
	"sync"

	"zeph/pkg/store"
)

// The checkers compute shards from the definition of the layout and the code. They share nothing with the OSDs' coder,
// so that a mistake in it cannot hide itself.

// shardOf returns shard number n, counted from 1, of an object with k data shards. Like a stored shard, the result is
// padded with zeros to the object's size.
func shardOf(object []byte, k, n int) []byte {
	shard := make([]byte, len(object))
	for block := 0; block*store.BlockSize < len(object); block++ {
		times := &products()[coefficient(k, n-1, block%k)]
		to := shard[block/k*store.BlockSize:]
		for i, b := range object[block*store.BlockSize : min(len(object), (block+1)*store.BlockSize)] {
			to[i] ^= times[b]
		}
	}
	return shard
}

// joinShards returns the object that has the given data shards.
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
	return byte(bytes.IndexByte(products()[row^column][:], 1)) // the inverse of row^column
}

// products returns the multiplication table of GF(2⁸) with the polynomial x⁸+x⁴+x³+x²+1.
var products = sync.OnceValue(func() *[256][256]byte {
	table := new([256][256]byte)
	for a := range 256 {
		for b := range 256 {
			for x, y := a, b; y > 0; x, y = x<<1^x>>7*0x11d, y>>1 {
				table[a][b] ^= byte(x * (y & 1))
			}
		}
	}
	return table
})
