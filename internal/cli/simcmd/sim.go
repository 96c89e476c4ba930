package simcmd

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/cli/simmap"
	"zeph/internal/net/sockbuf"
	"zeph/internal/run/daemon"
	"zeph/internal/sim"
	"zeph/internal/sim/policyproc"
	"zeph/internal/sim/scenario"
	"zeph/internal/sim/tracefile"
	"zeph/internal/view"
)

// simFlags holds the flags that describe a simulation run. Parameters that are not set by a flag come from the
// scenario, or else are derived from the seed.
type simFlags struct {
	scenario                 string
	mons, osds, pgs, seconds int
	faults, erasure          []string
	snapshots, fastRecovery  bool
	mixed                    bool
	operator                 bool
	end                      string
	plan                     simPlan
	policy                   policyFlags // only for zeph sim run
	maps                     mapFlags    // only for zeph sim run
}

// Command returns "zeph sim".
func Command(a *app.App) *cobra.Command {
	return cmdline.Group("sim", "Simulate whole clusters with faults, deterministically and in virtual time",
		simRunCommand(a),
		simPlayCommand(a),
		simCalibrateCommand(a),
		simSearchCommand(a),
		simShrinkCommand(a),
		simScenariosCommand(a),
		simFaultsCommand(a),
	)
}

func (f *simFlags) add(a *app.App, cmd *cobra.Command) {
	cmd.Long = cmd.Short + ". A seed gives the same run on every machine."
	cmd.Flags().StringVar(&f.scenario, "scenario", "", "scenario to run, as a `FILE|NAME`; zeph sim scenarios lists the names")
	cmd.Flags().IntVar(&f.mons, "mons", 0, "`number` of monitors")
	cmd.Flags().IntVar(&f.osds, "osds", 0, "`number` of OSDs, each on its own host")
	cmd.Flags().IntVar(&f.pgs, "pgs", 0, "`number` of placement groups")
	cmd.Flags().IntVar(&f.seconds, "seconds", 0, "`number` of virtual seconds during which faults are injected")
	cmd.Flags().StringSliceVar(&f.faults, "faults", nil, "`KINDS` of random faults, separated by commas, or none; zeph sim faults lists them")
	cmd.Flags().StringVar(&f.end, "end", "", "final `STATE`: healed, lost (one OSD is lost permanently), "+
		"few (too few OSDs are left for a while) or settled (the outcome of a scenario's steps is checked)")
	cmd.Flags().StringSliceVar(&f.erasure, "erasure", nil, "use an erasure pool with one of these `CODES`, such as 2+1,2+2,4+2")
	cmd.Flags().BoolVar(&f.snapshots, "snapshots", false, "add snapshots to the other faults, and PG splits for some seeds")
	cmd.Flags().BoolVar(&f.fastRecovery, "fast-recovery", false,
		"recover as zeph-osd does: in bundles, and as fast as the clients allow")
	cmd.Flags().BoolVar(&f.mixed, "mixed", false,
		"let the seed add fast recovery, erasure pools, snapshots, splits, the balancer and watchers, alone and together")
	cmd.Flags().BoolVar(&f.operator, "operator", false,
		"let the seed generate an operator who overlaps and undoes changes, and check how the cluster settles")
	cmd.MarkFlagsMutuallyExclusive("operator", "scenario")
	f.plan.add(cmd.Flags())
	words := func(of []string) func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
		return func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return of, cobra.ShellCompDirectiveNoFileComp
		}
	}
	ends := []string{}
	for _, e := range scenario.Ends {
		ends = append(ends, string(e))
	}
	a.CompleteFlag(cmd, "scenario", CompleteScenarios)
	a.CompleteFlag(cmd, "faults", words(scenario.KindLabels()))
	a.CompleteFlag(cmd, "end", words(ends))
}

// rejectTransportFlags returns an error if a flag configures real connections, which a command does not make.
func rejectTransportFlags(cmd *cobra.Command) error {
	for _, name := range []string{"messenger", sockbuf.Send.Flag, sockbuf.Receive.Flag} {
		if cmd.Flags().Changed(name) {
			return cmdline.Usagef(cmd, "--%s: it applies only to real connections; to compare transports, "+
				"use zeph experiment --target lab", name)
		}
	}
	return nil
}

