package mem

import "slices"

// Clone returns a new store that holds a copy of this store's durable state, like a disk image.
func (s *Store) Clone() *Store {
	c := New(s.cfg)
	c.used = s.used
	for _, o := range s.objects {
		n := *o
		n.data, n.attrs, n.omap = slices.Clone(o.data), slices.Clone(o.attrs), slices.Clone(o.omap)
		n.damagedBlocks, n.damagedRows = slices.Clone(o.damagedBlocks), slices.Clone(o.damagedRows)
		c.objects = append(c.objects, &n)
	}
	for _, p := range s.pgs {
		n := *p
		n.log, n.rows = slices.Clone(p.log), slices.Clone(p.rows)
		n.damagedRows, n.damagedLog = slices.Clone(p.damagedRows), slices.Clone(p.damagedLog)
		c.pgs = append(c.pgs, &n)
	}
	return c
}
