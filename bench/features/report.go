package main

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"

	"zeph/bench/internal/figures"
	"zeph/internal/lab/stats"
)

// row names a feature of an interface.
type row struct{ surface, feature string }

// timing is what one step took, in seconds. The CPU time includes the servers'.
type timing struct{ wall, cpu float64 }

// column holds the results for one input.
type column struct {
	input string
	tree  tree
	rows  []row // in the order in which they ran
	turns map[row][]timing
}

type report struct{ columns []*column }

func (r *report) addInput(name string, t tree) *column {
	c := &column{input: name, tree: t, turns: map[row][]timing{}}
	r.columns = append(r.columns, c)
	return c
}

func (c *column) add(r row, t timing) {
	if !slices.Contains(c.rows, r) {
		c.rows = append(c.rows, r)
	}
	c.turns[r] = append(c.turns[r], t)
}

// median returns the median of a figure, or nothing if the row did not run.
func (c *column) median(r row, figure func(timing) float64) string {
	var values []float64
	for _, t := range c.turns[r] {
		values = append(values, figure(t))
	}
	if values == nil {
		return ""
	}
	return figures.Number(stats.Median(values))
}

func (r *report) print(w io.Writer) {
	if len(r.columns) == 0 {
		return
	}
	fmt.Fprintln(w, figures.Machine())
	for _, c := range r.columns {
		fmt.Fprintf(w, "%s has %d files and %d MiB.\n", c.input, len(c.tree.names), c.tree.bytes>>20)
	}
	r.table("\nSeconds", func(c *column, t timing) float64 { return t.wall }).Text(w)
	r.table("\nMicroseconds of CPU for each file", func(c *column, t timing) float64 {
		return 1e6 * t.cpu / float64(len(c.tree.names))
	}).Text(w)
}

func (r *report) printJSON(w io.Writer) {
	for _, c := range r.columns {
		for _, one := range c.rows {
			for i, t := range c.turns[one] {
				line, _ := json.Marshal(map[string]any{ // cannot fail for these types
					"input": c.input, "files": len(c.tree.names), "bytes": c.tree.bytes,
					"interface": one.surface, "feature": one.feature, "turn": i + 1, "seconds": t.wall, "cpu_seconds": t.cpu,
				})
				fmt.Fprintf(w, "%s\n", line)
			}
		}
	}
}

func (r *report) table(title string, figure func(*column, timing) float64) figures.Table {
	t := figures.Table{Title: title, Words: 2, Head: []string{"interface", "feature"}}
	for _, c := range r.columns {
		t.Head = append(t.Head, c.input)
	}
	for _, one := range r.columns[0].rows {
		cells := []string{one.surface, one.feature}
		for _, c := range r.columns {
			cells = append(cells, c.median(one, func(t timing) float64 { return figure(c, t) }))
		}
		t.Rows = append(t.Rows, cells)
	}
	return t
}
