package boltmeta

// repairBit repairs a node that is invalid because of one flipped bit, in the node itself or in its parent. Several
// different flips may make the node valid, for example of different bits in a key. repairBit picks the flip that leaves
// the fewest invalid key-value pairs, and applies it to t.data. It returns false if neither a single flip nor repairKey
// makes the node valid.
func (t *tree) repairBit(p position, above *parent) bool {
	best, least := -1, 0
	isSolved := func() bool { return best >= 0 && least == 0 } // no other flip can be better
	try := func(id uint64, check func() (bad int, ok bool)) {
		for _, span := range t.checkedParts(id) {
			for bit := 8 * span[0]; bit < 8*span[1] && !isSolved(); bit++ {
				t.flip(bit)
				if bad, ok := check(); ok && (best < 0 || bad < least) {
					best, least = bit, bad
				}
				t.flip(bit)
			}
		}
	}
	try(p.id, func() (int, bool) { return t.isRight(p, above) })
	if above != nil {
		try(above.position.id, func() (int, bool) {
			up, err := t.node(above.position.id)
			if err != nil || up.fits(above.position) != nil {
				return 0, false
			}
			below, _ := up.below(above.position, above.i)
			return t.isRight(below, &parent{above.position, up, above.i})
		})
	}
	if !isSolved() && t.repairKey(p, above) {
		return true
	}
	if best < 0 {
		return false
	}
	t.flip(best)
	t.flipped = append(t.flipped, best)
	return true
}

// mostKeyBytes limits how many bytes of a key repairKey searches for a pair of flipped bits.
const mostKeyBytes = 96

// repairKey repairs a leaf that is invalid because of two flipped bits in one key. It uses the checksum of the
// key-value pair to confirm that it has found the correct two bits.
func (t *tree) repairKey(p position, above *parent) bool {
	n, err := t.node(p.id)
	if err != nil || !n.leaf || p.bucket == nil {
		return false
	}
	isIntact := func(i int) bool { return t.rows(p.bucket, n.key(i), n.value(i), t.get) }
	i := 0
	for i < n.count && isIntact(i) {
		i++
	}
	if i == n.count {
		return false
	}
	at, length, _ := n.row(i)
	start := 8 * (int(p.id)*t.size + at)
	end := start + 8*min(length, mostKeyBytes)
	for a := start; a < end; a++ {
		t.flip(a)
		for b := a + 1; b < end; b++ {
			t.flip(b)
			if isIntact(i) {
				if _, ok := t.isRight(p, above); ok {
					t.flipped = append(t.flipped, a, b)
					return true
				}
			}
			t.flip(b)
		}
		t.flip(a)
	}
	return false
}

// isRight reports whether the node at p is valid, and whether both the node and its parent are consistent with all
// their children. bad is the number of invalid key-value pairs, as counted by badRows.
func (t *tree) isRight(p position, above *parent) (bad int, ok bool) {
	n, err := t.check(p)
	if err != nil || !t.agrees(n, p) {
		return 0, false
	}
	if above != nil && !t.agrees(above.node, above.position) {
		return 0, false
	}
	return t.badRows(n, p), true
}

// flip inverts one bit in t.data.
func (t *tree) flip(bit int) { t.data[bit/8] ^= 1 << (bit % 8) }

// checkedParts returns the parts of a node that tree.check reads: the node's first page, and any keys on overflow
// pages. Each part is a range of offsets in t.data.
func (t *tree) checkedParts(id uint64) [][2]int {
	if id < 2 || id >= t.pages {
		return nil
	}
	start := int(id) * t.size
	spans := [][2]int{{start, start + t.size}}
	n, _, err := parseNode(t.data[start : int(t.pages)*t.size])
	if err != nil {
		return spans
	}
	for i := range n.count {
		if at, key, _ := n.row(i); at+key > t.size {
			spans = append(spans, [2]int{start + max(at, t.size), start + at + key})
		}
	}
	return spans
}

// agrees reports whether each child's first key matches the corresponding key in the branch.
func (t *tree) agrees(n node, p position) bool {
	if n.leaf {
		return true
	}
	for i := range n.count {
		c, _ := n.below(p, i)
		if child, err := t.node(c.id); err != nil || child.fits(c) != nil {
			return false
		}
	}
	return true
}

// badRows returns the number of invalid key-value pairs in n if it is a leaf, or in its leftmost leaf if it is a
// branch. For a node of the top-level tree, whose entries are buckets, it sums the counts of the buckets in that leaf.
func (t *tree) badRows(n node, p position) (count int) {
	for depth := 0; !n.leaf && depth < maxDepth; depth++ {
		p, _ = n.below(p, 0)
		var err error
		if n, err = t.node(p.id); err != nil {
			return 1
		}
	}
	for i := range n.count {
		if p.bucket != nil {
			if !t.rows(p.bucket, n.key(i), n.value(i), t.get) {
				count++
			}
			continue
		}
		c, is := n.below(p, i)
		root, err := t.node(c.id)
		if !is {
			c = position{bucket: n.key(i)}
			root, _, err = parseNode(n.value(i)[unit:])
		}
		if err != nil {
			return count + 1
		}
		count += t.badRows(root, c)
	}
	return count
}
