//go:build !windows

package labcmd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"zeph/internal/cli/app"
	"zeph/internal/cli/clustercmd"
	"zeph/internal/cli/cmdline"
	"zeph/internal/cli/render"
	"zeph/internal/lab"
	"zeph/internal/run/closedpipe"
	"zeph/internal/text/shell"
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

// runAsInit re-executes this command in a child process, while the current process acts as init.
func runAsInit(a *app.App) error {
	a.OnInterrupt("", "") // the child says what it does
	code, err := lab.RunAsInit()
	if err == nil && code != cmdline.ExitDone {
		err = cmdline.ExitError(code) // the child has printed the error
	}
	return err
}

// upLab starts a lab and leaves it running.
func upLab(ctx context.Context, a *app.App, opts lab.Options) error {
	warnIfShadowed(a, opts.Dir)
	up, err := lab.Up(ctx, opts)
	if running := (*lab.RunningError)(nil); errors.As(err, &running) {
		return reportRunning(a, opts, running)
	}
	if err != nil {
		return err
	}
	return printStarted(a, up)
}

// printStarted describes a lab that has just started, unless the output is text, where the progress has done so.
func printStarted(a *app.App, l *lab.Lab) error {
	adviseOnChoice(a, l)
	if a.Output == render.FormatTable {
		return nil
	}
	return printLab(a, l)
}

// reportRunning prints the addresses of a lab that is already running. It returns an error unless the lab has
// everything that opts asks for.
func reportRunning(a *app.App, opts lab.Options, running *lab.RunningError) error {
	l, err := lab.Open(opts.Dir)
	if err != nil {
		return err
	}
	if !running.Complete {
		return errors.Join(running, printAddresses(a, opts.Dir))
	}
	s3, page := l.S3(), l.PageAddress()
	otherS3 := (opts.S3 && s3 == nil) || (opts.S3At != "" && (s3 == nil || !listensAt(s3.Endpoint, opts.S3At)))
	otherPage := (!opts.Page && page != "") || (opts.PageAt != "" && !listensAt(page, opts.PageAt))
	if otherS3 || !l.HasKMSKeys(opts.S3KMSKeys) || (opts.S3ACLs && !l.HasS3ACLs()) || otherPage {
		err := fmt.Errorf("%s: the lab is already running with other options", l.Dir())
		return errors.Join(cmdline.WithAdvice(err, "stop it first, which keeps its data: zeph lab down --dir %s", shell.Quote(l.Dir())), printAddresses(a, opts.Dir))
	}
	if a.Output == render.FormatTable {
		fmt.Fprintln(a.Stderr, "the lab is already running")
	}
	adviseOnChoice(a, l)
	return printLab(a, l)
}

// listensAt reports whether the host and port of url match the requested listen address addr (HOST:PORT). Port 0
// matches any port, and a wildcard host matches any host.
func listensAt(url, addr string) bool {
	host, port, err := net.SplitHostPort(strings.TrimPrefix(url, "http://"))
	wantHost, wantPort, _ := net.SplitHostPort(addr)
	anyHost := wantHost == "" || net.ParseIP(wantHost).IsUnspecified()
	return err == nil && (anyHost || host == wantHost) && (wantPort == "0" || port == wantPort)
}

// printAddresses prints the addresses of the lab in dir as context for an error message. It does nothing unless the lab
// is running and the output format is text.
func printAddresses(a *app.App, dir string) error {
	l, err := lab.Open(dir)
	if err != nil || a.Output != render.FormatTable {
		return nil
	}
	list, err := newLabList(a, l)
	if err != nil || !slices.ContainsFunc(list.Daemons, func(d lab.Daemon) bool { return d.Pid != 0 }) {
		return nil
	}
	return a.Print(list)
}

// upUntilSignal starts a lab, supervises it and prints the cluster log. The first signal stops the lab gracefully; a
// second one kills the daemons immediately.
func upUntilSignal(ctx context.Context, a *app.App, opts lab.Options) error {
	warnIfShadowed(a, opts.Dir)
	closedpipe.Ignore(ctx) // a script may read only up to the ready line, and then use the lab
	ctx, hurry, stop := twoSignals(ctx)
	defer stop()
	l, err := lab.Up(ctx, opts)
	if err != nil {
		return err
	}
	if err := printStarted(a, l); err != nil {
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
	if opts.Temporary {
		return removeLab(a, l)
	}
	return a.PrintDone(nil, stillThere(l))
}

// twoSignals returns two contexts, which are canceled by the first and the second termination signal respectively.
func twoSignals(ctx context.Context) (first, second context.Context, stop func()) {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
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
