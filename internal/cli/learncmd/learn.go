//go:build !windows

package learncmd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/localfile"
	"zeph/internal/cli/render"
	"zeph/internal/learn"
	"zeph/internal/text/textfile"
)

// Command returns zeph learn.
func Command(a *app.App) *cobra.Command {
	cmd := cmdline.Group("learn", "Learn how a storage cluster works, with automatically graded labs",
		learnWhyCommand(a),
		learnStartCommand(a),
		learnCheckCommand(a),
		learnReplayCommand(a),
		learnPackCommand(a),
		learnGradeCommand(a),
		learnNewCommand(a),
	)
	cmd.Long = cmd.Short + ".\n\nWithout a command, list the labs and your progress in the current directory."
	cmd.Example = "  zeph learn why lease  see what goes wrong without one of the protocol's rules\n" +
		"  zeph learn start 1    set up lab 1 in the directory lab1\n" +
		"  zeph learn check      grade the answer in this directory\n" +
		"  zeph learn pack       pack it into one file for submission\n" +
		"  zeph learn grade --lab 1 submissions\n" +
		"                        grade a whole class"
	cmd.RunE = func(*cobra.Command, []string) error {
		list, err := listLabs()
		if err != nil {
			return err
		}
		return a.Print(list)
	}
	return cmd
}

func learnStartCommand(a *app.App) *cobra.Command {
	var language string
	cmd := &cobra.Command{
		Use:   "start N|LAB [DIR]",
		Short: "Write a lab's task and starter files to a directory (default labN)",
		Long: "Write a lab's task and starter files to a directory (default labN).\n\n" +
			"N is the number of one of Zeph's labs, and LAB is the directory or zip file of a teacher's lab.",
		Args: argsUpTo(1, "N", "DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			lab, err := findLab(cmd, args[0])
			if err != nil {
				return err
			}
			dir := lab.Dir()
			if len(args) > 1 {
				dir = args[1]
			}
			files, err := lab.Starter(language)
			if err != nil {
				return cmdline.Usagef(cmd, "--language %s: %w", language, err)
			}
			return startLab(cmd.Context(), a, lab, files, dir)
		},
	}
	cmd.Flags().StringVar(&language, "language", "", "`LANGUAGE` of the starter code of labs 8 to 10 and 13 to 15: python (default) or go")
	return cmd
}

// startLab writes the starter files of a lab to dir, without overwriting existing files.
func startLab(ctx context.Context, a *app.App, lab *learn.Lab, files map[string][]byte, dir string) error {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return localfile.Error(dir, localfile.Cause(err))
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if _, err := os.Lstat(filepath.Join(dir, name)); !errors.Is(err, fs.ErrNotExist) {
			return cmdline.WithAdvice(fmt.Errorf("%s already exists", filepath.Join(dir, name)), "to start over, choose another directory: zeph learn start %s OTHER", lab.ID())
		}
	}
	a.OnInterrupt("stopping", "may leave "+dir+" incomplete")
	if err := lab.Prepare(ctx, dir, a.Stderr, a.IsStderrTerminal()); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		to := filepath.Join(dir, name)
		if err := cmp.Or(os.MkdirAll(filepath.Dir(to), 0o777), os.WriteFile(to, files[name], 0o666)); err != nil {
			return localfile.Error(to, localfile.Cause(err))
		}
	}
	fmt.Fprintf(a.Stdout, "Lab %s: %s\n\nRead %s, write your answer in the files next to it, and then run:\n\n    cd %s\n    zeph learn check\n",
		lab.ID(), lab.Title, filepath.Join(dir, learn.TaskFile), render.Quoted(dir))
	return nil
}

