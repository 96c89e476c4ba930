package osdmap

import (
	"slices"
	"strings"
	"testing"
)

func TestSnaps(t *testing.T) {
	t.Parallel()
	m := New(UUID{1}, 0)
	m.pools = []Pool{{ID: 1, Type: Replicated}, {ID: 2, Type: Erasure}}
	first := Snap{Pool: 1, ID: 1, Name: "a"}
	for _, tt := range []struct {
		change Change
		want   string // part of the error, or ""
	}{
		{Change{NewSnaps: []Snap{first}}, "does not require"},
		{Change{Require: FeatureSnapshots, NewSnaps: []Snap{first}}, ""},
		{Change{NewSnaps: []Snap{{Pool: 1, ID: 1, Name: "b"}}}, "must be the new epoch"},
		{Change{NewSnaps: []Snap{{Pool: 1, ID: 2, Name: "a"}}}, "already used"},
		{Change{NewSnaps: []Snap{{Pool: 2, ID: 2, Name: "a"}}}, "no such replicated pool"},
		{Change{NewSnaps: []Snap{{Pool: 1, ID: 2, Name: "b"}, {Pool: 1, ID: 2, Name: "c"}}}, "must be unique"},
		{Change{RemovedSnaps: []Snap{first}, NewSnaps: []Snap{{Pool: 1, ID: 2, Name: "a"}}}, ""},
		{Change{RemovedSnaps: []Snap{first}}, "does not exist"},
	} {
		c := &tt.change
		c.Base, c.FSID = m.Epoch(), m.FSID()
		next, err := m.Apply(c)
		if (err == nil) != (tt.want == "") || err != nil && !strings.Contains(err.Error(), tt.want) {
			t.Fatalf("%+v %+v: %v, want %q", c.NewSnaps, c.RemovedSnaps, err, tt.want)
		}
		if err != nil {
			continue
		}
		if d := Diff(m, next); !slices.Equal(d.NewSnaps, c.NewSnaps) || !slices.Equal(d.RemovedSnaps, c.RemovedSnaps) {
			t.Errorf("the difference to epoch %d is %+v %+v", next.Epoch(), d.NewSnaps, d.RemovedSnaps)
		}
		if m = next; m.NewestSnap() != m.Epoch() || m.WithoutFeatures().NewestSnap() != 0 {
			t.Errorf("epoch %d: the newest snapshot is %d", m.Epoch(), m.NewestSnap())
		}
	}
}
