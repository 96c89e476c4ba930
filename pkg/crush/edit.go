package crush

import (
	"errors"
	"fmt"
	"slices"
)

// Each edit returns a modified copy and leaves the original map unchanged. It also rebuilds the shadow trees and
// validates the result.

// ErrUnknownItem means that the map has no device or bucket with that name or id.
var ErrUnknownItem = errors.New("no such device or bucket")

// Location is a position in the hierarchy, given by its ancestor buckets, such as "host=h1 rack=r2". When an item is
// placed at a location, any missing bucket is created under the next higher bucket in the location.
type Location []Place

// Place is one bucket of a location.
type Place struct{ Type, Name string }

// AddDevice returns a map with a new device at a location. The class of the device may be empty.
func (m *Map) AddDevice(d Device, w Weight, at Location) (*Map, error) {
	if d.ID < 0 || d.ID > MaxDeviceID {
		return nil, fmt.Errorf("add device %q: id %d must be 0 to %d", d.Name, d.ID, MaxDeviceID)
	}
	e := editor{m.Clone()}
	if e.parents(d.ID) != nil {
		return nil, fmt.Errorf("add device %q: the map already has device %d", d.Name, d.ID)
	}
	i, exists := slices.BinarySearchFunc(e.m.Devices, d.ID, func(d Device, id ItemID) int { return int(d.ID - id) })
	if exists {
		e.m.Devices[i] = d
	} else {
		e.m.Devices = slices.Insert(e.m.Devices, i, d)
	}
	if err := e.insert(d.ID, w, at); err != nil {
		return nil, fmt.Errorf("add device %q: %w", d.Name, err)
	}
	return e.done("add device " + d.Name)
}

// Move returns a map with a device, or a bucket and its subtree, moved to a new location.
func (m *Map) Move(id ItemID, to Location) (*Map, error) {
	e := editor{m.Clone()}
	name := m.ItemName(id)
	w, err := e.weight(id)
	if err != nil {
		return nil, fmt.Errorf("move %s: %w", name, err)
	}
	e.removeFromParents(id)
	if err := e.insert(id, w, to); err != nil {
		return nil, fmt.Errorf("move %s: %w", name, err)
	}
	return e.done("move " + name)
}

// Reweight returns a map in which a device has a new weight in all buckets that contain it.
func (m *Map) Reweight(id ItemID, w Weight) (*Map, error) {
	e := editor{m.Clone()}
	holders := e.parents(id)
	if id.IsBucket() {
		return nil, fmt.Errorf("reweight %s: it is a bucket, and its weight is the sum of its items' weights", m.ItemName(id))
	}
	if holders == nil {
		return nil, fmt.Errorf("reweight %s: %w", m.ItemName(id), ErrUnknownItem)
	}
	for _, h := range holders {
		e.setWeight(h, id, w)
	}
	return e.done("reweight " + m.ItemName(id))
}

// SetClass returns a map in which a device has a new class. An empty class means none.
func (m *Map) SetClass(id ItemID, class string) (*Map, error) {
	e := editor{m.Clone()}
	switch {
	case id.IsBucket() || e.parents(id) == nil:
		return nil, fmt.Errorf("set the class of %s: %w", m.ItemName(id), ErrUnknownItem)
	case class != "" && !validName(class):
		return nil, fmt.Errorf("class %q: expected letters, digits, '-', '_' and '.'", class)
	}
	i, exists := slices.BinarySearchFunc(e.m.Devices, id, func(d Device, id ItemID) int { return int(d.ID - id) })
	if !exists {
		e.m.Devices = slices.Insert(e.m.Devices, i, Device{ID: id, Name: m.ItemName(id)})
	}
	e.m.Devices[i].Class = class
	return e.done("set the class of " + m.ItemName(id))
}

