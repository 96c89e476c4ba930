//go:build !windows

package learncmd

import (
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/cli/render"
	"zeph/internal/learn/roster"
)

// readRoster reads the file that --roster names, so that a mistake shows before the grading and not after it.
func (g *grader) readRoster(cmd *cobra.Command, name, heading string) error {
	isChosen := cmd.Flags().Changed("column")
	switch {
	case !cmd.Flags().Changed("roster") && isChosen:
		return cmdline.Usagef(cmd, "--column requires --roster")
	case !cmd.Flags().Changed("roster"):
		return nil
	case g.single:
		return cmdline.Usagef(cmd, "--roster is for a class, so it cannot be combined with --single")
	case !isChosen && g.lab.Number == 0:
		heading = g.lab.Name
	case !isChosen:
		heading = "Lab " + g.lab.ID()
	}
	f, err := os.Open(name)
	if err != nil {
		return cmdline.Usagef(cmd, "--roster %s: %w", name, localfile.Cause(err))
	}
	defer f.Close()
	if g.rosterInfo, err = f.Stat(); err != nil {
		return err
	}
	for _, own := range []string{rosterFile, gradesFile} {
		if info, _ := os.Stat(filepath.Join(g.out, own)); os.SameFile(info, g.rosterInfo) {
			return cmdline.Usagef(cmd, "--roster %s: every run replaces that file. Pass a copy of it", name)
		}
	}
	text, err := io.ReadAll(io.LimitReader(f, roster.MaxSize+1))
	if err == nil {
		g.roster, err = roster.Parse(text, heading, isChosen, g.points)
	}
	if err != nil {
		return cmdline.Usage(fmt.Errorf("--roster %s: %w", name, localfile.Cause(err)))
	}
	return nil
}

// fillRoster writes rosterFile, and sets gradeRow.Students. It returns what the teacher needs to know about it.
func (g *grader) fillRoster(book gradeBook) (message string, err error) {
	path := filepath.Join(g.out, rosterFile)
	if g.roster == nil {
		if _, err := os.Stat(path); err == nil {
			return fmt.Sprintf("%s is from an earlier run. To update it, pass --roster again.\n", path), nil
		}
		return "", nil
	}
	var submissions []roster.Submission
	for _, r := range book {
		submissions = append(submissions, roster.Submission{Name: r.Submission, Group: r.Group, Points: r.Points, IsGraded: r.Result != notGraded})
	}
	result, err := g.roster.Fill(submissions, g.prefix())
	if err != nil {
		return "", err
	}
	for i, r := range book {
		r.Students = result.Students[i]
	}
	message = fmt.Sprintf("%s has points for %d of %d students, in the column %q.\n", path, result.Filled, result.Total, result.Heading)
	for _, note := range result.Notes {
		message += "  " + render.OneLine(note) + "\n"
	}
	return message, g.app.WriteFile(path, result.File)
}
