package main

import (
	"errors"
	"fmt"
	"html"
	"io"
	"math"
	"slices"

	"zeph/bench/internal/svg"
)

// panel is one plot in the image.
type panel struct {
	title  string
	series string
	log    bool // the vertical axis is logarithmic and does not start at 0
	curves []curve
}

// curve plots one metric across all readings that have the given row name.
type curve struct{ label, row, figure string }

var panels = []panel{
	{"Operations/s vs. operations in flight", "flight", true, sizeCurves(opsPerS)},
	{"p99 latency (ms) vs. operations in flight", "flight", true, sizeCurves(p99)},
	{"Operations/s vs. number of OSDs", "osds", false, sizeCurves(opsPerS)[:2]},
	{"Operations/s vs. number of PGs", "pgs", false, sizeCurves(opsPerS)[:2]},
	{"Operations/s vs. objects per OSD", "objects", false, []curve{{"write 4 KiB", "4 KiB", writes}, {"read 4 KiB", "4 KiB", reads}, {"create", "4 KiB", created}}},
	{"OSD memory (MiB) vs. objects per OSD", "objects", false, []curve{{"private", "4 KiB", own}, {"mapped index", "4 KiB", mapped}}},
	{"CPU (% of a core) vs. clients at 200 writes/s", "clients", false, useCurves("200 writes/s")},
	{"CPU (% of a core) vs. idle clients", "clients", false, useCurves("idle")},
}

func sizeCurves(figure string) []curve {
	return []curve{{"write 4 KiB", "write 4 KiB", figure}, {"read 4 KiB", "read 4 KiB", figure}, {"write 64 KiB", "write 64 KiB", figure}}
}

func useCurves(row string) []curve {
	return []curve{{"monitors", row, monsCPU}, {"OSDs", row, osdsCPU}, {"clients", row, clientsCPU}}
}

// Lengths in SVG units.
const (
	panelWidth  = 480
	panelHeight = 220
	plotLeft    = 52 // offset of the plot area from the panel's left edge
	plotTop     = 48
	plotHeight  = 136
	plotWidth   = panelWidth - plotLeft - 28
	headHeight  = 40
	footHeight  = 24
)

// plot writes an SVG image with every panel that has results.
func (r *report) plot(w io.Writer) error {
	var drawn []*drawing
	for _, p := range panels {
		if d := newDrawing(p, r.medians(p.series)); d != nil {
			drawn = append(drawn, d)
		}
	}
	if len(drawn) == 0 {
		return errors.New("plot: no series has two points")
	}
	const title = "How a single-machine cluster scales"
	height := headHeight + (len(drawn)+1)/2*panelHeight + footHeight
	svg.Begin(w, 2*panelWidth, height, title)
	svg.Text(w, 16, 26, "title", "start", title)
	for i, d := range drawn {
		d.draw(w, i%2*panelWidth, headHeight+i/2*panelHeight)
	}
	svg.Text(w, 16, height-9, "small", "start", r.runs[len(r.runs)-1].Machine)
	return svg.End(w)
}

// drawing is a panel with its points and axes.
type drawing struct {
	panel
	points [][]point // the data points of each curve
	across []float64 // x values that have data points
	x, y   axis
}

type point struct{ x, y float64 }

// newDrawing lays out a panel for the given readings. It returns nil if no curve has at least two points.
func newDrawing(p panel, readings []reading) *drawing {
	d := &drawing{panel: p}
	var values []float64
	for _, c := range p.curves {
		var points []point
		for _, r := range readings {
			if value, ok := r.Figures[c.figure]; ok && r.Row == c.row && r.At > 0 {
				points = append(points, point{r.At, value})
				d.across, values = append(d.across, r.At), append(values, value)
			}
		}
		slices.SortFunc(points, func(a, b point) int { return int(math.Copysign(1, a.x-b.x)) })
		d.points = append(d.points, points)
	}
	slices.Sort(d.across)
	d.across = slices.Compact(d.across)
	if len(d.across) < 2 {
		return nil
	}
	d.x = axis{low: d.across[0], high: d.across[len(d.across)-1], log: true}
	d.y = newAxis(slices.Min(values), slices.Max(values), p.log)
	return d
}

// draw draws the panel with its upper left corner at x, y.
func (d *drawing) draw(w io.Writer, x, y int) {
	svg.Text(w, x+16, y+18, "size", "start", d.title)
	left, top := x+plotLeft, y+plotTop
	across := func(v float64) float64 { return float64(left) + d.x.position(v)*plotWidth }
	level := func(v float64) float64 { return float64(top) + (1-d.y.position(v))*plotHeight }
	for _, tick := range d.y.ticks {
		fmt.Fprintf(w, "<path class=\"grid\" d=\"M%d %.1fh%d\"/>\n", left, level(tick), plotWidth)
		svg.Text(w, left-6, int(level(tick))+3, "small", "end", short(tick))
	}
	for _, at := range d.across {
		svg.Text(w, int(across(at)), top+plotHeight+14, "small", "middle", short(at))
	}
	label := left
	for i, c := range d.curves {
		if len(d.points[i]) == 0 {
			continue
		}
		fmt.Fprintf(w, "<rect class=\"%s\" x=\"%d\" y=\"%d\" width=\"10\" height=\"10\"/>\n", svg.Colour(i), label, y+26)
		svg.Text(w, label+14, y+35, "", "start", c.label)
		label += 34 + 7*len(c.label)
		path := "M"
		for _, p := range d.points[i] {
			path += fmt.Sprintf("%.1f %.1f ", across(p.x), level(p.y))
		}
		fmt.Fprintf(w, "<path class=\"%s line\" d=\"%s\"/>\n", svg.Colour(i), path[:len(path)-1])
		for _, p := range d.points[i] {
			fmt.Fprintf(w, "<circle class=\"%s\" cx=\"%.1f\" cy=\"%.1f\" r=\"3\"><title>%s</title></circle>\n", svg.Colour(i), across(p.x), level(p.y),
				html.EscapeString(fmt.Sprintf("%s, %s: %s", c.label, short(p.x), number(p.y))))
		}
	}
}

// short formats an axis label: 0.5, 64, 1024, 1.5k, 1M.
func short(n float64) string {
	switch {
	case n >= 1e6:
		return fmt.Sprintf("%gM", n/1e6)
	case n >= 1e3 && math.Mod(n, 100) == 0:
		return fmt.Sprintf("%gk", n/1e3)
	}
	return fmt.Sprintf("%g", n)
}
