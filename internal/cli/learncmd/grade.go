//go:build !windows

package learncmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/cli/render"
	"zeph/internal/learn"
	"zeph/internal/learn/roster"
	"zeph/internal/run/sandbox"
)

// The entries of the output directory, and of each submission's directory in reportsDir.
const (
	gradesFile     = "grades.csv"
	rosterFile     = "roster.csv"
	reportsDir     = "reports"
	checkedDir     = "checked" // the claims of every answer that has been checked, so that a later run can reuse them
	reportFile     = "report.html"
	gradescopeFile = "results.json"
)

func learnGradeCommand(a *app.App) *cobra.Command {
	g := grader{app: a}
	var rosterName, column string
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

The students' programs run in a sandbox, without your files or the network. The first line of
output says what is isolated on this system. If files cannot be, grading stops.

With --roster, the points also go into a copy of a CSV file from Canvas, Moodle or a spreadsheet.
Answers that are identical to each other or to a public model solution are marked.

The exit code is 0 if every submission got a grade, even if that is 0 points, and 1 if an error on
this machine prevented one.`,
		Example: `  zeph learn grade --lab 1 --secret secret.txt submissions
  zeph learn grade --lab 10 --weights failover=3,no-faults=0 --points 20 submissions
  zeph learn grade --lab 4 --roster canvas.csv submissions
  zeph learn grade --lab 10 --single --out /autograder/results /autograder/submission`,
		Args: cmdline.ExactArgs("DIR"),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if err := g.parse(a, cmd); err != nil {
				return err
			}
			if g.jobs < 0 {
				return cmdline.Usagef(cmd, "--jobs %d: expected a positive number", g.jobs)
			}
			if g.noSandbox && len(g.readable) > 0 {
				return cmdline.Usagef(cmd, "--allow-read has no effect with --no-sandbox")
			}
			g.jobs = cmp.Or(g.jobs, runtime.GOMAXPROCS(0))
			g.out = cmp.Or(g.out, g.prefix()+"-grades")
			if err := g.readRoster(cmd, rosterName, column); err != nil {
				return err
			}
			paths, err := g.listSubmissions(args[0])
			if err != nil {
				return cmdline.Usage(err)
			}
			if err := g.isolate(cmd.Context(), append([]string{rosterName}, paths...)); err != nil {
				return err
			}
			if g.isolation != nil {
				defer g.isolation.Close()
			}
			return g.gradeAll(cmd.Context(), paths)
		},
	}
	flags := cmd.Flags()
	g.rubric.add(flags)
	flags.StringVar(&g.out, "out", "", "`DIR` for the grades and reports (default labN-grades)")
	flags.BoolVar(&g.single, "single", false, "DIR is one submission, whose report and results.json go directly into --out")
	flags.BoolVar(&g.bom, "bom", false, "start grades.csv with a byte order mark, which Excel needs to read it as UTF-8")
	flags.IntVar(&g.jobs, "jobs", 0, "use `N` cores (default all)")
	flags.StringVar(&rosterName, "roster", "", "CSV `FILE` of the students, to copy to roster.csv with their points")
	flags.StringVar(&column, "column", "", "`HEADING` of the roster's column for the points (default Lab N)")
	flags.StringArrayVar(&g.readable, "allow-read", nil, "let the students' programs also read `DIR`, such as a language's libraries; can be repeated")
	return cmd
}

// rubric holds the flags that determine a grade, which zeph learn pack --gradescope has too.
type rubric struct {
	labName     string
	weightPairs []string
	seedFlags   seedFlags
	points      float64       // for an answer that passes every group
	limit       time.Duration // for the check of one answer
	noSandbox   bool

	// These are set by parse.
	lab     *learn.Lab
	seeds   []uint64
	hidden  bool // whether some of the seeds are derived from a secret
	weights []weight
}

func (r *rubric) add(flags *pflag.FlagSet) {
	flags.StringVar(&r.labName, "lab", "", "the assigned `LAB`: a number, or the directory or zip file of a teacher's lab")
	flags.StringSliceVar(&r.weightPairs, "weights", nil, "`GROUP=WEIGHT,...` for groups of scenarios whose weight is not 1")
	flags.Float64Var(&r.points, "points", 100, "the `POINTS` for an answer that passes every group")
	flags.DurationVar(&r.limit, "time-limit", 10*time.Minute, "give 0 points to a submission whose check takes longer than `DURATION`, not counting waits for a CPU")
	flags.BoolVar(&r.noSandbox, "no-sandbox", false, "run the students' programs with your privileges")
	r.seedFlags.add(flags)
}

func (r *rubric) parse(a *app.App, cmd *cobra.Command) (err error) {
	if err := cmdline.Require(cmd, "lab"); err != nil {
		return cmdline.WithAdvice(err, "name the lab that was assigned, so that answers to other labs are rejected")
	}
	if r.lab, err = findLab(cmd, r.labName); err != nil {
		return err
	}
	if r.weights, err = parseWeights(r.lab, r.weightPairs); err != nil {
		return cmdline.Usagef(cmd, "--weights: %w", err)
	}
	if !(r.points > 0 && r.points <= mostPoints) {
		return cmdline.Usagef(cmd, "--points %v: expected a number above 0, and at most %d", r.points, mostPoints)
	}
	if r.limit <= 0 {
		return cmdline.Usagef(cmd, "--time-limit %v: expected a positive duration, such as 10m", r.limit)
	}
	r.hidden = cmd.Flags().Changed("secret")
	r.seeds, err = r.seedFlags.list(a, cmd, r.lab)
	return err
}

// prefix returns the start of the names of the lab's files, such as lab4.
func (r *rubric) prefix() string { return strings.TrimSuffix(r.lab.Dir(), "-answer") }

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
	rubric
	app      *app.App
	out      string // the output directory
	single   bool
	bom      bool // whether gradesFile starts with a byte order mark
	jobs     int
	readable []string // the values of --allow-read

	roster     *roster.Roster // nil without --roster
	rosterInfo fs.FileInfo
	isolation  *learn.Isolation      // nil if no sandbox is used
	showRuns   func(done, total int) // nil unless there is only one answer
}

// isolate sets up the sandbox, and prints what it isolates. inputs are the files of the class, or "".
func (g *grader) isolate(ctx context.Context, inputs []string) (err error) {
	switch {
	case !g.lab.RunsPrograms():
		fmt.Fprintf(g.app.Stderr, "Nothing needs to be isolated, because answers to lab %s are not programs.\n", g.lab.ID())
		return nil
	case g.noSandbox:
		fmt.Fprintln(g.app.Stderr, "Nothing is isolated: with --no-sandbox, the students' programs have your privileges.")
		return nil
	}
	secret := g.seedFlags.secret
	if secret == "-" {
		secret = "/dev/stdin"
	}
	private := append(inputs, filepath.Join(g.out, reportsDir), filepath.Join(g.out, checkedDir), secret)
	if g.lab.Number == 0 {
		private = append(private, filepath.Join(g.labName, "solution"))
	}
	g.isolation, err = learn.Isolate(ctx, g.readable, slices.DeleteFunc(private, func(path string) bool { return path == "" }))
	switch {
	case errors.Is(err, sandbox.ErrUnavailable):
		return cmdline.WithAdvice(err, "grade on another machine, or pass --no-sandbox to run the students' programs with your privileges")
	case errors.As(err, new(*sandbox.ExposedError)):
		return cmdline.WithAdvice(cmdline.Usage(err), "move it elsewhere. Programs can read the system's directories, the installations in $PATH, and --allow-read")
	case err != nil:
		return err
	}
	fmt.Fprintln(g.app.Stderr, g.isolation.Describe())
	return nil
}

const singleAdvice = "expected a directory of submissions. To grade one submission, add --single"

// listSubmissions returns the paths of the submissions in a directory, sorted by name.
func (g *grader) listSubmissions(dir string) (paths []string, err error) {
	if _, err := os.Stat(dir); err != nil {
		return nil, localfile.Error(dir, localfile.Cause(err))
	}
	if g.single {
		return []string{dir}, nil
	}
	if !isDir(dir) {
		return nil, fmt.Errorf("%s is a file: %s", dir, singleAdvice)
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
		isClutter := strings.HasPrefix(e.Name(), ".") || slices.Contains([]string{"__MACOSX", "Thumbs.db", "desktop.ini"}, e.Name())
		if !isClutter && !os.SameFile(info, out) && !os.SameFile(info, g.rosterInfo) {
			paths = append(paths, path)
		}
	}
	if len(paths) == 0 {
		return nil, fmt.Errorf("%s has no submissions: expected a zip file or a directory for each", dir)
	}
	return paths, nil
}

// gradeAll grades the submissions, and writes the results.
func (g *grader) gradeAll(ctx context.Context, paths []string) error {
	files := g.lab.Files()
	if i := slices.IndexFunc(paths, func(path string) bool { return slices.Contains(files, filepath.Base(path)) }); i >= 0 && !g.single {
		g.app.Warn("%s looks like part of an answer: %s", paths[i], singleAdvice)
	}
	if err := g.claimOutput(); err != nil {
		return err
	}
	book, err := g.gradeEach(ctx, paths)
	if err != nil {
		return err
	}
	aboutRoster, err := g.fillRoster(book)
	if err != nil {
		return err
	}
	if err := g.app.WriteFile(filepath.Join(g.out, gradesFile), g.csv(book)); err != nil {
		return err
	}
	if err := g.app.Print(book); err != nil {
		return err
	}
	fmt.Fprintf(g.app.Stderr, "The grades and reports are in %s.\n%s", g.out, aboutRoster)
	if i := slices.IndexFunc(book, func(r *gradeRow) bool { return r.Result == notGraded }); i >= 0 {
		return cmdline.WithAdvice(fmt.Errorf("%s was not graded: %s", book[i].Submission, book[i].Reason), "remove the cause, and run the same command again")
	}
	return nil
}

// gradeEach returns a row for each submission. It writes the reports and shows the progress as the verdicts arrive.
func (g *grader) gradeEach(ctx context.Context, paths []string) (gradeBook, error) {
	prepareCheck(g.app)
	class, jobs, err := g.read(ctx, paths)
	if err != nil {
		return nil, err
	}
	dirs, taken := make([]string, len(class)), make(map[string]bool)
	for i, s := range class {
		dirs[i] = g.out
		if !g.single {
			dirs[i] = filepath.Join(g.out, reportsDir, reportName(s.name, taken))
		}
	}
	var bar *app.Progress
	if len(jobs) == 1 {
		bar = g.app.StartProgress("grading", "runs", -1)
		g.showRuns = showRuns(bar)
	} else {
		bar = g.app.StartProgress("grading", "submissions", int64(len(class)))
	}
	defer bar.End()
	deciding, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	book, finished := make(gradeBook, len(class)), 0
	g.decide(deciding, jobs, func(j *job) {
		for i, s := range class {
			if s.job != j {
				continue
			}
			row := g.score(s.name, s.group, j.verdict)
			if err := g.writeReports(dirs[i], row, j.verdict); err != nil {
				stop(err)
				return
			}
			leading, trailing := g.split(row.Scores)
			row.Scores = slices.Concat(leading, trailing)
			book[i] = row
			finished++
			bar.Add(1)
			bar.Clear()
			fmt.Fprintf(g.app.Stderr, "[%d/%d] %s: %s, %s points\n", finished, len(class), render.OneLine(s.name), row.Result, row.format(row.Points, "no"))
		}
	})
	bar.End()
	if ctx.Err() != nil {
		fmt.Fprintf(g.app.Stderr, "Interrupted after %d of %d submissions. To continue, run the same command again.\n", finished, len(class))
		return nil, ctx.Err()
	}
	if deciding.Err() != nil {
		return nil, context.Cause(deciding)
	}
	markIdentical(class, book)
	return book, nil
}

// claimOutput creates the output directory. It rejects one in which it would replace files that it did not write.
func (g *grader) claimOutput() error {
	checked := filepath.Join(g.out, checkedDir)
	for _, name := range []string{gradesFile, rosterFile, reportsDir} {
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
