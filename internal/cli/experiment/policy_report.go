package experiment

import (
	"bufio"
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/cli/report"
	"zeph/internal/sim/policyproc"
)

// aboutPolicy is the topic of a policy's measurements, whose columns start with measuredPrefix.
const (
	aboutPolicy    = "Measured by the policy"
	measuredPrefix = "policy_"
)

// policyValues returns the measurements of a run's policy, by column.
func (r *Result) policyValues() map[string]float64 {
	if r.Policy == nil || r.Measured == nil {
		return nil
	}
	values := make(map[string]float64)
	for name, value := range r.Policy.Values {
		values[measuredPrefix+name] = value
	}
	return values
}

// policyOutput returns the last lines of a policy that has failed.
func (r *Result) policyOutput() []string {
	if r.Policy == nil {
		return nil
	}
	return r.Policy.Output
}

// policyColumns returns the columns that the policy of some run has measured.
func (s *Summary) policyColumns() []string {
	names := make(map[string]bool)
	for _, p := range s.Points {
		for _, r := range p.results {
			for name := range r.policyValues() {
				names[name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}

func (s *Summary) policyQuantities() (all []quantity) {
	for _, name := range s.policyColumns() {
		label := strings.ReplaceAll(strings.TrimPrefix(name, measuredPrefix), "_", " ")
		all = append(all, quantity{column{topic: aboutPolicy, name: name, label: label, head: strings.ToUpper(label)}, 1})
	}
	return all
}

// withPolicyColumns appends the policies' measurements to the rows of results.csv.
func (s *Summary) withPolicyColumns(rows [][]string) [][]string {
	names, next := s.policyColumns(), 1
	rows[0] = append(rows[0], names...)
	for _, p := range s.Points {
		for _, r := range p.results {
			values := r.policyValues()
			for _, name := range names {
				cell := ""
				if value, ok := values[name]; ok {
					cell = strconv.FormatFloat(value, 'f', -1, 64)
				}
				rows[next] = append(rows[next], cell)
			}
			next++
		}
	}
	return rows
}

// writePolicyOutput prints the last lines of the policy of one of the failures, unless the previous one had the same.
func (s *Summary) writePolicyOutput(w *bufio.Writer, failure int) {
	output := s.Failures[failure].Output
	if failure > 0 && slices.Equal(output, s.Failures[failure-1].Output) {
		return
	}
	for _, line := range output {
		fmt.Fprintf(w, "           | %s\n", line)
	}
}

// maxActionMarks is how many of a policy's actions get a line on a timeline. More would hide the curves.
const maxActionMarks = 12

// addPolicy adds the measurements, actions and log of a run's policy to the section with its timeline.
func addPolicy(section *report.Section, r *Result) {
	o := r.Policy
	if o == nil {
		return
	}
	if len(section.Figures) > 0 {
		addPolicyFigures(section, o, r.Measured.Duration.Seconds())
	}
	var text strings.Builder
	for i, part := range [][]policyproc.Line{o.Actions, o.Log} {
		if len(part) > 0 {
			fmt.Fprintf(&text, "# the policy's %s\n", []string{"actions", "log"}[i])
		}
		for _, l := range part[:min(maxListed, len(part))] {
			fmt.Fprintf(&text, "# %8.2f s  %s\n", l.At.Seconds(), l.Text)
		}
		if len(part) > maxListed {
			fmt.Fprintf(&text, "# and %d more, which the run's file in %s has\n", len(part)-maxListed, runsDir)
		}
	}
	section.Code = text.String() + section.Code
}

func addPolicyFigures(section *report.Section, o *policyproc.Outcome, seconds float64) {
	marks := slices.Clone(section.Figures[0].Marks)
	if len(o.Actions) > 0 && len(o.Actions) <= maxActionMarks {
		section.Text = append(section.Text, "The lines marked p are the policy's actions, which are listed below.")
		for _, a := range o.Actions {
			marks = append(marks, report.Tick{At: a.At.Seconds(), Label: "p"})
		}
		slices.SortStableFunc(marks, func(a, b report.Tick) int { return cmp.Compare(a.At, b.At) })
	}
	add := func(label string, points []report.Point) {
		f := report.Figure{X: section.Figures[0].X, Y: report.Axis{Label: label}, Style: report.Lines}
		if len(points) == 1 {
			f.Style = report.Dots
		}
		// The points without a value give the figure the same time axis as the others.
		f.Series = []report.Series{{Points: slices.Concat([]report.Point{gap(0)}, points, []report.Point{gap(seconds)})}}
		section.Figures = append(section.Figures, f)
	}
	if len(o.Actions) > 0 {
		steps := []report.Point{{}}
		for i, a := range o.Actions {
			steps = append(steps, report.Point{X: a.At.Seconds(), Y: float64(i)}, report.Point{X: a.At.Seconds(), Y: float64(i + 1)})
		}
		add("the policy's actions so far", append(steps, report.Point{X: seconds, Y: float64(len(o.Actions))}))
	}
	for _, name := range slices.Sorted(maps.Keys(o.Samples)) {
		var points []report.Point
		for _, s := range o.Samples[name] {
			points = append(points, report.Point{X: s.At.Seconds(), Y: s.Value})
		}
		add(strings.ReplaceAll(name, "_", " "), points)
	}
	for i := range section.Figures {
		section.Figures[i].Marks = marks
	}
}

func gap(x float64) report.Point { return report.Point{X: x, Y: math.NaN()} }
