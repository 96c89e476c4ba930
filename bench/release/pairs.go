package main

import (
	"fmt"
	"math"
	"slices"

	"zeph/bench/internal/figures"
	"zeph/internal/lab/stats"
)

const (
	minPairs = 6 // fewer give no 95 % interval
	maxPairs = 1000
)

// The indexes of the two sides of a comparison.
const (
	subject  = iota // this tree, unless -subject names another build
	baseline        // the release that it is compared with
)

// turns returns the order of the sides in a pair of runs. It alternates, so that a drift in speed affects both alike.
func turns(pair int) [2]int { return [2]int{pair % 2, 1 - pair%2} }

// pairs holds the values of both sides. Values with the same index were measured back to back.
type pairs [2][]float64

func (p pairs) ratios() (ratios []float64) {
	for i := range p[subject] {
		ratios = append(ratios, p[subject][i]/p[baseline][i])
	}
	return ratios
}

const withinNoise = "within the noise"

// trend says what the confidence interval of the ratio of two rates shows.
func (p pairs) trend() string {
	switch low, high := medianInterval(p.ratios()); {
	case high < 1:
		return "slower"
	case low > 1:
		return "faster"
	}
	return withinNoise
}

// cells returns both median rates, the median ratio with its confidence interval, and the trend if repeat confirms it.
// repeat is empty if the row was measured only once.
func (p pairs) cells(repeat pairs) []string {
	trend := p.trend()
	switch {
	case trend == withinNoise:
	case len(repeat[subject]) == 0:
		trend += ", " + string(suspicious)
	case repeat.trend() != trend:
		trend = string(notRepeated)
	}
	ratios := p.ratios()
	low, high := medianInterval(ratios)
	return []string{
		figures.Number(stats.Median(p[0])), figures.Number(stats.Median(p[1])),
		fmt.Sprintf("%.2f", stats.Median(ratios)), fmt.Sprintf("%.2f–%.2f", low, high), trend,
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
