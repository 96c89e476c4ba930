//go:build !windows

package labcmd

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/fault"
	"zeph/internal/lab/chaos"
	"zeph/internal/text/units"
	"zeph/pkg/client"
)

const whoHelp = `

WHO is an OSD (osd.3 or 3), a monitor (mon.a), a host or rack (h1, r2), "leader", "osds" or "mons",
or any other name of a scenario's step, such as "primary of pg 1.0".

It acts on the lab or Compose project that your other commands use.`

// How the faults of a verb end, and what they need.
const (
	gateHelp = ` It needs no root. The daemons
that you name stay connected to each other, unless --from names them too. The fault outlasts
restarts of the daemons, and ends by itself or with "zeph chaos heal".`
	processHelp = ` Under Compose, run it on the host.
The fault lasts until "zeph chaos heal", or until the daemon restarts.`
	diskHelp = ` Only a lab allows it, and needs strace.
The fault lasts until "zeph chaos heal", or until the daemon restarts.`
	filterHelp = ` Only a lab that was started with
--cuts allows it. The fault lasts until "zeph chaos heal".`
)

// defaultSlowdown is how much longer each commit to a slow disk takes.
const defaultSlowdown = 300 * time.Millisecond

// faultVerb describes a command that injects a fault.
type faultVerb struct {
	name, short, help, example string

	by     time.Duration // the default of --by; 0 if the command has no such flag
	byHelp string
}

var faultVerbs = []faultVerb{
	{name: fault.Kill, short: "Kill daemons of your cluster with SIGKILL, as in a crash", help: processHelp,
		example: "  zeph chaos kill osd.3\n  zeph chaos kill h1"},
	{name: fault.Stop, short: "Stop daemons of your cluster gracefully, with SIGTERM", help: processHelp,
		example: "  zeph chaos stop leader"},
	{name: fault.Pause, short: "Freeze daemons of your cluster, whose connections stay open", help: processHelp,
		example: "  zeph chaos pause leader\n  zeph chaos pause primary of pg 1.0"},
	{name: fault.Cut, short: "Partition daemons of your cluster for a while", help: gateHelp,
		example: "  zeph chaos cut h1\n  zeph chaos cut leader --from mons --for 30s\n  zeph chaos cut osd.0 --from others --way out"},
	{name: fault.Delay, short: "Delay the messages of daemons of your cluster for a while", help: gateHelp,
		example: "  zeph chaos delay osd.2 --by 450ms\n  zeph chaos delay r2 --from r1 --by 40ms --for 1h",
		by:      200 * time.Millisecond, byHelp: "latency to add in each direction"},
	{name: fault.Refuse, short: "Reset and refuse the connections of daemons, as a firewall may", help: filterHelp,
		example: "  zeph chaos refuse osd.2 --from mons"},
	{name: fault.Slow, short: "Make each commit to the disks of daemons take longer", help: diskHelp,
		example: "  zeph chaos slow osd.2 --by 500ms", by: defaultSlowdown, byHelp: "latency to add to each commit"},
	{name: fault.Stick, short: "Make the disks of daemons hang, so that writes never complete", help: diskHelp,
		example: "  zeph chaos stick osd.2"},
}

// faultCommands returns the commands that start, list and heal faults without a run.
func faultCommands(a *app.App) (all []*cobra.Command) {
	for _, verb := range faultVerbs {
		all = append(all, startFaultCommand(a, verb))
	}
	helper := cmdline.Verb("gate", "Change a Compose project's list of faults on behalf of commands on the host", cmdline.ExactArgs(),
		func(*cobra.Command, []string) error { return chaos.ServeGate(a.Stdin, a.Stdout) })
	helper.Hidden = true
	return append(all, listFaultsCommand(a), healCommand(a), helper)
}

func startFaultCommand(a *app.App, verb faultVerb) *cobra.Command {
	f := fault.Fault{Verb: verb.name, Delay: verb.by}
	expires := fault.GatesMake(verb.name)
	var duration time.Duration
	start := onUserCluster(a, func(cmd *cobra.Command, u *chaos.UserCluster, _ []string) error {
		a.OnInterrupt("listing the fault", "may leave a fault that zeph chaos heal does not know of")
		result, err := u.Start(cmd.Context(), f, duration)
		for _, name := range result.Skipped {
			a.Warn("%s is not running, so it is left as it is", name)
		}
		switch {
		case len(result.Started) > 0:
		case err == nil:
			return a.PrintDone(nil, "the fault was injected, and has already ended")
		default:
			return err
		}
		return errors.Join(err, a.Print(newStartedFault(&result)))
	})
	cmd := cmdline.Verb(verb.name+" WHO...", verb.short, cmdline.AtLeastOneArg("WHO"), func(cmd *cobra.Command, args []string) error {
		f.Side = args
		if f.Way == "both" {
			f.Way = ""
		}
		switch {
		case f.Way != "" && f.Way != fault.In && f.Way != fault.Out:
			return cmdline.Usagef(cmd, "--way %q: expected in, out or both", f.Way)
		case !expires && cmd.Flags().Changed("for"):
			return cmdline.Usagef(cmd, "--for: only cut and delay end by themselves; end this fault with %s", fault.HealCommand)
		case duration <= 0:
			return cmdline.Usagef(cmd, "--for %v: expected a positive duration, such as 30s or 2h", duration)
		case len(f.From) == 0 && cmd.Flags().Changed("from"):
			return cmdline.Usagef(cmd, "--from is empty: expected daemons, such as osd.1,mon.a,h2")
		case !expires:
			duration = fault.UntilHealed
		}
		return start(cmd, args)
	})
	cmd.SuggestFor = []string{"osd", "mon", "host"}
	cmd.Long, cmd.Example = verb.short+"."+whoHelp+verb.help, verb.example
	flags := cmd.Flags()
	flags.BoolVar(&f.Hidden, "hidden", false, "keep the fault out of the status, the web UI and the log until it ends, for an exercise in diagnosis")
	flags.DurationVar(&duration, "for", fault.DefaultDuration, "how long the fault lasts")
	flags.Lookup("for").Hidden = !expires // it is there to be rejected with an explanation
	if verb.by > 0 {
		addLatencyFlag(cmd, &f.Delay, verb.byHelp)
	}
	if f.IsNetwork() {
		flags.StringSliceVar(&f.From, "from", nil, "`WHO` is on the other side; may also be clients, or others for all other daemons (default others,clients)")
	}
	if expires {
		flags.StringVar(&f.Way, "way", "", "`DIRECTION` to affect: out for what they send, in for what they receive (default both)")
		a.CompleteFlag(cmd, "way", cobra.FixedCompletions([]string{"in", "out", "both"}, cobra.ShellCompDirectiveNoFileComp))
	}
	return cmd
}

