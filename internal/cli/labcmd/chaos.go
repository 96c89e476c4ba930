//go:build !windows

package labcmd

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/cli/simcmd"
	"zeph/internal/disk/durable"
	"zeph/internal/lab/chaos"
	"zeph/internal/lab/chaos/targets"
	"zeph/internal/sim/scenario"
	"zeph/internal/text/shell"
	"zeph/pkg/client"
)

// exitVoid is the exit code for a chaos run that exercised the cluster too little to be conclusive.
const exitVoid = 5

const targetUsage = "`TARGET` to run on: lab (processes), netns (processes in network namespaces), " +
	"compose (containers), or running (your own lab or Compose project)"

const verboseUsage = "print all measurements after the verdict, as in the run's report.txt"

func allTargets() []string { return append(chaos.Targets(), chaos.RunningTarget) }

func chaosCommand(a *app.App) *cobra.Command {
	cmd := cmdline.Group("chaos", "Inject faults into a cluster of real processes and check the results",
		chaosRunCommand(a),
		chaosVerifyCommand(a),
		chaosListCommand(a),
		chaosTableCommand(a),
		cmdline.Verb("clean", "Undo what killed runs have left behind", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
			if err := checkStateDir(); err != nil && inContainer() { // it would find nothing
				return err
			}
			a.OnInterrupt("finishing the current step", "leaves the rest for the next zeph chaos clean")
			undone, errUndo := chaos.CleanRunning(cmd.Context())
			removed, err := chaos.Clean(cmd.Context())
			if err := errors.Join(errUndo, err); err != nil {
				return err
			}
			return a.Print(cleaned{undone, removed})
		}),
	)
	cmd.AddCommand(faultCommands(a)...)
	return cmd
}

func chaosRunCommand(a *app.App) *cobra.Command {
	p := chaos.Plan{Version: app.ThisBuild().Version, Source: app.Source()}
	var yes, verbose bool
	cmd := &cobra.Command{
		Use:   "run SCENARIO",
		Short: "Run a scenario on a new or running cluster and check the results",
		Long: `Run a scenario on a new or running cluster and check the results.

The command starts a cluster, and clients record every result while the scenario's steps and random
faults are applied. Then all faults are undone, the cluster heals, and every object is read back.
Finally, checkers look for incorrect results and unmet expectations. The records are kept in a
directory, which "zeph chaos verify DIR" can check again.

With --target running, it uses the lab or Compose project that your other commands use. It asks
first, writes only to a pool of its own, rejects steps that could endanger your data, and verifies
your objects afterwards.

Exit codes:
  0  the run passed
  1  a check failed, a required tool is missing, or the running cluster is not fit for a run
  2  the scenario is invalid, or the target does not support it
  5  the run is inconclusive: fewer than 50 operations per second, no fault, or an object of
     yours is gone and a client may have removed it`,
		Args:              oneScenario,
		ValidArgsFunction: simcmd.CompleteScenarios,
		RunE: func(cmd *cobra.Command, args []string) error {
			err := knownTarget(cmd, p.Target)
			if err != nil {
				return err
			}
			if p.Name, p.Text, err = simcmd.ScenarioText(a, args[0]); err != nil {
				return err
			}
			s, err := chaos.ParseFor(p.Target, p.Name, p.Text)
			if err != nil {
				return cmdline.Usage(err)
			}
			if steps, _ := chaos.Unsupported(p.Target, s); len(steps) > 0 {
				return cmdline.Usagef(cmd, "scenario %s: target %s does not support: %s", s.Name, p.Target, strings.Join(steps, ", "))
			}
			if p.Keep && p.Target == chaos.RunningTarget {
				return cmdline.Usagef(cmd, "--keep: target running always removes its pool, and keeps the rest of the cluster")
			}
			if err := checkStateDir(); err != nil {
				return err
			}
			p.Client = a.Options()
			p.Confirm = func(ctx context.Context) error {
				if !yes {
					if err := a.ConfirmOnTerminal(ctx, "Your objects are only read, and Ctrl-C undoes every fault."); err != nil {
						return err
					}
				}
				a.OnInterrupt("undoing all faults, and removing the run's pool",
					"leaves them in your cluster until you run: zeph chaos clean")
				return nil
			}
			if !cmd.Flags().Changed("seed") {
				p.Seed = uint64(time.Now().UnixNano()) % 1_000_000
			}
			if p.Folder == "" {
				if p.Folder, err = runDir(s.Name, p.Target, p.Seed); err != nil {
					return err
				}
			}
			return chaosRun(cmd.Context(), a, p, verbose)
		},
	}
	f := cmd.Flags()
	f.StringVar(&p.Target, "target", scenario.Lab, targetUsage)
	f.Uint64Var(&p.Seed, "seed", 0, "`number` that determines the clients' operations and the random faults (default a new one for each run)")
	f.StringVar(&p.Folder, "dir", "", "new `DIR` for the run's records (default one under the user's state directory)")
	f.BoolVar(&yes, "yes", false, "do not ask before disturbing a running cluster")
	f.BoolVar(&verbose, "verbose", false, verboseUsage)
	f.BoolVar(&p.Keep, "keep", false, "also keep the cluster's data in that directory")
	a.CompleteFlag(cmd, "target", cobra.FixedCompletions(allTargets(), cobra.ShellCompDirectiveNoFileComp))
	return cmd
}

