package main

import (
	"slices"
	"testing"
)

func TestMedianInterval(t *testing.T) {
	for n, want := range map[int][2]float64{6: {1, 6}, 12: {3, 10}, 20: {6, 15}, 100: {40, 61}} {
		var ranks []float64
		for i := range n {
			ranks = append(ranks, float64(n-i))
		}
		if low, high := medianInterval(ranks); low != want[0] || high != want[1] {
			t.Errorf("%d values: got the ranks %v and %v, want %v", n, low, high, want)
		}
	}
}

func TestLossShowsDespiteDrift(t *testing.T) {
	p := pairs{{90, 180, 270, 360, 450, 540}, {100, 200, 300, 400, 500, 600}}
	if got, want := p.cells(p), []string{"315", "350", "0.90", "0.90–0.90", "slower"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLossMustRepeat(t *testing.T) {
	slow, fast := slices.Repeat([]float64{90}, minPairs), slices.Repeat([]float64{100}, minPairs)
	for want, c := range map[string]struct{ first, repeat pairs }{
		"within the noise":    {first: pairs{fast, fast}},
		"slower, unconfirmed": {first: pairs{slow, fast}},
		"did not repeat":      {pairs{slow, fast}, pairs{fast, fast}},
	} {
		if got := c.first.cells(c.repeat); got[len(got)-1] != want {
			t.Errorf("got %q, want the verdict %q", got, want)
		}
	}
}
