package crush

import (
	"math"
	"strconv"
)

func readSets(n node) []ChooseArgs {
	var sets []ChooseArgs
	rounded := 0
	for _, key := range sortedKeys(n.object()) {
		at := n.element(key, n.object()[key])
		id, err := strconv.ParseInt(key, 10, 64)
		if err != nil {
			at.fail("expected the id of a pool, or -1, as the key")
		}
		set := ChooseArgs{ID: id}
		for _, a := range at.list() {
			set.Args = append(set.Args, readArg(a, &rounded))
		}
		sets = append(sets, set)
	}
	if rounded > 0 {
		n.r.warn("%s: weights rounded to fit 16.16 fixed point: %d", n.path, rounded)
	}
	return sets
}

// readArg reads one bucket's weights and ids from a weight set. It increments *rounded for each weight that had to be
// rounded.
func readArg(n node, rounded *int) ChooseArg {
	n.warnUnknownKeys("bucket_id", "weight_set", "ids")
	arg := ChooseArg{Bucket: ItemID(n.at("bucket_id").int(MinBucketID, -1))}
	if n.has("weight_set") {
		for _, list := range n.at("weight_set").list() {
			weights := make([]Weight, 0)
			for _, w := range list.list() {
				weights = append(weights, w.floatWeight(rounded))
			}
			arg.Weights = append(arg.Weights, weights)
		}
	}
	if n.has("ids") {
		for _, id := range n.at("ids").list() {
			arg.IDs = append(arg.IDs, ItemID(id.int(math.MinInt32, math.MaxInt32)))
		}
	}
	return arg
}

func (n node) floatWeight(rounded *int) Weight {
	num, ok := n.value.Number()
	f, err := strconv.ParseFloat(num, 64)
	fixed := math.Round(f * float64(One))
	if !ok || err != nil || fixed < 0 || fixed > math.MaxUint32 {
		n.failExpected("a weight from 0 to below 65536")
		return 0
	}
	if fixed != f*float64(One) {
		*rounded++
	}
	return Weight(fixed)
}

// dropArgs removes the weight set entries of buckets that are not straw2, because only straw2 uses weight sets.
func (r *dumpReader) dropArgs(m *Map) {
	for i := range m.ChooseArgs {
		set := &m.ChooseArgs[i]
		set.drop(func(a ChooseArg) bool {
			b, _ := m.Bucket(a.Bucket)
			if b.Alg != Straw2 {
				r.warnOnce("not straw2", "choose_args %d: dropped, because bucket %q is %v and not straw2", set.ID, m.ItemName(b.ID), b.Alg)
			}
			return b.Alg != Straw2
		})
	}
}