func knownTarget(cmd *cobra.Command, name string) error {
	if !slices.Contains(allTargets(), name) {
		return cmdline.Usagef(cmd, "--target %q: expected one of: %s", name, strings.Join(allTargets(), ", "))
	}
	return nil
}

const runOnHost = "run this on the host, for example: scripts/chaos/kill-osd.sh --target running; " +
	"for other commands, use scripts/chaos/zeph.sh"

func inContainer() bool { return exists("/.dockerenv") || exists("/run/.containerenv") }

// checkStateDir returns an error if runs cannot keep their journals, as in the containers of a Compose project.
func checkStateDir() error {
	dir, err := chaos.DefaultDir()
	if err == nil {
		err = durable.MkdirAll(filepath.Dir(dir), 0o700)
	}
	switch {
	case err == nil:
		return nil
	case inContainer():
		err = fmt.Errorf("chaos commands cannot work in this container, which has no state directory (%w)", err)
		return cmdline.WithAdvice(err, runOnHost)
	}
	err = fmt.Errorf("chaos runs need a directory for their journals: %w", err)
	return cmdline.WithAdvice(err, "set XDG_STATE_HOME to a directory that you can write to")
}

// runDir returns the path of a new directory for a run.
func runDir(name, target string, seed uint64) (string, error) {
	dir, err := chaos.DefaultDir()
	if err != nil {
		return "", err
	}
	stamp := time.Now().Format("20060102-150405")
	return filepath.Join(dir, fmt.Sprintf("%s-%s-%s-%d", stamp, name, target, seed)), nil
}

func chaosRun(ctx context.Context, a *app.App, p chaos.Plan, verbose bool) error {
	a.CleansUp.Store(true)
	a.BreaksCluster.Store(true)
	if p.Target != chaos.RunningTarget {
		a.OnInterrupt("removing the run's cluster", "leaves it running until you run: zeph chaos clean")
	}
	p.Progress = func(format string, args ...any) { fmt.Fprintf(a.Stderr, format+"\n", args...) }
	a.WarnOfBuffers()
	report, err := chaos.Run(ctx, p)
	switch {
	case err != nil && p.Target == chaos.RunningTarget:
		return afterRunOnOwn(err, p.Folder)
	case err != nil:
		return afterRun(err, p.Folder)
	}
	return printVerdict(a, chaosReport{report, p.Folder, verbose})
}

// afterRun adds advice to the error of a run that ended without a verdict, telling the user what the run left behind.
func afterRun(err error, directory string) error {
	switch {
	case errors.Is(err, chaos.ErrClusterLeft):
		return cmdline.WithAdvice(err, "to remove it: zeph chaos clean; the run's records are in %s", directory)
	case errors.Is(err, chaos.ErrInterrupted):
		return cmdline.WithAdvice(err, "all faults were undone and the cluster was removed; the run's records are in %s", directory)
	}
	return err
}

// afterRunOnOwn is afterRun for the user's own cluster.
func afterRunOnOwn(err error, directory string) error {
	var unopened *client.OpenError
	switch {
	case errors.Is(err, chaos.ErrClusterLeft):
		return cmdline.WithAdvice(err, "to try again: zeph chaos clean; the run's records are in %s", directory)
	case errors.Is(err, chaos.ErrInterrupted):
		return cmdline.WithAdvice(err, "all faults were undone and the run's pool was removed; its records are in %s", directory)
	case errors.Is(err, exec.ErrNotFound) && inContainer():
		return cmdline.WithAdvice(err, runOnHost)
	case errors.Is(err, targets.ErrCannot):
		return cmdline.Usage(err)
	case errors.As(err, &unopened) && err == error(unopened):
		return cmdline.WithAdvice(unopened.Err, "%s", unopened.Next)
	}
	return err
}

func chaosVerifyCommand(a *app.App) *cobra.Command {
	var verbose bool
	cmd := cmdline.Verb("verify DIR", "Check a run again from the records in its directory", cmdline.ExactArgs("DIR"), func(_ *cobra.Command, args []string) error {
		report, err := chaos.Verify(args[0])
		if err != nil {
			return err
		}
		return printVerdict(a, chaosReport{report, args[0], verbose})
	})
	cmd.Flags().BoolVar(&verbose, "verbose", false, verboseUsage)
	cmd.ValidArgsFunction = func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return nil, cobra.ShellCompDirectiveFilterDirs
	}
	return cmd
}

