package render

import (
	"bufio"
	"slices"
	"strings"
	"unicode/utf8"
)

// Table aligns columns two spaces apart, as Ceph does, with numbers right-aligned and headers left-aligned.
type Table struct {
	heads []string
	left  []bool // whether each column is left-aligned
	rows  [][]string
}

// Column adds a left-aligned or right-aligned column.
func (t *Table) Column(head string, left bool) {
	t.heads = append(t.heads, head)
	t.left = append(t.left, left)
}

// Row adds a row, with a cell for each column.
func (t *Table) Row(cells ...string) { t.rows = append(t.rows, cells) }

// Write writes the headers and the rows.
func (t *Table) Write(w *bufio.Writer) {
	widths := make([]int, len(t.heads))
	all := append([][]string{t.heads}, t.rows...)
	for _, row := range all {
		for i, cell := range row {
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	var line strings.Builder
	for n, row := range all {
		line.Reset()
		for i, cell := range row {
			pad := strings.Repeat(" ", widths[i]-utf8.RuneCountInString(cell))
			if i > 0 {
				line.WriteString("  ")
			}
			if n == 0 || t.left[i] {
				line.WriteString(cell + pad)
			} else {
				line.WriteString(pad + cell)
			}
		}
		w.WriteString(strings.TrimRight(line.String(), " "))
		last := row[len(row)-1]
		// Preserve trailing spaces in the last cell, because they may be part of a name.
		w.WriteString(last[len(strings.TrimRight(last, " ")):])
		w.WriteByte('\n')
	}
}

// Columns returns an empty table with the given headers. A column is right-aligned unless its header ends in "<".
func Columns(heads ...string) *Table {
	t := &Table{}
	for _, head := range heads {
		name, left := strings.CutSuffix(head, "<")
		t.Column(name, left)
	}
	return t
}

// Drop removes the column titled head if every cell in it equals the given value. This saves space on a narrow
// terminal.
func (t *Table) Drop(head, cell string) {
	i := slices.Index(t.heads, head)
	if i < 0 || slices.ContainsFunc(t.rows, func(row []string) bool { return row[i] != cell }) {
		return
	}
	t.heads, t.left = slices.Delete(t.heads, i, i+1), slices.Delete(t.left, i, i+1)
	for n := range t.rows {
		t.rows[n] = slices.Delete(t.rows[n], i, i+1)
	}
}
