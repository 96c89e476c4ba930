package crush

import "testing"

// TestTooManyPathsAreRefused checks that validation rejects a small map with 40 levels, in which each bucket contains
// both buckets of the next level. The map has a trillion paths, so code that follows each of them would never finish.
func TestTooManyPathsAreRefused(t *testing.T) {
	t.Parallel()
	m := &Map{Tunables: DefaultTunables(), Devices: []Device{{ID: 0, Name: "osd.0"}}}
	for level := range 40 {
		for i := range 2 {
			b := Bucket{ID: ItemID(-1 - 2*level - i), Type: 1, Alg: Straw2, Items: []Item{{0, One}}}
			if level < 39 {
				b.Items = []Item{{ItemID(-3 - 2*level), 1}, {ItemID(-4 - 2*level), 1}}
			}
			m.Buckets = append(m.Buckets, b)
		}
	}
	if err := m.Validate(); err == nil {
		t.Error("accepted")
	}
	m.Buckets = m.Buckets[40:] // 20 levels: half a million paths
	if err := m.Validate(); err != nil {
		t.Error(err)
	}
}
