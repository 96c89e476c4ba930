//go:build !wasm

package erasure

import "github.com/klauspost/reedsolomon"

// vector uses the processor's vector instructions. The library's Encoder does not fit here, because it needs
// contiguous shards of equal length, whereas an object's blocks are interleaved and its shards are not padded.
var vector reedsolomon.LowLevel

// multiply sets out to factor × in.
func multiply(factor byte, in, out []byte) { vector.GalMulSlice(factor, in, out) }

// multiplyAdd adds factor × in to out.
func multiplyAdd(factor byte, in, out []byte) { vector.GalMulSliceXor(factor, in, out) }
