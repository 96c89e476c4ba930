package experiment

import (
	"cmp"
	"fmt"
	"strings"

	"zeph/internal/measure"
	"zeph/internal/report"
	"zeph/internal/textfile"
	"zeph/pkg/cli/render"
	"zeph/pkg/scenario"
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
	intro := report.Section{Text: []string{fmt.Sprintf("%s. Measured %s by zeph %s (%s).", s.extent(), where, s.Version, s.Source)}}
	if s.About != "" {
		intro.Text = append([]string{s.About}, intro.Text...)
	}
	results := report.Section{Heading: "Results", Table: s.table(quantity.title), Text: []string{
		"Each value is the mean over the seeds, with its 95 % confidence interval (Student's t). The interval covers the variation between seeds, but not the error of the model.",
	}}
	if s.seeds() == 1 {
		results.Text = []string{"The study has only one seed, so there are no confidence intervals."}
	}
	for _, f := range figures {
		results.Figures = append(results.Figures, f.Figure)
	}
	if len(figures) > 0 {
		results.Text = append(results.Text, fmt.Sprintf(
			"The figures are also in the directory %s, as SVG and PDF. There are at most %d for each column of %s.", figuresDir, maxFacets, resultsFile))
	}
	p := &report.Page{Title: s.Name, Sections: []report.Section{intro, results}}
	if len(s.Failures) > 0 {
		t := &report.Table{Heads: []string{"point<", "seed", "problem<"}}
		for _, f := range s.Failures[:min(maxListed, len(s.Failures))] {
			t.Rows = append(t.Rows, []string{f.Point, fmt.Sprint(f.Seed), f.Problem})
		}
		p.Sections = append(p.Sections, report.Section{Heading: render.Plural(len(s.Failures), "failed run"), Table: t,
			Text: []string{"Whatever a failed run measured is included in the means."}})
	}
	p.Sections = append(p.Sections, report.Section{Heading: "Points", Text: []string{
		"Each point shows the timeline and the busiest resources of one run, and the commands that repeat its runs from within the study's directory.",
	}})
	for i := range s.Points {
		if len(s.Points[i].results) > 0 {
			p.Sections = append(p.Sections, s.pointSection(i))
		}
	}
	text, _ := textfile.Text(source) // the scenario has been parsed, so it is text
	p.Sections = append(p.Sections, report.Section{Heading: "Scenario", Code: string(text)}, report.Section{
		Heading: "To repeat the study", Code: fmt.Sprintf("zeph experiment %s %s --out again", scenarioFile, s.arguments(render.Quoted)),
	})
	return p
}

func (s *Summary) pointSection(point int) report.Section {
	results := s.Points[point].results
	section := report.Section{Heading: s.label(point), Folded: true}
	first := results[0]
	section.Text = []string{fmt.Sprintf("Seed %d: %s.", first.seed, strings.TrimSuffix(first.Verdict+", "+first.Problem, ", "))}
	m := cmp.Or(first.Measured, new(measure.Result))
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
		section.Code += s.replay(".", r.run) + "\n"
	}
	return section
}