// simOptions validates the flags and converts them to run options.
func simOptions(a *app.App, f *simFlags, cmd *cobra.Command, seed uint64) (sim.Options, error) {
	for name, n := range map[string]int{"mons": f.mons, "osds": f.osds, "pgs": f.pgs, "seconds": f.seconds, "objects": f.plan.objects} {
		if n < 0 {
			return sim.Options{}, cmdline.Usagef(cmd, "--%s %d: expected a positive number", name, n)
		}
	}
	if err := rejectTransportFlags(cmd); err != nil {
		return sim.Options{}, err
	}
	o := sim.Options{Seed: seed, Mons: f.mons, OSDs: f.osds, PGs: f.pgs, Seconds: f.seconds, End: scenario.End(f.end)}
	o.Snapshots, o.FastRecovery, o.Mixed = f.snapshots, f.fastRecovery, f.mixed
	o.Operator = f.operator
	o.Open, o.Memory = tracefile.Open, daemon.AvailableMemory()
	if err := f.maps.check(cmd); err != nil {
		return o, cmdline.Usagef(cmd, "%w", err)
	}
	if f.scenario != "" || f.maps.given() {
		var err error
		if o.Scenario, err = readScenario(a, f.scenario, &f.maps); err != nil {
			return o, cmdline.Usage(err)
		}
	}
	if cmd.Flags().Changed("faults") {
		o.Faults = f.faults
		if len(f.faults) == 1 && f.faults[0] == "none" {
			o.Faults = []string{}
		}
	}
	for _, text := range f.erasure {
		code, err := scenario.ParseCode(text)
		if err != nil {
			return o, cmdline.Usagef(cmd, "--erasure %w", err)
		}
		o.Erasure = append(o.Erasure, code)
	}
	if err := f.plan.apply(&o); err != nil {
		return o, cmdline.Usagef(cmd, "%w", err)
	}
	if err := o.Validate(); err != nil {
		return o, cmdline.Usagef(cmd, "%w", err)
	}
	if s := o.Scenario; s != nil && len(o.Steps) > 0 && slices.Max(o.Steps) > len(s.Steps) {
		return o, cmdline.Usagef(cmd, "--steps %d: the scenario has %d", slices.Max(o.Steps), len(s.Steps))
	}
	return o, nil
}

// replay returns a command line that reproduces the run with the given seed.
func (f *simFlags) replay(seed uint64) string {
	b := new(strings.Builder)
	fmt.Fprintf(b, "zeph sim run --seed %d", seed)
	if f.scenario != "" {
		fmt.Fprintf(b, " --scenario %s", render.Quoted(f.scenario))
	}
	for _, n := range []struct {
		name  string
		value int
	}{{"mons", f.mons}, {"osds", f.osds}, {"pgs", f.pgs}, {"seconds", f.seconds}} {
		if n.value != 0 {
			fmt.Fprintf(b, " --%s %d", n.name, n.value)
		}
	}
	if f.faults != nil {
		fmt.Fprintf(b, " --faults %s", strings.Join(f.faults, ","))
	}
	if f.snapshots {
		b.WriteString(" --snapshots")
	}
	if f.fastRecovery {
		b.WriteString(" --fast-recovery")
	}
	if f.mixed {
		b.WriteString(" --mixed")
	}
	if f.operator {
		b.WriteString(" --operator")
	}
	if f.erasure != nil {
		fmt.Fprintf(b, " --erasure %s", strings.Join(f.erasure, ","))
	}
	if f.end != "" {
		fmt.Fprintf(b, " --end %s", f.end)
	}
	b.WriteString(f.maps.arguments())
	f.plan.replay(b)
	f.policy.replay(b)
	return b.String()
}

