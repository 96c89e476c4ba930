package placement

import (
	"cmp"
	"fmt"
	"slices"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// Capacity is the number of replicas of one PG that a rule can place on a set of OSDs. CRUSH may still find fewer,
// because it gives up after a limited number of tries.
type Capacity struct {
	// Most and Least are the best and worst case, depending on which buckets the rule's steps choose. They differ
	// if a step can choose a bucket that has too few items for the next step.
	Most, Least int

	Limit string // why Least is below the pool's size, such as "root default has 2 usable hosts"; otherwise empty
}

// Capacity returns the rule's capacity, counting only the OSDs that exist, have a nonzero CRUSH weight, and satisfy the
// usable predicate.
func (c *Constraints) Capacity(usable func(osdmap.OSDID) bool) Capacity {
	var total Capacity
	positions := 0
	for i := range c.takes {
		t := &c.takes[i]
		var paths [][]crush.ItemID
		for id := range c.osds.OSDs() {
			if d := t.device(id); d.weight > 0 && usable(id) {
				paths = append(paths, d.path)
			}
		}
		room := c.capacityBelow(t, t.Root, 0, paths)
		total.Most += min(room.Most, t.Count)
		total.Least += min(room.Least, t.Count)
		if room.Least < t.Count {
			total.Limit = cmp.Or(total.Limit, room.Limit)
		}
		positions += t.Count
	}
	if positions < c.size {
		total.Limit = cmp.Or(total.Limit, fmt.Sprintf("the rule's steps choose only %d", positions))
	}
	return total
}

// capacityBelow returns the capacity of the subtree rooted at item, where l is the index of the level that chooses
// among item's descendants. paths holds the path to each usable OSD in that subtree.
func (c *Constraints) capacityBelow(t *Take, item crush.ItemID, l int, paths [][]crush.ItemID) Capacity {
	if l == len(t.levels) {
		if len(paths) == 0 {
			return Capacity{Limit: c.osds.Crush().ItemName(item) + " is not a usable OSD"}
		}
		return Capacity{Most: 1, Least: 1}
	}
	slices.SortFunc(paths, func(a, b []crush.ItemID) int { return cmp.Compare(a[l+1], b[l+1]) })
	var children []Capacity
	for len(paths) > 0 {
		child, n := paths[0][l+1], 1
		for n < len(paths) && paths[n][l+1] == child {
			n++
		}
		children, paths = append(children, c.capacityBelow(t, child, l+1, paths[:n])), paths[n:]
	}
	var room Capacity
	chosen := min(t.levels[l].n, len(children))
	slices.SortStableFunc(children, func(a, b Capacity) int { return cmp.Compare(b.Most, a.Most) })
	for _, child := range children[:chosen] {
		room.Most += child.Most
	}
	slices.SortStableFunc(children, func(a, b Capacity) int { return cmp.Compare(a.Least, b.Least) })
	for _, child := range children[:chosen] {
		room.Least, room.Limit = room.Least+child.Least, cmp.Or(room.Limit, child.Limit)
	}
	if chosen < t.levels[l].n {
		room.Limit = c.describeLevel(t, item, l, chosen)
	}
	return room
}

// describeLevel returns the text for Capacity.Limit when item contains only n usable items of the type that level l
// chooses.
func (c *Constraints) describeLevel(t *Take, item crush.ItemID, l, n int) string {
	m := c.osds.Crush()
	if last := t.levels[len(t.levels)-1].kind; last != 0 {
		return fmt.Sprintf("the rule's last step chooses buckets of type %s instead of OSDs", m.TypeName(last))
	}
	where, class := m.ItemName(item), ""
	if b, ok := m.Bucket(item); ok {
		where = m.TypeName(b.Type) + " " + m.ItemName(original(b))
		if b.IsShadow() {
			class = " for class " + b.Class
		}
	}
	kind := "OSD"
	if t.levels[l].kind != 0 {
		kind = m.TypeName(t.levels[l].kind)
	}
	if n != 1 {
		kind += "s"
	}
	return fmt.Sprintf("%s has %d usable %s%s", where, n, kind, class)
}

// Reaches reports whether the rule's steps lead to an OSD, regardless of its weight.
func (c *Constraints) Reaches(id osdmap.OSDID) bool {
	return slices.ContainsFunc(c.takes, func(t Take) bool { return t.device(id).path != nil })
}