func learnCheckCommand(a *app.App) *cobra.Command {
	var lab string
	var seeds seedFlags
	cmd := &cobra.Command{
		Use:   "check [DIR|FILE]",
		Short: "Grade an answer, given as a directory or a packed file",
		Long: `Grade an answer, given as a directory or a packed file. The answer is run with 20 different seeds,
or more with --seeds, and gets the same result on every machine. The result lists the groups of
scenarios for which "zeph learn grade" gives points.

Teachers can add 30 unguessable seeds with --secret, which names a file that contains a long random
string. The seeds are derived from that string and the lab, so they are the same for all students.

For a teacher's own lab, --lab names the original, because students can edit their copy of it.
If DIR is itself such a lab, its solution is graded.

The exit code is 0 if every claim holds, 1 if any does not, and 2 if the answer is invalid.`,
		Args: argsUpTo(0, "DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			answer, err := openAnswer(cmd, dirArg(args), lab)
			if err != nil {
				return asInvalid(err)
			}
			if cmd.Flags().Changed("secret") && answer.Lab.Number == 0 && lab == "" {
				return cmdline.Usagef(cmd, "--secret requires --lab for a teacher's lab, because students can edit their copy of it")
			}
			o := learn.Options{Durability: estimateDurability}
			if o.Seeds, err = seeds.list(a, cmd, answer.Lab); err != nil {
				return err
			}
			return checkAnswer(cmd.Context(), a, answer, o, packAdvice(dirArg(args)))
		},
	}
	seeds.add(cmd.Flags())
	cmd.Flags().StringVar(&lab, "lab", "", "`DIR` or zip file of the teacher's lab to grade the answer with")
	return cmd
}

// seedFlags holds the flags that select the seeds of a check.
type seedFlags struct {
	public int
	secret string
	text   []byte // the secret itself, once list has read it
}

// mostSeeds bounds the memory that the results of a check take.
const mostSeeds = 1000

func (f *seedFlags) add(flags *pflag.FlagSet) {
	flags.IntVar(&f.public, "seeds", learn.PublicSeeds, "run the public seeds from 1 to `N`, which can only be raised")
	flags.StringVar(&f.secret, "secret", "", "`FILE` containing the teacher's secret, or - for stdin, which adds 30 hidden seeds")
}

// list returns the seeds for a lab.
func (f *seedFlags) list(a *app.App, cmd *cobra.Command, lab *learn.Lab) (seeds []uint64, err error) {
	if f.public < learn.PublicSeeds || f.public > mostSeeds {
		return nil, cmdline.Usagef(cmd, "--seeds %d: expected a number from %d to %d", f.public, learn.PublicSeeds, mostSeeds)
	}
	seeds = learn.Seeds()
	if cmd.Flags().Changed("secret") {
		var text []byte
		if f.secret == "-" {
			text, err = io.ReadAll(a.Stdin)
		} else {
			text, err = os.ReadFile(f.secret)
		}
		if err != nil {
			return nil, cmdline.Usagef(cmd, "--secret %s: %w", f.secret, localfile.Cause(err))
		}
		if text = []byte(textfile.Value(text)); len(text) < 16 {
			return nil, cmdline.Usagef(cmd, "--secret %s: expected at least 16 characters, so that it cannot be guessed", f.secret)
		}
		seeds, f.text = learn.HiddenSeeds(text, lab.Number, lab.Name), text
	}
	for n := learn.PublicSeeds + 1; n <= f.public; n++ {
		seeds = append(seeds, uint64(n))
	}
	return seeds, nil
}

// packAdvice returns the sentence that says what to do with a passing answer, or nothing if it is already packed.
func packAdvice(name string) string {
	if !isDir(name) {
		return ""
	}
	advice := "To hand it in: zeph learn pack --group NAME"
	if _, err := learn.OpenLab(name); err == nil {
		advice = "To hand out the lab: zeph learn pack"
	}
	if name != "." {
		advice += " " + render.Quoted(name)
	}
	return advice
}

// checkAnswer grades a student's answer to an exercise and prints the result. If the answer is a directory, it also
// saves the result there. advice is printed if the answer passes.
func checkAnswer(ctx context.Context, a *app.App, answer *learn.Answer, o learn.Options, advice string) error {
	prepareCheck(a)
	bar := a.StartProgress("grading", "runs", -1)
	o.Progress = showRuns(bar)
	grade, err := answer.Check(ctx, o)
	bar.End()
	if err != nil {
		return asInvalid(err)
	}
	saved := false
	if isDir(answer.Path) {
		if err := grade.Save(answer.Path); err != nil {
			a.Warn("the result was not saved: %v", err)
		} else {
			saved = true
		}
	}
	for i := range grade.Claims {
		if c := &grade.Claims[i]; c.Replay != "" && answer.Path != "." {
			c.Replay += " " + render.Quoted(answer.Path)
		}
	}
	if err := a.Print(gradeResult{grade, saved, advice}); err != nil {
		return err
	}
	if !grade.Passed() {
		return cmdline.ExitError(cmdline.ExitFailed)
	}
	return nil
}

