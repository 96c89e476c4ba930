package osdmap

import (
	"bytes"
	"errors"
	"maps"
	"reflect"
	"strings"
	"testing"
)

// resize returns an edit that opts into splitting and changes pool 1.
func resize(m *Map, edit func(*Pool)) func(*Change) {
	return func(c *Change) {
		p, _ := m.Pool(1)
		edit(&p)
		c.Pools, c.Require = []Pool{p}, FeatureSplit
	}
}

func TestChildrenInheritMappings(t *testing.T) {
	t.Parallel()
	before := next(t, testMap(t, 4, 1), func(c *Change) {
		c.PGTemp[PGID{1, 1}], c.PGTemp[PGID{1, 2}], c.PGTemp[PGID{2, 1}] = []OSDID{0, 1}, []OSDID{2}, []OSDID{3}
		c.UpmapItems[PGID{1, 3}] = []UpmapItem{{0, 1}}
	})
	after := next(t, before, func(c *Change) {
		resize(before, func(p *Pool) { p.PGNum = 99 })(c)
		c.PGTemp[PGID{1, 2}] = nil  // this PG's new children get no pg_temp either
		c.PGTemp[PGID{1, 65}] = nil // an explicit entry overrides what a child inherits from its parent
		c.PGTemp[PGID{1, 97}] = []OSDID{3}
	})
	wantTemps := map[PGID][]OSDID{{1, 1}: {0, 1}, {1, 33}: {0, 1}, {1, 97}: {3}, {2, 1}: {3}}
	if got := maps.Collect(after.AllPGTemps()); !reflect.DeepEqual(got, wantTemps) {
		t.Errorf("pg_temp is %v, want %v", got, wantTemps)
	}
	wantItems := map[PGID][]UpmapItem{{1, 3}: {{0, 1}}, {1, 35}: {{0, 1}}, {1, 67}: {{0, 1}}}
	if got := maps.Collect(after.AllUpmapItems()); !reflect.DeepEqual(got, wantItems) {
		t.Errorf("pg_upmap_items is %v, want %v", got, wantItems)
	}
	b, _ := Diff(before, after).Encode()
	c, err := DecodeChange(b)
	if err != nil {
		t.Fatal(err)
	}
	if again, err := before.Apply(c); err != nil || encoded(t, again) != encoded(t, after) {
		t.Errorf("the diff does not reproduce the map: %v", err)
	}
}

func TestInvalidResize(t *testing.T) {
	t.Parallel()
	m := testMap(t, 4, 1)
	for _, tt := range []struct {
		want    string
		require Features
		edit    func(*Pool)
	}{
		{"cannot rise unless", 0, func(p *Pool) { p.PGNum = 33 }},
		{"cannot have targets", 0, func(p *Pool) { p.PGPNumTarget = 8 }},
		{"cannot be merged", FeatureSplit, func(p *Pool) { p.PGNum, p.PGPNum = 16, 16 }},
		{"pg_num target 16", FeatureSplit, func(p *Pool) { p.PGNumTarget = 16 }},
		{"pgp_num target 65", FeatureSplit, func(p *Pool) { p.PGNumTarget, p.PGPNumTarget = 64, 65 }},
		{"requires balancer", FeatureBalancer, func(*Pool) {}},
		{"requires bit9", 1 << 9, func(*Pool) {}},
	} {
		c := m.Next(0)
		resize(m, tt.edit)(c)
		c.Require = tt.require
		if _, err := m.Apply(c); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("got %v, want an error with %q", err, tt.want)
		}
	}
}

func TestTargetsAndFeaturesAreEncodedOnlyIfUsed(t *testing.T) {
	t.Parallel()
	before := testMap(t, 4, 1)
	plain := next(t, before, func(c *Change) {
		// pg_num and pgp_num already equal these targets, so the targets are cleared.
		resize(before, func(p *Pool) { p.PGNumTarget, p.PGPNumTarget = 32, 32 })(c)
		c.Require = 0
	})
	growing := next(t, before, resize(before, func(p *Pool) { p.PGNumTarget, p.PGPNumTarget = 128, 128 }))
	b, _ := growing.Encode()
	decoded, err := DecodeMap(b)
	if err != nil {
		t.Fatal(err)
	}
	if p, _ := decoded.Pool(1); decoded.Requires() != FeatureSplit || !p.Resizing() || p.TargetPGPNum() != 128 {
		t.Errorf("decoded map requires %v, pool %+v", decoded.Requires(), p)
	}
	if encoded(t, growing.WithoutFeatures()) != encoded(t, plain) {
		t.Error("WithoutFeatures differs from a map that never opted in")
	}
	if again, _ := growing.Encode(); !bytes.Equal(again, b) {
		t.Error("WithoutFeatures modified the map")
	}
}
