package disk

import (
	"slices"

	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// A family is an object, its clones, and all their kept writes. Only members of one family share blocks, and only at
// the same offset. The store can therefore tell whether a block is still in use by checking the family, and needs no
// reference counts.

// sharing holds a store's in-memory state about families (objects with their clones and kept writes). Only the
// committer uses it. The zero value is empty.
type sharing struct {
	kept   keptIndex
	cloned map[osdmap.PoolID]bool // pools that may have clones; other pools skip the search for clones
}

// note records that k's pool may have clones, if k names a clone.
func (s *sharing) note(k store.Key) {
	if k.IsClone() {
		if s.cloned == nil {
			s.cloned = make(map[osdmap.PoolID]bool)
		}
		s.cloned[k.Pool] = true
	}
}

// families determines, within one batch, which members of an object's family use a block.
type families struct {
	b *batch
	*sharing
	// clones holds the clones in batch.objects, keyed by head. They may not have been stored yet.
	clones   map[store.Key][]*object
	searched map[store.Key]bool // heads whose stored clones have all been loaded
	found    []member           // buffer for the result of members
}

// member is a block group of one member of a family. Either object or kept is set.
type member struct {
	group  *blockGroup
	object *object
	kept   *keptWrite
}

// loaded records that the batch has loaded an object.
func (f *families) loaded(o *object) {
	if !o.key.IsClone() {
		return
	}
	if f.clones == nil {
		f.clones = make(map[store.Key][]*object)
	}
	f.note(o.key)
	f.clones[o.key.Head()] = append(f.clones[o.key.Head()], o)
}

// unloaded records that the batch has discarded all its objects.
func (f *families) unloaded() { f.clones, f.searched = nil, nil }

// load makes the batch load an object's head and all its clones, and returns the head.
func (f *families) load(k store.Key) (*object, error) {
	head, err := f.b.object(k.Head())
	if err != nil || !f.cloned[k.Pool] || f.searched[head.key] {
		return head, err
	}
	from, to := cloneRange(head.row)
	c := f.b.view.cursor(bucketObjects).until(to)
	for row, _ := c.seek(from); row != nil; row, _ = c.next() {
		if clone, rest, err := splitObject(row); err == nil && len(rest) == 0 {
			if _, err := f.b.object(clone); err != nil {
				return nil, err
			}
		}
	}
	if f.searched == nil {
		f.searched = make(map[store.Key]bool)
	}
	f.searched[head.key] = true
	return head, c.err()
}

// members returns the nth block group of each member of an object's family. The result is valid until the next call.
func (f *families) members(k store.Key, n uint32) ([]member, error) {
	head, err := f.load(k)
	if err != nil {
		return nil, err
	}
	f.found = append(f.found[:0], member{object: head})
	for _, o := range f.clones[head.key] {
		f.found = append(f.found, member{object: o})
	}
	for i, m := range f.found {
		// A corrupt record's size is unknown, so assume the maximum: the groups stored outside the record still list
		// their blocks.
		if m.object.broken {
			m.object.longest = store.MaxObject
		}
		if f.found[i].group, err = m.object.group(f.b.view, n); err != nil {
			return nil, err
		}
	}
	for _, w := range f.kept.byHead[head.key] {
		if g := w.groups[n]; g != nil {
			f.found = append(f.found, member{group: g, kept: w})
		}
	}
	return f.found, nil
}

// sharers is like members, but returns nil in the common case where the object has no clones or kept writes.
func (f *families) sharers(o *object, n uint32) ([]member, error) {
	if !f.cloned[o.key.Pool] && f.kept.byHead[o.key] == nil {
		return nil, nil
	}
	return f.members(o.key, n)
}

// isUsed reports whether anything other than the group g uses g's ith block, in which case the block must be neither
// overwritten nor freed. members holds the block groups of g's family that cover the same offsets as g.
func (f *families) isUsed(members []member, g *blockGroup, i int) bool {
	isUser := func(m member) bool { return m.group != g && m.group.at[i] == g.at[i] }
	return f.b.c.blocks.isShared(g.at[i]) || slices.ContainsFunc(members, isUser)
}

// release frees g's ith block unless something else uses it; see isUsed.
func (f *families) release(members []member, g *blockGroup, i int) {
	if g.at[i] != 0 && !f.isUsed(members, g, i) {
		f.b.free(g.at[i])
	}
}

// releaseGroup releases all blocks of g, which was the nth group of the object k or of one of its kept writes.
func (f *families) releaseGroup(k store.Key, n uint32, g *blockGroup) error {
	if g.n == 0 {
		return nil
	}
	members, err := f.members(k, n)
	if err != nil {
		return err
	}
	for i := range g.n {
		f.release(members, g, i)
	}
	return nil
}

// claims distinguishes blocks that are legitimately shared within a family from blocks that unrelated objects claim by
// mistake. It is used in scans of the whole store, which must visit the members of a family consecutively.
type claims struct {
	counted *keptIndex // kept writes whose blocks an earlier scan has counted; may be nil
	head    store.Key
	groups  map[uint32][]*blockGroup // the groups of the current family, by number
}

// first returns a copy of g, the nth group of the object k, with only the blocks that no earlier member of its family
// has claimed.
func (c *claims) first(k store.Key, n uint32, g *blockGroup) *blockGroup {
	if c.groups == nil || c.head != k.Head() {
		c.head, c.groups = k.Head(), make(map[uint32][]*blockGroup)
		if c.counted != nil {
			for _, w := range c.counted.byHead[c.head] {
				for n, g := range w.groups {
					c.groups[n] = append(c.groups[n], g)
				}
			}
		}
	}
	own := *g
	for _, other := range c.groups[n] {
		for i, at := range other.at {
			if own.at[i] == at {
				own.at[i] = 0
			}
		}
	}
	if own.at != [groupBlocks]uint64{} {
		c.groups[n] = append(c.groups[n], &own)
	}
	return &own
}
