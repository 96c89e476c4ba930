package crush

import "math/bits"

// negLog returns −log2((u+1)/2^16) · 2^44 for a 16-bit u. The result is 0 for the largest u and grows as u decreases.
// It matches Ceph bit for bit, except for the sign: Ceph's crush_ln computes 2^44·log2(u+1), from which Ceph then
// subtracts 2^48.
//
// u+1 is shifted left until it lies in [2^15, 2^16], and the shift count gives the integer part of the logarithm.
// lnTable gives the fractional part in coarse steps, 128 per power of two. The remaining factor has the form 1 +
// fine/2^15, and its logarithm is in lnFine.
func negLog(u uint16) uint64 {
	x := uint64(u) + 1
	exponent := uint64(15)
	if x < 1<<15 {
		shift := bits.LeadingZeros16(uint16(x))
		x <<= shift
		exponent -= uint64(shift)
	}
	step := &lnTable[(x>>8)-128]
	fine := uint8(x * step.reciprocal >> 48)
	return 1<<48 - exponent<<44 - (step.log+lnFine[fine])>>4
}
