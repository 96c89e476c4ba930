package experiment

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"zeph/internal/cli/render"
	"zeph/internal/cli/report"
	"zeph/internal/sim/measure"
	"zeph/internal/sim/scenario"
	"zeph/internal/text/textfile"
)

// Limits that keep the report within a few megabytes. results.csv is always complete.
const (
	maxTimelines = 64
	maxListed    = 100 // failures, and commands for one point
)

// page returns the report. source is the text of the scenario.
func (s *Summary) page(figures []figure, source []byte) *report.Page {
	where := "in the simulator"
	if s.Target != scenario.Sim {
		where = "on real processes"
	}
	intro := report.Section{Text: []string{fmt.Sprintf("%s. Measured %s by zeph %s.", s.extent(), where, s.build())}}
	if s.About != "" {
		intro.Text = append([]string{s.About}, intro.Text...)
	}
	if s.seeds() > 1 {
		intro.Text = append(intro.Text, "Each value is the mean over the seeds, with its 95 % confidence interval (Student's t). "+
			"The interval covers the variation between seeds, but not any error of the model or the measurement.")
	}
	for _, line := range s.ModelError {
		intro.Text = append(intro.Text, "The model's error: "+line+".")
	}
	if s.hasBounds() {
		intro.Text = append(intro.Text, "The sign "+boundsLegend+". Such a value cannot show that one point is better than another.")
	}
	for _, note := range s.Notes {
		intro.Text = append(intro.Text, "Note: "+note+".")
	}
	if len(figures) > 0 {
		intro.Text = append(intro.Text, "The directory figures has each figure as SVG and PDF, under the name in its caption.")
	}
	if _, facets := s.layout(); facets > maxFacets {
		intro.Text = append(intro.Text, fmt.Sprintf("Only the first %d of %d figures are drawn for each column.", maxFacets, facets))
	}
	p := &report.Page{Title: s.Name, Sections: []report.Section{intro}}
	topics := []string{aboutRecovery, aboutClientsInRecovery, aboutClients, aboutDetection, aboutElections, aboutPolicy}
	for _, topic := range append(topics, s.workloadTopics()...) {
		if section := s.topicSection(topic, figures); section != nil {
			p.Sections = append(p.Sections, *section)
		}
	}
	p.Sections = slices.Concat(p.Sections, s.comparisonSections(), s.distributionSection(),
		runsSection(s.Unfinished, "unfinished run", "Their lower bounds are included in the means. Hint: "+s.advice()+"."),
		runsSection(s.Failures, "failed run", "Whatever a failed run measured is included in the means."))
	p.Sections = append(p.Sections, report.Section{Heading: "Points", Text: []string{
		"Each point shows the timeline and the busiest resources of one run, and the commands that repeat its runs.",
	}})
	for i := range s.Points {
		if len(s.Points[i].results) > 0 {
			p.Sections = append(p.Sections, s.pointSection(i))
		}
	}
	text, _ := textfile.Text(source) // the scenario has been parsed, so it is text
	p.Sections = append(p.Sections, report.Section{Heading: "Scenario", Code: string(text)}, report.Section{
		Heading: "To repeat the study", Code: fmt.Sprintf("zeph experiment %s %s --out again",
			render.Quoted(filepath.Join(s.Dir, scenarioFile)), s.arguments(render.Quoted)),
	})
	return p
}

// runsSection returns a section that lists runs, if there are any.
func runsSection(runs []Failure, noun, text string) []report.Section {
	if len(runs) == 0 {
		return nil
	}
	t := &report.Table{Heads: []string{"point<", "seed", "problem<"}}
	for _, f := range runs[:min(maxListed, len(runs))] {
		t.Rows = append(t.Rows, []string{f.Point, fmt.Sprint(f.Seed), f.Problem})
	}
	return []report.Section{{Heading: render.Plural(len(runs), noun), Table: t, Text: []string{text}}}
}

// topicSection returns the figures and the table of a topic, or nil if it has no values.
func (s *Summary) topicSection(topic string, figures []figure) *report.Section {
	quantities := slices.DeleteFunc(s.quantities(), func(q quantity) bool { return q.topic != topic })
	if len(quantities) == 0 {
		return nil
	}
	section := &report.Section{Heading: topic, Table: s.table(quantities, quantity.title)}
	if !slices.Contains([]string{aboutRecovery, aboutDetection, aboutElections, aboutPolicy}, topic) {
		section.Text = []string{"In a run with fewer than 1,000 reads or writes, their p99.9 is simply the slowest one."}
	}
	if topic == aboutClientsInRecovery && len(s.Unfinished) > 0 {
		section.Text = append(section.Text, "For an unfinished run, these values cover only the first part of its recovery.")
	}
	for _, f := range figures {
		if f.topic == topic {
			section.Figures = append(section.Figures, f.Figure)
		}
	}
	return section
}

func (s *Summary) pointSection(point int) report.Section {
	results := s.Points[point].results
	section := report.Section{Heading: s.label(point), Folded: true}
	first := results[0]
	section.Text = []string{fmt.Sprintf("Seed %d: %s.", first.seed, strings.TrimSuffix(first.Verdict+", "+first.Problem, ", "))}
	m := cmp.Or(first.Measured, new(measure.Result))
	var steps []string
	for i, mark := range m.Marks {
		steps = append(steps, fmt.Sprintf("(%d) %s at %.1f s", i+1, mark.Text, mark.At.Seconds()))
	}
	if m.Warmup > 0 {
		section.Text[0] += fmt.Sprintf(" The timeline includes the warm-up, which ends at w, after %v.", m.Warmup)
	}
	if steps != nil {
		section.Text[0] += " Steps: " + strings.Join(steps, "; ") + "."
	}
	if point < maxTimelines {
		section.Figures = timeline(m)
	} else {
		section.Text = append(section.Text, fmt.Sprintf("Only %d timelines are drawn. This one is in %s.", maxTimelines, first.file()))
	}
	if len(m.Resources) > 0 {
		section.Table = &report.Table{Heads: []string{"resource<", "utilization"}}
		for _, r := range m.Resources {
			section.Table.Rows = append(section.Table.Rows, []string{r.Name, percent(float64(r.Busy) / 1000)})
		}
	}
	for _, r := range results[:min(maxListed, len(results))] {
		section.Code += s.replay(r.run) + "\n"
	}
	addPolicy(&section, first.Result)
	return section
}
