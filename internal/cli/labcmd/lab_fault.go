//go:build !windows

package labcmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/cmdline"
	"zeph/internal/fault"
	"zeph/internal/lab"
	"zeph/internal/lab/deployment"
)

// labFaultCommands returns cut, which offers what only the packet filter can do, and the hidden aliases of zeph chaos
// for daemons of one kind.
func labFaultCommands(a *app.App, f *labFlags, what string, name daemonNames) []*cobra.Command {
	all := []*cobra.Command{labCut(a, f, what, name)}
	slow := &fault.Fault{Verb: fault.Slow, Delay: defaultSlowdown}
	for _, alias := range []struct {
		verb, of, done string
		do             func(*lab.Lab, context.Context, string) error
	}{
		{"kill", "kill", "was killed", injecting(&fault.Fault{Verb: fault.Kill})},
		{"pause", "pause", "is paused", injecting(&fault.Fault{Verb: fault.Pause})},
		{"hang", "stick", "has a hung disk", injecting(&fault.Fault{Verb: fault.Stick})},
		{"slow", "slow", "has a slow disk", injecting(slow)},
		{"resume", "heal, for any pause", "is resumed", (*lab.Lab).Resume},
		{"unhang", "heal, for a disk", "has a working disk again", (*lab.Lab).Unhang},
		{"rejoin", "heal, for network faults", "is no longer cut off", rejoin},
	} {
		cmd := labDaemonCommand(a, f, alias.verb+" "+what, "Same as zeph chaos "+alias.of, alias.done, name, alias.do)
		cmd.Hidden = true
		if alias.verb == "slow" {
			addLatencyFlag(cmd, &slow.Delay, "latency to add to each commit")
		}
		all = append(all, cmd)
	}
	return all
}

// injecting returns the function that injects a fault into one daemon, until it is healed.
func injecting(f *fault.Fault) func(*lab.Lab, context.Context, string) error {
	return func(l *lab.Lab, ctx context.Context, daemon string) error {
		one := f.On(daemon)
		if err := l.CheckSides(&one); err != nil {
			return err
		}
		if len(one.From) > 0 {
			_ = one.SetFrom(one.From) // CheckSides has rejected a cut from itself
		}
		_, err := deployment.Start(ctx, deployment.OfLab(l), one, fault.UntilHealed, nil)
		if errors.Is(err, lab.ErrNoCuts) {
			err = cmdline.WithAdvice(err, "start another lab: zeph lab up --cuts --dir DIR")
		}
		return err
	}
}

func rejoin(l *lab.Lab, ctx context.Context, daemon string) error {
	healed, err := deployment.HealLinks(ctx, deployment.OfLab(l), daemon)
	if err == nil && len(healed) == 0 {
		return fmt.Errorf("%s is not cut off", daemon)
	}
	return err
}

func labMendCommand(a *app.App, f *labFlags) *cobra.Command {
	cmd := cmdline.Verb("mend", "Same as zeph chaos heal, but start no daemon", cmdline.ExactArgs(), func(cmd *cobra.Command, _ []string) error {
		l, err := f.open()
		if err != nil {
			return err
		}
		if err := l.Mend(cmd.Context()); err != nil {
			return err
		}
		return a.PrintDone(nil, "all partitions, disk faults and pauses are undone; to also start what was killed: zeph chaos heal")
	})
	cmd.Hidden = true
	return cmd
}

func labCut(a *app.App, f *labFlags, what string, name daemonNames) *cobra.Command {
	var cut fault.Fault
	var isLarge, isRefused bool
	const short = "Drop only large packets, or the packets for one port"
	cmd := labDaemonCommand(a, f, "cut "+what, short, "is cut off", name, injecting(&cut))
	cmd.Long = short + `. That takes a lab that was started with
--cuts. Without --large or --port, this is "zeph chaos cut". The fault lasts until "zeph chaos heal".`
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case cut.Way != "" && cut.Way != fault.In && cut.Way != fault.Out:
			return cmdline.Usagef(cmd, "--way %q: expected in or out", cut.Way)
		case isLarge && isRefused:
			return cmdline.Usagef(cmd, "--large drops packets, so it cannot be combined with --refuse")
		case isLarge:
			cut.Verb = fault.Shrink
		case isRefused:
			cut.Verb = fault.Refuse
		case cut.Port != "":
			cut.Verb = fault.Block
		default:
			cut.Verb = fault.Cut
		}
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
	cmd.Flags().StringVar(&cut.Way, "way", "", "`DIRECTION` to block: out for what it sends, in for what it receives (default both)")
	cmd.Flags().BoolVar(&isLarge, "large", false, "drop only packets over 1,000 bytes, like an MTU mismatch")
	cmd.Flags().StringVar(&cut.Port, "port", "", "drop only packets to its port `NAME`, such as cluster.data")
	cmd.Flags().BoolVar(&isRefused, "refuse", false, "reset and refuse connections instead of dropping packets, as zeph chaos refuse does")
	return cmd
}
