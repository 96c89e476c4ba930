package report

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"gonum.org/v1/plot"
)

// Axis describes one axis of a figure. A linear axis includes zero, so that it does not exaggerate differences.
type Axis struct {
	Label string // the quantity and its unit, such as "recovery time (s)"
	Log   bool   // logarithmic; points at or below zero are left out
	Ticks []Tick // by default, round numbers; if given, the axis need not include zero
}

// Tick is a labeled position on an axis.
type Tick struct {
	At    float64
	Label string
}

// shows reports whether the axis has a position for v.
func (a *Axis) shows(v float64) bool {
	return !math.IsNaN(v) && !math.IsInf(v, 0) && (!a.Log || v > 0)
}

// apply sets up the range and the ticks of a gonum axis, so that it covers the values.
func (a *Axis) apply(to *plot.Axis, values []float64) {
	for _, t := range a.Ticks {
		values = append(values, t.At)
	}
	if values = slices.DeleteFunc(values, func(v float64) bool { return !a.shows(v) }); len(values) == 0 {
		values = []float64{1}
	}
	low, high := slices.Min(values), slices.Max(values)
	var ticks plot.ConstantTicks
	switch {
	case a.Ticks != nil:
		for _, t := range a.Ticks {
			ticks = append(ticks, plot.Tick{Value: t.At, Label: t.Label})
		}
		to.Min, to.Max = a.withMargin(low, high)
	case a.Log:
		ticks = logTicks(low, high)
	default:
		ticks = linearTicks(min(low, 0), max(high, 0))
	}
	if a.Ticks == nil {
		to.Min, to.Max = ticks[0].Value, ticks[len(ticks)-1].Value
	}
	if a.Log {
		to.Scale = plot.LogScale{}
	}
	to.Tick.Marker, to.Tick.Label.Font, to.Tick.Length, to.Padding = ticks, sans(9), 4, 0
}

// withMargin widens a range, so that no point lies on the edge of the figure.
func (a *Axis) withMargin(low, high float64) (float64, float64) {
	share := 0.5 / float64(len(a.Ticks)+1)
	switch {
	case a.Log && low == high:
		return low / 2, high * 2
	case a.Log:
		factor := math.Pow(high/low, share)
		return low / factor, high * factor
	case low == high:
		return low - 1, high + 1
	}
	return low - (high-low)*share, high + (high-low)*share
}

// linearTicks returns about five round numbers. The first is at most low, and the last is at least high.
func linearTicks(low, high float64) (ticks []plot.Tick) {
	if low == high {
		high = low + 1
	}
	power := math.Floor(math.Log10((high - low) / 6))
	var step float64
	for _, m := range []float64{1, 2, 5, 10} {
		if step = m * math.Pow(10, power); step*6 >= high-low {
			break
		}
	}
	for i := math.Floor(low / step); i <= math.Ceil(high/step); i++ {
		ticks = append(ticks, plot.Tick{Value: i * step, Label: roundNumber(i * step)})
	}
	return ticks
}

// logTicks returns ticks from a round number at or below low to one at or above high. It labels at most eight powers of
// ten, and the multiples 2 and 5 if the range is narrow.
func logTicks(low, high float64) (ticks []plot.Tick) {
	if high < 2*low {
		low, high = low/1.5, high*1.5
	}
	first, last := int(math.Floor(math.Log10(low))), int(math.Ceil(math.Log10(high)))
	every, narrow := (last-first+6)/7, high < 100*low
	for power := first; power < last+every; power += every {
		label := roundNumber(math.Pow10(power))
		if !narrow && (first < -3 || last > 5) {
			label = "1e" + strconv.Itoa(power)
		}
		ticks = append(ticks, plot.Tick{Value: math.Pow10(power), Label: label})
		for m := 2.0; m < 10 && power < last && every == 1; m++ {
			minor := plot.Tick{Value: m * math.Pow10(power)}
			if narrow && (m == 2 || m == 5) {
				minor.Label = roundNumber(minor.Value)
			}
			ticks = append(ticks, minor)
		}
	}
	from, to := 0, len(ticks)-1
	for i, t := range slices.Backward(ticks) {
		if t.Label != "" && t.Value >= high {
			to = i
		}
		if t.Label != "" && t.Value <= low {
			from = max(from, i)
		}
	}
	return ticks[from : to+1]
}

// roundNumber formats the position of a tick without its rounding error.
func roundNumber(v float64) string {
	return strings.NewReplacer("e+0", "e", "e+", "e", "e-0", "e-").Replace(strconv.FormatFloat(v, 'g', 6, 64))
}
