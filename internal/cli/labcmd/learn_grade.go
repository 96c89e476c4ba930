//go:build !windows

package labcmd

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/cli/render"
	"zeph/internal/learn"
)

// The entries of the output directory, and of each submission's directory in reportsDir.
const (
	gradesFile     = "grades.csv"
	reportsDir     = "reports"
	checkedDir     = "checked" // the claims of every answer that has been checked, so that a later run can reuse them
	reportFile     = "report.html"
	gradescopeFile = "results.json"
)

func learnGradeCommand(a *app.App) *cobra.Command {
	g := grader{app: a}
	var lab string
	var weights []string
	var seeds seedFlags
	cmd := &cobra.Command{
		Use:   "grade --lab N|LAB DIR",
		Short: "Grade a directory of submissions, for teachers",
		Long: `Grade a directory of submissions, each of which is a zip file or a directory such as a clone. Print a
table, and write grades.csv, and a report.html and Gradescope's results.json for each submission.

Points are given for the groups of scenarios that "zeph learn check" lists. A group earns its share
only if all of its runs pass. Every submission gets the same seeds, so identical code gets an
identical grade. Results are saved as they arrive: run the command again to continue after an
interruption, to add late submissions, or to apply other weights.

Lab 6's explanation is left for you to grade: its group "cause" has the weight 0, and the text is
copied into the grades.

Labs 4 and 8 to 10 run the students' code with your privileges, so grade them in a container.

The exit code is 0 if every submission got a grade, even if that is 0 points, and 1 if an error on
this machine prevented one.`,
		Example: `  zeph learn grade --lab 1 --secret secret.txt submissions
  zeph learn grade --lab 10 --weights failover=3,no-faults=0 --points 20 submissions
  zeph learn grade --lab 10 --single --out /autograder/results /autograder/submission`,
		Args: cmdline.ExactArgs("DIR"),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if err := cmdline.Require(cmd, "lab"); err != nil {
				return cmdline.WithAdvice(err, "name the lab that was assigned, so that answers to other labs are rejected")
			}
			if g.lab, err = findLab(cmd, lab); err != nil {
				return err
			}
			if g.weights, err = parseWeights(g.lab, weights); err != nil {
				return cmdline.Usagef(cmd, "--weights: %w", err)
			}
			if !(g.points > 0 && g.points <= mostPoints) {
				return cmdline.Usagef(cmd, "--points %v: expected a number above 0, and at most %d", g.points, mostPoints)
			}
			if g.limit <= 0 {
				return cmdline.Usagef(cmd, "--time-limit %v: expected a positive duration, such as 10m", g.limit)
			}
			if g.seeds, err = seeds.list(a, cmd, g.lab); err != nil {
				return err
			}
			g.hidden = cmd.Flags().Changed("secret")
			if g.out == "" {
				g.out = strings.TrimSuffix(g.lab.Dir(), "-answer") + "-grades"
			}
			paths, err := g.listSubmissions(args[0])
			if err != nil {
				return cmdline.Usage(err)
			}
			return g.gradeAll(cmd.Context(), paths)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&lab, "lab", "", "the assigned `LAB`: a number, or the directory or zip file of a teacher's lab")
	flags.StringVar(&g.out, "out", "", "`DIR` for the grades and reports (default labN-grades)")
	flags.StringSliceVar(&weights, "weights", nil, "`GROUP=WEIGHT,...` for groups of scenarios whose weight is not 1")
	flags.Float64Var(&g.points, "points", 100, "the `POINTS` for an answer that passes every group")
	flags.BoolVar(&g.single, "single", false, "DIR is one submission, whose report and results.json go directly into --out")
	flags.BoolVar(&g.bom, "bom", false, "start grades.csv with a byte order mark, which Excel needs to read it as UTF-8")
	flags.DurationVar(&g.limit, "time-limit", 10*time.Minute, "give 0 points to a submission whose check takes longer than `DURATION`")
	seeds.add(cmd)
	return cmd
}

// mostPoints bounds --points and each weight, so that sums stay finite.
const mostPoints = 1_000_000

// weight is the relative value of a group of scenarios.
type weight struct {
	group string
	value float64
}

// parseWeights returns the weights of all groups of a lab, given the values of --weights.
func parseWeights(lab *learn.Lab, pairs []string) (weights []weight, err error) {
	groups, given := lab.ScenarioGroups(), make(map[string]float64)
	for _, pair := range pairs {
		group, text, _ := strings.Cut(pair, "=")
		group = strings.TrimSpace(group)
		value, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
		switch _, repeated := given[group]; {
		case !slices.Contains(groups, group):
			return nil, fmt.Errorf("lab %s has no group %q: expected one of %s", lab.ID(), group, strings.Join(groups, ", "))
		case err != nil || !(value >= 0 && value <= mostPoints):
			return nil, fmt.Errorf("%s: expected a weight from 0 to %d, as in %s=2", pair, mostPoints, group)
		case repeated:
			return nil, fmt.Errorf("%s is listed twice", group)
		}
		given[group] = value
	}
	for _, group := range groups {
		value, ok := given[group]
		if !ok && group != lab.ProseGroup() {
			value = 1
		}
		weights = append(weights, weight{group, value})
	}
	if !slices.ContainsFunc(weights, func(w weight) bool { return w.value > 0 }) {
		return nil, errors.New("expected at least one weight above 0")
	}
	return weights, nil
}

