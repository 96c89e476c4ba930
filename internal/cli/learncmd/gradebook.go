//go:build !windows

package learncmd

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"zeph/internal/cli/localfile"
	"zeph/internal/cli/render"
	"zeph/internal/cli/report"
	"zeph/internal/learn"
)

// outcome is the result of a submission, or of a group of scenarios.
type outcome string

const (
	passed    outcome = "passed"
	failed    outcome = "failed"
	aborted   outcome = "aborted" // the program did not start, hung, flooded its output, is not deterministic or too slow
	invalid   outcome = "invalid" // the submission has no answer that can be checked
	notGraded outcome = "error"   // through no fault of the submission
)

func outcomeOf(ok bool) outcome {
	if ok {
		return passed
	}
	return failed
}

// The longest reasons in files and in the table, in characters. A reason can quote a program's output.
const (
	longestReason      = 2000
	longestTableReason = 120
)

// gradeBook is the result of zeph learn grade.
type gradeBook []*gradeRow

// gradeRow is the grade of one submission.
type gradeRow struct {
	Submission string       `json:"submission"`      // the name of its file or directory
	Group      string       `json:"group,omitempty"` // the students, if they used zeph learn pack
	Result     outcome      `json:"result"`
	Points     float64      `json:"points"`
	MaxPoints  float64      `json:"max_points"`
	Scores     []groupScore `json:"scenario_groups"`
	Reason     string       `json:"reason,omitempty"`    // for a submission that has failed, the groups that did not pass
	Report     string       `json:"report"`              // the path of its reportFile within the output directory
	Cause      string       `json:"cause,omitempty"`     // for a submission that has failed; see learn.Grade.Cause
	Note       string       `json:"note,omitempty"`      // what the points do not cover
	Prose      string       `json:"prose,omitempty"`     // the students' text, for the teacher to grade
	Identical  string       `json:"identical,omitempty"` // "model solution", or a name that the rows with identical answers share
	Students   []string     `json:"students,omitempty"`  // who it belongs to in the roster
}

// leaveToTeacher adds the students' text to the row, if the lab asks for one. grade may be nil.
func (r *gradeRow) leaveToTeacher(lab *learn.Lab, grade *learn.Grade) {
	if lab.ProseGroup() == "" {
		return
	}
	r.Note = "The explanation is left for the teacher to grade. The group " + lab.ProseGroup() + " only counts its sentences."
	for i := 0; grade != nil && i < len(grade.Claims); i++ {
		r.Prose += shorten(grade.Claims[i].Prose, longestProse)
	}
}

// longestProse is how many characters of the students' text the grades quote.
const longestProse = 10_000

// groupScore holds the points for one group of scenarios.
type groupScore struct {
	Name      string  `json:"name"`
	Passed    bool    `json:"passed"`
	Points    float64 `json:"points"`
	MaxPoints float64 `json:"max_points"`
}

func formatPoints(points float64) string { return strconv.FormatFloat(points, 'f', -1, 64) }

// format returns some of the row's points as text, or none if the submission was not graded.
func (r *gradeRow) format(points float64, none string) string {
	if r.Result == notGraded {
		return none
	}
	return formatPoints(points)
}

// MarshalJSON gives a submission that was not graded null for its points and groups.
func (r *gradeRow) MarshalJSON() ([]byte, error) {
	type plain gradeRow
	if r.Result != notGraded {
		return json.Marshal((*plain)(r))
	}
	return json.Marshal(struct {
		*plain
		Points any `json:"points"`
		Scores any `json:"scenario_groups"`
	}{plain: (*plain)(r)})
}

// shorten limits a text to a number of characters.
func shorten(text string, most int) string {
	if runes := []rune(text); len(runes) > most {
		return string(runes[:most-1]) + "…"
	}
	return text
}

// flatten puts an untrusted text on one printable line.
func flatten(text string) string { return render.OneLine(strings.Join(strings.Fields(text), " ")) }

