package placement

import (
	"slices"

	"zeph/pkg/crush"
)

// A Trial adds and removes a device as crushtool does, because the movement depends on what happens to each bucket.
// The exception is a device in a uniform bucket, whose removal makes crushtool zero the weights of the others too.

// withDevice returns a map with a copy of a device in the same bucket, and the copy's id.
func withDevice(m *crush.Map, like Node) (*crush.Map, crush.ItemID, error) {
	d := crush.Device{ID: crush.ItemID(m.MaxDevices()), Name: "one-more"}
	if original, _ := m.Device(like.ID); original != nil {
		d.Class = original.Class
	}
	var at crush.Location
	if parents := parentsOf(m, like.ID); len(parents) > 0 {
		at = crush.Location{{Type: m.TypeName(parents[0].Type), Name: parents[0].Name}}
	}
	next, err := editAround(m, like.ID, func(m *crush.Map) (*crush.Map, error) { return m.AddDevice(d, like.Weight, at) })
	return next, d.ID, err
}

// withoutDevice returns a map from which a device has been removed. A weight of 0 would not do, because a uniform
// bucket ignores weights.
func withoutDevice(m *crush.Map, id crush.ItemID) (*crush.Map, error) {
	// A tree bucket keeps the empty leaf, so that the items after it stay in their subtrees.
	keepsLeaf := func(b *crush.Bucket) bool { return b.Alg == crush.Tree && b.Items[len(b.Items)-1].ID != id }
	isUniform := func(b *crush.Bucket) bool { return b.Alg == crush.Uniform }
	parents := parentsOf(m, id)
	return editAround(m, id, func(m *crush.Map) (*crush.Map, error) {
		if slices.ContainsFunc(parents, keepsLeaf) && !slices.ContainsFunc(parents, isUniform) {
			return m.Reweight(id, 0)
		}
		return m.Remove(id)
	})
}

// editAround applies an edit that changes the weight of a device's bucket. Package crush rejects such an edit if a
// uniform bucket is further up, whereas crushtool gives the new weight to all items of that bucket.
func editAround(m *crush.Map, device crush.ItemID, edit func(*crush.Map) (*crush.Map, error)) (*crush.Map, error) {
	loose := m.Clone()
	var uniform []crush.ItemID
	for _, own := range parentsOf(loose, device) {
		climb(loose, own, func(parent, _ *crush.Bucket) {
			if parent.Alg == crush.Uniform {
				parent.Alg, uniform = crush.Straw2, append(uniform, parent.ID)
			}
		})
	}
	next, err := edit(loose)
	if err != nil || uniform == nil {
		return next, err
	}
	for _, id := range uniform {
		b, _ := next.Bucket(id)
		b.Alg = crush.Uniform
	}
	for _, before := range parentsOf(m, device) {
		own, _ := next.Bucket(before.ID)
		climb(next, own, func(parent, child *crush.Bucket) {
			for i, it := range parent.Items {
				if it.ID == child.ID || parent.Alg == crush.Uniform {
					parent.Items[i].Weight = child.Weight()
				}
			}
		})
	}
	return next.RebuildShadows(), nil
}

// climb visits each ancestor of a bucket, from the bottom up, together with the child that leads to it.
func climb(m *crush.Map, from *crush.Bucket, visit func(parent, child *crush.Bucket)) {
	for _, parent := range parentsOf(m, from.ID) {
		visit(parent, from)
		climb(m, parent, visit)
	}
}

// parentsOf returns the buckets that contain an item, except for shadows.
func parentsOf(m *crush.Map, id crush.ItemID) (parents []*crush.Bucket) {
	for i := range m.Buckets {
		b := &m.Buckets[i]
		if !b.IsShadow() && slices.ContainsFunc(b.Items, func(it crush.Item) bool { return it.ID == id }) {
			parents = append(parents, b)
		}
	}
	return parents
}