// grader grades the submissions to one lab.
type grader struct {
	app     *app.App
	lab     *learn.Lab
	seeds   []uint64
	hidden  bool // whether some of the seeds are derived from a secret
	weights []weight
	points  float64       // for an answer that passes every group
	limit   time.Duration // for the check of one answer
	out     string        // the output directory
	single  bool
	bom     bool // whether gradesFile starts with a byte order mark

	verdicts map[string]verdict // of this run, by the path in checkedDir
}

// verdict is the outcome of checking an answer.
type verdict struct {
	grade *learn.Grade // nil if err is set
	err   error        // a *learn.Problem if the answer is at fault
}

// listSubmissions returns the paths of the submissions in a directory, sorted by name.
func (g *grader) listSubmissions(dir string) (paths []string, err error) {
	if _, err := os.Stat(dir); err != nil {
		return nil, localfile.Error(dir, localfile.Cause(err))
	}
	if g.single {
		return []string{dir}, nil
	}
	const advice = "expected a directory of submissions. To grade one submission, add --single"
	if !isDir(dir) {
		return nil, fmt.Errorf("%s is a file: %s", dir, advice)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, localfile.Error(dir, localfile.Cause(err))
	}
	out, _ := os.Stat(g.out) // nil if it does not exist yet
	if info, _ := os.Stat(dir); os.SameFile(info, out) {
		return nil, fmt.Errorf("--out %s is the directory of the submissions: expected another one", g.out)
	}
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		info, _ := os.Stat(path) // nil for a broken link, which gets a row with the reason
		if !strings.HasPrefix(e.Name(), ".") && !slices.Contains([]string{"__MACOSX", "Thumbs.db", "desktop.ini"}, e.Name()) && !os.SameFile(info, out) {
			paths = append(paths, path)
		}
	}
	files := g.lab.Files()
	if i := slices.IndexFunc(paths, func(path string) bool { return slices.Contains(files, filepath.Base(path)) }); i >= 0 {
		g.app.Warn("%s looks like part of an answer: %s", paths[i], advice)
	}
	if len(paths) == 0 {
		return nil, fmt.Errorf("%s has no submissions: expected a zip file or a directory for each", dir)
	}
	return paths, nil
}

// gradeAll grades the submissions one at a time, so that a program that hangs or floods cannot slow down another.
func (g *grader) gradeAll(ctx context.Context, paths []string) error {
	if err := g.claimOutput(); err != nil {
		return err
	}
	stopsPrograms(g.app)
	g.verdicts = make(map[string]verdict)
	var book gradeBook
	taken := make(map[string]bool)
	for i, path := range paths {
		name := filepath.Base(path)
		label := fmt.Sprintf("[%d/%d] %s", i+1, len(paths), render.OneLine(name))
		group, v := g.grade(ctx, label, path)
		if ctx.Err() != nil {
			fmt.Fprintf(g.app.Stderr, "Interrupted after %d of %d submissions. To continue, run the same command again.\n", i, len(paths))
			return ctx.Err()
		}
		row := g.score(name, group, v)
		dir := g.out
		if !g.single {
			dir = filepath.Join(g.out, reportsDir, reportName(name, taken))
		}
		if err := g.writeReports(dir, row, v); err != nil {
			return err
		}
		leading, trailing := g.split(row.Scores)
		row.Scores = slices.Concat(leading, trailing)
		book = append(book, row)
		fmt.Fprintf(g.app.Stderr, "%s: %s, %s points\n", label, row.Result, row.format(row.Points, "no"))
	}
	if err := g.app.WriteFile(filepath.Join(g.out, gradesFile), g.csv(book)); err != nil {
		return err
	}
	if err := g.app.Print(book); err != nil {
		return err
	}
	fmt.Fprintf(g.app.Stderr, "The grades and reports are in %s.\n", g.out)
	if i := slices.IndexFunc(book, func(r *gradeRow) bool { return r.Result == notGraded }); i >= 0 {
		return cmdline.WithAdvice(fmt.Errorf("%s was not graded: %s", book[i].Submission, book[i].Reason), "remove the cause, and run the same command again")
	}
	return nil
}

// claimOutput creates the output directory. It rejects one in which it would replace files that it did not write.
func (g *grader) claimOutput() error {
	checked := filepath.Join(g.out, checkedDir)
	for _, name := range []string{gradesFile, reportsDir} {
		if _, err := os.Lstat(filepath.Join(g.out, name)); err == nil && !isDir(checked) {
			return cmdline.WithAdvice(fmt.Errorf("%s exists, and zeph learn grade did not write it", filepath.Join(g.out, name)), "choose another directory with --out")
		}
	}
	if err := os.MkdirAll(checked, 0o777); err != nil {
		return localfile.Error(g.out, localfile.Cause(err))
	}
	return nil
}

