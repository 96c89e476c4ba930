package placement

import (
	"bytes"
	"cmp"

	"zeph/pkg/osdmap"
)

// Atlas caches decoded maps, changes, mappers and tables, so that OSDs in the same process can share them instead of
// recomputing them. All results are immutable. An Atlas is purely an optimization: callers get equal maps and tables
// whether or not they share one.
//
// An Atlas keeps the newest maps and recomputes anything that it has evicted. The zero value is ready for use. An Atlas
// is not safe for concurrent use, but the values that it returns are.
type Atlas struct {
	Remember int // number of maps to keep; 0 means 96

	entries     map[*osdmap.Map]*cachedMap
	order       []*cachedMap // oldest first
	changes     [cacheSize]cachedChange
	changesRead int
	digester    osdmap.Digester
}

// cachedChange is a decoded change with its encoding.
type cachedChange struct {
	encoded []byte
	change  *osdmap.Change
}

// cachedMap holds the results that were computed from one map. Results that were not requested yet are zero.
type cachedMap struct {
	m          *osdmap.Map
	mapper     *Mapper
	table      *Table
	encoded    []byte
	digest     uint64
	successors []successor
}

// successor is the map that results from applying a change to a cachedMap.
type successor struct {
	change []byte
	m      *osdmap.Map
}

// cacheSize is the number of changes that an Atlas keeps, and the default number of maps.
const cacheSize = 96

// entry returns a map's cache entry. On a miss it adds an empty entry, evicting the oldest one if the cache is full.
func (a *Atlas) entry(m *osdmap.Map) *cachedMap {
	s := a.entries[m]
	if s != nil {
		return s
	}
	if a.entries == nil {
		a.entries = make(map[*osdmap.Map]*cachedMap)
	}
	if len(a.order) >= cmp.Or(a.Remember, cacheSize) {
		delete(a.entries, a.order[0].m)
		a.order[0] = nil
		a.order = a.order[1:]
	}
	s = &cachedMap{m: m}
	a.entries[m] = s
	a.order = append(a.order, s)
	return s
}

// Decode returns the map with the given encoding.
func (a *Atlas) Decode(encoded []byte) (*osdmap.Map, error) {
	for _, s := range a.order {
		if s.encoded != nil && bytes.Equal(s.encoded, encoded) {
			return s.m, nil
		}
	}
	m, err := osdmap.DecodeMap(encoded)
	if err != nil {
		return nil, err
	}
	for _, s := range a.order { // reuse the cached map if Apply has already computed an identical one
		if s.m.Epoch() != m.Epoch() || s.encoded != nil {
			continue
		}
		if s.encoded, err = s.m.Encode(); err == nil && bytes.Equal(s.encoded, encoded) {
			return s.m, nil
		}
	}
	a.entry(m).encoded = encoded
	return m, nil
}

// Change decodes a change. The result is shared: do not modify it.
func (a *Atlas) Change(encoded []byte) (*osdmap.Change, error) {
	for _, d := range a.changes {
		if d.change != nil && bytes.Equal(d.encoded, encoded) {
			return d.change, nil
		}
	}
	c, err := osdmap.DecodeChange(encoded)
	if err != nil {
		return nil, err
	}
	a.changes[a.changesRead%cacheSize] = cachedChange{encoded, c}
	a.changesRead++
	return c, nil
}

// Apply returns the result of applying an encoded change to m. The Atlas retains the change, so do not modify it.
func (a *Atlas) Apply(m *osdmap.Map, change []byte) (*osdmap.Map, error) {
	s := a.entry(m)
	for _, n := range s.successors {
		if bytes.Equal(n.change, change) {
			return n.m, nil
		}
	}
	c, err := a.Change(change)
	if err != nil {
		return nil, err
	}
	next, err := m.Apply(c)
	if err != nil {
		return nil, err
	}
	s.successors = append(s.successors, successor{change, next})
	return next, nil
}

// Digest returns m.Digest().
func (a *Atlas) Digest(m *osdmap.Map) uint64 {
	s := a.entry(m)
	if s.digest == 0 {
		s.digest = a.digester.Digest(m)
	}
	return s.digest
}

// Mapper returns the Mapper of a map.
func (a *Atlas) Mapper(m *osdmap.Map) (*Mapper, error) {
	s := a.entry(m)
	if s.mapper != nil {
		return s.mapper, nil
	}
	var err error
	s.mapper, err = New(m)
	return s.mapper, err
}

// Table returns the mappings of all PGs of a map.
func (a *Atlas) Table(m *osdmap.Map) (*Table, error) {
	return a.table(m, func() (*Table, error) { return NewTable(m) })
}

// Next returns the table for m, which must be the successor of t's map. It recomputes only the mappings that may have
// changed.
func (a *Atlas) Next(t *Table, m *osdmap.Map) (*Table, error) {
	return a.table(m, func() (*Table, error) { return t.Next(m) })
}

func (a *Atlas) table(m *osdmap.Map, make func() (*Table, error)) (*Table, error) {
	if m.Epoch() == 0 { // The empty map of epoch 0 is not worth caching, because each caller has its own instance.
		return make()
	}
	s := a.entry(m)
	if s.table != nil {
		return s.table, nil
	}
	t, err := make()
	if err != nil {
		return nil, err
	}
	s.table, s.mapper = t, t.mapper
	return t, nil
}
