package workload

import "math/bits"

// The numbers in this file are fixed-point, with 32 bits after the point.
const (
	one = 1 << 32
	ln2 = 2977044472
)

// times multiplies two fixed-point numbers.
func times(a, b uint64) uint64 {
	high, low := bits.Mul64(a, b)
	return high<<32 | low>>32
}

// log2 returns the logarithm of a whole number above 0. Each squaring of the mantissa yields one more bit.
func log2(n uint64) uint64 {
	result := uint64(bits.Len64(n)-1) * one
	mantissa := n << bits.LeadingZeros64(n) >> 31
	for bit := uint64(one / 2); bit > 0; bit /= 2 {
		if mantissa = times(mantissa, mantissa); mantissa >= 2*one {
			mantissa, result = mantissa/2, result|bit
		}
	}
	return result
}

// halved returns 2 to the power of -x, from the Taylor series of the exponential function.
func halved(x uint64) uint64 {
	result, y := uint64(one), times(x%one, ln2)
	for i := uint64(12); i > 0; i-- {
		result = one - times(y, result)/i
	}
	return result >> (x / one)
}

// exponential converts a uniform random number into an exponentially distributed whole number with the given mean.
func exponential(uniform, mean uint64) uint64 {
	return times(times(64*one-log2(uniform|1), ln2), mean)
}

// zipfWeights returns the cumulative weights of n ranks, for an exponent in millionths.
func zipfWeights(n int, exponent uint64) []uint64 {
	sums, sum := make([]uint64, n), uint64(0)
	for i := range sums {
		sum += halved(log2(uint64(i+1)) * exponent / 1_000_000)
		sums[i] = sum
	}
	return sums
}
