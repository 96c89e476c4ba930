package placement

import (
	"testing"

	"zeph/pkg/osdmap"
)

// TestInterval checks which changes to a pool or a mapping start a new interval.
func TestInterval(t *testing.T) {
	t.Parallel()
	type osds = []osdmap.OSDID
	for _, tt := range []struct {
		name   string
		change func(*osdmap.Pool, *Mapping)
		begins bool
	}{
		{"nothing", func(*osdmap.Pool, *Mapping) {}, false},
		{"another member of up", func(_ *osdmap.Pool, m *Mapping) { m.Up = osds{1, 2, 4} }, true},
		{"the order of up", func(_ *osdmap.Pool, m *Mapping) { m.Up = osds{1, 3, 2} }, true},
		{"a member of acting less", func(_ *osdmap.Pool, m *Mapping) { m.Acting = osds{1, 2} }, true},
		{"the order of acting", func(_ *osdmap.Pool, m *Mapping) { m.Acting = osds{1, 3, 2} }, true},
		{"the primary", func(_ *osdmap.Pool, m *Mapping) { m.ActingPrimary = 2 }, true},
		{"size", func(p *osdmap.Pool, _ *Mapping) { p.Size = 4 }, true},
		{"min_size", func(p *osdmap.Pool, _ *Mapping) { p.MinSize = 1 }, true},
		{"the lease", func(p *osdmap.Pool, _ *Mapping) { p.ReadLeaseMS = 2 * osdmap.DefaultReadLeaseMS }, true},
		{"the default lease, set explicitly", func(p *osdmap.Pool, _ *Mapping) { p.ReadLeaseMS = osdmap.DefaultReadLeaseMS }, false},
		{"raw alone", func(_ *osdmap.Pool, m *Mapping) { m.Raw, m.RawPrimary = osds{4, 2, 3}, 4 }, false},
		{"a rule with the same result", func(p *osdmap.Pool, _ *Mapping) { p.Rule = 1 }, false},
		{"the pool's name", func(p *osdmap.Pool, _ *Mapping) { p.Name = "other" }, false},
		{"the pool's flags", func(p *osdmap.Pool, _ *Mapping) { p.Flags |= osdmap.PoolFull }, false},
	} {
		pool := osdmap.Pool{Name: "data", Type: osdmap.Replicated, Size: 3, MinSize: 2}
		m := Mapping{Raw: osds{1, 2, 3}, Up: osds{1, 2, 3}, Acting: osds{1, 2, 3}, RawPrimary: 1, UpPrimary: 1, ActingPrimary: 1}
		before := IntervalOf(&pool, &m)
		tt.change(&pool, &m)
		if begins := !IntervalOf(&pool, &m).Equal(before); begins != tt.begins {
			t.Errorf("a change of %s begins an interval: %v, want %v", tt.name, begins, tt.begins)
		}
	}
}

func TestHolesDoNotStartIntervals(t *testing.T) {
	const hole = osdmap.NoOSD
	pool := &osdmap.Pool{Type: osdmap.Erasure, Size: 4, K: 2}
	of := func(primary osdmap.OSDID, osds ...osdmap.OSDID) Interval {
		return IntervalOf(pool, &Mapping{Up: osds, UpPrimary: primary, Acting: osds, ActingPrimary: primary})
	}
	want := of(2, 2, 1, 3)
	for _, iv := range []Interval{of(2, hole, 2, 1, 3), of(2, 2, 1, hole, 3), of(2, 1, hole, 2, 3)} {
		if !iv.Equal(want) {
			t.Errorf("got %+v, want %+v", iv, want)
		}
	}
	if iv := of(hole, hole, hole); len(iv.Up)+len(iv.Acting) != 0 {
		t.Errorf("a mapping of holes has members: %+v", iv)
	}
}
