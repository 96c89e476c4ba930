package erasure

// Package reedsolomon has no vector code for WebAssembly, and its portable code builds a table of 32 MiB on first use.
// These loops give the same bytes, and keep the library out of the browser's download.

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