func (b gradeBook) WriteText(w *bufio.Writer) {
	t := render.Columns("SUBMISSION<", "GROUP<", "POINTS", "RESULT<", "IDENTICAL<", "REASON<")
	for _, r := range b {
		t.Row(render.OneLine(r.Submission), shorten(flatten(r.Group), 40), r.format(r.Points, "-"), string(r.Result), r.Identical, shorten(flatten(r.Reason), longestTableReason))
	}
	t.Drop("GROUP", "")
	t.Drop("IDENTICAL", "")
	t.Drop("REASON", "")
	t.Write(w)
	if len(b) > 0 && b[0].Note != "" { // all rows have the same
		fmt.Fprintf(w, "\n%s\n", b[0].Note)
	}
}

// leadingGroups are the groups of labs 8 to 10 that come first in JSON, and before "reason" and "report" in gradesFile.
// Their other groups come last, because scripts may rely on the positions that these had in release 0.5.
var leadingGroups = []string{
	"no-faults", "message-loss", "old-messages", "failover", "stale-reads", "recovery", "power-loss", "long-outages",
}

func (g *grader) buildsOSD() bool { return g.lab.Number >= 8 && g.lab.Number <= 10 }

// split separates the groups that come last from the others; see leadingGroups.
func (g *grader) split(scores []groupScore) (leading, trailing []groupScore) {
	for _, s := range scores {
		if g.buildsOSD() && !slices.Contains(leadingGroups, s.Name) {
			trailing = append(trailing, s)
		} else {
			leading = append(leading, s)
		}
	}
	return leading, trailing
}

// csv returns the content of gradesFile. A submission that was not graded has no points, rather than 0.
func (g *grader) csv(b gradeBook) []byte {
	text := render.OneLine
	// rest returns the cells from the first group on.
	rest := func(r *gradeRow, cell func(groupScore) string, reason, report, cause string) (cells []string) {
		leading, trailing := g.split(r.Scores)
		for _, s := range leading {
			cells = append(cells, cell(s))
		}
		cells = append(cells, reason, report)
		for _, s := range trailing {
			cells = append(cells, cell(s))
		}
		if g.buildsOSD() {
			cells = append(cells, cause)
		}
		return cells
	}
	head := []string{"submission", "group", "result", "points", "max_points"}
	name := func(s groupScore) string { return s.Name }
	records := [][]string{append(head, rest(b[0], name, "reason", "report", "cause")...)}
	for _, r := range b {
		record := []string{text(r.Submission), text(flatten(r.Group)), string(r.Result), r.format(r.Points, ""), formatPoints(r.MaxPoints)}
		points := func(s groupScore) string { return r.format(s.Points, "") }
		record = append(record, rest(r, points, text(flatten(r.Reason)), text(r.Report), text(flatten(r.Cause)))...)
		records = append(records, record)
	}
	if g.lab.ProseGroup() != "" {
		records[0] = append(records[0], "note", "prose")
		for i, r := range b {
			records[i+1] = append(records[i+1], r.Note, flatten(r.Prose))
		}
	}
	records[0] = append(records[0], "identical")
	for i, r := range b {
		records[i+1] = append(records[i+1], r.Identical)
	}
	if g.bom {
		return append([]byte("\ufeff"), report.CSV(records)...)
	}
	return report.CSV(records)
}

