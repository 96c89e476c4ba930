package experiment

import (
	"bufio"
	"fmt"
	"math"
	"slices"
	"strings"

	"zeph/internal/cli/render"
	"zeph/internal/cli/report"
)

// Comparison is the difference between a point and its baseline, which has another policy but is otherwise the same.
// Runs with the same seed have the same faults and requests, so pairing them gives a narrower interval than comparing
// two means would.
type Comparison struct {
	Point    string `json:"point"`
	Baseline string `json:"baseline"`
	// Differences holds the mean of point minus baseline for each column, over the seeds for which both have a value. A
	// column is missing if some value is only a lower bound, and all are if a run failed before it measured anything.
	Differences map[string]report.Estimate `json:"differences"`

	point int
}

// comparedKey returns the index of the key whose first value is the baseline: the policy if there are several, or else
// the first parameter that has several values. It returns -1 if there is nothing to compare.
func (s *Study) comparedKey() int {
	if key := slices.IndexFunc(s.Vary, func(v Vary) bool { return v.Key == policyKey && len(v.Values) > 1 }); key >= 0 {
		return key
	}
	return slices.IndexFunc(s.Vary, func(v Vary) bool { return v.isAboutPolicy() && len(v.Values) > 1 })
}

func (s *Summary) compare() (all []Comparison) {
	key := s.comparedKey()
	if key < 0 {
		return nil
	}
	for point := range s.Points {
		if baseline := s.withFirstValue(point, key); baseline != point {
			differences := pairedDifferences(s.Points[point].results, s.Points[baseline].results)
			all = append(all, Comparison{s.label(point), s.label(baseline), differences, point})
		}
	}
	return all
}

func pairedDifferences(runs, baseline []finished) map[string]report.Estimate {
	bySeed := make(map[uint64]*Result)
	for _, r := range baseline {
		bySeed[r.seed] = r.Result
	}
	samples, bounded := make(map[string][]float64), make(map[string]bool)
	differences := make(map[string]report.Estimate)
	for _, r := range runs {
		other := bySeed[r.seed]
		if other == nil {
			continue
		}
		if r.Measured == nil || other.Measured == nil { // leaving the seed out would favor the policy that failed
			return differences
		}
		base := other.numbers()
		for name, n := range r.numbers() {
			if b, ok := base[name]; ok {
				samples[name] = append(samples[name], n.value-b.value)
				bounded[name] = bounded[name] || n.atLeast || b.atLeast
			}
		}
	}
	for name, sample := range samples {
		if !bounded[name] {
			differences[name] = report.Mean(sample)
		}
	}
	return differences
}

// comparisonTable returns a row for each comparison, and a column for each quantity in which some have a difference. It
// returns nil if there is none.
func (s *Summary) comparisonTable(quantities []quantity, head func(quantity) string) *report.Table {
	quantities = slices.DeleteFunc(slices.Clone(quantities), func(q quantity) bool {
		return !slices.ContainsFunc(s.Comparisons, func(c Comparison) bool { return c.Differences[q.name].N > 0 })
	})
	if len(quantities) == 0 {
		return nil
	}
	t := new(report.Table)
	for key := range s.Vary {
		t.Heads = append(t.Heads, s.shortKey(key)+"<")
	}
	for _, q := range quantities {
		t.Heads = append(t.Heads, head(q))
	}
	for _, c := range s.Comparisons {
		row := s.values(c.point)
		for _, q := range quantities {
			row = append(row, differenceText(c.Differences[q.name], q.scale, s.Points[c.point].Runs))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// differenceText formats a difference, such as "+1.20 ± 0.31 *".
func differenceText(e report.Estimate, scale float64, runs int) string {
	e.Mean, e.Margin = e.Mean/scale, e.Margin/scale
	text := e.String()
	if e.Mean > 0 {
		text = "+" + text
	}
	if e.N > 0 && e.N < runs {
		text += fmt.Sprintf(" (n=%d)", e.N)
	}
	if e.N > 1 && math.Abs(e.Mean) > e.Margin {
		text += " *"
	}
	return text
}

// comparisonLegend explains the table of differences.
func (s *Summary) comparisonLegend() string {
	v := s.Vary[s.comparedKey()]
	text := fmt.Sprintf("difference from %s=%s on the same seeds", v.Key, v.Values[0])
	if s.seeds() == 1 {
		return text + "; an interval needs at least two seeds"
	}
	return text + ", with 95 % confidence intervals; * marks those that exclude 0"
}

const noDifference = "no difference is given where a value is only a lower bound, or a run measured nothing"

// writeComparisons prints the differences in the columns that have a head, if the study compares policies.
func (s *Summary) writeComparisons(w *bufio.Writer) {
	if len(s.Comparisons) == 0 {
		return
	}
	fmt.Fprintf(w, "\n%s\n", s.comparisonLegend())
	s.writeDifferences(w, "")
	for _, name := range s.workloads() {
		s.writeDifferences(w, name)
	}
	if s.hasBounds() || len(s.Failures) > 0 {
		fmt.Fprintln(w, noDifference)
	}
	fmt.Fprintln(w)
}

// writeDifferences prints the tables of differences for one workload, or for all clients if workload is empty.
func (s *Summary) writeDifferences(w *bufio.Writer, workload string) {
	var periods [2][]quantity
	for _, q := range s.quantities() {
		if workload != "" { // only the columns for all clients have a head
			i := slices.IndexFunc(columns, func(c column) bool { return workload+"."+c.name == q.name })
			if i < 0 {
				continue
			}
			q.topic, q.head = columns[i].topic, columns[i].head
		}
		switch {
		case q.head == "":
		case q.topic == aboutRecovery || q.topic == aboutClientsInRecovery:
			periods[0] = append(periods[0], q)
		default:
			periods[1] = append(periods[1], q)
		}
	}
	for i, period := range []string{"during recovery", "during the whole run"} {
		table := s.comparisonTable(periods[i], func(q quantity) string { q.label = q.head; return q.title() })
		switch {
		case table == nil:
			continue
		case workload != "":
			fmt.Fprintf(w, "\nworkload %s, %s\n", workload, period)
		case len(periods[0]) > 0:
			fmt.Fprintf(w, "\n%s\n", period)
		}
		t := render.Columns(table.Heads...)
		for _, row := range table.Rows {
			t.Row(row...)
		}
		t.Write(w)
	}
}

// comparisonSections returns the tables of differences for the report, one for each topic.
func (s *Summary) comparisonSections() (all []report.Section) {
	var topics []string
	quantities := s.quantities()
	for _, q := range quantities {
		if !slices.Contains(topics, q.topic) {
			topics = append(topics, q.topic)
		}
	}
	for _, topic := range topics {
		ofTopic := slices.DeleteFunc(slices.Clone(quantities), func(q quantity) bool { return q.topic != topic })
		if table := s.comparisonTable(ofTopic, quantity.title); table != nil {
			all = append(all, report.Section{Heading: "Differences: " + strings.ToLower(topic), Table: table})
		}
	}
	if len(all) > 0 {
		all[0].Text = []string{"Each value is the " + s.comparisonLegend() + ". Among many intervals, about one in twenty " +
			"excludes 0 by chance. Note: " + noDifference + "."}
	}
	return all
}
