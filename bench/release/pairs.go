package main

import (
	"fmt"
	"math"
	"slices"

	"zeph/bench/internal/figures"
	"zeph/internal/stats"
)

const (
	minPairs = 6 // fewer give no 95 % interval
	maxPairs = 1000
)

// pairs holds the rates of this tree and of the release. Rates with the same index were measured back to back.
type pairs [2][]float64

// cells returns both median rates, the median ratio with its confidence interval, and what the interval shows.
func (p pairs) cells() []string {
	var ratios []float64
	for i := range p[0] {
		ratios = append(ratios, p[0][i]/p[1][i])
	}
	low, high := medianInterval(ratios)
	verdict := "within the noise"
	switch {
	case high < 1:
		verdict = "slower"
	case low > 1:
		verdict = "faster"
	}
	return []string{
		figures.Number(stats.Median(p[0])), figures.Number(stats.Median(p[1])),
		fmt.Sprintf("%.2f", stats.Median(ratios)), fmt.Sprintf("%.2f–%.2f", low, high), verdict,
	}
}

// medianInterval returns a 95 % confidence interval for the median. It assumes no distribution, only that each value is
// as likely to be above the true median as below it.
func medianInterval(values []float64) (low, high float64) {
	n := len(values)
	exactly := math.Pow(0.5, float64(n)) // the probability that exactly k values are below the median
	k := 0
	for atMost := exactly; atMost <= 0.025; atMost += exactly {
		k++
		exactly *= float64(n-k+1) / float64(k)
	}
	sorted := slices.Sorted(slices.Values(values))
	return sorted[k-1], sorted[n-k]
}
