package softstate

import (
	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// Tree finds the buckets that contain an OSD, directly or indirectly.
type Tree struct {
	m       *crush.Map
	parents map[crush.ItemID]crush.ItemID // first non-shadow bucket that contains each item
	weights map[crush.ItemID]crush.Weight // weight of each item in its parent bucket
}

// Of returns the tree for m, reusing t if it already describes m. t may be nil.
func (t *Tree) Of(m *crush.Map) *Tree {
	if t != nil && t.m == m {
		return t
	}
	t = &Tree{m, make(map[crush.ItemID]crush.ItemID), make(map[crush.ItemID]crush.Weight)}
	if m == nil {
		return t
	}
	for i := range m.Buckets {
		b := &m.Buckets[i]
		for _, it := range b.Items {
			if _, held := t.parents[it.ID]; !held && !b.IsShadow() {
				t.parents[it.ID], t.weights[it.ID] = b.ID, it.Weight
			}
		}
	}
	return t
}

// Contains reports whether an OSD is in any CRUSH bucket.
func (t *Tree) Contains(id osdmap.OSDID) bool { _, ok := t.parents[crush.ItemID(id)]; return ok }

// Weight returns the CRUSH weight of an OSD, or 0 if it is in no bucket.
func (t *Tree) Weight(id osdmap.OSDID) crush.Weight { return t.weights[crush.ItemID(id)] }

// ancestor returns the bucket of the given type that contains an OSD, directly or indirectly.
func (t *Tree) ancestor(id osdmap.OSDID, kind string) (crush.ItemID, bool) {
	typ, ok := crush.TypeID(0), false
	if t.m != nil {
		typ, ok = t.m.TypeNamed(kind)
	}
	for at := crush.ItemID(id); ok; {
		parent, held := t.parents[at]
		if !held {
			return 0, false
		}
		if b, _ := t.m.Bucket(parent); b.Type == typ {
			return parent, true
		}
		at = parent
	}
	return 0, false
}

// Domain returns the failure domain of an OSD: the bucket of the given type that contains it, or the OSD itself if
// there is none.
func (t *Tree) Domain(id osdmap.OSDID, kind string) crush.ItemID {
	if b, ok := t.ancestor(id, kind); ok {
		return b
	}
	return crush.ItemID(id)
}

// Name returns the name of the bucket of the given type that contains an OSD, or "" if there is none.
func (t *Tree) Name(id osdmap.OSDID, kind string) string {
	if b, ok := t.ancestor(id, kind); ok {
		return t.m.ItemName(b)
	}
	return ""
}

// Location returns the buckets that contain an OSD, as type=name, innermost first.
func (t *Tree) Location(id osdmap.OSDID) []string {
	at := []string{}
	for item := crush.ItemID(id); ; {
		parent, held := t.parents[item]
		if !held {
			return at
		}
		b, _ := t.m.Bucket(parent)
		at = append(at, t.m.TypeName(b.Type)+"="+b.Name)
		item = parent
	}
}

// CrushWeight returns the weight of an OSD in its bucket, or false if it is in none.
func CrushWeight(m *crush.Map, id osdmap.OSDID) (crush.Weight, bool) {
	for i := range m.Buckets {
		for _, it := range m.Buckets[i].Items {
			if it.ID == crush.ItemID(id) && !m.Buckets[i].IsShadow() {
				return it.Weight, true
			}
		}
	}
	return 0, false
}