// reportName returns a name for the directory of a submission's reports, and marks it as taken. The names also differ
// on a file system that ignores case.
func reportName(submission string, taken map[string]bool) string {
	stem := submission
	if ext := filepath.Ext(stem); strings.EqualFold(ext, ".zip") {
		stem = strings.TrimSuffix(stem, ext)
	}
	stem = strings.ToValidUTF8(stem[:min(len(stem), 200)], "_") // leaves room for a number
	name := stem
	for n := 2; taken[strings.ToLower(name)]; n++ {
		name = fmt.Sprint(stem, "-", n)
	}
	taken[strings.ToLower(name)] = true
	return name
}

// grade returns the name of a submission's group of students, and its verdict. An answer is checked only if an
// identical one has not been checked before.
func (g *grader) grade(ctx context.Context, label, path string) (string, verdict) {
	answer, err := g.lab.OpenSubmission(path)
	if err != nil {
		return "", verdict{err: err}
	}
	build, err := hashExecutable()
	if err != nil {
		return answer.Group, verdict{err: err}
	}
	key := sha256.Sum256(fmt.Append(nil, build, g.seeds, answer.Digest()))
	saved := filepath.Join(g.out, checkedDir, fmt.Sprintf("%x.json", key))
	v, ok := g.verdicts[saved]
	if ok {
		return answer.Group, v
	}
	v.grade = &learn.Grade{Lab: g.lab}
	if text, err := os.ReadFile(saved); err != nil || json.Unmarshal(text, &v.grade.Claims) != nil || len(v.grade.Claims) == 0 {
		v = g.check(ctx, label, answer)
		// Only complete results are saved, because an old interpreter or an overloaded machine can cause the others.
		if v.err == nil && v.grade.Aborted == "" && !v.grade.Provisional && ctx.Err() == nil {
			text, _ := json.Marshal(v.grade.Claims) // they consist of strings and integers
			if err := localfile.Write(saved, text); err != nil {
				g.app.Warn("the result was not saved for the next run: %v", err)
			}
		}
	}
	g.verdicts[saved] = v
	return answer.Group, v
}

// hashExecutable identifies this build of Zeph. The version would not, because all development builds may share one.
var hashExecutable = sync.OnceValues(func() ([]byte, error) {
	path, err := os.Executable()
	if err != nil {
		return nil, err
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	h := sha256.New()
	_, err = io.Copy(h, f)
	return h.Sum(nil), err
})

// cleanupWait is how long a canceled check may take to stop its processes and remove its files. A simulation cannot be
// interrupted, so one that takes longer is left behind.
const cleanupWait = 30 * time.Second

// check checks an answer within the time limit.
func (g *grader) check(ctx context.Context, label string, answer *learn.Answer) verdict {
	ctx, cancel := context.WithTimeout(ctx, g.limit)
	defer cancel()
	o, end := withProgress(g.app, label, learn.Options{Seeds: g.seeds, Durability: estimateDurability})
	defer end()
	done := make(chan verdict, 1)
	go func() {
		grade, err := answer.Check(ctx, o)
		done <- verdict{grade, err}
	}()
	var v verdict
	select {
	case v = <-done:
	case <-ctx.Done():
		select {
		case v = <-done:
		case <-time.After(cleanupWait):
		}
	}
	if v.grade != nil || ctx.Err() == nil { // a check that is out of time returns a grade only if all groups are decided
		return v
	}
	return verdict{grade: &learn.Grade{Lab: g.lab, Aborted: fmt.Sprintf("The check did not finish within the time limit of %v.", g.limit)}}
}

// score turns a verdict into points.
func (g *grader) score(submission, group string, v verdict) *gradeRow {
	row := &gradeRow{Submission: submission, Group: group, MaxPoints: g.points}
	var total, earned float64
	for _, w := range g.weights {
		total += w.value
	}
	points := func(value float64) float64 { return math.Round(100*g.points*(value/total)) / 100 }
	var failedGroups []string
	for _, w := range g.weights {
		s := groupScore{Name: w.group, Passed: v.grade != nil && v.grade.PassedGroup(w.group), MaxPoints: points(w.value)}
		if s.Passed {
			s.Points, earned = s.MaxPoints, earned+w.value
		} else {
			failedGroups = append(failedGroups, w.group)
		}
		row.Scores = append(row.Scores, s)
	}
	row.Points = points(earned)
	row.leaveToTeacher(g.lab, v.grade)
	switch {
	case errors.As(v.err, new(*learn.Problem)):
		row.Result, row.Reason = invalid, v.err.Error()
	case v.err != nil:
		row.Result, row.Reason = notGraded, v.err.Error()
	case v.grade.Aborted != "":
		row.Result, row.Reason = aborted, v.grade.Aborted
	default:
		row.Result, row.Reason = outcomeOf(len(failedGroups) == 0), strings.Join(failedGroups, ", ")
		row.Cause = shorten(v.grade.Cause, longestReason)
	}
	row.Reason = shorten(row.Reason, longestReason)
	return row
}
