package crush

import "math/bits"

// straw2 chooses one item of a bucket and returns its index: every item gets a straw, and the longest one wins.
//
// The length of an item's straw is ln(u)/weight. Here u is a number in (0, 1] that is computed from a hash of the input
// x, the item and the attempt r. −ln(u)/weight is therefore an exponentially distributed random number whose rate is
// the weight. The probability that a given item has the smallest of these numbers is exactly weight/(sum of weights).
//
// A straw's length depends only on its own item. If one weight changes, data moves only to or from that item, never
// between other items. That is why CRUSH moves so little data. (Weil et al., "CRUSH: Controlled, Scalable,
// Decentralized Placement of Replicated Data", SC 2006, section 3.4 on straw; Ceph's Hammer release notes on straw2.)
//
// The computation uses integers: u has 16 bits, and negLog(u) is −ln(u) times a constant that is the same for all
// straws. Because ln(u) is negative, the longest straw is the one with the smallest quotient negLog(u)/weight, rounded
// down. Ties go to the earliest item. An item with weight 0 wins only if all weights are 0, in which case the first
// item wins.
func (b *bucket) straw2(x, r uint32, weights []Weight, ids []ItemID) int {
	winner, best := 0, ^uint64(0)
	var hashes block
	for start := 0; start < len(ids); start += len(hashes) {
		end := min(start+len(hashes), len(ids))
		b.hash.hash3s(&hashes, x, ids[start:end], r)
		for i, w := range weights[start:end] {
			if w == 0 {
				continue
			}
			n := negLog(uint16(hashes[i]))

			// Testing n < best·w is equivalent to n/w < best but needs no division. Few items beat the best so far, so
			// the division below rarely runs.
			if hi, lo := bits.Mul64(best, uint64(w)); hi != 0 || n < lo {
				if q := n / uint64(w); q < best {
					winner, best = start+i, q
				}
			}
		}
	}
	return winner
}
