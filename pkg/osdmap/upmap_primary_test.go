package osdmap

import (
	"errors"
	"testing"
)

func TestUpmapPrimary(t *testing.T) {
	t.Parallel()
	before, pg := testMap(t, 4, 1), PGID{1, 3}
	c := before.Next(0)
	c.UpmapPrimary[pg] = 2
	if _, err := before.Apply(c); !errors.Is(err, ErrInvalid) {
		t.Errorf("without the feature: %v", err)
	}
	c.Require = FeatureUpmapPrimaries
	after := must(before.Apply(must(DecodeChange(must(c.Encode())))))
	dumped, _, err := ParseDump(after.Dump(), after.Crush())
	for name, m := range map[string]*Map{
		"applied": after,
		"decoded": must(DecodeMap(must(after.Encode()))),
		"diffed":  must(before.Apply(Diff(before, after))),
		"dumped":  must(dumped, err),
	} {
		if id, ok := m.UpmapPrimary(pg); !ok || id != 2 || m.Requires() != FeatureUpmapPrimaries {
			t.Errorf("%s: primary %v, %v; requires %v", name, id, ok, m.Requires())
		}
	}

	c = after.Next(0)
	pool, _ := after.Pool(1)
	child := PGID{1, pg.Seed + pool.PGNum}
	pool.PGNum *= 2
	c.Pools, c.Require = []Pool{pool}, FeatureSplit
	if id, _ := must(after.Apply(c)).UpmapPrimary(child); id != 2 {
		t.Errorf("the child of a split has primary %v", id)
	}

	removed, deleted := after.Next(0), after.Next(0)
	removed.UpmapPrimary[pg], deleted.RemovedPools = NoOSD, []PoolID{1}
	for _, m := range []*Map{must(after.Apply(removed)), must(after.Apply(deleted)), after.WithoutFeatures()} {
		for pg := range m.AllUpmapPrimaries() {
			t.Errorf("the entry of %v remains", pg)
		}
	}
}