// printVerdict prints a report. The verdict determines the exit code.
func printVerdict(a *app.App, report chaosReport) error {
	if err := a.Print(report); err != nil {
		return err
	}
	switch report.Verdict.Result {
	case chaos.Pass:
		return nil
	case chaos.Void:
		return cmdline.ExitError(exitVoid)
	}
	return cmdline.ExitError(cmdline.ExitFailed)
}

type chaosReport struct {
	*chaos.Report
	directory string
	verbose   bool
}

func (r chaosReport) WriteText(w *bufio.Writer) {
	if !r.verbose {
		fmt.Fprintf(w, "\n%s\nDetails: zeph chaos verify --verbose %s\n", r.Summary(), shell.Quote(r.directory))
		return
	}
	fmt.Fprintf(w, "\n%s\n", r.Text())
	fmt.Fprintf(w, "records: %s", r.directory)
	if picture := filepath.Join(r.directory, chaos.PictureFile); exists(picture) {
		fmt.Fprintf(w, "   picture: %s", picture)
	}
	w.WriteString("\n")
}

func exists(path string) bool { _, err := os.Stat(path); return err == nil }

func chaosTableCommand(a *app.App) *cobra.Command {
	cmd := cmdline.Verb("table [DIR...]", "Summarize runs, one line per scenario", cobra.ArbitraryArgs, func(_ *cobra.Command, dirs []string) error {
		named := len(dirs) > 0
		if !named {
			dir, err := chaos.DefaultDir()
			if err != nil {
				return err
			}
			if dirs, err = filepath.Glob(filepath.Join(dir, "*")); err != nil {
				return err
			}
		}
		var reports []*chaos.Report
		for _, directory := range dirs {
			report, err := chaos.ReadReport(directory)
			none := errors.Is(err, os.ErrNotExist) || (err == nil && report.Verdict == nil)
			switch {
			case none && named:
				a.Warn("%s: the run has no verdict and counts as failed", directory)
				reports = append(reports, chaos.MissingReport(directory))
			case none: // no report yet, but the run may still be in progress
				a.Warn("%s: skipped: no finished run", directory)
			case err != nil:
				return err
			default:
				reports = append(reports, report)
			}
		}
		return a.Print(chaosTable(chaos.Table(reports)))
	})
	cmd.Long = `Summarize runs, one line per scenario.

  LATE    runs that failed only because something took too long
  VOID    inconclusive runs, with too few operations or no fault
  DETECT  median time from a fault until the OSD is marked down or a new monitor leads
  SERVE   median time from a fault until the last operation that it delayed completes
  HEAL    median time from the end of the faults until all data is fully replicated
  MOVED   data copied by recovery and backfill
  LEAST   the minimum that had to be copied

A DIR without a verdict counts as a failed run. Without arguments, the table covers all finished
runs in the user's state directory.`
	return cmd
}

type chaosTable []chaos.Row

func (rows chaosTable) WriteText(w *bufio.Writer) {
	t := render.Columns("SCENARIO<", "RUNS", "PASS", "FAIL", "LATE", "VOID", "OPERATIONS", "DETECT", "SERVE", "HEAL", "MOVED", "LEAST")
	seconds := func(d chaos.Wait) string {
		if d < 0 {
			return "-"
		}
		return fmt.Sprintf("%.2f s", time.Duration(d).Seconds())
	}
	for _, r := range rows {
		t.Row(r.Scenario, fmt.Sprint(r.Runs), fmt.Sprint(r.Passed), fmt.Sprint(r.Failed), fmt.Sprint(r.Late), fmt.Sprint(r.Void), fmt.Sprint(r.Operations),
			seconds(r.Detect), seconds(r.Serve), seconds(r.Heal), render.Size(r.Moved), render.Size(r.LeastMoved))
	}
	t.Write(w)
}

// cleaned lists the directories of the runs whose changes were undone, and of those whose clusters were removed.
type cleaned struct{ undone, removed []string }

func (c cleaned) MarshalJSON() ([]byte, error) {
	return json.Marshal(append(append([]string{}, c.undone...), c.removed...))
}

func (c cleaned) WriteText(w *bufio.Writer) {
	if len(c.undone)+len(c.removed) == 0 {
		fmt.Fprintln(w, "nothing was left behind")
	}
	for _, directory := range c.undone {
		fmt.Fprintf(w, "undid the changes of %s in your cluster\n", directory)
	}
	for _, directory := range c.removed {
		fmt.Fprintf(w, "removed the cluster of %s; the run's records and logs are kept\n", directory)
	}
}

// oneScenario checks the arguments of "chaos run". The scripts in scripts/chaos put "-" after their user's arguments.
func oneScenario(cmd *cobra.Command, args []string) error {
	if len(args) > 1 && args[len(args)-1] == "-" {
		return cmdline.Usagef(cmd, "unexpected argument %q: a chaos script takes only flags; "+
			"to choose another victim, edit the steps in a copy of it", args[0])
	}
	return cmdline.ExactArgs("SCENARIO")(cmd, args)
}
