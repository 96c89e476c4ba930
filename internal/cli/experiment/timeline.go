package experiment

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"time"

	"zeph/internal/cli/report"
	"zeph/internal/sim/measure"
)

// track is a series of a timeline. Its value is NaN in an interval where it does not apply.
type track struct {
	name  string
	value func(*measure.Sample) float64
}

// panels lists the figures of a timeline.
var panels = []struct {
	column
	tracks []track
}{
	{column{label: "PGs"}, []track{
		{"degraded", func(s *measure.Sample) float64 { return float64(s.DegradedPGs) }},
		{"unavailable", func(s *measure.Sample) float64 { return float64(s.UnavailablePGs) }},
	}},
	{column{label: "recovery", unit: "bytes/s"}, []track{
		{"", func(s *measure.Sample) float64 { return float64(s.RecoveredBytes) / s.Duration.Seconds() }},
	}},
	{column{label: "throughput", unit: "ops/s"}, []track{
		{"", func(s *measure.Sample) float64 { return float64(s.MilliOpsPerSecond()) / 1000 }},
	}},
	{column{label: "p99 latency", unit: "ms"}, []track{
		{"reads", func(s *measure.Sample) float64 { return p99(s.Reads) }},
		{"writes", func(s *measure.Sample) float64 { return p99(s.Writes) }},
	}},
}

func p99(l measure.Latency) float64 {
	if l.Count == 0 {
		return math.NaN()
	}
	return float64(l.P99) / float64(time.Millisecond)
}

// timeline plots a run over time, with a numbered line for each step. It leaves out figures in which nothing happens.
func timeline(m *measure.Result) (all []report.Figure) {
	var marks []report.Tick
	for i, mark := range m.Marks {
		marks = append(marks, report.Tick{At: mark.At.Seconds(), Label: strconv.Itoa(i + 1)})
	}
	if m.Warmup > 0 {
		marks = append(marks, report.Tick{At: m.Warmup.Seconds(), Label: "w"})
		slices.SortStableFunc(marks, func(a, b report.Tick) int { return cmp.Compare(a.At, b.At) })
	}
	samples := m.Timeline
	if n := len(samples); n > 1 && samples[n-1].Duration < samples[0].Duration/2 {
		samples = samples[:n-1] // a rate over so short an interval is mostly noise
	}
	for _, panel := range panels {
		f := report.Figure{X: report.Axis{Label: "time (s)"}, Style: report.Lines, Marks: marks}
		for _, t := range panel.tracks {
			line := report.Series{Name: t.name}
			for i := range samples {
				s := &samples[i]
				line.Points = append(line.Points, report.Point{X: (s.At + s.Duration/2).Seconds(), Y: t.value(s)})
			}
			f.Series = append(f.Series, line)
		}
		low, high := yRange(f.Series)
		if high <= 0 {
			continue
		}
		q := panel.scaledFor(high)
		for _, line := range f.Series {
			for i := range line.Points {
				line.Points[i].Y /= q.scale
			}
		}
		f.Y = report.Axis{Label: q.title(), Log: q.unit == "ms" && needsLog(low, high)}
		all = append(all, f)
	}
	return all
}
