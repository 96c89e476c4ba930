package main

import (
	"fmt"
	"html"
	"io"
	"slices"
	"strconv"
	"strings"

	"zeph/bench/internal/figures"
	"zeph/bench/internal/svg"
)

// Plot dimensions, in SVG units. The plot has one panel per message size. Each panel has a group of bars for each
// number of calls in flight, plus a group for one-way messages. A bar shows a variant's rate relative to bare TCP,
// which is drawn as a line at 100%.
const (
	panelWidth  = 480
	panelHeight = 210
	plotLeft    = 44 // offset of the plot area from the panel's left edge
	plotTop     = 34
	plotHeight  = 140
	plotWidth   = panelWidth - plotLeft - 12
	headHeight  = 64
	footHeight  = 40
	ceiling     = 1.5 // the largest fraction shown; longer bars are clipped and labeled with their value
)

// plot draws the results as SVG. It returns an error if there are no bare TCP results, since they are the baseline.
func (r *report) plot(w io.Writer) error {
	p := newPlotter(r)
	if len(p.sizes) == 0 || len(p.bars) == 0 {
		return fmt.Errorf("plot: no results of raw and another variant to compare")
	}
	rows := (len(p.sizes) + 1) / 2
	width, height := 2*panelWidth, headHeight+rows*panelHeight+footHeight
	svg.Begin(w, width, height, "Operations per second as a share of bare TCP, by size and calls in flight")
	svg.Text(w, 16, 26, "title", "start", "Operations per second as a share of bare TCP")
	p.legend(w)
	for i, size := range p.sizes {
		p.panel(w, size, i%2*panelWidth, headHeight+i/2*panelHeight)
	}
	svg.Text(w, 16, height-22, "small", "start", r.Machine)
	svg.Text(w, 16, height-9, "small", "start", r.Method)
	return svg.End(w)
}

// plotter holds the data to be plotted.
type plotter struct {
	report *report
	sizes  []int
	bars   []string // names of the variants, with zeph first
}

func newPlotter(r *report) plotter {
	p := plotter{report: r}
	for _, c := range r.Results {
		if c.Variant == "raw" && !slices.Contains(p.sizes, c.Size) {
			p.sizes = append(p.sizes, c.Size)
		}
		if c.Variant != "raw" && !slices.Contains(p.bars, c.Variant) {
			p.bars = append(p.bars, c.Variant)
		}
	}
	slices.SortStableFunc(p.bars, func(a, b string) int { return rank(a) - rank(b) })
	return p
}

func rank(variant string) int {
	if variant == "zeph" {
		return 0
	}
	return 1
}

func (p *plotter) legend(w io.Writer) {
	x := 16
	for i, name := range p.bars {
		fmt.Fprintf(w, "<rect class=\"%s\" x=\"%d\" y=\"40\" width=\"12\" height=\"12\"/>\n", svg.Colour(i), x)
		svg.Text(w, x+17, 50, "", "start", name)
		x += 45 + 8*len(name)
	}
	fmt.Fprintf(w, "<path class=\"bare\" d=\"M%d 46h24\"/>\n", x)
	svg.Text(w, x+30, 50, "", "start", "raw (bare Go TCP)")
}

// panel draws the panel for one message size, with its upper left corner at (x, y).
func (p *plotter) panel(w io.Writer, size, x, y int) {
	svg.Text(w, x+plotLeft, y+18, "size", "start", figures.Size(size))
	for _, share := range []float64{0, 0.5, 1, ceiling} {
		class := "grid"
		if share == 1 {
			class = "bare"
		}
		fmt.Fprintf(w, "<path class=\"%s\" d=\"M%d %.1fh%d\"/>\n", class, x+plotLeft, level(y, share), plotWidth)
		svg.Text(w, x+plotLeft-6, int(level(y, share))+4, "small", "end", figures.Percent(share))
	}
	var cells []result
	for _, c := range p.report.Results {
		if c.Variant == "raw" && c.Size == size && c.Ops > 0 {
			cells = append(cells, c)
		}
	}
	for i, bare := range cells {
		p.group(w, bare, float64(x+plotLeft)+float64(i*plotWidth)/float64(len(cells)), float64(plotWidth)/float64(len(cells)), y)
	}
}

// group draws one group of bars, all relative to the same bare TCP result.
func (p *plotter) group(w io.Writer, bare result, left, width float64, y int) {
	name := strconv.Itoa(bare.Window) + " in flight"
	if bare.Kind == "oneway" {
		name = "one way"
	}
	svg.Text(w, int(left+width/2), y+plotTop+plotHeight+16, "", "middle", name)
	bar := min(22, (width-10)/float64(len(p.bars)))
	left += (width - bar*float64(len(p.bars))) / 2
	for i, variant := range p.bars {
		c, ok := p.report.find(variant, bare.Kind, bare.Size, bare.Window)
		if !ok {
			continue
		}
		share := c.Ops / bare.Ops
		top := level(y, min(share, ceiling))
		x := left + float64(i)*bar
		fmt.Fprintf(w, "<rect class=\"%s\" x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%.1f\"><title>%s</title></rect>\n",
			svg.Colour(i), x, top, bar-1.5, level(y, 0)-top,
			html.EscapeString(fmt.Sprintf("%s, %s, %s: %s/s, %s of raw", variant, figures.Size(c.Size), name, figures.PerSecond(c.Ops), figures.Percent(share))))
		svg.Text(w, int(x+bar/2), int(top)-3, "small share", "middle", strings.TrimSuffix(figures.Percent(share), " %"))
	}
}

// level returns the y coordinate of the top of a bar. share is the bar's value, as a fraction of the bare TCP rate, and
// y is the top edge of the panel.
func level(y int, share float64) float64 {
	return float64(y+plotTop) + plotHeight*(1-share/ceiling)
}
