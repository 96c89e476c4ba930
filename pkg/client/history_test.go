package client

import (
	"errors"
	"testing"

	"zeph/pkg/osdmap"
	"zeph/pkg/wire"
)

// TestMapsOfThePast fetches old maps from a monitor that keeps epochs 4 and later.
func TestMapsOfThePast(t *testing.T) {
	t.Parallel()
	f := newFake(t)
	all := map[osdmap.Epoch]*osdmap.Map{}
	for range 7 {
		all[f.omap.Epoch()] = f.omap
		change := f.omap.Next(f.omap.Modified() + 1000)
		change.SetFlags, change.ClearFlags = osdmap.FlagNoOut&^f.omap.Flags(), osdmap.FlagNoOut&f.omap.Flags()
		next, err := f.omap.Apply(change)
		if err != nil {
			t.Fatal(err)
		}
		if f.omap.Epoch() >= 4 {
			f.past = append(f.past, f.omap)
		}
		f.omap = next
	}
	all[f.omap.Epoch()] = f.omap
	c := f.connect()
	same := func(m *osdmap.Map) {
		t.Helper()
		got, _ := m.Encode()
		want, _ := all[m.Epoch()].Encode()
		if string(got) != string(want) {
			t.Errorf("the map of epoch %d differs", m.Epoch())
		}
	}
	if m, err := c.MapAt(t.Context(), 6); err != nil || m.Epoch() != 6 {
		t.Errorf("epoch 6: %v, %v", m, err)
	} else {
		same(m)
	}
	for _, e := range []osdmap.Epoch{0, 3, 10} {
		if _, err := c.MapAt(t.Context(), e); !errors.Is(err, wire.NotFound) {
			t.Errorf("epoch %d: %v", e, err)
		}
	}
	for _, tt := range []struct{ first, last, from osdmap.Epoch }{{5, 7, 5}, {1, 9, 4}, {9, 9, 9}, {4, 4, 4}} {
		next := tt.from
		for m, err := range c.Maps(t.Context(), tt.first, tt.last) {
			if err != nil || m.Epoch() != next {
				t.Fatalf("epochs %d to %d: %v, %v, want epoch %d", tt.first, tt.last, m, err, next)
			}
			same(m)
			next++
		}
		if next != tt.last+1 {
			t.Errorf("epochs %d to %d end before %d", tt.first, tt.last, next)
		}
	}
	found := 0
	var last error
	for _, err := range c.Maps(t.Context(), 8, 12) {
		found, last = found+1, err
	}
	if found != 3 || !errors.Is(last, wire.NotFound) {
		t.Errorf("epochs 8 to 12: %d results, the last is %v", found, last)
	}
}
