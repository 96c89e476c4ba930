package disk

import (
	"zeph/pkg/osdmap"
	"zeph/pkg/store"
)

// marker scans a store during Open, to find the blocks in use and the kept writes.
type marker struct {
	s      *Store
	claims claims
	seals  map[osdmap.PGID]uint64 // sum of the object record hashes of each PG
}

// markAll marks all blocks in use, and returns the sum of the object record hashes of each PG.
func markAll(s *Store) (seals map[osdmap.PGID]uint64, err error) {
	m := &marker{s: s, seals: make(map[osdmap.PGID]uint64)}
	for _, scan := range []func() error{m.markKept, m.markObjects, m.markGroups} {
		if err := scan(); err != nil {
			return nil, err
		}
		m.claims = claims{counted: &s.committer.sharing.kept}
	}
	return m.seals, nil
}

func (m *marker) owner(k store.Key) *pgRecord { return m.s.committer.pgs.ownerOf(k) }

// markKept loads the kept writes. It ignores any that belong to no PG, because they can never be undone.
func (m *marker) markKept() error {
	s := m.s
	kept, _, err := readKept(s.views.shown, keptPrefix, nil)
	for _, w := range kept {
		p := m.owner(w.Key)
		if p == nil {
			continue
		}
		s.committer.sharing.note(w.Key)
		s.committer.sharing.kept.add(p.state.Span.PG, w)
		for n, g := range w.groups {
			m.mark(m.claims.first(w.Key, n, g))
		}
	}
	return err
}

// markObjects marks the blocks that object records refer to.
func (m *marker) markObjects() error {
	s := m.s
	c := s.views.shown.cursor(bucketObjects)
	for k, v := c.seek(nil); k != nil; k, v = c.next() {
		if key, _, err := splitObject(k); err == nil && key.Pool > 0 {
			s.committer.sharing.note(key)
			if p := m.owner(key); p != nil {
				m.seals[p.state.Span.PG] += sealOf(v)
			} else {
				s.hasUnowned = true
			}
		}
		version, payload, err := unsealedAs(bucketObjects, k, v)
		if err != nil {
			s.releaser.corrupt = true
		} else if version == chunkedRecord {
			s.migration.chunked++
			s.migrating.Store(true)
		} else if r, err := decodeRecord(version, payload); err == nil {
			m.markGroup(k, &r.blocks)
		} else {
			s.releaser.corrupt = true
		}
	}
	return c.err()
}

func (m *marker) markGroups() error {
	c := m.s.views.shown.cursor(bucketBlocks)
	for k, _ := c.seek(nil); k != nil; k, _ = c.next() {
		var g blockGroup
		if payload, err := c.payload(); err == nil && g.decode(payload) == nil {
			m.markGroup(k, &g)
		} else {
			m.s.releaser.corrupt = true
		}
	}
	return c.err()
}

// markGroup marks the blocks of the group that is stored under a key of bucketObjects or bucketBlocks.
func (m *marker) markGroup(row []byte, g *blockGroup) {
	if m.s.committer.super.format != format { // in the base format nothing shares blocks, so the key need not be parsed
		if key, n, err := splitGroup(row); err == nil {
			g = m.claims.first(key, n, g)
		}
	}
	m.mark(g)
}

func (m *marker) mark(g *blockGroup) {
	for _, at := range g.at[:g.n] {
		if at != 0 {
			m.s.blocks.mark(at)
		}
	}
}
