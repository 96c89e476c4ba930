package crush

// This file implements the bucket algorithms that predate straw2 and that old clusters still use. Each trades speed
// against the amount of data that moves when a bucket changes (paper, section 3.4).

// permuted returns item r of a pseudo-random permutation that depends on x and the bucket, but not on weights. Uniform
// buckets use it for all draws. With legacy tunables, buckets of all kinds use it for local retries.
//
// The permutation is computed only as far as needed (Fisher-Yates from the front), and is cached for the next draw with
// the same x.
func (b *bucket) permuted(x, r uint32, p *permutation) int {
	n := uint32(len(b.items))
	want := r % n
	if p.bucket != b {
		*p = permutation{bucket: b, order: make([]uint32, n)}
	}
	if p.done == 0 || p.x != x {
		p.x, p.done = x, 0
		for i := range p.order {
			p.order[i] = uint32(i)
		}
	}
	for ; p.done <= want; p.done++ {
		if left := n - p.done; left > 1 {
			j := p.done + b.hash.hash3(x, uint32(b.id), p.done)%left
			p.order[p.done], p.order[j] = p.order[j], p.order[p.done]
		}
	}
	return int(p.order[want])
}

// permutation caches the part of a bucket's permutation for input x that has been computed so far.
type permutation struct {
	bucket *bucket
	x      uint32
	done   uint32 // number of items computed so far
	order  []uint32
}

// list tries the items from the newest (last) to the oldest. It accepts each item with a probability equal to the
// item's weight divided by the total weight of that item and all older ones. Appending an item therefore moves data
// only to the new item, never between existing items.
func (b *bucket) list(x, r uint32) int {
	for i := len(b.items) - 1; i > 0; i-- {
		u := uint64(b.hash.hash4(x, uint32(b.items[i]), r, uint32(b.id)) & 0xffff)
		if u*uint64(b.sums[i])>>16 < uint64(b.weights[i]) {
			return i
		}
	}
	return 0
}

// listSums returns, for each item, the sum of its weight and all weights before it.
func listSums(weights []Weight) []Weight {
	sums := make([]Weight, len(weights))
	var sum Weight
	for i, w := range weights {
		sum += w
		sums[i] = sum
	}
	return sums
}

// tree walks down a binary tree whose leaves are the items. Node numbers do not change when the tree grows. Leaf i is
// node 2i+1, and the height of a node is the number of trailing zero bits in its number. For example, 4 is the root of
// the nodes 1 to 7, and has the children 2 and 6.
func (b *bucket) tree(x, r uint32) int {
	node := uint32(len(b.nodes) / 2)
	for node&1 == 0 {
		half := (node & -node) / 2
		u := uint64(b.hash.hash4(x, node, r, uint32(b.id)))
		point := u * uint64(b.nodes[node]) >> 32
		if point < uint64(b.nodes[node-half]) {
			node -= half
		} else {
			node += half
		}
	}
	return min(int(node/2), len(b.items)-1) // if all weights are 0, the walk can end past the last item
}

// treeNodes returns the weight of each tree node, which is the sum of the leaves below it.
func treeNodes(weights []Weight) []Weight {
	size := 2
	for size < 2*len(weights) {
		size *= 2
	}
	nodes := make([]Weight, size)
	for i, w := range weights {
		nodes[2*i+1] = w
	}
	for half := 1; half < size/2; half *= 2 {
		for node := 2 * half; node < size; node += 4 * half {
			nodes[node] = nodes[node-half] + nodes[node+half]
		}
	}
	return nodes
}

// straw is the predecessor of straw2. As in straw2, the item with the longest straw wins, but here a straw's length is
// a hash multiplied by a factor derived from all the weights in the bucket (see strawLengths). Changing one weight
// therefore changes the other items' factors as well, and data moves between items whose weights did not change. Straw2
// was designed to fix that.
func (b *bucket) straw(x, r uint32) int {
	winner, best := 0, uint64(0)
	for i, id := range b.items {
		u := uint64(b.hash.hash3(x, uint32(id), r) & 0xffff)
		if draw := u * uint64(b.straws[i]); i == 0 || draw > best {
			winner, best = i, draw
		}
	}
	return winner
}
