package placement

import (
	"bytes"
	"slices"
	"testing"

	"zeph/pkg/osdmap"
)

// TestAtlasReturnsSharedResults checks that an Atlas returns the same cached result for the same input, and that this
// result equals an uncached computation.
func TestAtlasReturnsSharedResults(t *testing.T) {
	t.Parallel()
	var a Atlas
	encoded, err := small(t).Encode()
	if err != nil {
		t.Fatal(err)
	}
	decode := func() *osdmap.Map {
		m, err := a.Decode(bytes.Clone(encoded))
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	start := decode()
	if decode() != start {
		t.Error("the same bytes were decoded to two maps")
	}
	m, chain := start, []*osdmap.Map{start}
	var changes [][]byte
	for epoch := range 2 * cacheSize {
		c := m.Next(0)
		c.OSDs[osdmap.OSDID(epoch%18)] = osdmap.OSDChange{Down: m.IsUp(osdmap.OSDID(epoch % 18)), Up: boot(m, osdmap.OSDID(epoch%18))}
		b, err := c.Encode()
		if err != nil {
			t.Fatal(err)
		}
		changes = append(changes, b)
		if m, err = a.Apply(m, b); err != nil {
			t.Fatal(err)
		}
		if again, err := a.Apply(chain[len(chain)-1], bytes.Clone(b)); err != nil || again != m {
			t.Fatalf("epoch %d: the same change made two maps; error %v", m.Epoch(), err)
		}
		chain = append(chain, m)
	}
	if len(a.entries) != len(a.order) || len(a.order) > cacheSize {
		t.Errorf("%d maps, %d in order, at most %d are remembered", len(a.entries), len(a.order), cacheSize)
	}
	last := chain[len(chain)-2]
	table, err := a.Table(last)
	if err != nil {
		t.Fatal(err)
	}
	next, err := a.Next(table, m)
	if err != nil {
		t.Fatal(err)
	}
	if again, _ := a.Table(m); again != next {
		t.Error("the table of a map was computed twice")
	}
	checkNext(t, next, m)
	encoded, err = m.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if decode() != m {
		t.Error("a map that Apply computed was decoded to another map")
	}
	if mapper, _ := a.Mapper(m); mapper != next.Mapper() {
		t.Error("a map has two mappers")
	}
	m = chain[0] // start again from a map that has been evicted from the cache
	for _, b := range changes {
		if m, err = a.Apply(m, b); err != nil {
			t.Fatal(err)
		}
	}
	if got, _ := m.Encode(); !bytes.Equal(got, encoded) {
		t.Error("a map that was removed from the cache is computed differently")
	}
	if _, err := a.Decode([]byte("x")); err == nil {
		t.Error("bytes that are no map were accepted")
	}
	if _, err := a.Apply(m, slices.Concat(changes...)); err == nil {
		t.Error("bytes that are no change were accepted")
	}
}

// boot returns a boot record for an OSD that is down, and nil for one that is up.
func boot(m *osdmap.Map, id osdmap.OSDID) *osdmap.Boot {
	if m.IsUp(id) {
		return nil
	}
	return &osdmap.Boot{GID: uint64(m.Epoch()), Store: osdmap.UUID{2, byte(id)}}
}
