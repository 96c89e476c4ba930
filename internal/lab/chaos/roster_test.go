package chaos

import (
	"slices"
	"testing"
)

func TestSelectorsIn(t *testing.T) {
	for _, tt := range []struct{ args, want []string }{
		{[]string{"the", "leader", "h1"}, []string{"the leader", "h1"}},
		{[]string{"osd.0,mon.a"}, []string{"osd.0", "mon.a"}},
		{[]string{"osd.0,", "osd.1"}, []string{"osd.0", "osd.1"}},
		{[]string{"host h1, all mons"}, []string{"host h1", "all mons"}},
		{[]string{","}, []string{","}},
		{[]string{""}, []string{""}},
	} {
		if got := selectorsIn(tt.args); !slices.Equal(got, tt.want) {
			t.Errorf("%q: %q, want %q", tt.args, got, tt.want)
		}
	}
}
