package crush

import "slices"

// chooser executes one choose step. Starting at a bucket, it repeatedly draws an item and descends into it until it
// reaches an item of the requested type, and then checks whether that item is acceptable. If not, it retries with the
// next attempt number, which is an input to the hash and so yields different draws.
type chooser struct {
	mp       *Mapper
	perms    *map[ItemID]*permutation
	x        uint32
	reweight []Weight
	set      *WeightSet
	trace    Tracer

	settings
	n        int      // number of items that the step requests
	wantType TypeID   // type of the items to choose
	leaf     *chooser // for chooseleaf, finds a device below each chosen bucket; otherwise nil

	isLeaf bool // whether this is the nested device search of a chooseleaf step
}

// firstn fills out from the front with distinct items and returns how many it found. If no item is found for a
// position, later items shift forward to close the gap. This suits replicated pools, where the order only determines
// the primary.
func (c *chooser) firstn(from *bucket, out, leaves []ItemID) int {
	placed := 0
	for replica := 0; replica < c.n && placed < len(out); replica++ {
		if c.place(from, uint32(replica), out, leaves, placed) {
			placed++
		}
	}
	return placed
}

// place finds the item for out[placed], and reports whether it found one. The parameter first is the attempt number of
// the first try; each failure adds one to it.
//
// The tunables determine where the next attempt starts. With legacy tunables, place first retries within the bucket
// where the failure occurred, by drawing again and then by walking a permutation of the bucket's items. When those
// retries are exhausted, or immediately with current tunables, the descent restarts at the top.
func (c *chooser) place(from *bucket, first uint32, out, leaves []ItemID, placed int) bool {
	at, failedHere := from, 0
	for failed := 0; ; {
		f := c.descend(at, first+uint32(failed), 0, placed, failedHere)
		if f.outcome == DeadEnd {
			return c.report(placed, f.item, DeadEnd)
		}
		if f.outcome == Accepted {
			f.outcome = c.testFirstn(f, out, leaves, placed)
		}
		if c.report(placed, f.item, f.outcome) {
			out[placed] = f.item
			return true
		}
		failed++
		failedHere++
		retryHere := (f.outcome == Collision && failedHere <= c.localTries) ||
			(c.localFallback > 0 && failedHere <= len(f.in.items)+c.localFallback)
		switch {
		case retryHere:
			at = f.in
		case failed < c.tries && !c.isHopeless(failed, from, out[:placed]):
			at, failedHere = from, 0
		default:
			return false
		}
	}
}

// testFirstn checks whether a candidate item is acceptable for firstn. The item must not have been chosen already. If
// it is a device, it must not be marked out, and if it is a bucket in a chooseleaf step, it must have a usable device
// below it.
func (c *chooser) testFirstn(f finding, out, leaves []ItemID, placed int) Outcome {
	if slices.Contains(out[:placed], f.item) {
		return Collision
	}
	if c.leaf != nil {
		if f.item.IsDevice() {
			leaves[placed] = f.item
		} else if !c.leaf.place(c.mp.bucket(f.item), c.leafAttempt(f.attempt, placed), leaves, nil, placed) {
			return NoLeaf
		}
	}
	return c.testOut(f.item)
}

// leafAttempt returns the initial attempt number for the device search below a bucket. With the vary_r tunable, the
// number depends on the outer attempt, so that a retry does not repeat the draws that have just failed. With the stable
// tunable, it does not depend on the position, so that the failure of one device does not change the draws for later
// positions.
func (c *chooser) leafAttempt(outer uint32, placed int) uint32 {
	var first uint32
	if c.varyR > 0 {
		first = outer >> (c.varyR - 1)
	}
	if !c.stable {
		first += uint32(placed)
	}
	return first
}

// indep fills each position of out independently, leaving None where it finds no item. A position keeps its item when
// other positions change. Erasure-coded pools need this stability because each position holds a different shard.
//
// indep works in rounds, with one attempt per unfilled position in each round, so that the retries for one position
// cannot take an item that another position finds on its first attempt.
//
// first is the result position that out[0] corresponds to. In the nested device search of chooseleaf, outer is the
// attempt number with which the outer search selected the bucket from; otherwise it is 0.
func (c *chooser) indep(from *bucket, first int, outer uint32, out, leaves []ItemID) {
	for i := range out {
		out[i] = undefined
		if c.leaf != nil {
			leaves[i] = undefined
		}
	}
	open := len(out)
	for round := 0; open > 0 && round < c.tries && !c.isHopeless(round, from, out); round++ {
		for i := range out {
			if out[i] == undefined && c.placeIndep(from, first, i, outer, round, out, leaves) {
				open--
			}
		}
	}
	for i := range out {
		if out[i] == undefined {
			out[i] = None
		}
		if c.leaf != nil && leaves[i] == undefined {
			leaves[i] = None
		}
	}
}

// placeIndep makes one attempt to find the item for out[i]. It reports whether the position is done, meaning that it
// either has an item or can never get one.
func (c *chooser) placeIndep(from *bucket, first, i int, outer uint32, round int, out, leaves []ItemID) bool {
	f := c.descend(from, uint32(first+i)+outer, round, first, 0)
	if f.outcome == DeadEnd {
		c.report(first+i, f.item, DeadEnd)
		out[i] = None
		return true
	}
	if f.outcome == Accepted {
		f.outcome = c.testIndep(f, first+i, out, leaves, i)
	}
	if !c.report(first+i, f.item, f.outcome) {
		return false
	}
	out[i] = f.item
	return true
}

