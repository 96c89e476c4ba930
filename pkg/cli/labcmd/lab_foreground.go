//go:build !windows

package labcmd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"zeph/pkg/cli/app"
	"zeph/pkg/cli/clustercmd"
	"zeph/pkg/cli/cmdline"
	"zeph/pkg/cli/render"
	"zeph/pkg/lab"
)

// checkPageFlags validates the web UI flags.
func checkPageFlags(cmd *cobra.Command, listen string, noPage bool) error {
	if !cmd.Flags().Changed(flagPageListen) {
		return nil
	}
	if noPage {
		return cmdline.Usagef(cmd, "--%s and --%s are mutually exclusive", flagPageListen, flagNoPage)
	}
	return checkAddress(cmd, flagPageListen, listen, "0.0.0.0:9283")
}

// checkAddress returns an error if a flag's value is not a valid address.
func checkAddress(cmd *cobra.Command, flag, value, example string) error {
	if _, _, err := net.SplitHostPort(value); err != nil {
		return cmdline.Usagef(cmd, "--%s %q: expected HOST:PORT, such as %s", flag, value, example)
	}
	return nil
}

// runAsInit reruns this command in a child process while acting as its init process.
func runAsInit(a *app.App) error {
	a.CleansUp.Store(true)
	code, err := lab.RunAsInit()
	if err == nil && code != cmdline.ExitDone {
		err = cmdline.ExitError(code) // the child has printed the error
	}
	return err
}

// upLab starts a lab and, with -o, prints its description. Text output shows only the progress.
func upLab(ctx context.Context, a *app.App, opts lab.Options) error {
	up, err := lab.Up(ctx, opts)
	if err != nil || a.Output == render.FormatTable {
		return err
	}
	return printLab(a, up)
}

// upUntilSignal starts a lab, supervises it and prints the cluster log until a signal arrives, and then stops it. A
// second signal kills the daemons immediately.
func upUntilSignal(ctx context.Context, a *app.App, opts lab.Options, remove bool) error {
	ctx, hurry, stop := twoSignals(ctx)
	defer stop()
	if err := upLab(ctx, a, opts); err != nil {
		return err
	}
	l, err := lab.Open(opts.Dir)
	if err != nil {
		return err
	}
	a.Cluster = l.ClusterFile()
	logging, endLog := context.WithCancel(ctx)
	logged := make(chan struct{})
	go func() {
		defer close(logged)
		if err := clustercmd.PrintNewLog(logging, a); err != nil {
			a.Warn("stopped printing the cluster log: %v", err)
		}
	}()
	err = l.Keep(ctx, func(line string) { fmt.Fprintln(a.Stderr, "zeph: "+line) })
	endLog()
	<-logged
	if errors.Is(err, lab.ErrNotRunning) {
		return a.PrintDone(nil, "another command has taken the lab down")
	}
	if err := errors.Join(err, l.Down(hurry)); err != nil {
		return err
	}
	if remove {
		if err := l.Remove(); err != nil {
			return err
		}
		return a.PrintDone(nil, "down; the data is removed")
	}
	return a.PrintDone(nil, stillThere(l))
}

// twoSignals returns two contexts, which are canceled by the first and the second termination signal respectively.
func twoSignals(ctx context.Context) (first, second context.Context, stop func()) {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	// Otherwise a closed stdout would kill us and orphan the daemons.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	if !signal.Ignored(syscall.SIGHUP) { // respect nohup
		signal.Notify(signals, syscall.SIGHUP)
	}
	first, endFirst := context.WithCancel(ctx)
	second, endSecond := context.WithCancel(context.WithoutCancel(ctx))
	go func() {
		for _, end := range []context.CancelFunc{endFirst, endSecond} {
			select {
			case <-signals:
				end()
			case <-second.Done():
			}
		}
	}()
	return first, second, func() {
		signal.Stop(signals)
		endFirst()
		endSecond()
	}
}
