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
	if got, want := p.cells(), []string{"315", "350", "0.90", "0.90–0.90", "slower"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
