package main

import "math"

// axis maps values to positions from 0 to 1.
type axis struct {
	low, high float64
	log       bool
	ticks     []float64
}

// newAxis returns an axis that starts and ends on a tick mark. A linear axis starts at 0.
func newAxis(least, most float64, log bool) axis {
	a := axis{log: log}
	if log {
		for exponent := math.Floor(math.Log10(least)); a.high < most; exponent++ {
			a.high = math.Pow(10, exponent)
			a.ticks = append(a.ticks, a.high)
		}
		a.low = a.ticks[0]
		return a
	}
	step := stepFor(most / 5)
	for n := 0.0; a.high < most || n < 2; n++ {
		a.high = n * step
		a.ticks = append(a.ticks, a.high)
	}
	return a
}

// stepFor rounds a value up to the next number in the series …, 0.5, 1, 2, 5, 10, 20, …
func stepFor(value float64) float64 {
	if value <= 0 {
		return 1
	}
	unit := math.Pow(10, math.Floor(math.Log10(value)))
	for _, factor := range []float64{1, 2, 5} {
		if factor*unit >= value {
			return factor * unit
		}
	}
	return 10 * unit
}

func (a axis) position(value float64) float64 {
	if a.log {
		return math.Log(value/a.low) / math.Log(a.high/a.low)
	}
	return (value - a.low) / (a.high - a.low)
}