// Remove returns a map with a device or an empty bucket removed.
func (m *Map) Remove(id ItemID) (*Map, error) {
	e := editor{m.Clone()}
	name := m.ItemName(id)
	if b, ok := e.m.Bucket(id); ok && len(b.Items) > 0 {
		return nil, fmt.Errorf("remove %s: the bucket still contains %s; move or remove its items first", name, m.ItemName(b.Items[0].ID))
	} else if !ok && e.parents(id) == nil {
		return nil, fmt.Errorf("remove %s: %w", name, ErrUnknownItem)
	}
	e.removeFromParents(id)
	e.m.Devices = slices.DeleteFunc(e.m.Devices, func(d Device) bool { return d.ID == id })
	isItemOrShadow := func(b Bucket) bool { return b.ID == id || (id < 0 && b.ShadowOf == id) }
	e.m.Buckets = slices.DeleteFunc(e.m.Buckets, isItemOrShadow)
	for i := range e.m.ChooseArgs {
		args := &e.m.ChooseArgs[i].Args
		*args = slices.DeleteFunc(*args, func(a ChooseArg) bool { _, ok := e.m.Bucket(a.Bucket); return !ok })
	}
	return e.done("remove " + name)
}

// editor modifies a private copy of a map and propagates weight changes upward: a bucket's weight in its parent becomes
// the sum of its items' weights.
type editor struct{ m *Map }

func (e *editor) done(what string) (*Map, error) {
	next := e.m.RebuildShadows()
	if err := next.Validate(); err != nil {
		return nil, fmt.Errorf("%s: %w", what, err)
	}
	return next, nil
}

// parents returns the buckets that contain an item. It skips shadow buckets, which are rebuilt at the end.
func (e *editor) parents(id ItemID) []*Bucket {
	var holders []*Bucket
	for i := range e.m.Buckets {
		b := &e.m.Buckets[i]
		if !b.IsShadow() && b.index(id) >= 0 {
			holders = append(holders, b)
		}
	}
	return holders
}

func (b *Bucket) index(id ItemID) int {
	return slices.IndexFunc(b.Items, func(it Item) bool { return it.ID == id })
}

// weight returns the weight of an item. A bucket's weight is the sum of its items' weights, and a device's weight is
// read from its entry in the parent bucket.
func (e *editor) weight(id ItemID) (Weight, error) {
	if b, ok := e.m.Bucket(id); ok && !b.IsShadow() {
		return b.Weight(), nil
	}
	holders := e.parents(id)
	if holders == nil {
		return 0, ErrUnknownItem
	}
	return holders[0].Items[holders[0].index(id)].Weight, nil
}

// insert adds an item to the lowest bucket of a location.
func (e *editor) insert(id ItemID, w Weight, at Location) error {
	if len(at) == 0 {
		return errors.New("no location: expected one such as host=h1 root=default")
	}
	parent, err := e.findLocation(at)
	if err != nil {
		return err
	}
	if e.contains(id, parent) {
		return fmt.Errorf("%s is below %s", e.m.ItemName(parent), e.m.ItemName(id))
	}
	e.setWeight(e.appendItem(id, parent), id, w)
	return nil
}

// appendItem adds an item with weight 0 to the end of a bucket.
func (e *editor) appendItem(id, parent ItemID) *Bucket {
	b, _ := e.m.Bucket(parent)
	b.Items = append(b.Items, Item{ID: id})
	e.forEachArg(parent, func(a *ChooseArg) {
		for p := range a.Weights {
			a.Weights[p] = append(a.Weights[p], 0)
		}
		if len(a.IDs) > 0 {
			a.IDs = append(a.IDs, id)
		}
	})
	return b
}

// findLocation returns the lowest bucket of a location. It creates the buckets that do not exist.
func (e *editor) findLocation(at Location) (ItemID, error) {
	levels := slices.Clone(at)
	for i, p := range levels {
		if p.Name == "" || slices.ContainsFunc(levels[:i], func(other Place) bool { return other.Type == p.Type }) {
			return 0, fmt.Errorf("%s=%s: expected a name, and each type once in a location", p.Type, p.Name)
		}
		if t, ok := e.m.TypeNamed(p.Type); !ok || t == 0 {
			return 0, fmt.Errorf("%s=%s: the map has no bucket type %q", p.Type, p.Name, p.Type)
		}
	}
	slices.SortStableFunc(levels, func(a, b Place) int {
		ta, _ := e.m.TypeNamed(a.Type)
		tb, _ := e.m.TypeNamed(b.Type)
		return int(ta - tb)
	})
	lowest, child := ItemID(0), ItemID(0)
	for _, p := range levels {
		id, made, err := e.findBucket(p)
		if err != nil {
			return 0, err
		}
		if child != 0 {
			e.appendItem(child, id)
		} else {
			lowest = id
		}
		if !made {
			return lowest, nil
		}
		child = id
	}
	return lowest, nil
}

