//go:build !windows

package labcmd

import (
	"bufio"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/lab/chaos"
	"zeph/internal/net/cutgate"
	"zeph/pkg/client"
)

const networkHelp = `

WHO is an OSD (osd.3 or 3), a monitor (mon.a), a host or rack (h1, r2), "leader", "osds" or "mons".
The daemons that you name stay connected to each other, unless --from names them too.

It acts on the lab or Compose project that your other commands use, and needs no root. The fault
outlasts restarts of the daemons, and ends by itself or with "zeph chaos heal".`

// networkCommands returns the commands that start, list and heal network faults without a run.
func networkCommands(a *app.App) []*cobra.Command {
	cut := startFaultCommand(a, "cut", "Partition daemons of your cluster for a while", nil)
	cut.Example = "  zeph chaos cut h1\n  zeph chaos cut leader --from mons --for 30s\n  zeph chaos cut osd.0 --from others --way out"

	var by time.Duration
	delay := startFaultCommand(a, "delay", "Delay the messages of daemons of your cluster for a while", &by)
	delay.Flags().DurationVar(&by, "by", 200*time.Millisecond, "latency to add in each direction")
	delay.Example = "  zeph chaos delay osd.2 --by 450ms\n  zeph chaos delay r2 --from r1 --by 40ms --for 1h"

	heal := cmdline.Verb("heal [WHO...]", "End the faults of zeph chaos cut and delay, for all daemons or some", cobra.ArbitraryArgs,
		onNetwork(a, func(cmd *cobra.Command, n *chaos.Network, args []string) error {
			healed, err := n.Heal(cmd.Context(), args...)
			if err != nil {
				return err
			}
			left, err := n.Faults()
			if err != nil {
				return err
			}
			warnOfLabCuts(a)
			return a.Print(healedFaults{healed, left})
		}))
	list := cmdline.Verb("faults", "List the partitions and delays that end by themselves", cmdline.ExactArgs(),
		onNetwork(a, func(_ *cobra.Command, n *chaos.Network, _ []string) error {
			faults, err := n.Faults()
			if err != nil {
				return err
			}
			warnOfLabCuts(a)
			return a.Print(activeFaults(faults))
		}))
	helper := cmdline.Verb("gate", "Change a Compose project's network faults on behalf of commands on the host", cmdline.ExactArgs(),
		func(*cobra.Command, []string) error { return chaos.ServeGate(a.Stdin, a.Stdout) })
	helper.Hidden = true
	return []*cobra.Command{cut, delay, heal, list, helper}
}

// startFaultCommand returns a command that starts a delay or, if by is nil, a partition.
func startFaultCommand(a *app.App, verb, short string, by *time.Duration) *cobra.Command {
	var f chaos.NetworkFault
	var duration time.Duration
	start := onNetwork(a, func(cmd *cobra.Command, n *chaos.Network, _ []string) error {
		started, err := n.Start(cmd.Context(), f, duration)
		if err != nil {
			return err
		}
		return a.Print(startedFault(started))
	})
	cmd := cmdline.Verb(verb+" WHO...", short, cmdline.AtLeastOneArg("WHO"), func(cmd *cobra.Command, args []string) error {
		f.Side = args
		if by != nil {
			f.Delay = *by
		}
		if f.Way == "both" {
			f.Way = ""
		}
		switch {
		case f.Way != "" && f.Way != cutgate.In && f.Way != cutgate.Out:
			return cmdline.Usagef(cmd, "--way %q: expected in, out or both", f.Way)
		case duration <= 0:
			return cmdline.Usagef(cmd, "--for %v: expected a positive duration, such as 30s or 2h", duration)
		case by != nil && *by <= 0:
			return cmdline.Usagef(cmd, "--by %v: expected a positive duration, such as 200ms", *by)
		case len(f.From) == 0 && cmd.Flags().Changed("from"):
			return cmdline.Usagef(cmd, "--from is empty: expected daemons, such as osd.1,mon.a,h2")
		}
		return start(cmd, args)
	})
	cmd.Long = short + "." + networkHelp
	flags := cmd.Flags()
	flags.StringSliceVar(&f.From, "from", nil, "`WHO` is on the other side; may also be clients, or others for all other daemons (default others,clients)")
	flags.StringVar(&f.Way, "way", "", "`DIRECTION` to affect: out for what they send, in for what they receive (default both)")
	flags.DurationVar(&duration, "for", cutgate.DefaultDuration, "how long the fault lasts")
	a.CompleteFlag(cmd, "way", cobra.FixedCompletions([]string{"in", "out", "both"}, cobra.ShellCompDirectiveNoFileComp))
	return cmd
}

// onNetwork returns the body of a command that acts on the network of the user's cluster.
func onNetwork(a *app.App, do func(*cobra.Command, *chaos.Network, []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		n, err := chaos.OpenNetwork(cmd.Context(), a.Options())
		if unopened, ok := err.(*client.OpenError); ok {
			return cmdline.WithAdvice(unopened.Err, "%s", unopened.Next)
		}
		if err != nil {
			return cmdline.WithAdvice(err, "under Compose, this also works: docker compose exec client %s …", cmd.CommandPath())
		}
		defer n.Close()
		err = do(cmd, n, args)
		if errors.Is(err, chaos.ErrSelection) {
			return cmdline.Usage(err)
		}
		return err
	}
}

// warnOfLabCuts points out the partitions of zeph lab, which these commands neither list nor heal.
func warnOfLabCuts(a *app.App) {
	if _, path, err := a.ReadCluster(); err == nil {
		if l := labOf(path); l != nil {
			if cuts, _ := l.Cuts(); len(cuts) > 0 {
				a.Warn("the lab also has partitions that do not expire; zeph lab ls lists them, and zeph lab mend heals them")
			}
		}
	}
}

// faultLine describes a fault and when it ends.
func faultLine(f chaos.NetworkFault) string {
	if f.OfRun {
		return render.Plain(f.String()) + ", by a chaos run"
	}
	return fmt.Sprintf("%s, for %v", render.Plain(f.String()), max(time.Until(f.Until).Round(time.Second), time.Second))
}

type startedFault chaos.NetworkFault

func (f startedFault) WriteText(w *bufio.Writer) {
	fmt.Fprintf(w, "%s\nto end it sooner: zeph chaos heal\n", faultLine(chaos.NetworkFault(f)))
}

type activeFaults []chaos.NetworkFault

func (all activeFaults) WriteText(w *bufio.Writer) {
	if len(all) == 0 {
		fmt.Fprintln(w, "no partition or delay is active")
	}
	for _, f := range all {
		fmt.Fprintln(w, faultLine(f))
	}
}

type healedFaults struct {
	Healed []chaos.NetworkFault `json:"healed"`
	Left   []chaos.NetworkFault `json:"left"`
}

func (h healedFaults) WriteText(w *bufio.Writer) {
	if len(h.Healed) == 0 {
		fmt.Fprintln(w, "there was nothing to heal")
	}
	for _, f := range h.Healed {
		fmt.Fprintf(w, "healed: %s\n", render.Plain(f.String()))
	}
	for _, f := range h.Left {
		fmt.Fprintf(w, "still active: %s\n", faultLine(f))
	}
}
