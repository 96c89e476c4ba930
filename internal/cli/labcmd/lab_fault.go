//go:build !windows

package labcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/lab"
	"zeph/internal/lab/chaos"
	"zeph/internal/lab/chaos/inject"
	"zeph/internal/net/cutgate"
)

// labFaultCommands returns the commands that inject and undo faults on running daemons of one kind.
func labFaultCommands(a *app.App, f *labFlags, what string, name daemonNames) []*cobra.Command {
	daemon := daemonText(what)
	return []*cobra.Command{
		labCut(a, f, what, name),
		labDaemonCommand(a, f, "rejoin "+what, "Connect "+daemon+" to the network again after a cut", "is no longer cut off", name, rejoin),
		labDaemonCommand(a, f, "hang "+what, "Make the disk of "+daemon+" hang, so that writes never complete; requires strace", "has a hung disk", name, injecting(cutgate.Stick)),
		labSlow(a, f, what, name),
		labDaemonCommand(a, f, "unhang "+what, "Restore the hung or slow disk of "+daemon+" to normal", "has a working disk again", name, (*lab.Lab).Unhang),
	}
}

// injecting returns the function that injects a verb's fault into a daemon's process or disk.
func injecting(verb string) func(*lab.Lab, context.Context, string) error {
	return func(l *lab.Lab, ctx context.Context, daemon string) error {
		return l.Inject(ctx, cutgate.Fault{Verb: verb, Side: []string{daemon}})
	}
}

// cutAtGates is zeph chaos cut for one daemon, without an expiry.
func cutAtGates(ctx context.Context, l *lab.Lab, c lab.Cut) error {
	if err := l.CheckCut(c); err != nil {
		return err
	}
	f := cutgate.Fault{Verb: cutgate.Cut, Side: []string{c.Daemon}, Way: string(c.Direction)}
	f.From = slices.SortedFunc(slices.Values(c.From), chaos.CompareNames)
	_, err := inject.ForLab(l).Start(ctx, f, cutgate.UntilHealed, nil)
	return err
}

func rejoin(l *lab.Lab, ctx context.Context, daemon string) error {
	healed, err := inject.ForLab(l).HealLinks(ctx, daemon)
	if err == nil && len(healed) == 0 {
		return fmt.Errorf("%s is not cut off", daemon)
	}
	return err
}

// daemonText returns the phrase that help text uses for the placeholder OSD or MON, such as "a monitor".
func daemonText(what string) string {
	if what == "MON" {
		return "a monitor"
	}
	return "an " + what
}

func labSlow(a *app.App, f *labFlags, what string, name daemonNames) *cobra.Command {
	by := 300 * time.Millisecond
	cmd := labDaemonCommand(a, f, "slow "+what, "Make each commit to the disk of "+daemonText(what)+" take longer, until unhang; requires strace", "has a slow disk", name,
		func(l *lab.Lab, ctx context.Context, daemon string) error {
			return l.Inject(ctx, cutgate.Fault{Verb: cutgate.Slow, Side: []string{daemon}, Delay: by})
		})
	addLatencyFlag(cmd, &by, "latency to add to each commit")
	return cmd
}

func labCut(a *app.App, f *labFlags, what string, name daemonNames) *cobra.Command {
	var cut lab.Cut
	var way string
	cmd := labDaemonCommand(a, f, "cut "+what, "Cut "+daemonText(what)+" off from the network", "is cut off", name, func(l *lab.Lab, ctx context.Context, daemon string) error {
		c := cut
		c.Daemon = daemon
		if !c.NeedsFilter() {
			return cutAtGates(ctx, l, c)
		}
		err := l.Cut(ctx, c)
		if errors.Is(err, lab.ErrNoCuts) {
			err = cmdline.WithAdvice(err, "start another lab: zeph lab up --cuts --dir DIR")
		}
		return err
	})
	cmd.PreRunE = func(cmd *cobra.Command, _ []string) error {
		switch cut.Direction = lab.Direction(way); cut.Direction {
		case lab.In, lab.Out, lab.Both:
		default:
			return cmdline.Usagef(cmd, "--way %q: expected in or out", way)
		}
		return nil
	}
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		l, err := f.open()
		if err != nil {
			return err
		}
		if cut.From, err = selectDaemons(cmd, l, f.peerNames, cut.From); err != nil {
			return err
		}
		return run(cmd, args)
	}
	cmd.Flags().StringSliceVar(&cut.From, "from", nil, "partition it only from these `DAEMONS`, such as osd.1,mon.a,h2 (default all daemons and clients)")
	cmd.Flags().StringVar(&way, "way", "", "`DIRECTION` to block: out for what it sends, in for what it receives (default both)")
	cmd.Flags().BoolVar(&cut.Large, "large", false, "drop only packets over 1,000 bytes, like an MTU mismatch; requires lab up --cuts")
	cmd.Flags().StringVar(&cut.Port, "port", "", "drop only packets to its port `NAME`, such as cluster.data; requires lab up --cuts")
	cmd.Flags().BoolVar(&cut.Refuse, "refuse", false, "reset and refuse connections instead of dropping packets; requires lab up --cuts")
	return cmd
}
