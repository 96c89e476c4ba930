package view

import (
	"fmt"
	"testing"

	"zeph/pkg/status"
)

func TestHotPGs(t *testing.T) {
	for _, c := range []struct {
		name  string
		total int
		ops   []uint64
		want  string
	}{
		{"even load", 4, []uint64{110, 100, 100, 90}, "[]"},
		{"nearly idle", 32, []uint64{3}, "[]"},
		{"one object", 32, []uint64{500}, "[{1.0 500 3}]"},
		{"skewed", 16, []uint64{800, 400, 200, 199, 1}, "[{1.0 800 3} {1.1 400 2} {1.2 200 1}]"},
	} {
		var top status.Top
		for i, ops := range c.ops {
			top.PGs = append(top.PGs, status.TopPG{PG: fmt.Sprint("1.", i), TopLoad: status.TopLoad{Ops: ops}})
			top.Total.Ops += ops
		}
		if got := fmt.Sprint(HotPGs(&top, c.total)); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}
