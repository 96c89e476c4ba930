package osdmap

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

func TestDigest(t *testing.T) {
	t.Parallel()
	m := testMap(t, 3, 2)
	// If this value changes, upgraded daemons take the maps of the others for another history.
	const released uint64 = 0xb0be3bc14784ff38
	if got := m.Digest(); got != released {
		t.Errorf("got %#x, want %#x", got, released)
	}
	if next(t, m, func(c *Change) { c.Modified++ }).Digest() != m.Digest() {
		t.Error("an empty change alters the digest")
	}
	if next(t, m, func(c *Change) { c.OSDs[1] = OSDChange{Down: true} }).Digest() == m.Digest() {
		t.Error("marking an OSD down does not alter the digest")
	}
}

// TestDigester compares a Digester with Map.Digest on a tree of histories, which copies of the Digester follow.
func TestDigester(t *testing.T) {
	t.Parallel()
	type step struct {
		m *Map
		d Digester
	}
	for _, hosts := range []int{9, 12, 128} { // the header of the list of OSDs grows at 24 and at 256 OSDs
		r := rand.New(rand.NewPCG(1, uint64(hosts)))
		steps := []step{{m: testMap(t, hosts, 2)}}
		for i := range 300 {
			s := steps[max(0, len(steps)-1-r.IntN(2))]
			s.m = next(t, s.m, func(c *Change) { editAtRandom(r, s.m, c) })
			if got, want := s.d.Digest(s.m), s.m.Digest(); got != want {
				t.Fatalf("%d hosts, step %d: got %#x, want %#x", hosts, i, got, want)
			}
			steps = append(steps, s)
		}
	}
}

func editAtRandom(r *rand.Rand, m *Map, c *Change) {
	id := OSDID(r.IntN(m.MaxOSD()))
	if r.IntN(2) == 0 {
		id %= 3 // the first OSDs decide how the lists of address names are numbered
	}
	switch kind := r.IntN(10); {
	case kind == 0:
		c.Crush = testCrush(1+r.IntN(m.MaxOSD()/2), 2)
	case kind == 1 && m.Has(FlagNoOut):
		c.ClearFlags = FlagNoOut
	case kind == 1:
		c.SetFlags = FlagNoOut
	case kind == 2: // an empty change
	case !m.Exists(id):
		c.OSDs[id] = OSDChange{Create: true}
	case kind == 3:
		c.PGTemp[PGID{1, r.Uint32N(32)}] = []OSDID{id}
	case m.IsUp(id):
		c.OSDs[id] = OSDChange{Down: true}
	case kind < 7:
		c.OSDs[id] = OSDChange{Remove: true}
	default:
		boot := testBoot(id, uint64(c.Epoch()))
		boot.Addrs = boot.Addrs[r.IntN(4):]
		c.OSDs[id] = OSDChange{Up: boot}
	}
}

// TestDigesterReusesEncodings fails if a Digester falls back to encoding the whole map, which gives the same result.
func TestDigesterReusesEncodings(t *testing.T) {
	t.Parallel()
	m := testMap(t, 10, groupSize)
	var before Digester
	before.Digest(m)
	after := before
	after.Digest(next(t, m, func(c *Change) { c.OSDs[3*groupSize] = OSDChange{Down: true} }))
	for i := range 10 {
		if reused := &before.groups[i].encoded[0] == &after.groups[i].encoded[0]; reused != (i != 3) {
			t.Errorf("the encoding of group %d was reused: %t", i, reused)
		}
		if reused := before.hashes[1+i] == after.hashes[1+i]; reused != (i < 3) {
			t.Errorf("the hash up to group %d was reused: %t", i, reused)
		}
	}
}

// BenchmarkDigest measures an epoch in which one OSD goes down, averaged over the OSD's position in the map.
func BenchmarkDigest(b *testing.B) {
	for _, osds := range []int{1000, 10_000} {
		m := testMap(b, osds/20, 20)
		var before Digester
		before.Digest(m)
		var maps []*Map
		for id := osds / 20; id < osds; id += osds / 10 {
			maps = append(maps, next(b, m, func(c *Change) { c.OSDs[OSDID(id)] = OSDChange{Down: true} }))
		}
		b.Run(fmt.Sprint(osds, "/whole"), func(b *testing.B) {
			for b.Loop() {
				maps[0].Digest()
			}
		})
		b.Run(fmt.Sprint(osds, "/digester"), func(b *testing.B) {
			for i := 0; b.Loop(); i++ {
				d := before
				d.Digest(maps[i%len(maps)])
			}
		})
	}
}
