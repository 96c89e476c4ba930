//go:build !windows

package learncmd

import (
	"bufio"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"zeph/internal/cli/render"
	"zeph/internal/learn"
)

// exerciseList lists the class's exercises, which are called labs.
type exerciseList []exerciseLine

type exerciseLine struct {
	*learn.Lab
	State learn.State `json:"state"`            // one of: new, begun, not passed, passed
	Path  string      `json:"folder,omitempty"` // location of the answer
}

// listLabs returns all labs, with the state of any answers that the student has under the current directory.
func listLabs() (exerciseList, error) {
	var list exerciseList
	for _, l := range learn.Labs() {
		line := exerciseLine{Lab: l}
		line.State, line.Path = l.StateIn(".")
		list = append(list, line)
	}
	return list, nil
}

func (l exerciseList) WriteText(w *bufio.Writer) {
	t := render.Columns("LAB<", "TITLE<", "ABOUT<", "STATE<", "DIRECTORY<")
	next := ""
	for _, one := range l {
		switch {
		case next != "":
		case one.State == learn.New:
			next = fmt.Sprintf("to start: zeph learn start %d", one.Number)
		case one.State != learn.Passed:
			next = "to continue: zeph learn check " + render.Quoted(one.Path)
		}
		t.Row(fmt.Sprint(one.Number), one.Title, one.About, string(one.State), one.Path)
	}
	t.Drop("DIRECTORY", "")
	t.Write(w)
	if next != "" {
		fmt.Fprintf(w, "\n%s\n", next)
	}
}

// gradeResult is the outcome of grading a student's answer. Its JSON form is a list with one object for each
// expectation (claim) that was checked.
type gradeResult struct {
	*learn.Grade
	saved  bool   // Whether the result and the account of the simulation run were saved in the answer's directory.
	advice string // What to do next if the answer passes. It may be empty.
}

func (g gradeResult) MarshalJSON() ([]byte, error) { return json.Marshal(g.Claims) }

// writeExplanation explains a claim that does not hold.
func writeExplanation(w *bufio.Writer, c *learn.Claim) {
	indent := func(margin, text string) {
		for line := range strings.Lines(text) {
			fmt.Fprintf(w, "%s%s\n", margin, strings.TrimSuffix(line, "\n"))
		}
	}
	if c.Diagram != "" {
		indent("", "\n"+c.Diagram+"\n")
	}
	indent("      ", c.Why)
	indent("          ", strings.Join(c.Output, "\n"))
	indent("      ", c.Try)
	if c.Replay != "" {
		indent("      ", "To see all of this run: "+c.Replay)
	}
}

func (g gradeResult) WriteText(w *bufio.Writer) {
	fmt.Fprintf(w, "Lab %s: %s\n", g.Lab.ID(), g.Lab.Title)
	file, count, total, told := "", 0, 0, []learn.Moment(nil)
	for i := range g.Claims {
		c := &g.Claims[i]
		if isWholeGroup(c) {
			continue
		}
		total++
		if c.File != file || i == 0 {
			file, told = c.File, nil
			fmt.Fprintf(w, "\n%s\n", file)
		}
		if c.Result == learn.Holds {
			count++
		}
		fmt.Fprintf(w, "  %-13s  %s\n", c.Result, c.Text)
		if c.Value != "" {
			fmt.Fprintf(w, "                 %s\n", c.Value)
		}
		if c.Result == learn.Holds {
			continue
		}
		if len(c.Seeds) > 0 && c.Runs > 1 {
			fmt.Fprintf(w, "      It fails in %d of %d runs, for example with seed %d.\n", len(c.Seeds), c.Runs, c.Seeds[0])
		}
		// Skip the account of a simulation run if it has already been printed for an earlier expectation.
		if !slices.Equal(c.Story, told) {
			for _, m := range c.Story {
				fmt.Fprintf(w, "      %6.2f s  %s\n", m.At().Seconds(), m.Text)
			}
		}
		if len(c.Story) > 0 {
			told = c.Story
		}
		writeExplanation(w, c)
		if c == g.Recorded() && g.saved {
			fmt.Fprintf(w, "      To watch it, open %s.\n", learn.StoryFile)
		}
	}
	g.writeGroups(w)
	fmt.Fprintln(w)
	if g.Passed() {
		fmt.Fprintln(w, strings.TrimSpace("Passed: every claim holds. "+g.advice))
		return
	}
	fmt.Fprintf(w, "Not passed yet: %d of %d claims hold.\n", count, total)
	if i := slices.IndexFunc(g.Claims, func(c learn.Claim) bool { return c.Step > 0 }); i >= 0 {
		fmt.Fprintf(w, "Next: step %d in %s. The failure explained above is from its group.\n", g.Claims[i].Step, learn.TaskFile)
	}
}

// isWholeGroup reports whether a claim only summarizes a group of scenarios.
func isWholeGroup(c *learn.Claim) bool { return c.File == "" && c.ScenarioGroup != "" }

// noCreditText explains why a claim that holds earns no points. It returns "" for any other claim.
func noCreditText(c *learn.Claim) string {
	if c.NoCredit == "" {
		return ""
	}
	return "Its claim holds, but does not count yet, because " + c.NoCredit + "."
}

// writeGroups lists the groups of scenarios with their results.
func (g gradeResult) writeGroups(w *bufio.Writer) {
	fmt.Fprintf(w, "\ngroups of scenarios\n")
	for _, name := range g.Lab.ScenarioGroups() {
		fmt.Fprintf(w, "  %-13s  %s", outcomeOf(g.PassedGroup(name)), name)
		for i := range g.Claims {
			if c := &g.Claims[i]; isWholeGroup(c) && c.ScenarioGroup == name {
				fmt.Fprintf(w, ": %s", c.Text)
				if c.Replay != "" {
					fmt.Fprintf(w, "\n                 %s. To see a failure: %s", c.Value, c.Replay)
				} else if c.Value != "" {
					fmt.Fprintf(w, "\n                 %s", c.Value)
				}
			}
			if c := &g.Claims[i]; c.NoCredit != "" && c.ScenarioGroup == name {
				fmt.Fprintf(w, "\n                 %s", noCreditText(c))
			}
		}
		fmt.Fprintln(w)
	}
}