// latency is the value of --by. Unlike other durations it needs a unit, because a plain 200 is rarely meant as seconds.
type latency time.Duration

// addLatencyFlag adds the flag --by, whose default is *by.
func addLatencyFlag(cmd *cobra.Command, by *time.Duration, help string) {
	cmd.Flags().Var((*latency)(by), "by", help+", as a `duration` with a unit")
}

func (l *latency) String() string { return time.Duration(*l).String() }
func (l *latency) Type() string   { return "latency" }

func (l *latency) Set(text string) error {
	if _, err := strconv.ParseFloat(text, 64); err == nil {
		return fmt.Errorf("expected a unit, as in %sms", text)
	}
	d, err := units.ParseDuration(text)
	if err != nil || d <= 0 {
		return errors.New("expected a positive duration, such as 200ms")
	}
	*l = latency(d)
	return nil
}

func listFaultsCommand(a *app.App) *cobra.Command {
	var reveal bool
	cmd := cmdline.Verb("faults", "List everything that is broken on purpose", cmdline.ExactArgs(),
		onUserCluster(a, func(cmd *cobra.Command, u *chaos.UserCluster, _ []string) error {
			faults, err := u.Faults(cmd.Context())
			if err != nil {
				return err
			}
			if !reveal {
				faults = withoutHidden(a, faults)
			}
			return a.Print(activeFaults(shown(faults)))
		}))
	cmd.Flags().BoolVar(&reveal, "reveal", false, "also list the faults that were injected with --hidden")
	return cmd
}

// withoutHidden returns the faults that may be shown, and warns if there are others.
func withoutHidden(a *app.App, faults []fault.Fault) []fault.Fault {
	if slices.ContainsFunc(faults, func(f fault.Fault) bool { return f.Hidden }) {
		a.Warn("a hidden fault is active; to see it: zeph chaos faults --reveal")
	}
	return fault.Visible(faults)
}

func healCommand(a *app.App) *cobra.Command {
	const short = "Undo all injected faults, or the ones that concern some daemons"
	cmd := cmdline.Verb("heal [WHO...]", short, cobra.ArbitraryArgs,
		onUserCluster(a, func(cmd *cobra.Command, u *chaos.UserCluster, args []string) error {
			result, errUndo := u.Heal(cmd.Context(), args...)
			if errUndo != nil && len(result.Healed) == 0 {
				return errUndo
			}
			left, err := u.Faults(cmd.Context())
			if err != nil {
				return errors.Join(errUndo, err)
			}
			report := healedFaults{shown(result.Healed), shown(result.Removed), result.Run, shown(withoutHidden(a, left)), result.WasCorrupt}
			return errors.Join(errUndo, a.Print(report))
		}))
	cmd.Long = short + `.

It undoes the faults of zeph chaos, of zeph lab and of the web UI's buttons, and needs no quorum. It
starts a daemon only if a fault has stopped it, and leaves the faults of a running chaos run alone.

WHO means what it meant when you injected the fault, so "heal leader" undoes "cut leader".`
	cmd.Example = "  zeph chaos heal\n  zeph chaos heal h1"
	return cmd
}

// onUserCluster returns the body of a command that acts on the faults of the user's cluster.
func onUserCluster(a *app.App, do func(*cobra.Command, *chaos.UserCluster, []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		u, err := chaos.OpenUserCluster(cmd.Context(), a.Options())
		if unopened, ok := err.(*client.OpenError); ok {
			return cmdline.WithAdvice(unopened.Err, "%s", unopened.Next)
		}
		if err != nil {
			return cmdline.WithAdvice(err, "under Compose, cut, delay and heal also work after: docker compose exec client")
		}
		defer u.Close()
		return asUsage(do(cmd, u, args))
	}
}

// asUsage marks an error in the selection of daemons as a usage error.
func asUsage(err error) error {
	if errors.Is(err, chaos.ErrSelection) {
		return cmdline.Usage(err)
	}
	return err
}
