package erasure

// Package reedsolomon has no vector code for WebAssembly, and its portable code builds a 32 MiB table on first use. The
// loops below produce the same results, and keep the library out of the binary that the browser downloads.

// multiply sets out to factor × in.
func multiply(factor byte, in, out []byte) {
	clear(out[:len(in)])
	multiplyAdd(factor, in, out)
}

// multiplyAdd adds factor × in to out.
func multiplyAdd(factor byte, in, out []byte) {
	var times [256]byte
	for b := range times {
		times[b] = product(factor, byte(b))
	}
	for i, b := range in {
		out[i] ^= times[b]
	}
}
