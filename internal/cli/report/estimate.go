// Package report presents the results of experiments: means with confidence intervals, figures, and self-contained HTML
// pages. It is the only package that imports gonum, which is large, so the daemons and the WebAssembly build must not
// import it.
package report

import (
	"math"
	"strconv"

	"gonum.org/v1/gonum/mathext"
)

// Estimate is the mean of a sample, with its 95 % confidence interval.
type Estimate struct {
	N      int     `json:"n"` // size of the sample
	Mean   float64 `json:"mean"`
	Margin float64 `json:"margin,omitempty"` // half the width of the interval; 0 if N is 1, which gives no interval
	// AtLeast means that some values of the sample are only lower bounds. So is Mean then, and it has no interval.
	AtLeast bool `json:"at_least,omitempty"`
}

// Mean estimates the mean of the population from which the values were drawn independently. It uses Student's t
// distribution, because a study has few seeds.
func Mean(values []float64) Estimate {
	e := Estimate{N: len(values)}
	var squares float64
	for i, v := range values { // Welford's update, which is exact if all values are equal
		delta := v - e.Mean
		e.Mean += delta / float64(i+1)
		squares += delta * (v - e.Mean)
	}
	if n := float64(e.N); n > 1 {
		e.Margin = student95(n-1) * math.Sqrt(squares/(n-1)/n)
	}
	return e
}

// student95 returns the t for which P(|T| > t) is 5 %, where T has Student's distribution.
func student95(degrees float64) float64 {
	x := mathext.InvRegIncBeta(degrees/2, 0.5, 0.05)
	return math.Sqrt(degrees * (1 - x) / x)
}

// String formats the estimate, such as "12.3 ± 0.4" or "≥ 12.3". It returns "-" for an empty sample.
func (e Estimate) String() string {
	switch {
	case e.N == 0:
		return "-"
	case e.AtLeast:
		return "≥ " + Number(e.Mean)
	case e.N == 1 || (e.Mean == 0 && e.Margin == 0):
		return Number(e.Mean)
	}
	digits := decimals(max(math.Abs(e.Mean), e.Margin))
	return strconv.FormatFloat(e.Mean, 'f', digits, 64) + " ± " + strconv.FormatFloat(e.Margin, 'f', digits, 64)
}

// Number formats a measurement with three significant digits, or as a whole number if it has more.
func Number(v float64) string {
	if size := math.Abs(v); size != 0 && (size < 1e-3 || size >= 1e9) {
		return strconv.FormatFloat(v, 'e', 2, 64)
	}
	return strconv.FormatFloat(v, 'f', decimals(v), 64)
}

// decimals returns the number of decimal places that give v three significant digits.
func decimals(v float64) int {
	if v == 0 {
		return 0
	}
	return max(0, 2-int(math.Floor(math.Log10(math.Abs(v)))))
}