func simRunCommand(a *app.App) *cobra.Command {
	var f simFlags
	var seed uint64
	var trace simTrace
	var page simPage
	var story bool
	cmd := &cobra.Command{
		Use:   "run --seed N",
		Short: "Simulate one cluster and check the results",
		Example: `  zeph sim run --seed 1 --scenario rack-loss                 tell the story of a built-in scenario
  zeph sim run --seed 1 --scenario FILE --page run.html      replay your own in a browser
  zeph sim run --seed 7 --faults crash,cut --story           inject random faults of these kinds
  zeph sim run --seed 7 --diagram pg.svg --pg 1.0 --to 3s    draw one PG's messages
  zeph sim run --seed 1 --scenario slow-disk --policy 'python3 mine.py'
  zeph sim run --seed 1 --osdmap report.json --change 'osd out 3'    time a change of your own cluster`,
		Args: cmdline.ExactArgs(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := cmdline.Require(cmd, "seed"); err != nil {
				return err
			}
			o, err := simOptions(a, &f, cmd, seed)
			if err != nil {
				return err
			}
			if err := trace.check(); err != nil {
				return cmdline.Usagef(cmd, "%w", err)
			}
			if !cmd.Flags().Changed("story") {
				story = o.Scenario != nil && o.Scenario.Map == nil // a real cluster has too many PGs to follow
			}
			policy, done, err := f.policy.open(cmd.Context(), cmd, seed)
			if err != nil {
				return cmdline.Usagef(cmd, "%w", err)
			}
			defer done()
			if policy != nil {
				o.Policy = policy
				a.OnInterrupt("stopping the policy", "may leave its program running")
			}
			return simRun(cmd.Context(), a, o, &f, &trace, &page, story)
		},
	}
	f.add(a, cmd)
	cmd.Flags().Uint64Var(&seed, "seed", 0, "`number` that determines all random choices and, without a scenario, every value that no flag sets")
	f.maps.add(cmd)
	trace.add(cmd)
	f.policy.add(cmd, "`COMMAND` of a program that manages the cluster; see docs/experiment/policies.md")
	cmd.Flags().StringArrayVar(&f.policy.parameters, "policy-param", nil, "a parameter of the policy, as `NAME=VALUE`; may be repeated")
	cmd.Flags().StringVar(&page.file, "page", "", "write the run to `FILE.html`, a self-contained web page")
	cmd.Flags().BoolVar(&story, "story", false,
		"print what happened, line by line (default for scenarios without a map)")
	return cmd
}

func simRun(ctx context.Context, a *app.App, o sim.Options, f *simFlags, trace *simTrace, page *simPage, story bool) error {
	end, err := trace.begin(&o)
	if err != nil {
		return err
	}
	var done func()
	o.Progress, done = showProgress(ctx, a)
	r := simulate(o, page.recorder())
	simmap.CheckScale(o, r.Report)
	done()
	if policy, ok := o.Policy.(*policyproc.Run); ok {
		r.Policy = policy.Outcome()
	}
	if err := cmp.Or(end(), ctx.Err()); err != nil {
		return err
	}
	r.Replay, r.withStory = f.replay(o.Seed), story
	if err := writeSimPage(a, page, &r, f.scenario); err != nil {
		return err
	}
	undrawn := trace.explain(o, &r) // print the result even so
	if err := cmp.Or(a.Print(r), undrawn); err != nil {
		return err
	}
	if !r.OK {
		return cmdline.ExitError(cmdline.ExitFailed)
	}
	return nil
}

// lastShown is the number of events leading up to a violation that are printed.
const lastShown = 40

// simResult is the result of a run, including the simulation speed.
type simResult struct {
	*sim.Report
	Speed    int      `json:"virtual_seconds_per_second"`
	Predicts bool     `json:"times_are_predictions"` // the scenario has hardware
	Panic    string   `json:"panic,omitempty"`
	Source   string   `json:"source"`
	Replay   string   `json:"replay"`
	Last     []string `json:"last_events,omitempty"`

	Policy *policyproc.Outcome `json:"policy,omitempty"` // nil if the run had none

	diagram   []byte // what led to the first violation, as text
	withStory bool   // whether to print a chronological account of the run as well
}

// simulate runs a simulation and captures any panic in the result. If record is not nil, it receives frames for the web
// UI.
func simulate(o sim.Options, record func(*view.Frame)) (r simResult) {
	began := time.Now()
	r.Source = app.Source()
	running := sim.NewRunning(o)
	running.Record(record)
	r.Predicts = running.Scenario().Hardware != nil
	if s := running.Scenario(); s.OSDs < 100 && s.LoadKeys() == nil && os.Getenv("GOGC") == "" {
		// Collect less often, because a small cluster has a small heap but produces a lot of garbage.
		debug.SetGCPercent(400)
	}
	defer func() {
		if e := recover(); e != nil {
			r.Report = &sim.Report{Seed: o.Seed, Scenario: running.Scenario()}
			r.Panic = fmt.Sprintf("%v\n%s", e, debug.Stack())
			r.Last = running.Last(lastShown)
		}
	}()
	r.Report = running.Finish()
	if wall := time.Since(began); wall > 0 {
		r.Speed = int(r.Virtual / wall)
	}
	return r
}
