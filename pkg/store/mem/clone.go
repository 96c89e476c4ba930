package mem

import "slices"

// Clone returns a new store that holds a copy of this store's durable state, like a disk image.
func (s *Store) Clone() *Store {
	c := New(s.cfg)
	c.used, c.writes = s.used, s.writes
	for _, o := range s.objects {
		c.objects = append(c.objects, o.copy())
	}
	for _, w := range s.kept {
		w.before = w.before.copy()
		c.kept = append(c.kept, w)
	}
	for _, p := range s.pgs {
		n := *p
		n.log, n.rows = slices.Clone(p.log), slices.Clone(p.rows)
		n.damagedRows, n.damagedLog = slices.Clone(p.damagedRows), slices.Clone(p.damagedLog)
		c.pgs = append(c.pgs, &n)
	}
	return c
}
