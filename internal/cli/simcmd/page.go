package simcmd

import (
	"bytes"
	"fmt"

	"zeph/internal/cli/app"
	"zeph/internal/view"
	"zeph/internal/web/ui"
)

// simPage implements --page, which writes a run as a self-contained web page.
type simPage struct {
	file   string
	frames []view.Frame
}

// recorder returns a function that collects the simulation's frames (cluster snapshots for the web UI), or nil if
// --page is not set.
func (p *simPage) recorder() func(*view.Frame) {
	if p.file == "" {
		return nil
	}
	return func(f *view.Frame) { p.frames = append(p.frames, *f) }
}

// writeSimPage writes the web page for --page. The page's introduction shows the first violation, if any, followed by
// the scenario's notes on what to watch for.
func writeSimPage(a *app.App, p *simPage, r *simResult, scenario string) error {
	if p.file == "" {
		return nil
	}
	about := ui.About{Name: fmt.Sprintf("simulator, seed %d", r.Seed), Title: r.Scenario.About}
	if scenario != "" && scenario != "-" { // a scenario from stdin cannot be read a second time
		lesson, err := readLesson(a, scenario)
		if err != nil {
			return err
		}
		about.Text = lesson.Look
	}
	if len(r.Violations) > 0 {
		v := &r.Violations[0]
		about.Title = v.What
		about.Text = append([]string{v.Text}, about.Text...)
		about.OpenMS = max(0, (v.At - r.Began).Milliseconds())
	}
	var html bytes.Buffer
	if err := ui.Recording(&html, about, p.frames...); err != nil {
		return err
	}
	return a.WriteFile(p.file, html.Bytes())
}
