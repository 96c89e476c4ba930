package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strconv"

	"zeph/bench/internal/figures"
	"zeph/internal/lab/stats"
)

// report holds the results of one or more runs.
type report struct {
	runs     []header
	readings []reading
}

// header describes a run.
type header struct {
	Command string `json:"command"`
	Machine string `json:"machine"`
}

// reading is the result of one measurement.
type reading struct {
	Series  string  `json:"series"`
	Row     string  `json:"row"`          // what is measured, such as "write 4 KiB"
	At      float64 `json:"at,omitempty"` // value of the quantity that the series varies, such as the number of clients
	Figures values  `json:"figures"`
}

// atText formats r.At, or returns "" if the series does not vary a quantity.
func (r reading) atText() string {
	if r.At == 0 {
		return ""
	}
	return strconv.FormatFloat(r.At, 'f', -1, 64)
}

// readReport reads a file of results that earlier runs wrote with -o json.
func readReport(file string) (*report, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	r := &report{}
	lines := bufio.NewScanner(bytes.NewReader(text))
	for n := 1; lines.Scan(); n++ {
		var line struct {
			header
			reading
		}
		if err := json.Unmarshal(lines.Bytes(), &line); err != nil {
			return nil, fmt.Errorf("%s: line %d: %w", file, n, err)
		}
		switch {
		case line.Command != "":
			r.runs = append(r.runs, line.header)
		case seriesNamed(line.Series) == nil:
			return nil, fmt.Errorf("%s: line %d: unknown series %q", file, n, line.Series)
		default:
			r.readings = append(r.readings, line.reading)
		}
	}
	if err := lines.Err(); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if len(r.runs) == 0 || len(r.readings) == 0 {
		return nil, fmt.Errorf("%s has no measurements: write it with -o json", file)
	}
	return r, nil
}

// medians merges the readings of a series that have the same Row and At into one reading, which holds the median of
// each metric.
func (r *report) medians(series string) []reading {
	var list []reading
	for _, got := range r.readings {
		same := func(other reading) bool { return other.Series == series && other.Row == got.Row && other.At == got.At }
		if got.Series != series || slices.ContainsFunc(list, same) {
			continue
		}
		got.Figures = values{}
		for _, name := range seriesNamed(series).columns {
			var found []float64
			for _, other := range r.readings {
				if value, ok := other.Figures[name]; ok && same(other) {
					found = append(found, value)
				}
			}
			if len(found) > 0 {
				got.Figures[name] = stats.Median(found)
			}
		}
		list = append(list, got)
	}
	return list
}

// show prints the report as text or Markdown.
func (r *report) show(w io.Writer, format string) error {
	print := figures.Table.Text
	if format == "markdown" {
		print = figures.Table.Markdown
	}
	var b bytes.Buffer
	for _, run := range r.runs {
		if format == "markdown" {
			fmt.Fprintf(&b, "- `%s`: %s\n", run.Command, run.Machine)
		} else {
			fmt.Fprintf(&b, "%s: %s\n", run.Command, run.Machine)
		}
	}
	for _, s := range all {
		if readings := r.medians(s.name); len(readings) > 0 {
			b.WriteByte('\n')
			print(s.table(readings), &b)
		}
	}
	_, err := w.Write(b.Bytes())
	return err
}

// table returns the readings of a series as a table.
func (s *series) table(readings []reading) figures.Table {
	t := figures.Table{Title: s.title, Words: 1, Head: []string{""}}
	if s.grows != "" {
		t.Head = append(t.Head, s.grows)
	}
	t.Head = append(t.Head, s.columns...)
	for _, r := range readings {
		line := []string{r.Row}
		if s.grows != "" {
			line = append(line, r.atText())
		}
		for _, name := range s.columns {
			text := "-"
			if value, ok := r.Figures[name]; ok {
				text = number(value)
			}
			line = append(line, text)
		}
		t.Rows = append(t.Rows, line)
	}
	return t
}

// number formats a measured value. Counts are printed without decimals.
func number(n float64) string {
	if n == math.Trunc(n) {
		return strconv.FormatFloat(n, 'f', -1, 64)
	}
	return figures.Number(n)
}