// stopsPrograms declares the cleanup of the labs that run a student's program in a temporary directory.
func stopsPrograms(a *app.App) {
	a.OnInterrupt("stopping the current run", "may leave the student's program running, and its temporary directory")
}

// prepareCheck prepares the process for checking answers.
func prepareCheck(a *app.App) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(400) // simulations have a small heap but produce a lot of garbage
	}
	stopsPrograms(a)
}

// showRuns returns a function for learn.Options.Progress.
func showRuns(bar *app.Progress) func(done, total int) {
	return func(done, total int) {
		bar.Done.Store(int64(done))
		bar.Total.Store(int64(total))
	}
}

func learnPackCommand(a *app.App) *cobra.Command {
	var group, out string
	var autograder autograderFlags
	cmd := &cobra.Command{
		Use:   "pack --group NAME [DIR]",
		Short: "Pack an answer into one file for submission",
		Long: "Pack an answer into one file for submission. Virtual environments, version control and hidden\nfiles are left out.\n\n" +
			"If DIR is a teacher's lab, pack that to hand out instead, without its solution and without --group.\n\n" +
			"With --gradescope, write the zip file of an autograder for the lab that --lab names. It contains zeph\n" +
			"and the secret, and runs \"zeph learn grade\" with the flags that you give here.",
		Example: `  zeph learn pack --group 'Ada, Ben' lab1
  zeph learn pack --gradescope --lab 10 --secret secret.txt --points 20`,
		Args: argsUpTo(0, "DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if autograder.isWanted {
				return autograder.pack(a, cmd, args, out)
			}
			if given := autograder.given(); len(given) > 0 {
				return cmdline.Usagef(cmd, "--%s requires --gradescope", given[0].Name)
			}
			switch lab, err := learn.OpenLab(dirArg(args)); {
			case err == nil && cmd.Flags().Changed("group"):
				return cmdline.Usagef(cmd, "--group: %s is a teacher's lab, not an answer", dirArg(args))
			case err == nil:
				return packLab(a, lab, out)
			case !errors.Is(err, learn.ErrNoLab):
				return asInvalid(err)
			}
			if err := cmdline.Require(cmd, "group"); err != nil {
				return cmdline.WithAdvice(err, "your name, or the names of your group: zeph learn pack --group 'Ada, Ben'")
			}
			if !strings.ContainsFunc(group, unicode.IsLetter) {
				return cmdline.Usagef(cmd, "--group %q: expected a name", group)
			}
			answer, err := learn.Open(dirArg(args))
			if err != nil {
				return asInvalid(err)
			}
			var packed bytes.Buffer
			if err := answer.Pack(&packed, group); err != nil {
				return err
			}
			if out == "" {
				out = answer.PackedName(group)
			}
			if err := a.WriteFile(out, packed.Bytes()); err != nil {
				return err
			}
			fmt.Fprintf(a.Stderr, "Hand in %s\n", out)
			return nil
		},
	}
	cmd.Flags().StringVar(&group, "group", "", "your name, or the `NAMES` of your group")
	cmd.Flags().StringVar(&out, "out", "", "`FILE` to write (default labN-NAME.zip)")
	autograder.add(cmd)
	return cmd
}

// argsUpTo checks that the number of arguments is in [least, len(names)].
func argsUpTo(least int, names ...string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		return cmdline.ExactArgs(names[:min(max(least, len(args)), len(names))]...)(cmd, args)
	}
}

// dirArg returns the directory named by an optional argument, or ".".
func dirArg(args []string) string {
	if len(args) > 0 {
		return args[0]
	}
	return "."
}

// asInvalid marks an error in a student's answer so that zeph exits with code 2.
func asInvalid(err error) error {
	if errors.As(err, new(*learn.Problem)) {
		return cmdline.Usage(err)
	}
	return err
}
