package daemon

import (
	"runtime/debug"
	"testing"
)

func TestGCPercent(t *testing.T) {
	for _, c := range []struct {
		name            string
		live, scannable uint64 // in MiB
		want            int
	}{
		{"before the first collection", 0, 0, 100},
		{"small heap", 30, 5, 100},
		{"mostly payloads", 100, 10, 45},
		{"only payloads", 10_000, 10, 5},
		{"half payloads", 200, 100, 30},
		{"no payloads", 1000, 1000, 55},
	} {
		if got := gcPercent(c.live<<20, c.scannable<<20); got != c.want {
			t.Errorf("%s: %d, want %d", c.name, got, c.want)
		}
	}
}

func TestChosenGCPercentIsKept(t *testing.T) {
	const chosen = 250
	defer debug.SetGCPercent(debug.SetGCPercent(chosen))
	LimitHeapGrowth()
	if got := debug.SetGCPercent(chosen); got != chosen {
		t.Errorf("the GC percentage is %d, want the program's own, %d", got, chosen)
	}
}
