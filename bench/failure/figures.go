package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"zeph/internal/lab/stats"
)

// sample is the result of one fault: a duration for each measured quantity.
type sample map[string]time.Duration

// The "what" list names the measured quantities, in the order in which they are printed.
var what = []string{"down in the map", "first write", "first read", "all is clean", "next command", "longest wait of a writer"}

func (s sample) String() string {
	var words []string
	for _, w := range what {
		if d, ok := s[w]; ok {
			words = append(words, fmt.Sprintf("%s %.2f s", w, d.Seconds()))
		}
	}
	return strings.Join(words, ", ")
}

// faultResult holds the results of all faults of one kind.
type faultResult struct {
	Name    string   `json:"fault"`
	Figures []figure `json:"figures"`
}

type figure struct {
	What    string    `json:"what"`
	Seconds []float64 `json:"seconds"` // sorted
	Median  float64   `json:"median"`
	Worst   float64   `json:"worst"`
}

func (f *faultResult) add(s sample) {
	for _, w := range what {
		d, ok := s[w]
		if !ok {
			continue
		}
		i := slices.IndexFunc(f.Figures, func(g figure) bool { return g.What == w })
		if i < 0 {
			i = len(f.Figures)
			f.Figures = append(f.Figures, figure{What: w})
		}
		f.Figures[i].add(d.Seconds())
	}
}

func (f *figure) add(x float64) {
	i, _ := slices.BinarySearch(f.Seconds, x)
	f.Seconds = slices.Insert(f.Seconds, i, x)
	f.Median, f.Worst = stats.Median(f.Seconds), slices.Max(f.Seconds)
}

func (f *faultResult) print(w io.Writer) {
	fmt.Fprintf(w, "%s\n", f.Name)
	for _, g := range f.Figures {
		fmt.Fprintf(w, "  %-26s median %6.2f s   worst %6.2f s   of %d\n", g.What, g.Median, g.Worst, len(g.Seconds))
	}
}
