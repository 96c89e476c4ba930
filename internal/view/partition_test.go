package view

import (
	"cmp"
	"slices"
	"strings"
	"testing"
)

// cut returns a change that partitions some daemons from others, or from all others if from is empty.
func cut(side, from string) func(*Frame) {
	near, far := strings.Fields(side), strings.Fields(from)
	separates := func(a, b string) bool {
		return slices.Contains(near, a) && !slices.Contains(near, b) && (from == "" || slices.Contains(far, b))
	}
	return func(f *Frame) {
		for i := range f.Daemons {
			d := &f.Daemons[i]
			d.Cut = ""
			for _, other := range f.Daemons {
				isCut := separates(d.Name, other.Name) || separates(other.Name, d.Name)
				if isCut && !slices.Contains(d.CutFrom, other.Name) {
					d.CutFrom = append(d.CutFrom, other.Name)
				}
			}
		}
		f.Partitions = append(f.Partitions, near)
		MarkSides(f.Daemons, f.Partitions)
	}
}

func TestMarkSides(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name  string
		frame *Frame
		want  string // for mon.a to mon.c and osd.0 to osd.3
	}{
		{"most OSDs", lab(cut("osd.0 osd.1 osd.2", "")), "- - - off off off -"},
		{"a monitor", lab(cut("mon.b", "")), "- off - - - - -"},
		{"a site", lab(cut("mon.a osd.0", "")), "off - - off - - -"},
		{"two partitions", lab(cut("osd.0 osd.1", ""), cut("mon.c", "")), "- - off off off - -"},
		{"one link", lab(cut("osd.2", "osd.0")), "- - - opposite - partly -"},
		{"from the monitors", lab(cut("osd.2", "mon.a mon.b mon.c")), "- - - - - partly -"},
		{"all monitors", lab(cut("mon.a mon.b mon.c", "")), "off off off opposite opposite opposite opposite"},
		{"a side that carries on", lab(cut("mon.a mon.b osd.0", "")), "partly partly opposite partly opposite opposite opposite"},
	} {
		var got []string
		for _, d := range c.frame.Daemons {
			got = append(got, cmp.Or(string(d.Cut), "-"))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %v, want %s", c.name, got, c.want)
		}
	}
}
