// Package figures formats measurements for display.
package figures

import (
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"zeph/internal/lab/stats"
)

// Table is a titled table of benchmark results that can be printed as text or Markdown.
type Table struct {
	Title string
	Words int // number of leading text columns; the rest are numeric
	Head  []string
	Rows  [][]string
}

// Text prints the table in columns.
func (t Table) Text(w io.Writer) {
	fmt.Fprintln(w, t.Title)
	widths := make([]int, len(t.Head))
	lines := append([][]string{t.Head}, t.Rows...)
	for _, line := range lines {
		for i, cell := range line {
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	for _, line := range lines {
		var b strings.Builder
		for i, cell := range line {
			gap := strings.Repeat(" ", widths[i]-utf8.RuneCountInString(cell))
			if i < t.Words {
				b.WriteString("  " + cell + gap)
			} else {
				b.WriteString("  " + gap + cell)
			}
		}
		fmt.Fprintln(w, strings.TrimRight(b.String(), " "))
	}
}

// Markdown prints the table as Markdown.
func (t Table) Markdown(w io.Writer) {
	if t.Title != "" {
		fmt.Fprintf(w, "**%s**\n\n", t.Title)
	}
	fmt.Fprintf(w, "| %s |\n|", strings.Join(t.Head, " | "))
	for i := range t.Head {
		if i < t.Words {
			fmt.Fprint(w, "---|")
		} else {
			fmt.Fprint(w, "---:|")
		}
	}
	fmt.Fprintln(w)
	for _, row := range t.Rows {
		fmt.Fprintf(w, "| %s |\n", strings.Join(row, " | "))
	}
}

// PerSecond formats a rate with three significant digits: 12, 3.45 k, 678 k, 1.23 M.
func PerSecond(n float64) string {
	switch {
	case n >= 999500:
		return Number(n/1e6) + " M"
	case n >= 999.5:
		return Number(n/1e3) + " k"
	}
	return Number(n)
}

// Number formats a number with three significant digits, but never drops digits before the decimal point.
func Number(n float64) string {
	switch {
	case n >= 99.95:
		return strconv.FormatFloat(n, 'f', 0, 64)
	case n >= 9.995:
		return strconv.FormatFloat(n, 'f', 1, 64)
	}
	return strconv.FormatFloat(n, 'f', 2, 64)
}

// Range formats the median of some values, followed by their range if there are several. Without any, it returns "-".
func Range(values []float64) string {
	switch len(values) {
	case 0:
		return "-"
	case 1:
		return Number(values[0])
	}
	return fmt.Sprintf("%s (%s–%s)", Number(stats.Median(values)), Number(slices.Min(values)), Number(slices.Max(values)))
}

// Size formats a byte count in the largest unit that divides it evenly.
func Size(n int) string {
	switch {
	case n >= 1<<20 && n%(1<<20) == 0:
		return strconv.Itoa(n>>20) + " MiB"
	case n >= 1<<10 && n%(1<<10) == 0:
		return strconv.Itoa(n>>10) + " KiB"
	}
	return strconv.Itoa(n) + " B"
}

// Machine describes the hardware and software that the benchmark results depend on.
func Machine() string {
	s := fmt.Sprintf("%d CPUs, %s/%s, %s", runtime.NumCPU(), runtime.GOOS, runtime.GOARCH, runtime.Version())
	if model := Processor(); model != "" {
		s = model + ", " + s
	}
	if release, err := os.ReadFile("/proc/sys/kernel/osrelease"); err == nil {
		s += ", Linux " + strings.TrimSpace(string(release))
	}
	return s
}

// Processor returns the model of the CPU, or "" if it is unknown.
func Processor() string {
	info, _ := os.ReadFile("/proc/cpuinfo") // only Linux has it
	_, rest, _ := strings.Cut(string(info), "model name")
	line, _, _ := strings.Cut(rest, "\n")
	return strings.Trim(line, "\t :")
}
