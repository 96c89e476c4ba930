package main

import (
	"slices"
	"testing"

	"zeph/internal/sim/scenario"
	_ "zeph/internal/test/testenv"
)

func TestEverySeedGivesValidWorkloads(t *testing.T) {
	t.Parallel()
	for seed := range uint64(10) {
		all := generate(seed)
		if len(all) != 20 || !slices.Equal(all, generate(seed)) || slices.Equal(all, generate(seed+1)) {
			t.Errorf("seed %d: expected twenty workloads that depend only on the seed", seed)
		}
		for _, w := range all {
			if _, err := scenario.Parse(w.name, []byte(w.scenario)); err != nil {
				t.Error(err)
			}
		}
	}
}

func TestConclusionComparesMedians(t *testing.T) {
	t.Parallel()
	lab := sample{speed: []float64{100, 1, 900}, tail: []float64{10, 10, 500}}
	got := conclusion([]*row{
		{real: lab, predicted: sample{[]float64{150}, []float64{4}}},
		{real: lab, predicted: sample{[]float64{50}, []float64{20}}},
	})
	const want = "1 of 2 throughputs and recovery times are within a factor of 1.5, and all within 2.0.\n" +
		"1 of 2 p99 latencies are within a factor of 2, and all within 2.5.\n"
	if got != want {
		t.Errorf("got\n%s", got)
	}
}
