package main

import (
	"math"
	"math/bits"
	"slices"

	"zeph/pkg/crush"
)

// The distributions from which a map's weights are generated.
const (
	equalWeights = iota
	randomWeights
	skewedWeights
	manyZeros
	extremeWeights
	numWeights
)

// weight generates a device weight. It has at most 24 significant bits, as the text form cannot represent more.
func (c *testCase) weight() crush.Weight {
	switch c.weights {
	case equalWeights:
		return crush.One
	case skewedWeights:
		if c.chance(12) {
			return 100 * crush.One
		}
		return crush.Weight(c.between(1, int(crush.One)/16))
	case manyZeros:
		if c.chance(35) {
			return 0
		}
	case extremeWeights:
		return []crush.Weight{1, 2, crush.One - 1, crush.One, 100 * crush.One}[c.rand.IntN(5)]
	}
	return crush.Weight(c.between(1, 20*int(crush.One)))
}

// itemWeight returns an item's weight in its parent bucket. For an item that is itself a bucket, this is usually the
// sum of its items' weights, but sometimes an arbitrary value.
func (c *testCase) itemWeight(id crush.ItemID) crush.Weight {
	if id.IsDevice() || (c.lie && c.chance(60)) {
		return c.weight()
	}
	return c.sums[id]
}

// mendWeights fixes weights that Ceph rejects or whose behavior is undefined. A uniform bucket needs equal, positive
// weights. If all weights in a tree bucket are zero, Ceph's tree descent may end at an index past the last item, unless
// the number of items is a power of two.
func (c *testCase) mendWeights(b *crush.Bucket) {
	switch b.Alg {
	case crush.Uniform:
		w := max(1, c.weight())
		for i := range b.Items {
			b.Items[i].Weight = w
		}
	case crush.Tree:
		if len(b.Items) > 2 && b.Weight() == 0 {
			b.Items[0].Weight = crush.One
		}
	}
}

// reweights gives some devices a reweight below 1.0, possibly 0.
func (c *testCase) reweights() {
	c.reweight = make(map[crush.ItemID]crush.Weight)
	share := c.between(10, 80)
	for _, d := range c.m.Devices {
		if !c.chance(share) {
			continue
		}
		c.reweight[d.ID] = []crush.Weight{
			0, crush.One, crush.One / 2, 1, crush.Weight(c.rand.IntN(int(crush.One))),
		}[c.rand.IntN(5)]
	}
	// keep one device in, because crushtool maps nothing if all devices are out
	c.reweight[c.m.Devices[0].ID] = crush.One
}

// deviceWeights returns the device weights that crushtool uses: the explicit reweights, and 1.0 for every other device
// that is in a bucket.
func (c *testCase) deviceWeights() []crush.Weight {
	held := c.m.Holds()
	weights := make([]crush.Weight, len(held))
	for id, held := range held {
		if w, ok := c.reweight[crush.ItemID(id)]; ok {
			weights[id] = w
		} else if held {
			weights[id] = crush.One
		}
	}
	return weights
}

// weightSets generates two weight sets: one that takes effect (the default set or pool 0's) and one that does not. Both
// have entries for buckets of every algorithm, although only straw2 buckets use weight sets.
func (c *testCase) weightSets() {
	applies := []int64{crush.DefaultChooseArgs, 0}[c.rand.IntN(2)]
	for _, id := range []int64{applies, int64(c.between(1, 9))} {
		set := crush.ChooseArgs{ID: id}
		for i := range c.m.Buckets {
			b := &c.m.Buckets[i]
			if !b.IsShadow() && len(b.Items) > 0 && c.chance(75) {
				set.Args = append(set.Args, c.chooseArg(b))
			}
		}
		c.m.ChooseArgs = append(c.m.ChooseArgs, set)
	}
}

func (c *testCase) chooseArg(b *crush.Bucket) crush.ChooseArg {
	arg := crush.ChooseArg{Bucket: b.ID}
	hasIDs := c.chance(30)
	if hasIDs {
		for range b.Items {
			arg.IDs = append(arg.IDs, crush.ItemID(c.rand.Int64N(math.MaxUint32)+math.MinInt32))
		}
	}
	if !hasIDs || c.chance(50) {
		for range c.between(1, 4) {
			weights := make([]crush.Weight, len(b.Items))
			for i := range weights {
				weights[i] = c.weight()
			}
			arg.Weights = append(arg.Weights, weights)
		}
	}
	return arg
}

// exactSets reports whether the CRUSH text format can represent the weight sets exactly. That format holds 24
// significant bits, and the weight sets of shadow buckets contain sums that may need more.
func (c *testCase) exactSets() bool {
	for _, set := range c.m.ChooseArgs {
		for _, arg := range set.Args {
			for _, w := range slices.Concat(arg.Weights...) {
				if w > 0 && bits.Len32(uint32(w))-bits.TrailingZeros32(uint32(w)) > 24 {
					return false
				}
			}
		}
	}
	return true
}

// heldDevices returns the devices that are in a bucket.
func (c *testCase) heldDevices() []crush.ItemID {
	var ids []crush.ItemID
	for id, held := range c.m.Holds() {
		if held {
			ids = append(ids, crush.ItemID(id))
		}
	}
	return slices.Clip(ids)
}
