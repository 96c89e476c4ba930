package crush

import "math/bits"

// The tables of negLog follow these formulas, except for the deviations below:
//
//	lnTable[k].reciprocal = ⌈2^48 · 128/(128+k)⌉       k = 0 … 128
//	lnTable[k].log        = ⌊2^48 · log2(1 + k/128)⌋
//	lnFine[k]             = ⌊2^48 · log2(1 + k/2^15)⌋  k = 0 … 255
//
// Computing them takes some tens of microseconds. TestNegLogIsPinned guards every entry.
var lnTable, lnFine = lnTables()

// lnEntry holds the values for one of the 128 equal steps into which lnTable divides the interval from 1 to 2.
type lnEntry struct {
	reciprocal uint64 // 2^48 divided by the start of the step
	log        uint64 // log2 of the start of the step, times 2^48
}

// Ceph's tables (src/crush/crush_ln_table.h in 16.2.15) deviate from the formulas by the amounts below. Every Ceph
// cluster places data with these errors, so Zeph has to reproduce them.
const (
	lastLogDeficit  = 1 << 32    // by which lnTable[128].log is too small
	usualFineExcess = 5493489664 // by which most entries of lnFine are too large: 0.44 of a step
)

// otherFineExcess has the entries of lnFine that are too large by another amount, or are exact.
var otherFineExcess = map[uint64]uint64{
	56: 5349423536, 127: 978272901, 134: 3588789669, 181: 4007963589, 184: 5423282367, 188: 2201924427,
	193: 3829329171, 198: 2511158322, 199: 2670353280, 200: 3807665765, 207: 5045407031, 210: 4635559696,
	212: 3670382108, 225: 3209098745, 227: 1514328394, 228: 2662093655, 229: 561838844, 231: 3537203772,
	235: 4861921003, 236: 5281046906, 240: 2650193885, 241: 4203558265, 247: 362109528,

	0: 0, 1: 0, 203: 0, 216: 0, 222: 0, 233: 0, 237: 0, 238: 0, 239: 0, 243: 0, 244: 0, 245: 0, 246: 0,
	248: 0, 249: 0, 250: 0, 251: 0, 252: 0, 253: 0, 254: 0, 255: 0,
}

func lnTables() (coarse [129]lnEntry, fine [256]uint64) {
	for k := range uint64(128) {
		coarse[k] = lnEntry{reciprocal: (1<<55-1)/(128+k) + 1, log: log2(1<<63 + k<<(63-7))}
	}
	coarse[128] = lnEntry{reciprocal: 1 << 47, log: 1<<48 - lastLogDeficit}
	for k := range uint64(len(fine)) {
		excess, listed := otherFineExcess[k]
		if !listed {
			excess = usualFineExcess
		}
		fine[k] = log2(1<<63+k<<(63-15)) + excess
	}
	return coarse, fine
}

// log2 returns ⌊2^48 · log2(x/2^63)⌋ for x ≥ 2^63, that is, for a fixed-point number in [1, 2). It uses only integers,
// so every platform gets the same result.
//
// Squaring a number doubles its logarithm, so each squaring yields one bit, which is 1 if the square reaches 2.
// Truncating the squares lowers the logarithm by less than 2^−62 in total, which changes no entry of the tables.
func log2(x uint64) (log uint64) {
	for range 48 {
		high, low := bits.Mul64(x, x)
		log <<= 1
		if high >= 1<<63 {
			x = high // half the square
			log++
		} else {
			x = high<<1 | low>>63
		}
	}
	return log
}
