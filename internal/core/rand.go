package core

import "math/bits"

// Rand is a small random number generator (PCG XSL-RR 128/64, O'Neill 2014). Its output depends only on the seed and
// name passed to RandFor, and is the same on every machine.
type Rand struct {
	hi, lo uint64
}

// RandFor returns the generator for a seed and a name. Each name has its own sequence, so taking an extra number from
// one generator does not affect the others.
func RandFor(seed uint64, name string) *Rand {
	h := uint64(14695981039346656037) // FNV-1a
	for i := range len(name) {
		h = (h ^ uint64(name[i])) * 1099511628211
	}
	r := &Rand{hi: seed, lo: h}
	r.Uint64()
	r.Uint64()
	return r
}

// Reseed restarts the generator from a hash of two numbers. Unlike RandFor, it allocates nothing.
func (r *Rand) Reseed(a, b uint64) {
	r.hi = scramble(a + scramble(b))
	r.lo = scramble(r.hi + a)
}

// scramble is the output function of SplitMix64, in which each bit of the input affects every bit of the result.
func scramble(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// Uint64 returns the next pseudorandom number.
func (r *Rand) Uint64() uint64 {
	const mulHi, mulLo = 2549297995355413924, 4865540595714422341
	const incHi, incLo = 6364136223846793005, 1442695040888963407
	hi, lo := bits.Mul64(r.lo, mulLo)
	hi += r.hi*mulLo + r.lo*mulHi
	lo, carry := bits.Add64(lo, incLo, 0)
	hi, _ = bits.Add64(hi, incHi, carry)
	r.hi, r.lo = hi, lo
	return bits.RotateLeft64(hi^lo, -int(hi>>58))
}

// IntN returns a uniformly distributed number in [0, n). It panics if n is not positive.
func (r *Rand) IntN(n int) int {
	if n <= 0 {
		panic("core: IntN: n must be positive")
	}
	hi, _ := bits.Mul64(r.Uint64(), uint64(n)) // the bias is negligible: less than n/2^64
	return int(hi)
}

// Chance returns true with probability perMillion/1,000,000.
func (r *Rand) Chance(perMillion int) bool { return r.IntN(1_000_000) < perMillion }
