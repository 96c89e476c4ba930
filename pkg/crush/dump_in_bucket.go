package crush

import (
	"math"
	"strings"
)

func readBucket(n node) Bucket {
	n.warnUnknownKeys("id", "name", "type_id", "type_name", "weight", "alg", "hash", "items")
	b := Bucket{
		ID:   ItemID(n.at("id").int(MinBucketID, -1)),
		Type: TypeID(n.at("type_id").int(1, math.MaxUint16)),
	}
	if n.has("name") {
		b.Name = n.at("name").string()
	}
	var ok bool
	if b.Alg, ok = AlgNamed(n.at("alg").string()); !ok {
		n.at("alg").fail("unknown algorithm %q", n.at("alg").string())
	}
	if b.Hash, ok = HashNamed(n.at("hash").string()); !ok {
		n.at("hash").fail("unknown hash %q", n.at("hash").string())
	}
	for pos, it := range n.at("items").list() {
		it.warnUnknownKeys("id", "weight", "pos")
		it.at("pos").int(int64(pos), int64(pos))
		b.Items = append(b.Items, Item{
			ID:     ItemID(it.at("id").int(MinBucketID, MaxDeviceID)),
			Weight: readDumpWeight(it.at("weight")),
		})
	}
	return b // the dumped bucket weight is ignored, because it is just the sum of the item weights
}

// readDumpWeight reads a weight. Ceph prints weights as signed numbers, so large ones are negative.
func readDumpWeight(n node) Weight { return Weight(n.int(math.MinInt32, math.MaxUint32)) }

// findOriginals links each shadow bucket to the bucket that it copies, using the shadow's name, such as "host1~ssd".
func findOriginals(n node, m *Map) {
	byName := make(map[string]ItemID)
	for _, b := range m.Buckets {
		byName[b.Name] = b.ID
	}
	for i, at := range n.list() {
		if !at.has("name") {
			continue
		}
		name := at.at("name")
		base, class, isShadow := strings.Cut(name.string(), "~")
		name.checkName(base)
		if !isShadow {
			continue
		}
		name.checkName(class)
		of, ok := byName[base]
		if !ok {
			name.fail("shadow of %q: there is no such bucket", base)
		}
		m.Buckets[i].ShadowOf, m.Buckets[i].Class = of, class
	}
}

// checkShadows warns about shadows that differ from what RebuildShadows would build.
func (r *dumpReader) checkShadows(m *Map) {
	derived := m.rebuildShadows(m.classes())
	var odd []string
	for i := range m.Buckets {
		b := &m.Buckets[i]
		if d, ok := derived.Bucket(b.ID); !ok || len(m.bucketDifferences(b, d)) > 0 {
			odd = append(odd, b.Name)
		}
	}
	if len(odd) > 0 {
		r.warn("shadow buckets that do not match the devices and their classes: %d (%s, …); they are kept unchanged",
			len(odd), odd[0])
	}
}
