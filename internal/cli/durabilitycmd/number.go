package durabilitycmd

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"zeph/internal/sim/durability"
	"zeph/internal/text/units"
)

// estimate is a durability.Estimate that knows how to print itself.
type estimate durability.Estimate

// isUnseen reports whether a loss is possible, but no sample had one.
func (e estimate) isUnseen() bool { return e.Value == 0 && e.High > 0 }

func magnitude(x float64) int { return int(math.Floor(math.Log10(x))) }

// lastPlace returns the exponent of the last digit to print: the first one that the interval makes uncertain, but at
// least one digit and at most the given number. A probability near 1 counts its digits from there.
func (e estimate) lastPlace(digits int) int {
	size := e.Value
	switch {
	case e.High == 0:
		return 0
	case e.Value == 0:
		return magnitude(e.High)
	case e.High <= 1 && e.Low > 0.9 && e.Low < 1:
		size = 1 - e.Low
	}
	place := magnitude(size) - digits + 1
	if e.High > e.Low {
		place = max(place, magnitude((e.High-e.Low)/2))
	}
	return min(place, magnitude(size))
}

// roundTo rounds x to a multiple of 10^place, in a way that prints without a tail of digits.
func roundTo(x float64, place int, round func(float64) float64) float64 {
	// Drop the noise of the division, which would push an exact multiple to the next one.
	multiples := math.Round(x/math.Pow10(place)*1e6) / 1e6
	rounded, _ := strconv.ParseFloat(fmt.Sprintf("%.0fe%d", round(multiples), place), 64)
	return rounded
}

// json returns the value, which is nil if no loss was sampled, and the interval.
func (e estimate) json() (*float64, []float64) {
	place := e.lastPlace(3)
	interval := []float64{roundTo(e.Low, place-1, math.Floor), roundTo(e.High, place-1, math.Ceil)}
	if e.isUnseen() {
		return nil, interval
	}
	value := roundTo(e.Value, place, math.Round)
	return &value, []float64{min(interval[0], value), max(interval[1], value)}
}

// probabilityTexts returns a probability and its interval for people.
func (e estimate) probabilityTexts() (value, interval string) {
	place := e.lastPlace(2)
	text := func(x float64, round func(float64) float64) string {
		switch x = roundTo(x, place, round); {
		case x == 0:
			return "0"
		case e.High >= 1e-3:
			return strconv.FormatFloat(100*x, 'f', max(0, -place-2), 64) + " %"
		}
		return scientific(x, max(0, magnitude(x*1.01)-place))
	}
	value, low, high := text(e.Value, math.Round), text(e.Low, math.Floor), text(e.High, math.Ceil)
	switch {
	case e.Low == e.High:
		return value, "exact"
	case e.isUnseen():
		return "< " + high, "no loss sampled"
	case roundTo(e.Value, place, math.Round) == 1:
		value = "> " + low
	}
	return value, strings.TrimSuffix(low, " %") + " to " + high
}

func scientific(x float64, decimals int) string {
	return strings.Replace(strconv.FormatFloat(x, 'e', decimals, 64), "e-0", "e-", 1)
}

// amountText returns an expected number of bytes or seconds for people. whole formats an amount of at least 10.
func (e estimate) amountText(unit string, whole func(float64) string) string {
	x, prefix := roundTo(e.Value, e.lastPlace(3), math.Round), ""
	if e.isUnseen() {
		x, prefix = roundTo(e.High, e.lastPlace(3), math.Ceil), "< "
	}
	switch {
	case x == 0:
		return "0"
	case x >= 10:
		return prefix + whole(x)
	}
	return prefix + strings.Replace(strconv.FormatFloat(x, 'g', 2, 64), "e-0", "e-", 1) + " " + unit
}

func bytesText(n float64) string { return units.SizeText(uint64(n)) }

// secondsText formats a duration with about two digits.
func secondsText(s float64) string {
	unit := "s"
	switch {
	case s >= 72*3600:
		s, unit = s/86400, "d"
	case s >= 5400:
		s, unit = s/3600, "h"
	case s >= 100:
		s, unit = s/60, "min"
	}
	if s < 9.95 {
		return fmt.Sprintf("%.1f %s", s, unit)
	}
	return fmt.Sprintf("%.0f %s", s, unit)
}