// testIndep tests an item for one position of indep. The item must not occupy any position yet.
func (c *chooser) testIndep(f finding, position int, out, leaves []ItemID, i int) Outcome {
	if slices.Contains(out, f.item) {
		return Collision
	}
	if c.leaf != nil {
		if f.item.IsDevice() {
			leaves[i] = f.item
		} else {
			c.leaf.indep(c.mp.bucket(f.item), position, f.attempt, leaves[i:i+1], nil)
			if leaves[i] == None {
				return NoLeaf
			}
		}
	}
	return c.testOut(f.item)
}

// finding is the result of a descent.
type finding struct {
	item    ItemID
	in      *bucket // the item's parent bucket, or the empty bucket that ended the descent
	attempt uint32  // attempt number of the last draw
	outcome Outcome // Accepted (right type, not tested yet), Empty or DeadEnd
}

// descend walks down the hierarchy, drawing one item at each level, until it finds an item of the requested type.
//
// In round 0, all draws use the given attempt number. Each later round of indep increases the attempt number by a
// stride equal to the number of positions, so that no two positions ever use the same attempt number. For a uniform
// bucket whose size is a multiple of that stride, the stride is increased by one, because otherwise the bucket would
// choose the same items in every round.
func (c *chooser) descend(at *bucket, attempt uint32, round, position, failedHere int) finding {
	for {
		size := len(at.items)
		r := attempt
		if round > 0 {
			stride := c.n
			if at.alg == Uniform && size%c.n == 0 {
				stride++
			}
			r += uint32(stride * round)
		}
		if size == 0 {
			return finding{None, at, r, Empty}
		}
		var i int
		if c.localFallback > 0 && failedHere >= size/2 && failedHere > c.localFallback {
			i = c.permute(at, r)
		} else {
			i = c.draw(at, r, position)
		}
		item := at.items[i]
		if item.IsDevice() {
			if c.wantType != 0 {
				return finding{item, at, r, DeadEnd}
			}
			return finding{item, at, r, Accepted}
		}
		next := c.mp.bucket(item)
		if next.kind == c.wantType {
			return finding{item, at, r, Accepted}
		}
		at = next
	}
}

// draw chooses an item of a bucket with the bucket's algorithm, and returns its index.
func (c *chooser) draw(b *bucket, r uint32, position int) int {
	var i int
	switch b.alg {
	case Straw2:
		weights, ids := b.weights, b.items
		if c.set != nil {
			weights, ids = c.set.override(b, position)
		}
		i = b.straw2(c.x, r, weights, ids)
	case Straw:
		i = b.straw(c.x, r)
	case Tree:
		i = b.tree(c.x, r)
	case List:
		i = b.list(c.x, r)
	case Uniform:
		return c.permute(b, r)
	}
	if c.trace != nil {
		c.traceDraw(b, r, position, i, b.alg == Straw2)
	}
	return i
}

// permute chooses an item of a bucket by permutation, regardless of its algorithm, and returns its index.
func (c *chooser) permute(b *bucket, r uint32) int {
	if *c.perms == nil {
		*c.perms = make(map[ItemID]*permutation)
	}
	p := (*c.perms)[b.id]
	if p == nil {
		p = new(permutation)
		(*c.perms)[b.id] = p
	}
	i := b.permuted(c.x, r, p)
	if c.trace != nil {
		c.traceDraw(b, r, 0, i, false)
	}
	return i
}

// override returns the weights and ids that the weight set specifies for a bucket at the given result position. If the
// set has fewer positions, the weights of its last position are used.
func (set *WeightSet) override(b *bucket, position int) ([]Weight, []ItemID) {
	weights, ids := b.weights, b.items
	a := set.args[b.id]
	if a == nil {
		return weights, ids
	}
	if n := len(a.Weights); n > 0 {
		weights = a.Weights[min(position, n-1)]
	}
	if len(a.IDs) > 0 {
		ids = a.IDs
	}
	return weights, ids
}

// testOut checks whether a device is rejected because of its reweight: with a reweight w < 1, the device is accepted
// for a fraction w of all inputs. The decision is based on a hash that excludes the attempt number, so retries for the
// same input get the same result. When w decreases, the data that leaves the device is spread over all other devices.
func (c *chooser) testOut(item ItemID) Outcome {
	if !item.IsDevice() {
		return Accepted
	}
	if int(item) >= len(c.reweight) {
		return Out
	}
	w := c.reweight[item]
	if w >= One || (w > 0 && Weight(Hash2(c.x, uint32(item))&0xffff) < w) {
		return Accepted
	}
	return Out
}

// report passes the outcome for an item to the tracer. It returns whether the item was accepted.
func (c *chooser) report(position int, item ItemID, o Outcome) bool {
	if c.trace != nil {
		c.trace.Decide(Decision{position, c.isLeaf, item, o})
	}
	return o == Accepted
}