// writeReports writes the files for one submission to dir, and sets row.Report.
func (g *grader) writeReports(dir string, row *gradeRow, v verdict) error {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return localfile.Error(dir, localfile.Cause(err))
	}
	row.Report, _ = filepath.Rel(g.out, filepath.Join(dir, reportFile)) // dir is inside g.out
	details := row.Reason
	if v.grade != nil && len(v.grade.Claims) > 0 {
		var text strings.Builder
		_ = render.FormatTable.Write(&text, gradeResult{Grade: v.grade}) // writing to memory cannot fail
		details = text.String()
	}
	if row.Note != "" {
		details += "\n" + row.Note + "\n\n" + row.Prose
	}
	details = render.Plain(details)
	if err := g.app.WriteFile(filepath.Join(dir, reportFile), g.report(row, details)); err != nil {
		return err
	}
	if row.Result == notGraded { // Gradescope would take any results for a grade
		path := filepath.Join(dir, gradescopeFile)
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return localfile.Error(path, localfile.Cause(err))
		}
		return nil
	}
	results, err := json.MarshalIndent(g.gradescope(row, v.grade, details), "", "  ")
	if err != nil {
		return err
	}
	return g.app.WriteFile(filepath.Join(dir, gradescopeFile), append(results, '\n'))
}

// summary describes a grade in one line.
func (r *gradeRow) summary() string {
	text := fmt.Sprintf("%s of %s points, %s", formatPoints(r.Points), formatPoints(r.MaxPoints), r.Result)
	if r.Result == notGraded {
		text = "Not graded, because of an error on the grading machine"
	}
	if r.Reason != "" {
		text += ": " + flatten(r.Reason)
	}
	return text
}

// report returns the content of reportFile. details is the output of zeph learn check.
func (g *grader) report(row *gradeRow, details string) []byte {
	text := func(s string) string { return html.EscapeString(render.OneLine(s)) }
	page := fmt.Appendf(nil, `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>Lab %s: %s</title>
<style>body { font: 16px/1.4 system-ui, sans-serif; margin: 2em } th, td { padding: 2px 2em 2px 0; text-align: left } pre { overflow: auto }</style>
<h1>Lab %[1]s: %[2]s</h1>
<p>%s</p>
<p><b>%s</b></p>
`, text(g.lab.ID()), text(row.Submission), text(row.Group), text(row.summary()))
	if row.Result != notGraded {
		page = append(page, "<table>\n<tr><th>group of scenarios<th>result<th>points\n"...)
		for _, s := range row.Scores {
			page = fmt.Appendf(page, "<tr><td>%s<td>%s<td>%s of %s\n", text(s.Name), outcomeOf(s.Passed), formatPoints(s.Points), formatPoints(s.MaxPoints))
		}
		page = append(page, "</table>\n"...)
	}
	return fmt.Appendf(page, "<pre>%s</pre>\n</html>\n", html.EscapeString(details))
}

// gradescope returns the content of gradescopeFile, with a test for each group of scenarios. The format is described at
// https://gradescope-autograders.readthedocs.io/en/latest/specs/. grade may be nil.
func (g *grader) gradescope(row *gradeRow, grade *learn.Grade, details string) map[string]any {
	var tests []map[string]any
	for _, s := range row.Scores {
		var output strings.Builder
		for i := 0; grade != nil && i < len(grade.Claims); i++ {
			if c := &grade.Claims[i]; c.ScenarioGroup == s.Name {
				fmt.Fprintln(&output, strings.TrimSpace(fmt.Sprintf("%s: %s\n%s", c.Result, c.Text, c.Why+noCreditText(c))))
			}
		}
		tests = append(tests, map[string]any{
			"name": s.Name, "score": s.Points, "max_score": s.MaxPoints, "status": outcomeOf(s.Passed), "output": render.Plain(output.String()),
		})
	}
	// Students can submit any number of times, so results would let them tune an answer to the hidden seeds.
	// The visibility applies only to the tests, so the top-level output must not reveal anything either.
	visibility, output := "visible", row.summary()
	if g.hidden && grade != nil {
		visibility, output = "after_due_date", "Your submission was received. The results appear after the due date."
		details = row.summary() + "\n\n" + details
	}
	return map[string]any{
		"score": row.Points, "output": output, "output_format": "text", "test_output_format": "text", "visibility": visibility,
		"tests": append(tests, map[string]any{"name": "details", "output": details}),
	}
}
