package placement

import (
	"reflect"
	"testing"

	"zeph/pkg/crush"
	"zeph/pkg/osdmap"
)

// TestInUp checks that InUp marks down OSDs up again, which restores their PG mappings, but leaves OSDs that are out
// unchanged.
func TestInUp(t *testing.T) {
	t.Parallel()
	healthy, err := Imagine(small(t), "osd out 7")
	if err != nil {
		t.Fatal(err)
	}
	healthy, err = InUp(healthy)
	if err != nil {
		t.Fatal(err)
	}
	if again, err := InUp(healthy); err != nil || again != healthy {
		t.Errorf("with no OSD down, the map is not the same; error %v", err)
	}
	broken, err := Imagine(healthy, "osd down 7; osd down 3; osd down 12")
	if err != nil {
		t.Fatal(err)
	}
	mended, err := InUp(broken)
	if err != nil {
		t.Fatal(err)
	}
	if !mended.IsUp(3) || !mended.IsUp(12) || mended.IsUp(7) || mended.Weight(12) != crush.One {
		t.Errorf("osd.3 up %v, osd.12 up %v with weight %v, osd.7 up %v", mended.IsUp(3), mended.IsUp(12), mended.Weight(12), mended.IsUp(7))
	}
	want, got := ups(t, healthy), ups(t, mended)
	if !reflect.DeepEqual(got, want) {
		t.Errorf("mappings differ from those before the OSDs went down")
	}
	if reflect.DeepEqual(ups(t, broken), want) {
		t.Error("no PG was on an OSD that went down, so this test shows nothing")
	}
}

// ups returns the up sets of all PGs of a map.
func ups(t *testing.T, m *osdmap.Map) map[osdmap.PGID][]osdmap.OSDID {
	t.Helper()
	table, err := NewTable(m)
	if err != nil {
		t.Fatal(err)
	}
	all := make(map[osdmap.PGID][]osdmap.OSDID)
	for p := range m.Pools() {
		for seed, mapping := range table.Pool(p.ID) {
			all[osdmap.PGID{Pool: p.ID, Seed: uint32(seed)}] = mapping.Up
		}
	}
	return all
}