// findBucket returns the bucket that p names. If that bucket does not exist, findBucket creates it, without items.
func (e *editor) findBucket(p Place) (id ItemID, made bool, err error) {
	t, _ := e.m.TypeNamed(p.Type)
	if id, ok := e.m.ItemNamed(p.Name); ok {
		b, isBucket := e.m.Bucket(id)
		if !isBucket || b.Type != t || b.IsShadow() {
			return 0, false, fmt.Errorf("%s=%s: %s exists, but is not a %s", p.Type, p.Name, p.Name, p.Type)
		}
		return id, false, nil
	}
	id = -1
	at := 0
	for ; at < len(e.m.Buckets) && e.m.Buckets[at].ID == id; at++ {
		id--
	}
	e.m.Buckets = slices.Insert(e.m.Buckets, at, Bucket{ID: id, Name: p.Name, Type: t, Alg: Straw2})
	return id, true, nil
}

// contains reports whether the subtree rooted at from includes the item to.
func (e *editor) contains(from, to ItemID) bool {
	if from == to {
		return true
	}
	b, ok := e.m.Bucket(from)
	return ok && slices.ContainsFunc(b.Items, func(it Item) bool { return e.contains(it.ID, to) })
}

// removeFromParents removes an item from all buckets that contain it.
func (e *editor) removeFromParents(id ItemID) {
	for holders := e.parents(id); len(holders) > 0; holders = e.parents(id) { // a bucket may list the item twice
		b := holders[0]
		i := b.index(id)
		b.Items = slices.Delete(b.Items, i, i+1)
		e.forEachArg(b.ID, func(a *ChooseArg) {
			for p := range a.Weights {
				a.Weights[p] = slices.Delete(a.Weights[p], i, i+1)
			}
			if len(a.IDs) > 0 {
				a.IDs = slices.Delete(a.IDs, i, i+1)
			}
		})
		e.updateParents(b)
	}
}

// setWeight sets an item's weight in b and in the weight sets, and updates b's ancestors. As in Ceph, all items of a
// uniform bucket get the new weight.
func (e *editor) setWeight(b *Bucket, id ItemID, w Weight) {
	i := b.index(id)
	b.Items[i].Weight = w
	for j := range b.Items {
		if b.Alg == Uniform {
			b.Items[j].Weight = w
		}
	}
	e.forEachArg(b.ID, func(a *ChooseArg) {
		for p := range a.Weights {
			a.Weights[p][i] = w
		}
	})
	e.updateParents(b)
}

// updateParents sets the weight of b in the buckets that contain it, and recurses up to the roots.
func (e *editor) updateParents(b *Bucket) {
	for _, parent := range e.parents(b.ID) {
		i := parent.index(b.ID)
		parent.Items[i].Weight = b.Weight()
		for s := range e.m.ChooseArgs {
			e.updateParentSet(&e.m.ChooseArgs[s], parent, i, b)
		}
		e.updateParents(parent)
	}
}

// updateParentSet propagates a child's weight within one weight set. It sums the weights that the set gives to the
// child's items, and stores the sum as the weight of item i in the parent.
func (e *editor) updateParentSet(set *ChooseArgs, parent *Bucket, i int, child *Bucket) {
	a := set.arg(parent.ID)
	if a == nil {
		return
	}
	below := set.arg(child.ID)
	for p := range a.Weights {
		sum := child.Weight()
		if below != nil && len(below.Weights) > 0 {
			sum = 0
			for _, w := range below.Weights[min(p, len(below.Weights)-1)] {
				sum += w
			}
		}
		a.Weights[p][i] = sum
	}
}

func (set *ChooseArgs) arg(bucket ItemID) *ChooseArg {
	i := slices.IndexFunc(set.Args, func(a ChooseArg) bool { return a.Bucket == bucket })
	if i < 0 {
		return nil
	}
	return &set.Args[i]
}

func (e *editor) forEachArg(bucket ItemID, do func(*ChooseArg)) {
	for i := range e.m.ChooseArgs {
		if a := e.m.ChooseArgs[i].arg(bucket); a != nil {
			do(a)
		}
	}
}
