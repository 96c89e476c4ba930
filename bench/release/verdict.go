package main

import (
	"slices"
	"time"

	"zeph/bench/release/traffic"
)

const (
	factor       = 2 // how many times worse a figure must be
	confirmPairs = 3 // in how many pairs of runs
)

// reading is the result of one run.
type reading struct {
	load, bystander traffic.Result
	untilClean      time.Duration
	osds, mons      usage
}

// figure is a quantity of which less is better.
type figure struct {
	name, unit string
	floor      float64 // the least difference that counts, because small values vary by factors from run to run
	of         func(reading) float64
}

var allFigures = []figure{
	{"failed requests", "", 1, func(r reading) float64 { return float64(r.load.Failed + r.bystander.Failed) }},
	{"longest wait", "ms", 500, func(r reading) float64 { return ms(r.load.Longest) }},
	{"p99", "ms", 50, func(r reading) float64 { return ms(r.load.P99) }},
	{"bystander's longest wait", "ms", 500, func(r reading) float64 { return ms(r.bystander.Longest) }},
	{"bystander's p99", "ms", 50, func(r reading) float64 { return ms(r.bystander.P99) }},
	{"time until clean", "s", 5, func(r reading) float64 { return r.untilClean.Seconds() }},
	{"data moved", "MiB", 2, func(r reading) float64 { return mib(r.osds.moved) }},
	{"OSDs' disk writes", "MiB", 32, func(r reading) float64 { return mib(r.osds.written) }},
	{"monitors' disk writes", "MiB", 0.25, func(r reading) float64 { return mib(r.mons.written) }},
	{"an OSD's peak memory", "MiB", 32, func(r reading) float64 { return mib(r.osds.peak) }},
	{"a monitor's peak memory", "MiB", 32, func(r reading) float64 { return mib(r.mons.peak) }},
}

func ms(d time.Duration) float64 { return d.Seconds() * 1000 }
func mib(bytes int64) float64    { return float64(bytes) / (1 << 20) }

func (f figure) isWorse(value, base float64) bool {
	return value >= factor*base && value-base >= f.floor
}

// verdict says how a figure of the subject compares with the baseline.
type verdict string

const (
	noWorse     verdict = ""
	suspicious  verdict = "unconfirmed" // worse so far, but in too few pairs
	notRepeated verdict = "did not repeat"
	worse       verdict = "WORSE"
)

// verdict compares the values of at least one pair. The subject must be worse in each pair, and its best run must be
// worse than the baseline's worst run, or the baseline varies as much by itself.
func (f figure) verdict(p pairs) verdict {
	switch {
	case !f.isWorse(p[subject][0], p[baseline][0]):
		return noWorse
	case !slices.EqualFunc(p[subject], p[baseline], f.isWorse), slices.Min(p[subject]) <= slices.Max(p[baseline]):
		return notRepeated
	case len(p[subject]) < confirmPairs:
		return suspicious
	}
	return worse
}
