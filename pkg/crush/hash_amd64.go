package crush

//go:noescape
func hash3x8AVX2(out, ids *[8]uint32, x, r uint32)

//go:noescape
func hash3x16AVX2(out, ids *[16]uint32, x, r uint32)

func hasAVX2() bool

// avx2 reports whether the processor has AVX2. Hashing eight items with AVX2 takes about as long as hashing two without
// it.
var avx2 = hasAVX2()

// hashBlock hashes the first n ids of a block with x and r. The rest of out is undefined.
func hashBlock(out, ids *block, n int, x, r uint32) {
	switch {
	case !avx2 || n < 3:
		hashBlockGeneric(out, ids, n, x, r)
	case n <= 8:
		hash3x8AVX2((*[8]uint32)(out[:8]), (*[8]uint32)(ids[:8]), x, r)
	default:
		hash3x16AVX2((*[16]uint32)(out), (*[16]uint32)(ids), x, r)
	}
}
