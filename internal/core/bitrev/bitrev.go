// Package bitrev reverses the bits of object hashes, which gives the order in which objects are stored and listed.
//
// It replaces math/bits.Reverse32. On arm64 and loong64, Go 1.26 compiles that function to an instruction whose result
// it treats as a signed 64-bit integer, so the optimizer can draw wrong conclusions from any comparison with it.
package bitrev

import "math/bits"

// Uint32 returns x with its bits in reverse order.
func Uint32(x uint32) uint32 {
	x = (x&0x55555555)<<1 | (x&0xaaaaaaaa)>>1
	x = (x&0x33333333)<<2 | (x&0xcccccccc)>>2
	x = (x&0x0f0f0f0f)<<4 | (x&0xf0f0f0f0)>>4
	return bits.ReverseBytes32(x)
}
