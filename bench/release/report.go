package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"zeph/bench/internal/figures"
	"zeph/internal/lab/stats"
)

// printReport prints the figures of every run, and then the findings.
func printReport(w io.Writer, names [2]string, results []*result) {
	table := figures.Table{
		Title: "\nEvents on " + figures.Machine() + "; figures that are always 0 are left out", Words: 2,
		Head: []string{"event:load", "figure", names[subject], names[baseline], "verdict"},
	}
	var findings, undecided []string
	for _, r := range results {
		if r.err != nil || r.needsRepeat() {
			undecided = append(undecided, r.trial.String())
		}
		for _, f := range allFigures {
			p := r.values(f)
			if !slices.ContainsFunc(slices.Concat(p[:]...), func(v float64) bool { return v != 0 }) {
				continue
			}
			v := f.verdict(p)
			table.Rows = append(table.Rows,
				[]string{r.trial.String(), f.name, f.format(p[subject]...), f.format(p[baseline]...), string(v)})
			if v == worse {
				findings = append(findings, fmt.Sprintf("  %v: %s: %s instead of %s\n",
					r.trial, f.name, f.format(stats.Median(p[subject])), f.format(stats.Median(p[baseline]))))
			}
		}
	}
	table.Text(w)
	fmt.Fprintln(w)
	if len(findings) > 0 {
		fmt.Fprintf(w, "Worse in %s than in %s, by a factor of %d or more in each of %d pairs (medians):\n%s",
			names[subject], names[baseline], factor, confirmPairs, strings.Join(findings, ""))
	}
	if len(undecided) > 0 {
		fmt.Fprintf(w, "Some events did not finish, or had no time for their repeats. Run them with -events %s\n",
			strings.Join(undecided, ","))
	}
	if len(findings)+len(undecided) == 0 {
		fmt.Fprintf(w, "No event is consistently worse in %s than in %s.\n", names[subject], names[baseline])
	}
}

// format lists values of the figure, followed by its unit.
func (f figure) format(values ...float64) string {
	var texts []string
	for _, v := range values {
		text := figures.Number(v)
		if f.unit == "" {
			text = fmt.Sprintf("%.0f", v)
		}
		texts = append(texts, text)
	}
	return strings.TrimSpace(strings.Join(texts, ", ") + " " + f.unit)
}
