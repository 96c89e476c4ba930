package sim

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"zeph/internal/view/sequence"
)

// Dimensions of a diagram, in pixels.
const (
	svgMargin = 110 // room for timestamps
	svgLane   = 190 // the widest lane; longer labels of messages are truncated
	svgNarrow = 120 // the narrowest lane
	svgLetter = 7   // room for one rune of a label
	svgHead   = 64
	svgRow    = 24
)

// The lengths in runes at which the labels of events and violations are truncated.
const (
	longestLabel     = 80
	longestViolation = 120
)

// svgStyle is the diagram's style sheet, which supports both light and dark color schemes.
const svgStyle = `<style>
:root{color-scheme:light dark}
svg{background:#fff;font:11px ui-monospace,monospace}
text{fill:#222}.t{fill:#888;text-anchor:end}.h{font-weight:bold;text-anchor:middle;font-size:13px}.title{font-size:14px}
.l{stroke:#bbb}.m{text-anchor:middle;paint-order:stroke;stroke:#fff;stroke-width:3px}.n{paint-order:stroke;stroke:#fff;stroke-width:3px;fill:#555}
.a{stroke-width:1.4;fill:none}.call,.send{stroke:#1668b8}.reply{stroke:#2a7d3f;stroke-dasharray:5 3}.fail{stroke:#c22;stroke-dasharray:5 3}
.hc,.hs{fill:#1668b8}.hr{fill:#2a7d3f}.hf{fill:#c22}
.f{fill:#c22}.b{opacity:.35}.down{fill:#c22}.still{fill:#d80}.way{fill:#83b}.hangs{fill:#850}.bt{fill:#822}
.v{fill:#c22;font-weight:bold}
@media(prefers-color-scheme:dark){svg{background:#16181d}text{fill:#ddd}.t{fill:#888}.l{stroke:#444}.m,.n{stroke:#16181d}.n{fill:#aaa}
.call,.send{stroke:#6db3f2}.reply{stroke:#7ccf8f}.fail{stroke:#f77}.hc,.hs{fill:#6db3f2}.hr{fill:#7ccf8f}.hf,.f,.v{fill:#f77}.bt{fill:#f99}}
</style>
`

// picture draws a diagram as SVG, with one lane per node and time running downward. The time axis is not linear: each
// event gets its own row, so bursts of events stay readable and idle periods take no space.
type picture struct {
	strings.Builder
	lanes []string
	pitch int     // distance between lanes
	rows  []int64 // times of the rows in microseconds, ascending
}

