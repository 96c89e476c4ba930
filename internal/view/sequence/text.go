package sequence

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// Dimensions of a diagram in a terminal, in columns.
const (
	laneWidth = 7
	pageWidth = 100
	leastText = 44 // room for labels and captions, however many lanes there are
)

// Text draws a diagram for a terminal, with time running downward and the labels to the right of the lanes. If
// withTimes is set, each row starts with its time in seconds.
//
//	alice  osd.0  osd.1
//	  ├─────▶│      │    write a "new"
//	  │      ├────✕ │    sub-write a 4'2
func Text(lanes []string, steps []Step, withTimes bool) string {
	var b strings.Builder
	margin := ""
	if withTimes {
		margin = strings.Repeat(" ", len("100.000 "))
	}
	head := margin
	for _, name := range lanes {
		name = Shorten(strings.TrimPrefix(name, "client."), laneWidth-1)
		head += fmt.Sprintf("%-*s", laneWidth, strings.Repeat(" ", max(0, 5-utf8.RuneCountInString(name))/2)+name)
	}
	b.WriteString(strings.TrimRight(head, " ") + "\n")
	room := max(leastText, pageWidth-len(margin)-len(lanes)*laneWidth)
	plain := margin + row(lanes, &Step{})
	for i := range steps {
		s := &steps[i]
		left := margin + row(lanes, s)
		if withTimes && s.Kind != Gap {
			left = fmt.Sprintf("%3d.%03d ", s.AtUS/1_000_000, s.AtUS/1000%1000) + left[len(margin):]
		}
		text := s.Text
		if s.Mark != "" {
			text += "   ◀◀ " + strings.ToUpper(s.Mark)
		}
		for _, line := range Wrap(text, room) {
			b.WriteString(left + line + "\n")
			left = plain
		}
		for _, line := range Wrap(s.Caption, room-4) {
			b.WriteString(plain + "  # " + line + "\n")
		}
	}
	return b.String()
}

// row draws the lanes, and a step's arrow or symbol on them.
func row(lanes []string, s *Step) string {
	cells := []rune(strings.Repeat("  │    ", len(lanes)))
	column := func(name string) int { return slices.Index(lanes, name)*laneWidth + 2 }
	switch {
	case s.IsMessage():
		from, to := column(s.From), column(s.Node)
		line, step, start, tip := '─', 1, '├', '▶'
		if to < from {
			step, start, tip = -1, '┤', '◀'
		}
		switch s.Kind {
		case Reply, Fail:
			line = '╌'
		case Blocked:
			to, tip = to-step, '✕'
		}
		for x := from; x != to; x += step {
			cells[x] = line
		}
		cells[from], cells[to-step] = start, tip
	case s.Kind == Gap:
		return strings.ReplaceAll(string(cells), "│", "┊")
	case s.Node != "" && s.Kind == Note:
		cells[column(s.Node)] = '○'
	case s.Node != "":
		cells[column(s.Node)] = '█'
	case s.Kind != "":
		return strings.Repeat("══╪════", len(lanes))[:max(0, len(lanes)*len("══╪════")-len("══"))] + "  "
	}
	return string(cells)
}

// Wrap breaks text into lines of at most width runes, unless a word is longer.
func Wrap(text string, width int) (lines []string) {
	for word := range strings.FieldsSeq(text) {
		if last := len(lines) - 1; last >= 0 && utf8.RuneCountInString(lines[last]+word) < width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}