// SVG returns the diagram as an SVG picture.
func (d *Diagram) SVG() []byte {
	steps := d.steps()
	p := &picture{lanes: sequence.Lanes(steps)}
	for _, s := range steps {
		p.rows = append(p.rows, s.AtUS)
	}
	p.pitch = p.pitchFor(steps)
	width, height := p.widthFor(d.Title, steps), svgHead+(len(p.rows)+2)*svgRow
	fmt.Fprintf(p, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" viewBox="0 0 %d %d">`+"\n%s", width, height, width, height, svgStyle)
	p.text(8, 20, "title", d.Title)
	for i, name := range p.lanes {
		x := p.x(i)
		p.text(x, svgHead-16, "h", name)
		fmt.Fprintf(p, `<line class="l" x1="%d" y1="%d" x2="%d" y2="%d"/>`+"\n", x, svgHead-8, x, height-svgRow)
	}
	for _, b := range d.bars() {
		p.bar(b, height-svgRow)
	}
	for i := range steps {
		p.event(i, &steps[i])
	}
	p.WriteString("</svg>\n")
	return []byte(p.String())
}

// pitchFor returns the smallest distance between lanes at which the labels of the messages fit. A narrow picture stays
// legible when a page scales it to its own width.
func (p *picture) pitchFor(steps []sequence.Step) int {
	pitch := svgNarrow
	for _, s := range steps {
		if s.IsMessage() {
			from, to := p.lane(s.From), p.lane(s.Node)
			pitch = max(pitch, (labelWidth(s.Text)+svgLetter)/max(1, to-from, from-to))
		}
	}
	return min(pitch, svgLane)
}

// widthFor returns the width that the lanes, the title and the labels of the other events need.
func (p *picture) widthFor(title string, steps []sequence.Step) int {
	width := max(p.x(len(p.lanes))-p.pitch*3/4, labelWidth(title)*4/3) // the title's font is larger
	for _, s := range steps {
		switch {
		case s.IsMessage():
		case s.Kind == sequence.Violation || s.Node == "":
			width = max(width, svgMargin+labelWidth(sequence.Shorten(s.Text, longestViolation)))
		default:
			width = max(width, p.x(p.lane(s.Node))+labelWidth(sequence.Shorten(s.Text, longestLabel)))
		}
	}
	return width + 3*svgLetter // for the mark before a label
}

func labelWidth(s string) int { return utf8.RuneCountInString(s) * svgLetter }

func (p *picture) x(lane int) int { return svgMargin + p.pitch/4 + lane*p.pitch }

func (p *picture) lane(name string) int { return slices.Index(p.lanes, name) }

func rowY(i int) int { return svgHead + (i+1)*svgRow }

// y returns the vertical position of an instant, interpolated between the adjacent rows.
func (p *picture) y(at int64) int {
	i, _ := slices.BinarySearch(p.rows, at)
	switch {
	case i == 0:
		return rowY(0) - svgRow/2
	case i == len(p.rows):
		return rowY(i - 1)
	}
	before, after := p.rows[i-1], p.rows[i]
	return rowY(i-1) + int((at-before)*svgRow/max(1, after-before))
}

// text draws a label.
func (p *picture) text(x, y int, class, s string) {
	fmt.Fprintf(p, `<text class="%s" x="%d" y="%d">%s</text>`+"\n", class, x, y, xmlText(s))
}

// event draws a message as an arrow, and any other event as a mark on its lane.
func (p *picture) event(row int, s *sequence.Step) {
	y, label := rowY(row), sequence.Shorten(s.Text, longestLabel)
	if s.Kind != sequence.Gap {
		p.text(svgMargin-12, y+4, "t", seconds(s.AtUS))
	}
	switch {
	case s.IsMessage():
		p.arrow(y, s)
	case s.Kind == sequence.Gap:
		p.text(svgMargin, y+4, "n", "⋮ "+s.Text)
	case s.Kind == sequence.Violation:
		p.text(svgMargin, y+4, "v", "✗ "+sequence.Shorten(s.Text, longestViolation))
	case s.Node == "":
		p.text(svgMargin, y+4, "f", "⚡ "+label)
	default:
		x := p.x(p.lane(s.Node))
		class := "n"
		if s.Kind == sequence.Fault {
			class = "f"
		}
		fmt.Fprintf(p, `<circle class="%s" cx="%d" cy="%d" r="3"/>`, class, x, y)
		p.text(x+7, y+4, class, label)
	}
}

// arrow draws a message as an arrow from sender to receiver. A blocked message stops short of the receiver.
func (p *picture) arrow(y int, s *sequence.Step) {
	from, to := p.x(p.lane(s.From)), p.x(p.lane(s.Node))
	sent := max(min(y-2, p.y(s.SentUS)), y-svgRow/4) // limit the slope, so that the arrow stays below its label
	back := 7
	if from > to {
		back = -7
	}
	if s.Kind == sequence.Blocked {
		fmt.Fprintf(p, `<path class="a fail" d="M%d %dL%d %d"/>`, from, sent, to-3*back, y)
		p.text(to-3*back-4, y+4, "v", "✕")
	} else {
		fmt.Fprintf(p, `<path class="a %s" d="M%d %dL%d %d"/><path class="h%c" d="M%d %dl%d -4v8z"/>`,
			s.Kind, from, sent, to-back, y, s.Kind[0], to, y, -back)
	}
	p.text((from+to)/2, (sent+y)/2-5, "m", sequence.Shorten(s.Text, (max(from, to)-min(from, to))/svgLetter))
}

// bar draws a vertical bar next to a node's lane for the period that the node spends in a state.
func (p *picture) bar(b bar, bottom int) {
	lane := p.lane(b.node)
	if lane < 0 || len(p.rows) == 0 {
		return
	}
	from, to := svgHead, bottom
	if b.from >= p.rows[0] {
		from = p.y(b.from)
	}
	if b.to >= 0 {
		to = p.y(b.to)
	}
	what, class, x := strings.Fields(b.what), "down", p.x(lane)-9
	switch last := what[len(what)-1]; {
	case last == "stalled":
		class = "still"
	case last == "hangs":
		class, x = "hangs", x+11
	case what[0] == "no":
		other := p.lane(what[len(what)-1])
		if other < 0 {
			return
		}
		class = "way"
		x += 14 + 4*other
		fmt.Fprintf(p, `<rect class="b %s" x="%d" y="%d" width="3" height="%d"><title>%s</title></rect>`+"\n", class, x, from, max(2, to-from), xmlText(b.node+": "+b.what))
		return
	}
	fmt.Fprintf(p, `<rect class="b %s" x="%d" y="%d" width="7" height="%d"><title>%s</title></rect>`+"\n", class, x, from, max(2, to-from), xmlText(b.node+": "+b.what))
}

func xmlText(s string) string {
	return strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `"`, "&quot;").Replace(s)
}
